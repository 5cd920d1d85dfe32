import assert from "node:assert/strict";
import { packRecord, type RecordState, type Write } from "../../src/cluster/records/mod.ts";
import { DiskWatch } from "./disk_watch.ts";
import { Ledger } from "./ledger.ts";
import { runSeed } from "./run_seed.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import { Simulation } from "./simulation.ts";
import { Verdict } from "./verdict.ts";

const ID = "01977420-dc00-7000-8000-000000000009";

/** Creates two stopped servers with watched disks, and a function that commits one record. */
function watched() {
  const simulation = new Simulation({ seed: 1 });
  const server = simulation.add({ peers: [] });
  const other = simulation.add({ peers: [] });
  const verdict = new Verdict(() => 0);
  const disks = new DiskWatch(verdict, () => Infinity);
  const ledger = new Ledger(disks, verdict);
  const commit = (state: RecordState, at: SimulatedServer = server) =>
    disks.committed(at, [{ key: ["record", state.kind, state.id], value: packRecord(state) }]);
  return { server, other, verdict, disks, ledger, commit };
}

const timestamp = (ms: number, node: string) => ms.toString(16).padStart(12, "0") + "0000" + node.replaceAll("-", "");

function variable(value: string, at: string): RecordState {
  const bytes = new Uint8Array([0x60 + value.length, ...new TextEncoder().encode(value)]);
  return {
    kind: "template_variable",
    id: ID,
    fields: new Map([["value", { timestamp: at, value: bytes }]]),
    sets: new Map(),
  };
}

const edit = (value: string): Write => ({ op: "update", kind: "template_variable", id: ID, fields: { value } });

Deno.test("DiskWatch detects a resurrected record", () => {
  const { server, verdict, commit } = watched();
  const later = timestamp(2, server.nodeId);
  commit(variable("a#1", timestamp(1, server.nodeId)));
  commit({ kind: "template_variable", id: ID, deletedAt: later, fields: new Map(), sets: new Map() });
  assert(verdict.isClean);
  commit(variable("a#1", timestamp(3, server.nodeId)));
  assert.match(verdict.failures.join(), /brought back/);
});

Deno.test("DiskWatch detects two values with one timestamp, unless the writer's disk was rolled back", () => {
  for (const isRolledBack of [false, true]) {
    const { server, verdict, disks, commit } = watched();
    commit(variable("a#1", timestamp(5, server.nodeId)));
    if (isRolledBack) disks.replaced(server, []);
    commit(variable("b#2", timestamp(5, server.nodeId)));
    assert.equal(/stands for two values/.test(verdict.failures.join()), !isRolledBack);
  }
});

Deno.test("DiskWatch detects a vanished record, except for an expired session", () => {
  const { server, verdict, disks } = watched();
  disks.committed(server, [{ key: ["record", "session", ID], value: undefined }]);
  assert(verdict.isClean);
  disks.committed(server, [{ key: ["record", "user", ID], value: undefined }]);
  assert.match(verdict.failures.join(), /forgot/);
});

Deno.test("Ledger.check() reports a missing acknowledged value unless it was superseded", () => {
  const { server, verdict, ledger, commit } = watched();
  ledger.submitted([edit("a#1")]);
  commit(variable("a#1", timestamp(5, server.nodeId)));
  ledger.completed(server, [edit("a#1")], { kind: "committed", copies: 1, members: 1 });
  ledger.submitted([edit("b#2")]);
  const foreign = "01977420-dc00-7000-8000-00000000000f";
  commit(variable("b#2", timestamp(6, foreign)));
  ledger.check([server]);
  assert(verdict.isClean, verdict.failures.join());
  commit(variable("b#2", timestamp(4, foreign)));
  ledger.check([server]);
  assert.match(verdict.failures.join(), /lost value = a#1/);
});

Deno.test("Ledger.losesDisk() excuses only writes that reached no other disk", () => {
  const erase: Write = { op: "delete", kind: "template_variable", id: ID };
  for (const isReplicated of [false, true]) {
    const { server, other, verdict, disks, ledger, commit } = watched();
    const older = variable("a#1", timestamp(1, server.nodeId));
    const tombstone = { ...older, deletedAt: timestamp(3, server.nodeId), fields: new Map() };
    const newer = variable("b#2", timestamp(2, server.nodeId));
    ledger.submitted([edit("a#1"), edit("b#2")]);
    commit(older);
    commit(newer);
    ledger.completed(server, [edit("b#2")], { kind: "committed", copies: 1, members: 1 });
    commit(tombstone);
    ledger.completed(server, [erase], { kind: "committed", copies: 1, members: 1 });
    if (isReplicated) commit(tombstone, other);
    ledger.losesDisk(server, [other]);
    disks.replaced(server, [{ key: ["record", older.kind, older.id], value: packRecord(older) }]);
    ledger.check([server]);
    assert.equal(/lost deleted/.test(verdict.failures.join()), isReplicated);
    assert.equal(verdict.isClean, !isReplicated, verdict.failures.join());
  }
});

Deno.test("Ledger.check() reports rejected and never-written values", () => {
  const { server, verdict, ledger, commit } = watched();
  ledger.submitted([edit("a#1")]);
  ledger.completed(server, [edit("a#1")], { kind: "unavailable", reason: "any" });
  commit(variable("a#1", timestamp(5, server.nodeId)));
  ledger.check([server]);
  assert.match(verdict.failures.join(), /which was rejected/);
  commit(variable("z#9", timestamp(6, server.nodeId)));
  ledger.check([server]);
  assert.match(verdict.failures.join(), /which no client wrote/);
});

Deno.test("runSeed() is deterministic", async () => {
  const traces: string[][] = [[], []];
  for (const trace of traces) {
    await runSeed({
      seed: 11,
      minutes: 0.5,
      level: "message",
      print: (line) => trace.push(line),
    });
  }
  assert(traces[0].length > 1_000);
  assert.deepEqual(traces[0], traces[1]);
});
