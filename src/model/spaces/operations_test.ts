import assert from "node:assert/strict";
import { MemoryNode } from "../../../tests/fakes/memory_node.ts";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import { findSpace, recordedOperations, RESTORE_CANCELLED, SNAPSHOT_CANCELLED } from "./mod.ts";

/** Returns the outcomes of a restore and a snapshot that a user has cancelled, and that ended with these reasons. */
async function outcomes(restoreReason: string, snapshotError: string): Promise<string[]> {
  const node = new MemoryNode(new VirtualClock());
  const handled = { request: 5, snapshot_id: "", error: snapshotError };
  const fields = {
    restore: { id: "r", action: { kind: "snapshot", snapshot_id: "a" } },
    restore_state: { id: "r", phase: "failed", reason: restoreReason },
    restore_cancelled: "r",
    snapshot_request: 5,
    snapshot_state: { at_ms: 0, error: "", failures: 0, saved_stop_ms: 0, handled },
    snapshot_cancelled: "snapshot-5",
  };
  await node.write([{ op: "create", kind: "space", id: "web", fields }]);
  return recordedOperations(node, findSpace(node, "web")!).map(({ phase, reason }) => `${phase} ${reason}`.trim());
}

Deno.test("a cancellation that arrives after a failure does not hide its cause", async () => {
  assert.deepEqual(await outcomes(RESTORE_CANCELLED, SNAPSHOT_CANCELLED), ["cancelled", "cancelled"]);
  assert.deepEqual(await outcomes("The disk is full", "No server"), ["failed The disk is full", "failed No server"]);
});
