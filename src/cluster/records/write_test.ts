import assert from "node:assert/strict";
import fc from "fast-check";
import { AssertionError } from "../../base/mod.ts";
import { WRITTEN_LIMITS } from "./limits.ts";
import { mergeRecords } from "./merge.ts";
import type { RecordState } from "./record.ts";
import { formatTimestamp, isRepairTimestamp, LOWEST_TIMESTAMP, timestampMs } from "./timestamp.ts";
import { decodeValue, encodeValue } from "./value.ts";
import { applyWrite, type Write, type WriteBase } from "./mod.ts";

const NODE = "a".repeat(32);
const at = (ms: number, counter = 0) => formatTimestamp({ ms, counter, node: NODE });
const author = (wallMs: number) => ({ nodeId: NODE, wallMs });

type Contents = Pick<Write & { op: "update" }, "fields" | "sets" | "base">;

const update = (contents: Contents): Write => ({ op: "update", kind: "user", id: "u1", ...contents });
const create = ({ fields = {}, sets }: Contents): Write => ({ op: "create", kind: "user", id: "u1", fields, sets });
const remove: Write = { op: "delete", kind: "user", id: "u1" };

function applied(current: RecordState | undefined, write: Write, ms: number): RecordState {
  const result = applyWrite(current, write, author(ms));
  assert.ok(result.kind === "applied", JSON.stringify(result));
  assert.equal(result.changed, result.state !== current);
  return result.state;
}

function rejection(current: RecordState | undefined, write: Write, ms: number): string {
  const result = applyWrite(current, write, author(ms));
  assert.ok(result.kind === "refused", result.kind);
  return result.reason;
}

/** Ann as created at 1: a name, an email, in groups a and b. */
const ann = applied(
  undefined,
  create({ fields: { username: "ann", email: "ann@x" }, sets: { groups: ["a", "b"] } }),
  1,
);

/** Values by field and presence by set element, each with the milliseconds of its timestamp. */
function contents(state: RecordState): Record<string, unknown> {
  const fields = [...state.fields].map((
    [name, { timestamp, value }],
  ) => [name, [decodeValue(value), timestampMs(timestamp)]]);
  const elements = [...state.sets].flatMap(([set, elements]) =>
    [...elements].map(([element, { timestamp, present }]) => [`${set}.${element}`, [present, timestampMs(timestamp)]])
  );
  return Object.fromEntries([...fields, ...elements]);
}

Deno.test("applyWrite() gives all registers of a new record the same timestamp", () => {
  assert.deepEqual(contents(ann), {
    username: ["ann", 1],
    email: ["ann@x", 1],
    "groups.a": [true, 1],
    "groups.b": [true, 1],
  });
});

Deno.test("applyWrite() does not create a record with an existing or deleted ID", () => {
  const write = create({ fields: { username: "bob" } });
  assert.deepEqual(applyWrite(ann, write, author(2)), { kind: "id_used" });
  assert.deepEqual(applyWrite(applied(ann, remove, 2), write, author(3)), { kind: "id_used" });
});

Deno.test("applyWrite() cannot change a missing record", () => {
  for (const current of [undefined, applied(ann, remove, 2)]) {
    assert.deepEqual(applyWrite(current, update({ fields: { email: "x" } }), author(3)), { kind: "not_found" });
    assert.deepEqual(applyWrite(current, remove, author(3)), { kind: "not_found" });
  }
});

Deno.test("applyWrite() replaces a deleted record with a tombstone", () => {
  assert.deepEqual(applied(ann, remove, 2), {
    kind: "user",
    id: "u1",
    deletedAt: at(2),
    fields: new Map(),
    sets: new Map(),
  });
});

Deno.test("applyWrite() timestamps only the fields and elements that changed", () => {
  const write = update({
    fields: { username: "ann", email: "new@x", active: true },
    sets: { groups: ["b", "c"], roles: [] },
  });
  assert.deepEqual(contents(applied(ann, write, 2)), {
    username: ["ann", 1],
    email: ["new@x", 2],
    active: [true, 2],
    "groups.a": [false, 2],
    "groups.b": [true, 1],
    "groups.c": [true, 2],
  });
});

Deno.test("applyWrite() returns the same record when nothing changed", () => {
  const same = update({
    fields: { username: "ann", email: undefined as unknown as string },
    sets: { groups: ["b", "a", "a"] },
  });
  assert.equal(applied(ann, same, 2), ann);
  assert.equal(applied(ann, update({}), 2), ann);
});

Deno.test("applyWrite() treats another encoding of the same value as unchanged", () => {
  const sevenInTwoBytes = Uint8Array.of(0x18, 7);
  const fields = new Map([["max_spaces", { timestamp: at(1), value: sevenInTwoBytes }]]);
  const current: RecordState = { kind: "user", id: "u1", fields, sets: new Map() };
  assert.equal(applied(current, update({ fields: { max_spaces: 7 } }), 2), current);
});

Deno.test("applyWrite() preserves fields that the client did not change", () => {
  const base: WriteBase = { fields: { username: "ann", email: "ann@x" }, sets: { groups: ["a", "b"] } };
  const concurrent = applied(ann, update({ fields: { email: "other@x" }, sets: { groups: ["a", "c"] } }), 2);
  const whole = update({ fields: { username: "anna", email: "ann@x" }, sets: { groups: ["a", "b", "d"] }, base });
  assert.deepEqual(contents(applied(concurrent, whole, 3)), {
    username: ["anna", 3],
    email: ["other@x", 2],
    "groups.a": [true, 1],
    "groups.b": [false, 2],
    "groups.c": [true, 2],
    "groups.d": [true, 3],
  });
});

Deno.test("applyWrite() does not rewrite a value that was written concurrently", () => {
  const base: WriteBase = { fields: { email: "ann@x" }, sets: { groups: ["a", "b"] } };
  const edit: Contents = { fields: { email: "new@x" }, sets: { groups: ["b", "c"] } };
  const concurrent = applied(ann, update(edit), 2);
  assert.equal(applied(concurrent, update({ ...edit, base }), 3), concurrent);
});

Deno.test("applyWrite() compares with the current value if the base omits a field", () => {
  const base: WriteBase = { fields: {}, sets: {} };
  const write = update({ fields: { username: "ann", email: "new@x" }, sets: { groups: ["a"] }, base });
  assert.deepEqual(contents(applied(ann, write, 2)), {
    username: ["ann", 1],
    email: ["new@x", 2],
    "groups.a": [true, 1],
    "groups.b": [false, 2],
  });
});

Deno.test("applyWrite() is not confused by a field called constructor", () => {
  const base: WriteBase = { fields: {}, sets: {} };
  const write = update({ fields: { constructor: "x" as never }, sets: { constructor: ["y"] as never }, base });
  assert.equal(decodeValue(applied(ann, write, 2).fields.get("constructor")!.value), "x");
});

Deno.test("applyWrite() on two sides of a partition merges into both edits", () => {
  const london = applied(ann, update({ fields: { active: false } }), 2);
  const sydney = applied(ann, update({ fields: { email: "new@x" }, sets: { groups: ["a", "b", "c"] } }), 3);
  assert.deepEqual(contents(mergeRecords(london, sydney)), {
    username: ["ann", 1],
    email: ["new@x", 3],
    active: [false, 2],
    "groups.a": [true, 1],
    "groups.b": [true, 1],
    "groups.c": [true, 3],
  });
});

Deno.test("the result of applyWrite() survives a merge with the previous version", () => {
  const anyEdit = fc.record({
    email: fc.constantFrom("ann@x", "b@x", "c@x"),
    groups: fc.subarray(["a", "b", "c"]),
  });
  fc.assert(fc.property(fc.array(anyEdit, { maxLength: 6 }), (edits) => {
    let current = ann;
    edits.forEach(({ email, groups }, i) => {
      const next = applied(current, update({ fields: { email }, sets: { groups } }), i + 2);
      assert.deepEqual(mergeRecords(current, next), next);
      current = next;
    });
  }));
});

Deno.test("applyWrite() supersedes everything that the writer observed, regardless of its clock", () => {
  const ahead = applied(ann, update({ fields: { email: "b@x" }, sets: { groups: [] } }), 9);
  const edited = applied(ahead, update({ fields: { email: "c@x" }, sets: { groups: ["a"] } }), 5);
  assert.equal(edited.fields.get("email")!.timestamp, at(9, 1));
  assert.deepEqual(mergeRecords(ahead, edited), edited);
  assert.equal(applied(edited, remove, 5).deletedAt, at(9, 2));
});

Deno.test("applyWrite() can delete a record with the maximum timestamp", () => {
  const last = { timestamp: "f".repeat(48), value: encodeValue("x") };
  const corrupted: RecordState = { kind: "user", id: "u1", fields: new Map([["email", last]]), sets: new Map() };
  assert.match(rejection(corrupted, update({ fields: { email: "y" } }), 5), /delete and recreate it/);
  assert.equal(applied(corrupted, remove, 5).deletedAt, last.timestamp);
});

Deno.test("applyWrite() rejects a record that could not be stored", () => {
  const huge = "x".repeat(7 * 1024 * 1024);
  const cases: Record<string, Contents> = {
    "neither fields nor sets": { sets: { groups: [] } },
    "bytes are": { fields: { job: huge, volumes: huge } },
    "elements in set": {
      sets: { groups: Array.from({ length: WRITTEN_LIMITS.setElements + 1 }, (_, i) => `${i}`) },
    },
    "as field": { fields: { "Not A Name": 1 } },
    "not valid Unicode": { sets: { groups: ["\ud800"] } },
    "it holds a function": { fields: { email: (() => 1) as never } },
  };
  for (const [reason, contents] of Object.entries(cases)) {
    const actual = rejection(undefined, create(contents), 1);
    assert.ok(actual.includes(reason), `"${actual}" contains "${reason}"`);
  }
  const badId: Write = { op: "create", kind: "user", id: "../u1", fields: { email: "x" } };
  assert.match(rejection(undefined, badId, 1), /as id/);
});

Deno.test("applyWrite() allows shrinking a record that merges made too large", () => {
  const large = encodeValue("x".repeat(7 * 1024 * 1024));
  const fields = new Map(
    ["job", "notes", "volumes"].map((name) => [name, { timestamp: at(1), value: large }] as const),
  );
  const merged: RecordState = { kind: "user", id: "u1", fields, sets: new Map() };
  assert.equal(decodeValue(applied(merged, update({ fields: { job: "" } }), 2).fields.get("job")!.value), "");
});

Deno.test("applyWrite() rejects a write meant for another record", () => {
  assert.throws(() => applyWrite({ ...ann, id: "u2" }, remove, author(2)), AssertionError);
});

Deno.test("a repair is the same on every server, and loses to a concurrent edit even from a slow clock", () => {
  const repair: Write = { op: "repair", kind: "user", id: "u1", fields: { email: "repaired@x" }, version: "" };
  const repaired = applied(ann, repair, 500);
  assert.deepEqual(applyWrite(ann, repair, { nodeId: "b".repeat(32), wallMs: 900 }), {
    kind: "applied",
    state: repaired,
    changed: true,
  });
  assert.deepEqual(contents(mergeRecords(ann, repaired)).email, ["repaired@x", 1]);
  assert.ok(isRepairTimestamp(repaired.fields.get("email")!.timestamp));
  assert.ok(!isRepairTimestamp(at(1)) && !isRepairTimestamp(LOWEST_TIMESTAMP));
  assert.equal(applied(repaired, repair, 600), repaired);

  const edited = applied(ann, update({ fields: { email: "edited@x" } }), 0);
  assert.deepEqual(contents(mergeRecords(repaired, edited)).email, ["edited@x", 1]);
});
