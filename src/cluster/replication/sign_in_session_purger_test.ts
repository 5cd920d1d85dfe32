import assert from "node:assert/strict";
import { packRecord, recordId } from "../records/mod.ts";
import { Disk, group, WALL_MS } from "../../../tests/support/in_process/commits_fixture.ts";
import type { Peers } from "./peers.ts";
import { agreedWallMs, SignInSessionPurger } from "./sign_in_session_purger.ts";

const DAY_MS = 86_400_000;

Deno.test("agreedWallMs() uses the local clock if a peer agrees or there are no peers", () => {
  assert.equal(agreedWallMs(1_000_000, { isAlone: true, clockOffsetsMs: [] }), 1_000_000);
  assert.equal(agreedWallMs(1_000_000, { isAlone: false, clockOffsetsMs: [50_000, 9_000_000] }), 1_000_000);
});

Deno.test("agreedWallMs() follows the largest group of agreeing clocks", () => {
  const clockOffsetsMs = [700_000, 9_000_000, 710_000, 705_000, -20_000];
  assert.equal(agreedWallMs(1_000_000, { isAlone: false, clockOffsetsMs }), 1_705_000);
});

Deno.test("agreedWallMs() is undefined if no two clocks agree", () => {
  assert.equal(agreedWallMs(1_000_000, { isAlone: false, clockOffsetsMs: [100_000, -100_000] }), undefined);
  assert.equal(agreedWallMs(1_000_000, { isAlone: false, clockOffsetsMs: [] }), undefined);
});

/** Purges sessions that are 10, 30, 32 and 40 days old by the local clock, and returns the remaining ages. */
function agesLeft(clocks: Pick<Peers, "isAlone" | "clockOffsetsMs">): number[] {
  const disk = new Disk();
  const ages = [10, 30, 32, 40];
  const ids = ages.map((days) => recordId(WALL_MS - days * DAY_MS, new Uint8Array(16)));
  for (const [at, id] of ids.entries()) {
    // Tombstones are purged by their ID too.
    const deletedAt = at % 2 === 0 ? { deletedAt: "0".repeat(48), fields: new Map() } : {};
    const state = { ...group(id, "x"), kind: "session", ...deletedAt };
    disk.table.apply({ kind: "session", id, before: undefined, after: { state, packed: packRecord(state) } });
  }
  new SignInSessionPurger(disk.env, disk.table, { ...clocks, clusterId: "ours" } as Peers, disk.commits).purge();
  disk.settle();
  return ages.filter((_, at) => disk.table.packed("session", ids[at]) !== undefined);
}

Deno.test("SignInSessionPurger purges sessions and their tombstones after 31 days", () => {
  assert.deepEqual(agesLeft({ isAlone: true, clockOffsetsMs: [] }), [10, 30]);
  assert.deepEqual(agesLeft({ isAlone: false, clockOffsetsMs: [0] }), [10, 30]);
});

Deno.test("SignInSessionPurger purges only by the agreed time", () => {
  assert.deepEqual(agesLeft({ isAlone: false, clockOffsetsMs: [-90 * DAY_MS] }), [10, 30, 32, 40]);
  assert.deepEqual(agesLeft({ isAlone: false, clockOffsetsMs: [-20 * DAY_MS, -20 * DAY_MS, -20 * DAY_MS] }), [
    10,
    30,
    32,
    40,
  ]);
  assert.deepEqual(agesLeft({ isAlone: false, clockOffsetsMs: [5 * DAY_MS, 5 * DAY_MS] }), [10]);
});

Deno.test("SignInSessionPurger does not trust the clock of an empty server that has no peers yet", () => {
  const disk = new Disk();
  const sessions = new SignInSessionPurger(
    disk.env,
    disk.table,
    { isAlone: true, clockOffsetsMs: [] } as unknown as Peers,
    disk.commits,
  );
  sessions.purge();
  assert.equal(sessions.fromDay, 0);
});
