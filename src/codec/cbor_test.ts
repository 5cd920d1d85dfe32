import assert from "node:assert/strict";
import fc from "fast-check";
import { CBOR_DEPTH_MAX, CBOR_ITEMS_MAX, decodeCbor, encodeCbor, FormatError } from "./mod.ts";

const assertRejects = (bytes: Uint8Array, description?: string) =>
  assert.throws(() => decodeCbor(bytes), FormatError, description);

Deno.test("decodeCbor() throws only FormatError", () => {
  // Generates headers of arrays, maps, strings and numbers more often than random bytes would.
  const byte = fc.oneof(fc.nat(255), fc.constantFrom(0, 0x18, 0x1b, 0x41, 0x61, 0x78, 0x82, 0x98, 0xa1, 0xf9, 0xfb));
  const anyBytes = fc.array(byte, { maxLength: 40 }).map((bytes) => Uint8Array.from(bytes));
  fc.assert(
    fc.property(anyBytes, (bytes) => {
      let value: unknown;
      try {
        value = decodeCbor(bytes);
      } catch (error) {
        assert.ok(error instanceof FormatError, String(error));
        return;
      }
      encodeCbor(value);
    }),
    { numRuns: 5_000 },
  );
});

Deno.test("decodeCbor() enforces limits and does not allocate by declared length", () => {
  const nested = (depth: number) => new Uint8Array(depth + 1).fill(0x81, 0, depth);
  decodeCbor(nested(CBOR_DEPTH_MAX));
  assertRejects(nested(CBOR_DEPTH_MAX + 1), "too deep");
  assertRejects(nested(1_000_000), "far too deep");
  assertRejects(encodeCbor(new Array(CBOR_ITEMS_MAX).fill(0)), "too many items");
  assertRejects(Uint8Array.of(0x9b, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 0xff), "an array of terabytes");
  assertRejects(Uint8Array.of(0x5b, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 0xff), "bytes of a terabyte");
});
