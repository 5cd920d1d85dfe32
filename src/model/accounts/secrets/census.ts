import type { Node } from "../../../cluster/node/mod.ts";
import { isLocalKind, readFields, type RecordKind, type RecordView } from "../../../cluster/records/mod.ts";
import { SEALED_KINDS, type SealedValue, sealedValuesOf } from "./sealed_fields.ts";
import type { Keyring, Protection } from "./sealer.ts";

/**
 * The singleton record of `knot admin reseal`. Its `resealed_key` is the digest of the key that the command last used,
 * and `loss_accepted_at` and `loss_key` are set by `--accept-loss`.
 */
export const ENCRYPTION_RECORD = { kind: "cluster", id: "encryption" } as const;

/** Returns the `loss_key` of each key. Unlike the digests that members announce, it stays valid after a restore. */
export function lossKeysOf(keyring: Keyring): string[] {
  return keyring.digests("accepted loss");
}

/**
 * Checks whether an accepted loss applies to a server with these keys. That requires the key that the cluster kept using,
 * because a server without it cannot tell the lost secrets from those that its own wrong key fails to decrypt.
 */
export function isLossAccepted(keyring: Keyring, encryption: RecordView | undefined): boolean {
  if (encryption?.fields.loss_accepted_at === undefined) return false;
  const { loss_key } = readFields(encryption, { loss_key: "" });
  return loss_key === "" || lossKeysOf(keyring).includes(loss_key);
}

/** A secret's protection. An unreadable secret is `lost` if it is older than the operator's last `--accept-loss`. */
export type SecretState = Protection | "lost";

/** Lists the secrets of a record with their states. `encryption` is the {@link ENCRYPTION_RECORD}, if it exists. */
export function secretStatesOf(
  record: RecordView,
  { keyring, encryption }: { keyring: Keyring; encryption: RecordView | undefined },
): Array<SealedValue & { readonly state: SecretState }> {
  const lostBefore = encryption?.timestampOf("loss_accepted_at") ?? "";
  return sealedValuesOf(record).map((value) => {
    const protection = value.isPlaintext ? "plaintext" : keyring.protectionOf(value.stored);
    const isLost = protection === "unreadable" && record.timestampOf(value.register) < lostBefore &&
      isLossAccepted(keyring, encryption);
    return { ...value, state: isLost ? "lost" : protection };
  });
}

/** Counts this server's stored secrets by state. After the first count, it decrypts only the records that change. */
export class SecretCensus {
  readonly #node: Node;
  readonly #keyring: Keyring;
  /** The states that each record contributes to the totals, by kind and ID. */
  readonly #counted = new Map<string, readonly SecretState[]>();
  readonly #totals = { replicated: new Map<SecretState, number>(), local: new Map<SecretState, number>() };
  #stopWatching: (() => void) | undefined;

  constructor(node: Node, keyring: Keyring) {
    this.#node = node;
    this.#keyring = keyring;
  }

  /** Returns the number of replicated secrets in a state. */
  replicated(state: SecretState): number {
    this.#start();
    return this.#totals.replicated.get(state) ?? 0;
  }

  /** Returns the number of secrets in a state, including local variables. */
  all(state: SecretState): number {
    return this.replicated(state) + (this.#totals.local.get(state) ?? 0);
  }

  close(): void {
    this.#stopWatching?.();
  }

  #start(): void {
    if (this.#stopWatching !== undefined) return;
    this.#stopWatching = this.#node.onChange(({ kind, id }) => {
      if (kind === ENCRYPTION_RECORD.kind && id === ENCRYPTION_RECORD.id) this.#countAll();
      else if (SEALED_KINDS.includes(kind)) this.#count(kind, id);
    });
    this.#countAll();
  }

  #countAll(): void {
    for (const kind of SEALED_KINDS) for (const id of this.#node.ids(kind)) this.#count(kind, id);
  }

  #count(kind: RecordKind, id: string): void {
    const key = `${kind} ${id}`, totals = this.#totals[isLocalKind(kind) ? "local" : "replicated"];
    const record = this.#node.get(kind, id), encryption = this.#node.get(ENCRYPTION_RECORD.kind, ENCRYPTION_RECORD.id);
    const states = record
      ? secretStatesOf(record, { keyring: this.#keyring, encryption }).map(({ state }) => state)
      : [];
    for (const state of this.#counted.get(key) ?? []) totals.set(state, totals.get(state)! - 1);
    for (const state of states) totals.set(state, (totals.get(state) ?? 0) + 1);
    if (states.length > 0) this.#counted.set(key, states);
    else this.#counted.delete(key);
  }
}
