import { createHash } from "node:crypto";
import type { Clock } from "../../../base/mod.ts";
import type { SignInOutcome } from "../contract.ts";

/** How long a repeated submission counts as a duplicate. */
const CACHE_TTL_MS = 60_000;
/** Maximum number of cached results (about 1 MB). */
const CACHE_ENTRIES_MAX = 1_000;

/**
 * Deduplicates double-submitted sign-in forms. The browser shows the last response, but a one-time code works once and
 * a new secret is shown once, so both submissions must get the first result.
 */
export class SignInDeduplicator<Outcome extends { readonly kind: string } = SignInOutcome> {
  readonly #outcomes = new Map<string, { readonly outcome: Promise<Outcome>; readonly atMs: number }>();

  constructor(private readonly clock: Clock) {}

  /** Runs `signIn`, or returns the cached result for the same `input`. Failures are not cached. */
  async once(input: object, signIn: () => Promise<Outcome>): Promise<Outcome> {
    const atMs = this.clock.monotonicMs();
    for (const [key, { atMs: createdMs }] of this.#outcomes) {
      if (atMs - createdMs < CACHE_TTL_MS && this.#outcomes.size < CACHE_ENTRIES_MAX) break;
      this.#outcomes.delete(key);
    }
    const key = createHash("sha256").update(JSON.stringify(input)).digest("base64");
    const known = this.#outcomes.get(key);
    if (known !== undefined) return await known.outcome;
    const outcome = signIn();
    this.#outcomes.set(key, { outcome, atMs });
    const { kind } = await outcome;
    if (kind !== "signed_in") this.#outcomes.delete(key);
    return await outcome;
  }
}
