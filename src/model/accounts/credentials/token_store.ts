import type { Clock, Entropy } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { readFields, type RecordView } from "../../../cluster/records/mod.ts";
import { OwnerIndex } from "../owner_index.ts";
import { accessEpochOf } from "../access/permission_set.ts";
import { newSecret, secretHash } from "./secret.ts";
import { updated, type UpdateOutcome } from "../outcome.ts";

/** Lets secret scanners recognize leaked tokens. */
const BEARER_PREFIX = "knot_";
/** Idle timeout of a token, as in upstream. */
const TOKEN_MS = 14 * 24 * 3_600_000;
/** Minimum interval between renewals, to limit writes. */
const RENEW_AFTER_MS = 24 * 3_600_000;
/** Resolution of the last-used time, to limit writes. */
const LAST_USE_INTERVAL_MS = 3_600_000;

/** A parsed API token record. */
export interface StoredToken {
  readonly id: string;
  readonly userId: string;
  readonly scopes: readonly string[];
  readonly expiresAtMs: number;
  /** Whether the expiry is absolute rather than sliding. */
  readonly endIsFixed: boolean;
  /** 0 for never. */
  readonly lastUsedAtMs: number;
  /** The user's credential epoch at creation; see {@link accessEpochOf}. */
  readonly epoch: string;
}

/** Looks up and renews API tokens. */
export class TokenStore {
  readonly #node: Node;
  readonly #clock: Clock;
  readonly #entropy: Entropy;
  readonly #owned: OwnerIndex;
  readonly #renewing = new Set<string>();

  constructor({ node, clock, entropy }: { node: Node; clock: Clock; entropy: Entropy }) {
    this.#node = node;
    this.#clock = clock;
    this.#entropy = entropy;
    this.#owned = new OwnerIndex(node, "api_token");
  }

  /** Generates a bearer value and the hash to store for it. */
  newValue(): { readonly bearer: string; readonly token_hash: string } {
    const bearer = BEARER_PREFIX + newSecret(this.#entropy);
    return { bearer, token_hash: secretHash(bearer)! };
  }

  /** Returns a new token's lifetime fields. Without `endsAtMs`, the expiry is sliding. */
  lifetimeFields(user: RecordView, endsAtMs: number | undefined) {
    const expires_at = endsAtMs ?? this.#clock.wallMs() + TOKEN_MS;
    return { user_id: user.id, expires_at, end_is_fixed: endsAtMs !== undefined, epoch: accessEpochOf(user) };
  }

  /** Finds an unexpired token by hash. */
  findHashed(hash: string): StoredToken | undefined {
    const record = this.#node.findByName("api_token", "token_hash", hash);
    const token = record && readToken(record);
    return token && token.expiresAtMs > this.#clock.wallMs() ? token : undefined;
  }

  /** Finds a token by ID or by bearer value, which upstream clients use as the ID. */
  record(id: string): RecordView | undefined {
    return this.#node.get("api_token", id) ??
      this.#node.findByName("api_token", "token_hash", secretHash(id) ?? "");
  }

  /**
   * Lists a user's tokens, oldest first, including expired ones. It omits those that an admin's reset revoked without
   * deleting them, because they were created on a server that had not received the reset.
   */
  recordsOf(userId: string): RecordView[] {
    const user = this.#node.get("user", userId);
    return this.#owned.of(userId).flatMap((id) => this.#node.get("api_token", id) ?? [])
      .filter((record) => user === undefined || readToken(record).epoch === accessEpochOf(user));
  }

  /** Records a use and extends the expiry in the background. On failure, the next request retries. */
  renew(token: StoredToken): void {
    const now = this.#clock.wallMs();
    const moves = !token.endIsFixed && token.expiresAtMs - now < TOKEN_MS - RENEW_AFTER_MS;
    if ((!moves && now - token.lastUsedAtMs < LAST_USE_INTERVAL_MS) || this.#renewing.has(token.id)) return;
    this.#renewing.add(token.id);
    const fields = { last_used_at: now, ...(moves && { expires_at: now + TOKEN_MS }) };
    this.#node.write([{ op: "update", kind: "api_token", id: token.id, fields }])
      .then(() => this.#renewing.delete(token.id));
  }

  /** Deletes all of a user's tokens. */
  async deleteAllOf(userId: string): Promise<void> {
    await Promise.all(this.#owned.of(userId).map((id) => this.#node.write([{ op: "delete", kind: "api_token", id }])));
  }

  /** Replaces a token's secret with one that a client generated, and of which the server knows only the hash. */
  async replaceHash(id: string, hash: string): Promise<UpdateOutcome> {
    return updated(await this.#node.write([{ op: "update", kind: "api_token", id, fields: { token_hash: hash } }]));
  }

  close(): void {
    this.#owned.close();
  }
}

function readToken(record: RecordView): StoredToken {
  const fields = readFields(record, {
    user_id: "",
    expires_at: 0,
    end_is_fixed: false,
    last_used_at: 0,
    epoch: "",
  });
  return {
    id: record.id,
    userId: fields.user_id,
    // Keep unknown scopes: an empty list would grant full access.
    scopes: [record.fields.scopes ?? []].flat().map(String),
    expiresAtMs: fields.expires_at,
    endIsFixed: fields.end_is_fixed,
    lastUsedAtMs: fields.last_used_at,
    epoch: fields.epoch,
  };
}
