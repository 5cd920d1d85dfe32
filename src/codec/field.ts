import { assert } from "../base/mod.ts";
import { bytesOfHex, hexOfBytes } from "./hex.ts";
import { FormatError } from "./format_error.ts";

/** An encoder and validating decoder for one type of message field. */
export interface Field<T> {
  /** @throws {AssertionError} if the value exceeds the field's limit */
  encode(value: T): unknown;
  /** @throws {FormatError} */
  decode(plain: unknown): T;
}

/** The type of a field's values. */
export type ValueOf<F> = F extends Field<infer T> ? T : never;

/** Maximum length of a string in a message, in UTF-16 code units. */
const TEXT_UNITS_MAX = 1_024;

/** A non-negative safe integer. */
export const uint: Field<number> = {
  encode: (value) => value,
  decode(plain) {
    const value = typeof plain === "bigint" ? Number(plain) : plain;
    if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
    throw malformed("a whole number is missing");
  },
};

/** Any finite number. */
export const number: Field<number> = {
  encode: (value) => value,
  decode(plain) {
    const value = typeof plain === "bigint" ? Number(plain) : plain;
    if (typeof value === "number" && Number.isFinite(value)) return value;
    throw malformed("a number is missing");
  },
};

/** True or false. */
export const boolean: Field<boolean> = {
  encode: (value) => value,
  decode(plain) {
    if (typeof plain === "boolean") return plain;
    throw malformed("true or false is missing");
  },
};

/** A string of up to {@link TEXT_UNITS_MAX} UTF-16 code units. */
export const text: Field<string> = {
  encode(value) {
    assert(value.length <= TEXT_UNITS_MAX, `Cannot encode text of ${value.length} units: "${value.slice(0, 80)}"`);
    return value;
  },
  decode(plain) {
    if (typeof plain !== "string") throw malformed("a string is missing");
    if (plain.length > TEXT_UNITS_MAX) throw tooLarge("text", plain.length, TEXT_UNITS_MAX);
    return plain;
  },
};

const UUID_PATTERN = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;
const DIGEST_PATTERN = /^[0-9a-f]{16}$/;
const UUID_BYTES = 16, DIGEST_BYTES = 8;

/** An ID, digest or version. UUIDs are encoded in 16 bytes, 16 hex digits in 8, and anything else as a string. */
export const id: Field<string> = {
  encode(value) {
    if (UUID_PATTERN.test(value)) return bytesOfHex(value.replaceAll("-", ""));
    return DIGEST_PATTERN.test(value) ? bytesOfHex(value) : text.encode(value);
  },
  decode(plain) {
    if (!(plain instanceof Uint8Array)) return text.decode(plain);
    const hex = hexOfBytes(plain);
    if (plain.length === DIGEST_BYTES) return hex;
    if (plain.length !== UUID_BYTES) throw malformed(`an id has ${plain.length} bytes, 8 and 16 are known`);
    return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
  },
};

/** Declares a byte string. Decoding copies it out of the message. */
export function bytes(lengthMax: number): Field<Uint8Array> {
  return {
    encode: (value) => value,
    decode(plain) {
      if (!(plain instanceof Uint8Array)) throw malformed("bytes are missing");
      if (plain.length > lengthMax) throw tooLarge("byte string", plain.length, lengthMax);
      return new Uint8Array(plain);
    },
  };
}

/** Declares an enum that is encoded by index, so `values` is append-only. */
export function oneOf<const T extends string>(values: readonly T[]): Field<T> {
  return {
    encode: (value) => values.indexOf(value),
    decode(plain) {
      const value = typeof plain === "number" ? values[plain] : undefined;
      if (value !== undefined) return value;
      throw malformed(`${String(plain).slice(0, 20)} is none of ${values.join(", ")}`);
    },
  };
}

/** Declares an open enum: known values are encoded by index, others as strings. */
export function named(known: readonly string[]): Field<string> {
  const indexed = oneOf(known);
  return {
    encode: (value) => known.includes(value) ? indexed.encode(value) : text.encode(value),
    decode: (plain) => typeof plain === "string" ? text.decode(plain) : indexed.decode(plain),
  };
}

/** Declares a value that may be absent. */
export function optional<T>(field: Field<T>): Field<T | undefined> {
  return {
    encode: (value) => value === undefined ? null : field.encode(value),
    decode: (plain) => plain === null || plain === undefined ? undefined : field.decode(plain),
  };
}

/** Declares a list of up to `countMax` values. */
export function list<T>(item: Field<T>, countMax: number): Field<readonly T[]> {
  return {
    encode(values) {
      assert(values.length <= countMax, `Cannot encode list of ${values.length} items: ${countMax} are allowed`);
      return values.map((value) => item.encode(value));
    },
    decode(plain) {
      if (!Array.isArray(plain)) throw malformed("a list is missing");
      if (plain.length > countMax) throw tooLarge("list", plain.length, countMax);
      return plain.map((each) => item.decode(each));
    },
  };
}

/** Fields by name, in the order in which they are sent. */
// deno-lint-ignore no-explicit-any -- each has a type of its own
export type Shape = Readonly<Record<string, Field<any>>>;

type OptionalNames<S extends Shape> = { [K in keyof S]: undefined extends ValueOf<S[K]> ? K : never }[keyof S];

/** The type of objects of a shape. */
export type ObjectOf<S extends Shape> =
  & { readonly [K in Exclude<keyof S, OptionalNames<S>>]: ValueOf<S[K]> }
  & { readonly [K in OptionalNames<S>]?: ValueOf<S[K]> };

/**
 * Declares an object that is encoded as an array. Trailing absent fields are omitted, and unknown trailing fields are
 * ignored.
 */
export function object<S extends Shape>(shape: S): Field<ObjectOf<S>> {
  return {
    encode: (value) => encodeShape(shape, value),
    decode(plain) {
      if (!Array.isArray(plain)) throw malformed("an object is missing");
      return decodeShape(shape, plain);
    },
  };
}

/** Encodes an object's values in the order of its shape. */
export function encodeShape<S extends Shape>(shape: S, value: ObjectOf<S>): unknown[] {
  const plain: unknown[] = [];
  for (const name in shape) plain.push(shape[name].encode((value as Record<string, unknown>)[name]));
  while (plain.at(-1) === null) plain.pop();
  return plain;
}

/** @throws {FormatError} */
export function decodeShape<S extends Shape>(shape: S, plain: readonly unknown[]): ObjectOf<S> {
  const value: Record<string, unknown> = {};
  let at = 0;
  for (const name in shape) {
    const decoded = shape[name].decode(plain[at++]);
    if (decoded !== undefined) value[name] = decoded;
  }
  return value as ObjectOf<S>;
}

function malformed(label: string): FormatError {
  return new FormatError(`Cannot read message: ${label}`);
}

function tooLarge(label: string, found: number, allowed: number): FormatError {
  return new FormatError(`Cannot read message: a ${label} has ${found}, ${allowed} are allowed`, "too_large");
}
