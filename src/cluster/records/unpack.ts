import { FormatError, hexOfBytes } from "../../codec/mod.ts";
import { ByteReader } from "./byte_reader.ts";
import { ELEMENT_BYTES_MAX, FIELD_NAME_BYTES_MAX, ID_BYTES_MAX, KIND_BYTES_MAX, VALUE_BYTES_MAX } from "./limits.ts";
import { PACK_FORMAT, PACKED_LEGACY_TOMBSTONE, PACKED_LIVE, PACKED_TOMBSTONE, packRecord } from "./pack.ts";
import type { RecordKind, RecordState, Register, SetElement, Timestamp } from "./record.ts";
import { checkNames } from "./record_check.ts";
import { TIMESTAMP_BYTES } from "./timestamp.ts";
import { checkValue } from "./value.ts";

/**
 * Parses an untrusted record, accepting only the canonical output of `packRecord`. Values are views of `bytes`, which
 * must not change afterwards.
 *
 * @throws {FormatError} on anything else
 */
export function unpackRecord(bytes: Uint8Array): RecordState {
  const { state, isLegacy } = read(bytes);
  if (isLegacy) throw new FormatError("Cannot read packed record: a timestamp of the table is not used");
  return state;
}

/**
 * Parses a stored record and returns it with its current encoding. Also accepts the format of knot 0.1.
 *
 * @throws {FormatError} as {@link unpackRecord}
 */
export function unpackStored(bytes: Uint8Array): { readonly state: RecordState; readonly packed: Uint8Array } {
  const { state, isLegacy } = read(bytes);
  return { state, packed: isLegacy ? packRecord(state) : bytes };
}

function read(bytes: Uint8Array): { state: RecordState; isLegacy: boolean } {
  const reader = new ByteReader(bytes);
  const key = readKey(reader);
  const { isLegacy, ...body } = readBody(reader);
  if (reader.remaining > 0) throw new FormatError(`Cannot read packed record: ${reader.remaining} bytes are left over`);
  const state: RecordState = { ...key, ...body };
  checkNames(state);
  return { state, isLegacy };
}

function readKey(reader: ByteReader): { kind: RecordKind; id: string } {
  const format = reader.byte();
  if (format !== PACK_FORMAT) {
    throw new FormatError(
      `Cannot read packed record: format ${format} is unknown, this version reads ${PACK_FORMAT}`,
    );
  }
  return { kind: reader.text("kind", KIND_BYTES_MAX), id: reader.text("id", ID_BYTES_MAX) };
}

type Body = Pick<RecordState, "deletedAt" | "fields" | "sets"> & { readonly isLegacy: boolean };

function readBody(reader: ByteReader): Body {
  const form = reader.byte();
  if (form === PACKED_TOMBSTONE || form === PACKED_LEGACY_TOMBSTONE) {
    const deletedAt = readTimestamp(reader);
    const isLegacy = form === PACKED_LEGACY_TOMBSTONE;
    if (isLegacy) readTimestamp(reader);
    return { deletedAt, fields: new Map(), sets: new Map(), isLegacy };
  }
  if (form !== PACKED_LIVE) throw new FormatError(`Cannot read packed record: form ${form} is unknown`);
  const timestamps = new TimestampTable(reader);
  const fields = readFields(reader, timestamps);
  const sets = readSets(reader, timestamps);
  return { fields, sets, isLegacy: timestamps.isFirstUnused() };
}

function readFields(reader: ByteReader, timestamps: TimestampTable): Map<string, Register> {
  const fields = new Map<string, Register>();
  const order = new TextOrder("field");
  for (let left = reader.number("number of fields", reader.remaining); left > 0; left--) {
    const name = order.next(reader.text("field name", FIELD_NAME_BYTES_MAX));
    const timestamp = timestamps.at(reader.number("timestamp index", timestamps.greatestIndex));
    const value = reader.block(`field "${name}"`, VALUE_BYTES_MAX);
    checkValue(value);
    fields.set(name, { timestamp, value });
  }
  return fields;
}

function readSets(reader: ByteReader, timestamps: TimestampTable): Map<string, Map<string, SetElement>> {
  const sets = new Map<string, Map<string, SetElement>>();
  const order = new TextOrder("set");
  for (let left = reader.number("number of sets", reader.remaining); left > 0; left--) {
    const name = order.next(reader.text("set name", FIELD_NAME_BYTES_MAX));
    sets.set(name, readElements(reader, timestamps));
  }
  return sets;
}

function readElements(reader: ByteReader, timestamps: TimestampTable): Map<string, SetElement> {
  const elements = new Map<string, SetElement>();
  const order = new TextOrder("element");
  for (let left = reader.number("number of elements", reader.remaining); left > 0; left--) {
    const element = order.next(reader.text("element", ELEMENT_BYTES_MAX));
    const packed = reader.number("timestamp index", 2 * timestamps.greatestIndex + 1);
    elements.set(element, { timestamp: timestamps.at(packed >> 1), present: (packed & 1) === 1 });
  }
  return elements;
}

function readTimestamp(reader: ByteReader): Timestamp {
  return hexOfBytes(reader.bytes(TIMESTAMP_BYTES));
}

/** The timestamps of one record: ascending, each used by a register. */
class TimestampTable {
  readonly #timestamps: Timestamp[] = [];
  readonly #used = new Set<number>();

  constructor(reader: ByteReader) {
    const order = new TextOrder("timestamp");
    const max = Math.floor(reader.remaining / TIMESTAMP_BYTES);
    for (let left = reader.number("number of timestamps", max); left > 0; left--) {
      this.#timestamps.push(order.next(readTimestamp(reader)));
    }
  }

  get greatestIndex(): number {
    return this.#timestamps.length - 1;
  }

  at(index: number): Timestamp {
    if (index >= this.#timestamps.length) {
      throw new FormatError("Cannot read packed record: a timestamp is missing");
    }
    this.#used.add(index);
    return this.#timestamps[index];
  }

  /**
   * Checks whether no register uses the first timestamp.
   *
   * @throws {FormatError} if any other timestamp is unused
   */
  isFirstUnused(): boolean {
    const isUnused = this.#timestamps.length > 0 && !this.#used.has(0);
    if (this.#used.size + Number(isUnused) < this.#timestamps.length) {
      throw new FormatError("Cannot read packed record: a timestamp of the table is not used");
    }
    return isUnused;
  }
}

/** Names must come in strictly ascending order, or one record could be packed in several ways. */
class TextOrder {
  readonly #label: string;
  #previous: string | undefined;

  constructor(label: string) {
    this.#label = label;
  }

  next(text: string): string {
    if (this.#previous !== undefined && text <= this.#previous) {
      throw new FormatError(`Cannot read packed record: ${this.#label} "${text}" is out of order`);
    }
    this.#previous = text;
    return text;
  }
}
