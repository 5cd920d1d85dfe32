import {
  isLocalKind,
  NameIndex,
  type RecordKind,
  type RecordState,
  recordVersion,
  type RecordView,
  restrictsEgress,
  unpackRecord,
  viewRecord,
} from "../records/mod.ts";
import { DigestIndex } from "./digest_index.ts";
import { Slabs } from "./slabs.ts";

/** Decoded views kept for repeated reads. */
const VIEWS_MAX = 16_384;

/** The index of unknown kinds, which peers may request. */
const EMPTY_INDEX = new DigestIndex();

/** Kind and id of a record. */
export type RecordKey = readonly [kind: RecordKind, id: string];

/** The change that a commit makes to one record. */
export interface Change {
  readonly kind: RecordKind;
  readonly id: string;
  /** Undefined for a new record. */
  readonly before: RecordState | undefined;
  /** Undefined for a purged session. */
  readonly after: { readonly state: RecordState; readonly packed: Uint8Array } | undefined;
}

/** A set of records that a draft can be layered over. */
export interface Records {
  /** Returns a record or tombstone in mergeable form. */
  state(kind: RecordKind, id: string): RecordState | undefined;
  packed(kind: RecordKind, id: string): Uint8Array | undefined;
  /** Returns the ID of the record that owns a claim; see `claimOf`. */
  ownerOf(claim: string): string | undefined;
}

/**
 * The in-memory copy of all durable records and tombstones, in packed form, with digest and name indexes. All reads
 * are served from it.
 */
export class RecordTable implements Records {
  readonly #slabs = new Slabs();
  readonly #kinds = new Map<RecordKind, DigestIndex>();
  readonly #names = new NameIndex((kind, id) => this.state(kind, id));
  readonly #live = new Map<RecordKind, number>();
  readonly #views = new Map<string, RecordView>();
  #size = 0;
  #restrictedCount = 0;

  /** True while any template or space restricts outbound access. */
  get hasRestrictions(): boolean {
    return this.#restrictedCount > 0;
  }

  /** Records and tombstones. */
  get size(): number {
    return this.#size;
  }

  /** Applies a committed change. */
  apply({ kind, id, before, after }: Change): void {
    let index = this.#kinds.get(kind);
    if (index === undefined) this.#kinds.set(kind, index = new DigestIndex());
    this.#names.update(before, after?.state);
    if (before !== undefined) this.#views.delete(`${kind}/${id}`);
    this.#live.set(kind, this.count(kind) + Number(isLive(after?.state)) - Number(isLive(before)));
    this.#restrictedCount += Number(restrictsEgress(after?.state)) - Number(restrictsEgress(before));
    if (after === undefined) {
      const number = index.delete(id);
      if (number === undefined) return;
      this.#slabs.remove(number);
      this.#size--;
      return;
    }
    let number = before && index.numberOf(id);
    if (number === undefined) {
      number = this.#slabs.add(after.packed);
      this.#size++;
    } else this.#slabs.replace(number, after.packed);
    index.set(id, number, recordVersion(after.packed));
  }

  packed(kind: RecordKind, id: string): Uint8Array | undefined {
    const number = this.#kinds.get(kind)?.numberOf(id);
    return number === undefined ? undefined : this.#slabs.bytes(number);
  }

  /** Returns the bytes of an entry of {@link index}. */
  packedAt(number: number): Uint8Array {
    return this.#slabs.bytes(number);
  }

  state(kind: RecordKind, id: string): RecordState | undefined {
    const packed = this.packed(kind, id);
    return packed && unpackRecord(packed);
  }

  /** Returns a record, or undefined if it is missing or deleted. */
  view(kind: RecordKind, id: string): RecordView | undefined {
    const known = this.#views.get(`${kind}/${id}`);
    if (known !== undefined) return known;
    const packed = this.packed(kind, id);
    const state = packed && unpackRecord(packed);
    if (state === undefined || state.deletedAt !== undefined) return undefined;
    const view = viewRecord(state, recordVersion(packed!));
    if (this.#views.size >= VIEWS_MAX) this.#views.delete(this.#views.keys().next().value!);
    this.#views.set(`${kind}/${id}`, view);
    return view;
  }

  /** Lists the records of a kind in ID order. */
  views(kind: RecordKind): RecordView[] {
    const views: RecordView[] = [];
    for (const { id } of this.#kinds.get(kind)?.entries() ?? []) {
      const view = this.view(kind, id);
      if (view !== undefined) views.push(view);
    }
    return views;
  }

  /** Lists the sorted IDs of a kind, including tombstones. */
  ids(kind: RecordKind): string[] {
    return Array.from(this.#kinds.get(kind)?.entries() ?? [], ({ id }) => id);
  }

  /** Counts the records of a kind, excluding tombstones. */
  count(kind: RecordKind): number {
    return this.#live.get(kind) ?? 0;
  }

  /** Returns the ID of the record that owns a name. */
  owner(kind: RecordKind, field: string, name: string, within?: string): string | undefined {
    return this.#names.owner(kind, field, name, within);
  }

  ownerOf(claim: string): string | undefined {
    return this.#names.ownerOf(claim);
  }

  /** Checks whether another record owns a name that this one claims. */
  losesName(kind: RecordKind, id: string): boolean {
    return this.#names.loses(kind, id);
  }

  /** Lists the sorted IDs of records that lost a name conflict. */
  losers(kind: RecordKind): string[] {
    return this.#names.losers(kind);
  }

  /** Returns the digest index for comparisons. It is empty for local kinds. */
  index(kind: RecordKind): DigestIndex {
    return (isLocalKind(kind) ? undefined : this.#kinds.get(kind)) ?? EMPTY_INDEX;
  }

  /** The replicated kinds that have records, sorted. */
  get sharedKinds(): RecordKind[] {
    return [...this.#kinds].filter(([kind, { count }]) => count > 0 && !isLocalKind(kind)).map(([kind]) => kind).sort();
  }
}

function isLive(state: RecordState | undefined): boolean {
  return state !== undefined && state.deletedAt === undefined;
}
