import type { Node } from "../../cluster/node/mod.ts";
import type { RecordKind, RecordView } from "../../cluster/records/mod.ts";

/** An incrementally updated index of record IDs by owner, which avoids a full scan per request. */
export class OwnerIndex {
  readonly #byOwner = new Map<string, Set<string>>();
  readonly #ownersOf = new Map<string, readonly string[]>();
  readonly #listeners = new Set<(owner: string) => void>();
  readonly #unsubscribe: () => void;

  /** @param ownersOf returns a record's owner IDs; defaults to its `user_id` field */
  constructor(node: Node, kind: RecordKind, ownersOf: (record: RecordView) => readonly unknown[] = userOf) {
    this.#unsubscribe = node.onChange((change) => {
      if (change.kind !== kind) return;
      const before = this.#ownersOf.get(change.id) ?? [];
      this.#set(change.id, node.get(kind, change.id), ownersOf);
      for (const listener of this.#listeners) {
        for (const owner of new Set([...before, ...this.#ownersOf.get(change.id) ?? []])) listener(owner);
      }
    });
    for (const record of node.list(kind)) this.#set(record.id, record, ownersOf);
  }

  /** Returns the owner's record IDs in creation order. */
  of(owner: string): string[] {
    return [...this.#byOwner.get(owner) ?? []].sort();
  }

  /** Counts the owner's records. */
  countOf(owner: string): number {
    return this.#byOwner.get(owner)?.size ?? 0;
  }

  /** Calls `listener` with the previous and current owners of each changed record. Returns an unsubscribe function. */
  onChange(listener: (owner: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  close(): void {
    this.#unsubscribe();
  }

  #set(id: string, record: RecordView | undefined, ownersOf: (record: RecordView) => readonly unknown[]): void {
    for (const owner of this.#ownersOf.get(id) ?? []) {
      const ids = this.#byOwner.get(owner);
      ids?.delete(id);
      if (ids?.size === 0) this.#byOwner.delete(owner);
    }
    const owners = record === undefined ? [] : ownersOf(record).filter((owner) => typeof owner === "string");
    if (owners.length === 0) return void this.#ownersOf.delete(id);
    this.#ownersOf.set(id, owners);
    for (const owner of owners) this.#byOwner.set(owner, (this.#byOwner.get(owner) ?? new Set()).add(id));
  }
}

function userOf({ fields }: RecordView): readonly unknown[] {
  return [fields.user_id];
}
