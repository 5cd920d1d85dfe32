import type { Clock, Entropy } from "../base/mod.ts";
import type { Node } from "../node/mod.ts";
import { readFields, type RecordView } from "../records/mod.ts";
import { OwnedIds } from "./owned_ids.ts";
import { accessEpochOf } from "./rights.ts";
import { newSecret, secretHash } from "./secret.ts";
import { updated, type UpdateOutcome } from "./outcome.ts";

/** Begins every token, so that scanners for leaked secrets can know one. */
const BEARER_PREFIX = "knot_";
/** Unused for so long, a token expires, as in the original. */
const TOKEN_MS = 14 * 24 * 3_600_000;
/** The end of a token in use is moved at most so often: one small write a day. */
const RENEW_AFTER_MS = 24 * 3_600_000;
/** How exactly the last use is known: one small write an hour. */
const USE_NOTED_EVERY_MS = 3_600_000;

/** One stored API token, as far as it could be read. */
export interface StoredToken {
  readonly id: string;
  readonly userId: string;
  readonly scopes: readonly string[];
  readonly expiresAtMs: number;
  /** The end stays where it is, however the token is used. */
  readonly endIsFixed: boolean;
  /** 0 for never. */
  readonly lastUsedAtMs: number;
  /** The user's when it was made, see {@link accessEpochOf}. */
  readonly epoch: string;
}

/** API tokens as they are looked up and renewed. */
export class TokenStore {
  readonly #node: Node;
  readonly #clock: Clock;
  readonly #entropy: Entropy;
  readonly #owned: OwnedIds;
  readonly #renewing = new Set<string>();

  constructor({ node, clock, entropy }: { node: Node; clock: Clock; entropy: Entropy }) {
    this.#node = node;
    this.#clock = clock;
    this.#entropy = entropy;
    this.#owned = new OwnedIds(node, "api_token");
  }

  /** A fresh bearer value, and what is stored of it. Nobody can read it again. */
  newValue(): { readonly bearer: string; readonly token_hash: string } {
    const bearer = BEARER_PREFIX + newSecret(this.#entropy);
    return { bearer, token_hash: secretHash(bearer)! };
  }

  /** What a user's new token has besides; without `endsAtMs` its end moves with each use. */
  lifeOf(user: RecordView, endsAtMs: number | undefined) {
    const expires_at = endsAtMs ?? this.#clock.wallMs() + TOKEN_MS;
    return { user_id: user.id, expires_at, end_is_fixed: endsAtMs !== undefined, epoch: accessEpochOf(user) };
  }

  /** The token behind a bearer value, by its hash, expired ones left out. */
  findHashed(hash: string): StoredToken | undefined {
    const record = this.#node.findByName("api_token", "token_hash", hash);
    const token = record && readToken(record);
    return token && token.expiresAtMs > this.#clock.wallMs() ? token : undefined;
  }

  /** By the listed id, or by the bearer value, which the original's clients know as the id. */
  record(id: string): RecordView | undefined {
    return this.#node.get("api_token", id) ??
      this.#node.findByName("api_token", "token_hash", secretHash(id) ?? "");
  }

  /** The user's, oldest first, expired ones included: they are shown until a person deletes them. */
  recordsOf(userId: string): RecordView[] {
    return this.#owned.of(userId).map((id) => this.#node.get("api_token", id)).filter((record) => record !== undefined);
  }

  /** Notes a use, and moves the end with it. Not awaited: a request does not wait for it, and the next one tries again. */
  renew(token: StoredToken): void {
    const now = this.#clock.wallMs();
    const moves = !token.endIsFixed && token.expiresAtMs - now < TOKEN_MS - RENEW_AFTER_MS;
    if ((!moves && now - token.lastUsedAtMs < USE_NOTED_EVERY_MS) || this.#renewing.has(token.id)) return;
    this.#renewing.add(token.id);
    const fields = { last_used_at: now, ...(moves && { expires_at: now + TOKEN_MS }) };
    this.#node.write([{ op: "update", kind: "api_token", id: token.id, fields }])
      .then(() => this.#renewing.delete(token.id));
  }

  /** Deletes all of a user's. */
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
    scopes: [record.fields.scopes ?? []].flat().map(String), // Whatever another version wrote: none would open everything.
    expiresAtMs: fields.expires_at,
    endIsFixed: fields.end_is_fixed,
    lastUsedAtMs: fields.last_used_at,
    epoch: fields.epoch,
  };
}
