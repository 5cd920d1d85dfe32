import assert from "node:assert/strict";
import {
  applyWrite,
  decodeValue,
  encodeValue,
  formatTimestamp,
  LOST_EDIT_KIND,
  packRecord,
  type RecordState,
} from "../records/mod.ts";
import { Delivery } from "./delivery.ts";
import { Disk, group, NODE_ID, tombstone } from "../../../tests/support/in_process/commits_fixture.ts";
import type { RecordKey } from "./record_table.ts";

/** Delivers records from a peer. Returns the changed ones, or undefined if the commit failed. */
function deliver(
  disk: Disk,
  records: readonly Uint8Array[],
  { refuses: rejects = false } = {},
): readonly RecordKey[] | undefined {
  let changed: readonly RecordKey[] | undefined;
  disk.commits.add(
    new Delivery(disk.env, "peer", records, {
      nodeId: NODE_ID,
      isPurged: ({ id }) => id === "forgotten",
      ended: (delivered) => changed = delivered?.changed,
    }),
  );
  disk.settle(() => rejects);
  return changed;
}

const packed = (...states: RecordState[]) => states.map((state) => packRecord(state));

Deno.test("Delivery stores and reports only new data", () => {
  const disk = new Disk();
  assert.deepEqual(deliver(disk, packed(group("a", "old", 1), group("b", "x"))), [["group", "a"], ["group", "b"]]);
  assert.deepEqual(deliver(disk, packed(group("a", "new", 2), group("b", "x"))), [["group", "a"]]);
  assert.deepEqual(deliver(disk, packed(group("a", "old", 1))), []);
  assert.equal(disk.table.view("group", "a")!.fields.name, "new");
  assert.equal(deliver(disk, packed(group("c", "x")), { refuses: true }), undefined);
});

Deno.test("Delivery logs and drops malformed records, and stores the rest", () => {
  const disk = new Disk();
  assert.deepEqual(deliver(disk, [Uint8Array.of(1, 2, 3), new Uint8Array(), ...packed(group("a", "x"))]), [
    ["group", "a"],
  ]);
  assert.deepEqual(disk.env.lines, ["warn: Dropped a malformed record", "warn: Dropped a malformed record"]);
});

Deno.test("Delivery ignores local records and purged sessions", () => {
  const disk = new Disk();
  const states = [{ ...group("v1", "x"), kind: "kept_volume" }, { ...group("forgotten", "x"), kind: "session" }];
  assert.deepEqual(deliver(disk, packed(...states)), []);
  assert.equal(disk.table.size, 0);
});

Deno.test("Delivery logs once when a deletion overrides a local edit", () => {
  const disk = new Disk();
  deliver(disk, packed(group("mine", "x", 5, NODE_ID), group("theirs", "x", 5), group("seen", "x", 1, NODE_ID)));
  const deletions = packed(...["mine", "theirs", "seen"].map((id) => tombstone(id, 3)));
  deliver(disk, deletions);
  deliver(disk, deletions);
  assert.deepEqual(disk.env.lines, [
    "warn: Discarded a local edit, because another server had already deleted the record",
  ]);
  assert.equal(disk.table.count("group"), 0);
});

function renamed(state: RecordState, name: string, wallMs: number): RecordState {
  const write = { op: "update", kind: "group", id: state.id, fields: { name }, editor: name } as const;
  const result = applyWrite(state, write, { nodeId: NODE_ID, wallMs });
  assert.ok(result.kind === "applied");
  return result.state;
}

Deno.test("Delivery keeps, flags and logs a lost edit in one commit, in either order of arrival", () => {
  const base = group("a", "base"), loser = renamed(base, "loser", 2), winner = renamed(base, "winner", 3);
  const flags = [[loser, winner], [winner, loser]].map(([first, second]) => {
    const disk = new Disk(), committed: string[][] = [];
    deliver(disk, packed(first));
    const options = { nodeId: NODE_ID, isPurged: () => false, ended() {} };
    disk.commits.add(new Delivery(disk.env, "peer", packed(second, loser, base), options));
    disk.settle((rows) => !committed.push(rows.flatMap((row) => row.table === "history" ? [row.version.name] : [])));
    assert.deepEqual(committed, [["loser"]]);
    assert.deepEqual(disk.env.lines, ["warn: An edit lost to a concurrent edit, and is kept in the record's history"]);
    return disk.table.views(LOST_EDIT_KIND).map(({ version }) => version);
  });
  assert.deepEqual([flags[0].length, flags[0]], [1, flags[1]]);
});

Deno.test("Delivery stores the deletion of more large records than their history would fit in one commit", () => {
  const disk = new Disk(), ids = Array.from({ length: 8 }, (_, index) => `large${index}`);
  deliver(disk, packed(...ids.map((id) => group(id, "x".repeat(9 * 1024 * 1024)))));
  assert.equal(deliver(disk, packed(...ids.map((id) => tombstone(id, 2))))?.length, 8);
  assert.equal(disk.env.lines.filter((line) => line.includes("Cannot keep a replaced version")).length, 5);
});

Deno.test("Delivery stores the same repair of a revoked permission in either order, and logs it once", () => {
  const author = { nodeId: NODE_ID, wallMs: 1 }, key = { kind: "role", id: "r" };
  const created = applyWrite(undefined, { op: "create", ...key, fields: { permissions: [1, 2] } }, author);
  assert(created.kind === "applied");
  const revoked = applyWrite(created.state, { op: "update", ...key, fields: { permissions: [2] } }, author);
  assert(revoked.kind === "applied");
  const timestamp = formatTimestamp({ ms: 9, counter: 0, node: "4".repeat(32) });
  const resent = { ...created.state, fields: new Map([["permissions", { timestamp, value: encodeValue([1, 2, 3]) }]]) };
  const [first, second] = [[revoked.state, resent], [resent, revoked.state]].map((states) => {
    const disk = new Disk();
    for (const state of [...states, ...states]) deliver(disk, packed(state));
    assert.equal(disk.env.lines.filter((line) => /older server.*stays revoked/.test(line)).length, 1);
    return disk.table;
  });
  assert.deepEqual(first.packed("role", "r"), second.packed("role", "r"));
  assert.deepEqual(decodeValue(first.state("role", "r")!.fields.get("permissions")!.value), [2, 3]);
  assert.equal(first.view("role", "r")!.updatedAtMs, 9);
});
