import { CBOR_DEPTH_MAX, CBOR_ITEMS_MAX, checkCbor, decodeCbor, encodeCbor, FormatError } from "../../codec/mod.ts";
import { VALUE_BYTES_MAX } from "./limits.ts";
import type { RecordState, Value } from "./record.ts";

/**
 * Encodes a value as canonical CBOR (RFC 8949). Undefined properties are omitted, and lone surrogates become U+FFFD.
 *
 * @throws {FormatError} if it is too large, too deep, or holds what a {@link Value} cannot
 */
export function encodeValue(value: Value): Uint8Array {
  const encoded = encodeCbor(canonical(value, { depth: 0, items: 0 }));
  if (encoded.length > VALUE_BYTES_MAX) {
    throw new FormatError(
      `Cannot encode value: ${encoded.length} bytes are over the limit of ${VALUE_BYTES_MAX}`,
    );
  }
  return encoded;
}

/**
 * Decodes a register's value. The result shares no memory with `bytes`.
 *
 * @throws {FormatError} if `bytes` is not exactly one value
 */
export function decodeValue(bytes: Uint8Array): Value {
  return plain(decodeCbor(bytes));
}

/** Decodes one register of a record. Returns undefined if it was never written. */
export function readRegister({ fields }: Pick<RecordState, "fields">, name: string): Value | undefined {
  const register = fields.get(name);
  return register && decodeValue(register.value);
}

/**
 * Validates an encoded value without decoding it.
 *
 * @throws {FormatError} if it is invalid
 */
export function checkValue(bytes: Uint8Array): void {
  checkCbor(bytes);
}

interface Budget {
  readonly depth: number;
  items: number;
}

/** Sorts the keys of `value` recursively, and rejects anything that would not round-trip. */
function canonical(value: unknown, budget: Budget): Value {
  if (++budget.items > CBOR_ITEMS_MAX) throw new FormatError("Cannot encode value: too many items");
  if (value === null || typeof value === "boolean" || typeof value === "number") return value;
  if (typeof value === "string") return value.toWellFormed();
  if (value instanceof Uint8Array) return value;
  if (typeof value !== "object") throw new FormatError(`Cannot encode value: it holds a ${typeof value}`);
  if (budget.depth >= CBOR_DEPTH_MAX) throw new FormatError("Cannot encode value: it is nested too deeply");
  const inner: Budget = { depth: budget.depth + 1, items: budget.items };
  const result = Array.isArray(value)
    ? Array.from(value, (item) => canonical(item, inner)) // Also rejects sparse arrays.
    : Object.fromEntries(sortedEntries(value).map(([key, item]) => [key.toWellFormed(), canonical(item, inner)]));
  budget.items = inner.items;
  return result;
}

function sortedEntries(value: object): [string, unknown][] {
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) {
    throw new FormatError(`Cannot encode value: it holds a ${value.constructor?.name ?? "class instance"}`);
  }
  return Object.entries(value)
    .filter(([, item]) => item !== undefined)
    .sort(([a], [b]) => a < b ? -1 : 1);
}

/** Converts the decoder's `Buffer` and `bigint` results to `Uint8Array` and `number`. */
function plain(decoded: unknown): Value {
  if (typeof decoded === "bigint") return Number(decoded); // Safe: `checkValue` bounds integers.
  if (typeof decoded !== "object" || decoded === null) return decoded as Value;
  if (decoded instanceof Uint8Array) return new Uint8Array(decoded);
  if (Array.isArray(decoded)) return decoded.map(plain);
  return Object.fromEntries(Object.entries(decoded).map(([key, item]) => [key, plain(item)]));
}
