import assert from "node:assert/strict";
import { releaseBinary, until } from "../support/mod.ts";
import { takeSnapshot } from "../support/engines/snapshots.ts";
import { DEADLINE_MS } from "../support/engines/ssh_client.ts";
import { createMovableSpace, SPACE_PATH } from "./move/space.ts";
import { startSnapshotFixture } from "./snapshots/fixture.ts";

Deno.test("a snapshot on a 0.4 server is reported as not purged, and is purged after the upgrade", async () => {
  const roles = [{ engine: "docker" }, { stores: [] }, {}] as const;
  await using fixture = await startSnapshotFixture(roles, await releaseBinary("0.4"));
  const { api, machine, cluster } = fixture;
  await createMovableSpace(api, { files: 1 });
  const id = await takeSnapshot(api, "shop"), command = `knot spaces snapshots shop --delete ${id} --yes`;
  const upgrade = async (index: number) => {
    const server = cluster.servers[index];
    await server.stop();
    server.binary = Deno.env.get("KNOT_BINARY");
    await server.start();
    await until("The snapshot is listed", DEADLINE_MS, async () => {
      const { snapshots, warnings } = await api.get(`${SPACE_PATH}/snapshots`);
      return snapshots.length > 0 && warnings.length === 0;
    });
  };
  assert.match((await machine.attempt(command)).stderr, /the server needs knot 0.5/);

  await upgrade(2);
  const { code, stderr } = await machine.attempt(command);
  assert.match(stderr, /Not purged: The repository of space "shop".*knot2 must be upgraded to knot 0.5/);
  assert.equal(code, 1);

  await upgrade(1);
  assert.match(await until("The upgrade is known", DEADLINE_MS, () => machine.run(command)), /^Deleted 1 snapshot/);
  await takeSnapshot(api, "shop"); // The host still runs 0.4.
});
