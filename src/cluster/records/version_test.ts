import assert from "node:assert/strict";
import fc from "fast-check";
import { hexOfBytes } from "../../codec/mod.ts";
import { packRecord } from "./pack.ts";
import { anyRecord } from "../../../tests/fakes/record_arbitrary.ts";
import type { RecordState } from "./record.ts";
import { formatTimestamp } from "./timestamp.ts";
import { unpackRecord } from "./unpack.ts";
import { encodeValue } from "./value.ts";
import { recordVersion } from "./version.ts";

Deno.test("recordVersion() is the same for a record, its bytes and a replicated copy", () => {
  fc.assert(fc.property(anyRecord, (state) => {
    const packed = packRecord(state);
    assert.match(recordVersion(state), /^[0-9a-f]{16}$/);
    assert.equal(recordVersion(packed), recordVersion(state));
    assert.equal(recordVersion(unpackRecord(packed)), recordVersion(state));
  }));
});

Deno.test("recordVersion() differs for different contents", () => {
  fc.assert(fc.property(anyRecord, anyRecord, (a, b) => {
    const same = hexOfBytes(packRecord(a)) === hexOfBytes(packRecord(b));
    assert.equal(recordVersion(a) === recordVersion(b), same);
  }));
});

Deno.test("recordVersion() changes with a timestamp, a value or an element's presence", () => {
  const versions = new Set<string>();
  for (const ms of [1, 2]) {
    const timestamp = formatTimestamp({ ms, counter: 0, node: "a".repeat(32) });
    for (const present of [true, false]) {
      for (const value of ["x", "y"].map(encodeValue)) {
        const sets = new Map([["roles", new Map([["r", { timestamp, present }]])]]);
        versions.add(
          recordVersion({ kind: "user", id: "u1", fields: new Map([["name", { timestamp, value }]]), sets }),
        );
      }
    }
    versions.add(recordVersion({ kind: "user", id: "u1", deletedAt: timestamp, fields: new Map(), sets: new Map() }));
  }
  assert.equal(versions.size, 10);
});

Deno.test("recordVersion() and packRecord() match the output of the first release", () => {
  const timestamp = formatTimestamp({ ms: 0x18bcfe56800, counter: 1, node: "0123456789abcdef".repeat(2) });
  const state: RecordState = {
    kind: "group",
    id: "018bcfe5-6800-7abc-8def-0123456789ab",
    fields: new Map([
      ["name", { timestamp, value: encodeValue("Developers") }],
      ["max_spaces", { timestamp, value: encodeValue(10) }],
    ]),
    sets: new Map([["zones", new Map([["gb", { timestamp, present: true }], ["au", { timestamp, present: false }]])]]),
  };
  assert.equal(hexOfBytes(packRecord(state)), PACKED_IN_FIRST_RELEASE);
  assert.equal(recordVersion(state), VERSION_IN_FIRST_RELEASE);
});

const PACKED_IN_FIRST_RELEASE = [
  "010567726f75702430313862636665352d363830302d376162632d386465662d3031323334353637383961620001018bcfe5",
  "680000010123456789abcdef0123456789abcdef020a6d61785f73706163657300010a046e616d65000b6a446576656c6f70",
  "65727301057a6f6e6573020261750002676201",
].join("");
const VERSION_IN_FIRST_RELEASE = "d65c6442038912bb";
