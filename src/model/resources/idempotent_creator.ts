import { createHmac } from "node:crypto";
import { type ClusterSecret, created, type CreateOutcome, type Principal } from "../accounts/mod.ts";
import type { Node, WriteOptions } from "../../cluster/node/mod.ts";
import type { RecordKind, RecordView } from "../../cluster/records/mod.ts";
import { definedIn, type Stored } from "./change.ts";

const KEY_PURPOSE = "ids of creations";

/** Excluded from ID derivation, where they could be brute-forced, and compared with the record instead. */
const SECRETS = new Set(["password", "value"]);

/** Length of the ID prefix derived from the key alone: `01234567-89ab-8cde`. */
const KEY_CHARACTERS = 18;

/** A create request that may be retried. */
export interface CreateRequest {
  readonly principal: Principal;
  /** Possible record kinds, default first. */
  readonly kinds: readonly [RecordKind, ...RecordKind[]];
  /** Idempotency key from the form or client. */
  readonly key: string;
  readonly input: unknown;
  /** Rejects a key that was used with different input. */
  readonly isKeyStrict?: boolean;
  readonly write?: WriteOptions;
}

/** Kind-specific callbacks for idempotent creation. */
export interface CreateHooks {
  /** Creates the record, generating an ID if none is given. */
  create(id?: string): Promise<CreateOutcome>;
  /** Checks that an existing record matches the inputs that its ID does not cover. */
  matchesRequest?(record: RecordView): boolean | Promise<boolean>;
  /** Returns values to reissue on a retry, such as a one-time secret. */
  renewed?(): Stored;
}

/**
 * Makes creation idempotent by deriving the record ID from the request and the cluster secret. Any server recognizes a
 * retry without extra state, and clients cannot choose IDs.
 */
export class IdempotentCreator {
  readonly #node: Node;
  readonly #secret: ClusterSecret;
  readonly #running = new Map<string, Promise<CreateOutcome>>();

  constructor({ node, secret }: { node: Node; secret: ClusterSecret }) {
    this.#node = node;
    this.#secret = secret;
  }

  /** Creates at most one record per key and input. Without a key, every call creates one. */
  async create(creation: CreateRequest, hooks: CreateHooks): Promise<CreateOutcome> {
    const { kinds, key, isKeyStrict } = creation;
    const id = key === "" ? undefined : await this.#idOf(creation);
    if (id === undefined) return await hooks.create();
    if (isKeyStrict && this.#isKeyReused(kinds, id)) return { kind: "key_reused" };
    const running = this.#running.get(id) ??
      this.#createOnce(id, creation, hooks).finally(() => this.#running.delete(id));
    this.#running.set(id, running);
    return await running;
  }

  async #createOnce(id: string, creation: CreateRequest, hooks: CreateHooks): Promise<CreateOutcome> {
    const { kinds } = creation;
    const find = () => kinds.map((kind) => this.#node.get(kind, id)).find((record) => record !== undefined);
    const existing = find();
    if (existing !== undefined) {
      const isSame = await hooks.matchesRequest?.(existing) ?? true;
      return isSame ? await this.#replay(existing, creation, hooks) : await hooks.create();
    }
    // After a deletion, the same request creates a new record.
    const isDeleted = kinds.some((kind) => this.#node.isKnown(kind, id));
    const outcome = await hooks.create(isDeleted ? undefined : id);
    // Another server may have handled the same request.
    const concurrent = outcome.kind === "created" ? undefined : find();
    return concurrent === undefined ? outcome : await this.#replay(concurrent, creation, hooks);
  }

  /** Returns the result for a retry whose record already exists. */
  async #replay(
    record: RecordView,
    { kinds: [kind], write }: CreateRequest,
    { renewed }: CreateHooks,
  ): Promise<CreateOutcome> {
    const { id } = record;
    const { values, secret } = renewed?.() ?? { values: {} };
    const renewal = { op: "update", kind: record.kind, id, fields: definedIn(values) } as const;
    const outcome = created(id, await this.#node.write([renewal], record.kind === kind ? write : undefined));
    if (outcome.kind === "created") {
      return secret === undefined ? outcome : { ...outcome, secret, isSecretRenewed: true };
    }
    return secret === undefined ? { kind: "created", id, copies: 1, members: 1 } : outcome;
  }

  /**
   * Derives a UUIDv8 (RFC 9562 §5.8): 60 bits from caller, kind and key, and 60 from the input. Returns undefined if
   * the cluster secret is unavailable.
   */
  async #idOf({ principal, kinds: [kind], key, input }: CreateRequest): Promise<string | undefined> {
    await this.#secret.ensure();
    const secretKey = this.#secret.keyFor(KEY_PURPOSE);
    if (secretKey === undefined) return undefined;
    const digits = (value: unknown) =>
      createHmac("sha256", secretKey).update(JSON.stringify(value) ?? "").digest("hex").slice(0, 15);
    const [keyDigits, inputDigits] = [digits([principal.userId, kind, key]), digits(withoutSecrets(input))];
    return `${keyDigits.slice(0, 8)}-${keyDigits.slice(8, 12)}-8${keyDigits.slice(12)}-8${inputDigits.slice(0, 3)}-${
      inputDigits.slice(3)
    }`;
  }

  /** Checks whether the key was already used with different input. */
  #isKeyReused(kinds: readonly RecordKind[], id: string): boolean {
    const prefix = id.slice(0, KEY_CHARACTERS);
    return kinds.some((kind) => this.#node.ids(kind).some((other) => other.startsWith(prefix) && other !== id));
  }
}

function withoutSecrets(input: unknown): unknown {
  if (typeof input !== "object" || input === null) return input;
  return Object.fromEntries(Object.entries(input).filter(([name]) => !SECRETS.has(name)));
}
