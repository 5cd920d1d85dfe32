import assert from "node:assert/strict";
import fc from "fast-check";
import { decodeValue, encodeValue, formatTimestamp, packRecord, type RecordState } from "../records/mod.ts";
import { RecordTable } from "./record_table.ts";

const at = (ms: number) => formatTimestamp({ ms, counter: 0, node: "a".repeat(32) });

function group(id: string, name: string, ms: number): RecordState {
  return {
    kind: "group",
    id,
    fields: new Map([["name", { timestamp: at(ms), value: encodeValue(name) }]]),
    sets: new Map(),
  };
}

function tombstone(id: string, ms: number): RecordState {
  return { kind: "group", id, deletedAt: at(ms), fields: new Map(), sets: new Map() };
}

const id = fc.nat(40).map((number) => `g${String(number).padStart(2, "0")}`);
const name = fc.constantFrom("ops", "dev", "qa", "sre");
const ms = fc.nat(1_000);
const step = fc.oneof(
  { weight: 3, arbitrary: fc.tuple(id, name, ms).map(([id, name, ms]) => ({ id, state: group(id, name, ms) })) },
  { weight: 1, arbitrary: fc.tuple(id, ms).map(([id, ms]) => ({ id, state: tombstone(id, ms) })) },
  { weight: 1, arbitrary: id.map((id) => ({ id, state: undefined })) },
);

function put(table: RecordTable, id: string, state: RecordState | undefined): void {
  const after = state && { state, packed: packRecord(state) };
  table.apply({ kind: "group", id, before: table.state("group", id), after });
}

Deno.test("RecordTable returns, counts and indexes the latest version of each record", () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 300, size: "max" }), (steps) => {
      const table = new RecordTable();
      const model = new Map<string, RecordState>();
      for (const { id, state } of steps) {
        put(table, id, state);
        if (state === undefined) model.delete(id);
        else model.set(id, state);
      }
      const rebuilt = new RecordTable();
      for (const [id, state] of model) put(rebuilt, id, state);
      assert.deepEqual(table.index("group").digest(), rebuilt.index("group").digest());
      assert.equal(table.size, model.size);

      const live = [...model.values()].filter(({ deletedAt }) => deletedAt === undefined);
      assert.deepEqual(table.views("group").map(({ id }) => id), live.map(({ id }) => id).sort());
      assert.equal(table.count("group"), live.length);
      for (const [id, state] of model) assert.deepEqual(table.packed("group", id), packRecord(state));
      for (const state of live) {
        const claimants = live.filter((other) => nameOf(other) === nameOf(state));
        const [owner] = claimants.map(({ id, fields }) => `${fields.get("name")!.timestamp} ${id}`).sort();
        assert.equal(table.owner("group", "name", nameOf(state)), owner.split(" ")[1]);
        assert.equal(table.losesName("group", state.id), !owner.endsWith(` ${state.id}`));
      }
    }),
    { numRuns: 60 },
  );
});

Deno.test("RecordTable hides local records from other servers", () => {
  const table = new RecordTable();
  put(table, "g1", group("g1", "ops", 1));
  const volume: RecordState = { ...group("v1", "data", 1), kind: "kept_volume" };
  table.apply({
    kind: "kept_volume",
    id: "v1",
    before: undefined,
    after: { state: volume, packed: packRecord(volume) },
  });
  assert.deepEqual(table.sharedKinds, ["group"]);
  assert.equal(table.index("kept_volume").count, 0);
  assert.equal(table.count("kept_volume"), 1);
  put(table, "g1", undefined);
  assert.deepEqual(table.sharedKinds, []);
});

function nameOf(state: RecordState): string {
  return decodeValue(state.fields.get("name")!.value) as string;
}
