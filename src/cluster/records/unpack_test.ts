import assert from "node:assert/strict";
import fc from "fast-check";
import { ByteWriter } from "./byte_writer.ts";
import { bytesOfHex, FormatError } from "../../codec/mod.ts";
import { PACK_FORMAT, PACKED_LEGACY_TOMBSTONE, PACKED_LIVE, PACKED_TOMBSTONE, packRecord } from "./pack.ts";
import { anyRecord } from "../../../tests/fakes/record_arbitrary.ts";
import { unpackRecord, unpackStored } from "./unpack.ts";

const EARLY = "0".repeat(47) + "1";
const LATE = "0".repeat(47) + "2";
const ZERO = Uint8Array.of(0); // The value 0.

/** Builds a packed record manually. The defaults are valid. */
function packed(
  { format = PACK_FORMAT, kind = "user", id = "u1", timestamps = [EARLY], body = oneField }: {
    format?: number;
    kind?: string;
    id?: string;
    timestamps?: string[];
    body?: (writer: ByteWriter) => void;
  } = {},
): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(format);
  writer.text(kind);
  writer.text(id);
  writer.byte(PACKED_LIVE);
  writer.number(timestamps.length);
  for (const timestamp of timestamps) writer.bytes(bytesOfHex(timestamp));
  body(writer);
  return writer.finish();
}

type Part = [name: string, index: number, value?: Uint8Array];

function fieldsAndSets(fields: Part[], sets: [string, Part[]][] = []): (writer: ByteWriter) => void {
  return (writer) => {
    writer.number(fields.length);
    for (const [name, index, value = ZERO] of fields) {
      writer.text(name);
      writer.number(index);
      writer.block(value);
    }
    writer.number(sets.length);
    for (const [name, elements] of sets) {
      writer.text(name);
      writer.number(elements.length);
      for (const [element, index] of elements) {
        writer.text(element);
        writer.number(index);
      }
    }
  };
}

const oneField = fieldsAndSets([["name", 0]]);

function rejects(bytes: Uint8Array, description: string): void {
  assert.throws(() => unpackRecord(bytes), (error) => {
    assert.ok(error instanceof FormatError, `${description}: ${error}`);
    return true;
  }, description);
}

Deno.test("unpackRecord() reads the documented layout", () => {
  const body = fieldsAndSets([["active", 1, Uint8Array.of(0xf5)], ["name", 0]], [["roles", [["a", 1], ["b", 2]]]]);
  assert.deepEqual(unpackRecord(packed({ timestamps: [EARLY, LATE], body })), {
    kind: "user",
    id: "u1",
    fields: new Map([
      ["active", { timestamp: LATE, value: Uint8Array.of(0xf5) }],
      ["name", { timestamp: EARLY, value: ZERO }],
    ]),
    sets: new Map([
      ["roles", new Map([["a", { timestamp: EARLY, present: true }], ["b", { timestamp: LATE, present: false }]])],
    ]),
  });
});

Deno.test("unpackRecord() preserves kinds, fields and sets from a newer version", () => {
  const value = bytesOfHex("1800"); // A non-canonical encoding of 0.
  const bytes = packed({
    kind: "event_sink",
    body: fieldsAndSets([["from_the_future", 0, value]], [["teams", [["t", 1]]]]),
  });
  const state = unpackRecord(bytes);
  assert.deepEqual(state.fields.get("from_the_future")!.value, value);
  assert.deepEqual(packRecord(state), bytes);
});

Deno.test("unpackRecord() rejects non-canonical encodings", () => {
  const two = [EARLY, LATE];
  rejects(packed({ timestamps: [LATE, EARLY], body: fieldsAndSets([["a", 0], ["b", 1]]) }), "timestamps out of order");
  rejects(packed({ timestamps: [EARLY, EARLY], body: fieldsAndSets([["a", 0], ["b", 1]]) }), "a timestamp twice");
  rejects(packed({ timestamps: two }), "a timestamp that is not used");
  rejects(packed({ body: fieldsAndSets([["b", 0], ["a", 0]]) }), "fields out of order");
  rejects(packed({ body: fieldsAndSets([["a", 0], ["a", 0]]) }), "a field twice");
  rejects(packed({ body: fieldsAndSets([["a", 0]], [["s", [["y", 1], ["x", 1]]]]) }), "elements out of order");
  rejects(packed({ body: fieldsAndSets([["a", 0]], [["s", [["x", 1], ["x", 0]]]]) }), "an element twice");
  rejects(packed({ body: fieldsAndSets([["a", 0]], [["t", [["x", 1]]], ["s", [["x", 1]]]]) }), "sets out of order");
  rejects(packed({ body: fieldsAndSets([["a", 0]], [["s", []]]) }), "an empty set");
  rejects(Uint8Array.of(...packed(), 0), "trailing bytes");
  const behindCount = [1, 0x61, 0, 1, 0, 0]; // A field "a" with the first timestamp and the value 0; no sets.
  assert.ok(unpackRecord(packed({ body: (writer) => writer.bytes(Uint8Array.of(1, ...behindCount)) })));
  const long = packed({ body: (writer) => writer.bytes(Uint8Array.of(0x81, 0, ...behindCount)) });
  rejects(long, "the number 1 in two bytes");
});

Deno.test("unpackRecord() rejects hostile names, indices, lengths and values", () => {
  rejects(new Uint8Array(), "nothing");
  rejects(packed({ format: 2 }), "another format");
  rejects(packed({ kind: "User" }), "a kind with a capital");
  rejects(packed({ kind: "k".repeat(33) }), "a long kind");
  rejects(packed({ kind: "" }), "no kind");
  rejects(packed({ id: "" }), "no id");
  rejects(packed({ id: "i".repeat(65) }), "a long id");
  rejects(packed({ id: "u\0" }), "an id with NUL");
  rejects(packed({ timestamps: [], body: fieldsAndSets([]) }), "a record without timestamps");
  rejects(packed({ body: fieldsAndSets([["a", 1]]) }), "a timestamp index past the table");
  rejects(
    packed({ body: fieldsAndSets([["a", 0]], [["s", [["x", 2]]]]) }),
    "an element's timestamp index past the table",
  );
  rejects(packed({ timestamps: [], body: fieldsAndSets([["a", 0]]) }), "an index without table");
  rejects(packed({ body: fieldsAndSets([["__proto__", 0]]) }), "a field called __proto__");
  rejects(packed({ body: fieldsAndSets([["f".repeat(65), 0]]) }), "a long field name");
  rejects(packed({ body: fieldsAndSets([["a", 0, new Uint8Array()]]) }), "an empty value");
  rejects(packed({ body: fieldsAndSets([["a", 0, Uint8Array.of(0, 0)]]) }), "a value of two items");
  rejects(packed({ body: fieldsAndSets([["a", 0]], [["s", [["x".repeat(257), 1]]]]) }), "a long element");
  rejects(packed({ body: (writer) => writer.number(257) }), "257 fields announced");
  rejects(packed({ body: (writer) => writer.bytes(new Uint8Array(9).fill(0xff)) }), "an endless number");
  const invalid = packed({ body: fieldsAndSets([["a", 0]], [["s", [["xy", 1]]]]) });
  invalid[invalid.length - 2] = 0xff;
  rejects(invalid, "an element that is not UTF-8");
  const state = packed();
  state[1 + 5 + 3] = 3; // The byte after format, kind and ID.
  rejects(state, "neither live nor tombstone");
  state[1 + 5 + 3] = PACKED_TOMBSTONE;
  rejects(state, "a tombstone with trailing bytes");
});

Deno.test("unpackRecord() rejects every truncation of a record", () => {
  fc.assert(fc.property(anyRecord, fc.nat(), (state, cut) => {
    const bytes = packRecord(state);
    rejects(bytes.subarray(0, cut % bytes.length), "cut off");
  }));
});

Deno.test("unpackRecord() throws only FormatError", () => {
  const damaged = fc
    .tuple(anyRecord, fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 }))
    .map(([state, edits]) => {
      const bytes = packRecord(state);
      for (const [at, byte] of edits) bytes[at % bytes.length] = byte;
      return bytes;
    });
  fc.assert(
    fc.property(fc.oneof(damaged, fc.uint8Array()), (bytes) => {
      let again: Uint8Array;
      try {
        again = packRecord(unpackRecord(bytes));
      } catch (error) {
        assert.ok(error instanceof FormatError, String(error));
        return;
      }
      assert.deepEqual(again, new Uint8Array(bytes));
    }),
    { numRuns: 3000 },
  );
});

Deno.test("unpackStored() reads records of version 0.1", () => {
  const live = packed({ timestamps: [EARLY, LATE], body: fieldsAndSets([["name", 1]]) });
  rejects(live, "a timestamp that is not used, from another server");
  const { state, packed: again } = unpackStored(live);
  assert.deepEqual(again, packed({ timestamps: [LATE] }));
  assert.deepEqual(unpackRecord(again), state);

  const writer = new ByteWriter();
  writer.bytes(packed().subarray(0, 9));
  writer.byte(PACKED_LEGACY_TOMBSTONE);
  for (const timestamp of [LATE, EARLY]) writer.bytes(bytesOfHex(timestamp));
  const tombstone = { kind: "user", id: "u1", deletedAt: LATE, fields: new Map(), sets: new Map() };
  assert.deepEqual(unpackStored(writer.finish()), { state: tombstone, packed: packRecord(tombstone) });
});
