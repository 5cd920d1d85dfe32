import { claimsOf, packRecord, type PastVersion, type RecordKind, type RecordState } from "../records/mod.ts";
import type { StoredRow } from "./effect.ts";
import type { Change, Records } from "./record_table.ts";

/** Limits of one commit, so that it fits in one store write and does not block the thread for long. */
const ROWS_MAX = 400;
const BYTES_MAX = 512 * 1024;
/**
 * Size beyond which a commit takes no more past versions. A few small tombstones can replace many large records, and
 * copying them all would exceed the store's limit of 64 MiB on every attempt.
 */
const HISTORY_BYTES_MAX = 24 * 1024 * 1024;

/** The pending changes of one commit, layered over the table or another draft. Invisible to readers until durable. */
export class Draft implements Records {
  readonly #changes = new Map<string, Change>();
  readonly #claimed = new Map<string, string>();
  /** Additional rows to commit with the records. */
  readonly rows: StoredRow[] = [];
  #bytes = 0;

  constructor(private readonly base: Records) {}

  get changes(): Iterable<Change> {
    return this.#changes.values();
  }

  get isEmpty(): boolean {
    return this.#changes.size === 0;
  }

  /** True if the draft can take more changes. */
  get hasCapacity(): boolean {
    return this.#changes.size + this.rows.length < ROWS_MAX && this.#bytes < BYTES_MAX;
  }

  state(kind: RecordKind, id: string): RecordState | undefined {
    const change = this.#changes.get(`${kind}/${id}`);
    return change === undefined ? this.base.state(kind, id) : change.after?.state;
  }

  packed(kind: RecordKind, id: string): Uint8Array | undefined {
    const change = this.#changes.get(`${kind}/${id}`);
    return change === undefined ? this.base.packed(kind, id) : change.after?.packed;
  }

  ownerOf(claim: string): string | undefined {
    const kind = claim.slice(0, claim.indexOf("\0"));
    // The previous owner may have released the name in this draft.
    return [this.#claimed.get(claim), this.base.ownerOf(claim)].find((id) => {
      const change = this.#changes.get(`${kind}/${id}`);
      return id !== undefined && (change === undefined || claimsOf(change.after?.state).includes(claim));
    });
  }

  /** Inserts or replaces a record. Pass `packed` if its encoding is already available. */
  put(state: RecordState, packed = packRecord(state)): void {
    const { kind, id } = state;
    this.#put({ kind, id, before: this.#before(kind, id), after: { state, packed } });
  }

  /** Adds a replaced version to this server's history. Returns false if the commit is too large to take it. */
  keep(version: PastVersion): boolean {
    if (this.#bytes > HISTORY_BYTES_MAX) return false;
    this.rows.push({ table: "history", version });
    this.#bytes += version.packed.length;
    return true;
  }

  /** Removes a record without leaving a tombstone. */
  purge(kind: RecordKind, id: string): void {
    this.#put({ kind, id, before: this.#before(kind, id), after: undefined });
  }

  /** Applies all changes of a draft that was layered over this one. */
  absorb(draft: Draft): void {
    for (const { kind, id, after } of draft.changes) this.#put({ kind, id, before: this.#before(kind, id), after });
    this.rows.push(...draft.rows);
    for (const row of draft.rows) if (row.table === "history") this.#bytes += row.version.packed.length;
  }

  #before(kind: RecordKind, id: string): RecordState | undefined {
    const change = this.#changes.get(`${kind}/${id}`);
    return change === undefined ? this.base.state(kind, id) : change.before;
  }

  #put(change: Change): void {
    this.#changes.set(`${change.kind}/${change.id}`, change);
    this.#bytes += change.after?.packed.length ?? 0;
    for (const claim of claimsOf(change.after?.state)) this.#claimed.set(claim, change.id);
  }
}
