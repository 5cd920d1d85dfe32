import { formatRfc3339, type Logger } from "../../../base/mod.ts";
import { mixedVersionError, type Node } from "../../../cluster/node/mod.ts";
import { readFields, type RecordView, timestampMs } from "../../../cluster/records/mod.ts";
import { passwordHashOf } from "../credentials/imported_password.ts";

const DAY_MS = 86_400_000;
/** Users are warned during the last quarter of the maximum age, but for a week at most. */
const WARNING_SHARE = 1 / 4, WARNING_MS_MAX = 7 * DAY_MS;
/** A sign-in time further in the future comes from a wrong clock, and is ignored. */
const CLOCK_TOLERANCE_MS = DAY_MS;
/** Singleton record of the time at which the cluster first had a maximum age. */
const ENABLED_RECORD = { kind: "cluster", id: "sign_in_age" } as const;

/** Dependencies of {@link SignInAge}. */
export interface SignInAgeDeps {
  readonly node: Node;
  readonly log: Logger;
  /** 0 for no limit. */
  readonly maxAgeMs: number;
  /** `server.url`. */
  readonly url: string;
}

/**
 * The maximum age of a linked user's last single sign-on. Beyond it, the user's credentials are suspended rather than
 * deleted, so the next sign-in restores them, and so does correcting a wrong clock.
 */
export class SignInAge {
  readonly #deps: SignInAgeDeps;
  readonly #warningMs: number;
  readonly #unsubscribe: (() => void) | undefined;
  #isRecording = false;
  #reportedMembers: string | undefined;

  constructor(deps: SignInAgeDeps) {
    this.#deps = deps;
    this.#warningMs = Math.min(deps.maxAgeMs * WARNING_SHARE, WARNING_MS_MAX);
    if (deps.maxAgeMs === 0) return;
    this.#unsubscribe = deps.node.onStatus(() => this.#followStatus());
    this.#followStatus();
  }

  /** Returns the time at which a user's credentials are suspended, or undefined if no limit applies to the user. */
  expiresAtMs(userId: string): number | undefined {
    const { node, maxAgeMs } = this.#deps;
    const user = maxAgeMs === 0 ? undefined : node.get("user", userId);
    if (!user?.fields.oidc_key) return undefined;
    const latestMs = node.agreedWallMs() + CLOCK_TOLERANCE_MS;
    const newest = (times: number[]) => Math.max(0, ...times.filter((ms) => ms <= latestMs));
    const enabledAtMs = node.get(ENABLED_RECORD.kind, ENABLED_RECORD.id)?.createdAtMs ?? 0;
    // Enabling the limit must not lock users out without warning.
    return Math.max(newest(signInTimes(user)) + maxAgeMs, newest([enabledAtMs]) + this.#warningMs);
  }

  /** Returns the cause and the remedy if a user's credentials are suspended. */
  rejection(userId: string): string | undefined {
    const atMs = this.expiresAtMs(userId);
    if (atMs === undefined || atMs > this.#deps.node.agreedWallMs()) return undefined;
    return `Your single sign-on has expired. Sign in at ${this.#signInUrl} to use your tokens and SSH keys again`;
  }

  /** Returns the time of the suspension once the user is to be warned of it. */
  dueAtMs(userId: string): number | undefined {
    const atMs = this.expiresAtMs(userId);
    return atMs !== undefined && atMs - this.#deps.node.agreedWallMs() <= this.#warningMs ? atMs : undefined;
  }

  /** Returns the advance warning for the CLI and SSH, if it is due. */
  warning(userId: string): string | undefined {
    const atMs = this.dueAtMs(userId);
    if (atMs === undefined) return undefined;
    const when = formatRfc3339(atMs).replace(/T(\d\d:\d\d).*/, " $1 UTC");
    return `Your single sign-on expires on ${when}. Sign in at ${this.#signInUrl} to keep your access`;
  }

  /** Names the members that do not enforce the limit, if there is one. */
  outdatedMembers(): string | undefined {
    const { node, maxAgeMs } = this.#deps;
    if (maxAgeMs === 0) return undefined;
    return mixedVersionError(node.status(), "sign_in_age", "Enforcing server.oidc.max_sign_in_age");
  }

  close(): void {
    this.#unsubscribe?.();
  }

  get #signInUrl(): string {
    return `${this.#deps.url.replace(/\/+$/, "")}/auth/oidc/login`;
  }

  #followStatus(): void {
    const { node, log } = this.#deps, reason = this.outdatedMembers();
    if (reason !== undefined && reason !== this.#reportedMembers) {
      log.error("Older members accept users whose single sign-on has expired", { reason });
    }
    this.#reportedMembers = reason;
    const { readiness, store } = node.status();
    if (this.#isRecording || readiness.kind !== "ready" || store.kind !== "writable") return;
    if (node.get(ENABLED_RECORD.kind, ENABLED_RECORD.id) !== undefined) return;
    this.#isRecording = true;
    void node.write([{ op: "create", ...ENABLED_RECORD, fields: { was_enabled: true } }])
      .then(() => this.#isRecording = false);
  }
}

/**
 * Lists the times that count as a single sign-on. Releases before 0.4 record only `last_login_at`, which proves one if
 * the user has no password.
 */
function signInTimes(user: RecordView): number[] {
  const { sso_login_at, last_login_at } = readFields(user, { sso_login_at: 0, last_login_at: 0 });
  const linkedAtMs = timestampMs(user.timestampOf("oidc_key"));
  return [sso_login_at, linkedAtMs, passwordHashOf(user) === "" ? last_login_at : 0];
}
