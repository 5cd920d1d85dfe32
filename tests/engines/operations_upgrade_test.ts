import assert from "node:assert/strict";
import { takeSnapshot } from "../support/engines/snapshots.ts";
import { requestMove, SPACE_PATH } from "./move/space.ts";
import { startOperationsFixture } from "./operations/fixture.ts";

Deno.test("operations work beside knot 0.4 as entry server, host and CLI, which says what it cannot cancel", async () => {
  await using fixture = await startOperationsFixture({ withOldHost: true });
  const { api, gate, cli, send, snapshot_id, saved } = fixture, old = { url: fixture.cluster.servers[1].api.url };
  const { volumes } = await fixture.contents();
  await gate.stall(() => requestMove(api, "gb"));
  const cancelled = await cli("spaces cancel shop", old);
  assert.deepEqual([cancelled.code, cancelled.stdout], [0, "The move was cancelled\n"], cancelled.stderr);
  gate.release();
  await fixture.untilClean(volumes);
  await requestMove(api, "gb");
  assert.match((await cli("spaces wait shop")).stdout, /Moved to knot2 in zone gb\nSpace "shop" is running/);
  await takeSnapshot(api, "shop"); // Installs restic in that engine, which the gate would take for the space's files.

  await gate.stall(() => send("POST", `${SPACE_PATH}/restore`, { snapshot_id }));
  const { id, can_cancel } = await fixture.untilPhase("shop", "restore", "running");
  const { body } = await api.request("DELETE", `${SPACE_PATH}/operations/${id}`);
  assert.deepEqual([can_cancel, body.code], [false, "upgrade_required"]);
  assert.match(body.error, /Cancelling a restore requires knot 0.5 or later on the space's host.*knot2/);
  const write = await api.request("POST", `${SPACE_PATH}/files/write`, { path: "/work/late" });
  assert.equal(write.body.code, "operation_conflict");
  gate.release();
  assert.equal((await cli("spaces wait shop", old)).code, 0);
  await fixture.assertFiles(saved, "gb");

  const moved = await cli("spaces move shop --zone au --yes", { binary: fixture.oldBinary });
  assert.equal(moved.stdout, "Moved to knot1 in zone au\n", moved.stderr);
  await fixture.assertFiles(saved, "au");
});
