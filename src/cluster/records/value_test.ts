import assert from "node:assert/strict";
import fc from "fast-check";
import { bytesOfHex, CBOR_DEPTH_MAX, CBOR_ITEMS_MAX, FormatError, hexOfBytes } from "../../codec/mod.ts";
import { VALUE_BYTES_MAX } from "./limits.ts";
import { anyValue } from "../../../tests/fakes/record_arbitrary.ts";
import type { Value } from "./record.ts";
import { decodeValue, encodeValue } from "./value.ts";

const nested = (depth: number) => Array.from({ length: depth }).reduce<Value>((inner) => [inner], 0);

Deno.test("decodeValue() is the inverse of encodeValue()", () => {
  fc.assert(fc.property(anyValue, (value) => {
    assert.deepEqual(decodeValue(encodeValue(value)), withoutNegativeZero(value));
  }));
});

/** Normalizes −0 to 0, the only value that does not round-trip exactly. */
function withoutNegativeZero(value: Value): Value {
  if (value === 0) return 0;
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(withoutNegativeZero);
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, withoutNegativeZero(item)]));
}

Deno.test("encodeValue() writes plain CBOR without tags", () => {
  const cases: [Value, string][] = [
    [null, "f6"],
    [true, "f5"],
    [-1, "20"],
    [-0, "00"],
    [1000, "1903e8"],
    [1.5, "fb3ff8000000000000"],
    [1_700_000_000_000, "fb4278bcfe56800000"],
    ["é", "62c3a9"],
    [new Uint8Array([1, 2]), "420102"],
    [[1, ["a"]], "8201816161"],
    [{ b: 1, a: {} }, "a26161a0616201"],
  ];
  for (const [value, hex] of cases) assert.equal(hexOfBytes(encodeValue(value)), hex);
});

Deno.test("encodeValue() is independent of key order", () => {
  const a = encodeValue({ name: "x", inner: { p: 1, q: 2 } });
  const b = encodeValue({ inner: { q: 2, p: 1 }, gone: undefined, name: "x" } as unknown as Value);
  assert.deepEqual(a, b);
});

Deno.test("encodeValue() does not return a view into a larger buffer", () => {
  assert.equal(encodeValue("first").buffer.byteLength, 6);
});

Deno.test("encodeValue() replaces lone surrogates in short and long strings", () => {
  assert.equal(decodeValue(encodeValue("a\ud800")), "a\ufffd");
  assert.equal(decodeValue(encodeValue("\ud800" + "x".repeat(100))), "\ufffd" + "x".repeat(100));
});

Deno.test("encodeValue() rejects unsupported, deeply nested and oversized values", () => {
  const cyclic: Value[] = [];
  cyclic.push(cyclic);
  const wrong: unknown[] = [
    undefined,
    [undefined],
    () => 1,
    10n,
    Symbol("s"),
    new Date(0),
    new Map(),
    cyclic,
    nested(CBOR_DEPTH_MAX + 1),
    new Array(CBOR_ITEMS_MAX).fill(0),
    "x".repeat(VALUE_BYTES_MAX),
  ];
  for (const value of wrong) assert.throws(() => encodeValue(value as Value), FormatError);
  assert.deepEqual(decodeValue(encodeValue(nested(CBOR_DEPTH_MAX))), nested(CBOR_DEPTH_MAX));
});

Deno.test("decodeValue() reads integers and floats of other encoders", () => {
  const cases: Record<string, number> = {
    "1b0000018bcfe56800": 1_700_000_000_000,
    "1b001ffffffffffffe": Number.MAX_SAFE_INTEGER - 1,
    "3b0000018bcfe56800": -1_700_000_000_001,
    "1817": 23,
    "f93e00": 1.5,
    "fa3fc00000": 1.5,
  };
  for (const [hex, value] of Object.entries(cases)) assert.equal(decodeValue(bytesOfHex(hex)), value);
});

Deno.test("decodeValue() copies byte strings", () => {
  const bytes = encodeValue([new Uint8Array([7])]);
  const [inner] = decodeValue(bytes) as [Uint8Array];
  assert.equal(Object.getPrototypeOf(inner), Uint8Array.prototype);
  bytes.fill(0);
  assert.deepEqual(inner, new Uint8Array([7]));
});

Deno.test("decodeValue() accepts only a single plain value", () => {
  const wrong: Record<string, string> = {
    "": "nothing",
    "0000": "two items",
    "18": "a truncated integer",
    "62c3": "a truncated string",
    "62c328": "a string that is not UTF-8",
    "7bffffffffffffffff": "a string of 16 EiB",
    "9affffffff": "an array of 4 Gi items",
    "bb00ffffffffffffff": "a map of 4 Gi entries",
    "9fff": "an indefinite array",
    "5f4100ff": "an indefinite byte string",
    "1c": "a reserved length",
    "c000": "a tag",
    "d81c80": "a shared reference",
    "a10000": "a map with a number as key",
    "f7": "undefined",
    "f8ff": "a simple value",
    "ff": "a break",
    "1b0020000000000000": "an integer past 2^53",
    "3bffffffffffffffff": "the least 64-bit integer",
    [`${"81".repeat(CBOR_DEPTH_MAX + 1)}00`]: "too deep an array",
    [`9a${CBOR_ITEMS_MAX.toString(16).padStart(8, "0")}${"00".repeat(CBOR_ITEMS_MAX)}`]: "too many items",
  };
  for (const [hex, description] of Object.entries(wrong)) {
    assert.throws(() => decodeValue(bytesOfHex(hex)), FormatError, description);
  }
});

Deno.test("decodeValue() throws only FormatError", () => {
  const anyBytes = fc.oneof(
    fc.uint8Array({ maxLength: 60 }),
    fc.tuple(anyValue, fc.nat(), fc.nat(255)).map(([value, at, byte]) => {
      const bytes = encodeValue(value);
      bytes[at % bytes.length] = byte;
      return bytes;
    }),
  );
  fc.assert(
    fc.property(anyBytes, (bytes) => {
      let value: Value;
      try {
        value = decodeValue(bytes);
      } catch (error) {
        assert.ok(error instanceof FormatError, String(error));
        return;
      }
      encodeValue(value);
    }),
    { numRuns: 2000 },
  );
});

Deno.test("decodeValue() prevents prototype pollution", () => {
  const hex = `a1${hexOfBytes(encodeValue("__proto__"))}${hexOfBytes(encodeValue({ admin: true }))}`;
  const value = decodeValue(bytesOfHex(hex)) as { admin?: boolean };
  assert.equal(value.admin, undefined);
  assert.equal(({} as { admin?: boolean }).admin, undefined);
});
