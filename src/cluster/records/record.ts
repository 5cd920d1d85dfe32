/** The name of a record kind, defined in `kinds.ts` or by a newer version. */
export type RecordKind = string;

/**
 * Time and author of a write as 48 hex digits: 12 for Unix milliseconds, 4 for a counter, 32 for the node ID. The
 * greater string wins.
 */
export type Timestamp = string;

/** The first 8 bytes of the packed record's SHA-256, as 16 hex digits. Equal versions imply equal contents. */
export type Version = string;

/** A register's value: anything that CBOR can represent without tags. */
export type Value = null | boolean | number | string | Uint8Array | Value[] | { [key: string]: Value };

/** One last-writer-wins register. The value stays in its CBOR bytes, so that unknown fields pass unread. */
export interface Register {
  readonly timestamp: Timestamp;
  readonly value: Uint8Array;
}

/** One element's register in a named set. */
export interface SetElement {
  readonly timestamp: Timestamp;
  readonly present: boolean;
}

/**
 * A record in mergeable form. A tombstone has `deletedAt` and no fields or sets. Any other record has at least one
 * register and no empty set, because removed elements are retained.
 */
export interface RecordState {
  readonly kind: RecordKind;
  /** A UUIDv7 or a well-known ID: at most 64 letters, digits and `. _ : -`. */
  readonly id: string;
  readonly deletedAt?: Timestamp;
  readonly fields: ReadonlyMap<string, Register>;
  readonly sets: ReadonlyMap<string, ReadonlyMap<string, SetElement>>;
}

/** A record as the rest of the server reads it. */
export interface RecordView {
  readonly kind: RecordKind;
  readonly id: string;
  readonly version: Version;
  /** Values by field; a field never written is absent. */
  readonly fields: Readonly<Record<string, Value>>;
  /** The sorted elements of each set. Sets in the kind's definition are always present. */
  readonly sets: Readonly<Record<string, readonly string[]>>;
  /** Returns the timestamp of a field's last write, or "" if it was never written. */
  timestampOf(field: string): Timestamp;
  /** Creation and modification times in Unix milliseconds, by the writers' clocks. */
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}
