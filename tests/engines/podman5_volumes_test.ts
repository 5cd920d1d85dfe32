import assert from "node:assert/strict";
import { restoreSnapshot, takeSnapshot, untilTaskEnds } from "../support/engines/snapshots.ts";
import { createMovableSpace, manifest, requestMove, shell, untilMoveEnds, untilRunning } from "./move/space.ts";
import { startSnapshotFixture } from "./snapshots/fixture.ts";

Deno.test("snapshots and moves work on Podman 5, as root and rootless", async (t) => {
  await using fixture = await startSnapshotFixture([{ engine: "podman5" }, { engine: "podman5-rootless", stores: [] }]);
  const { api, machine } = fixture;
  await createMovableSpace(api, { files: 20 });
  const move = async (zone: string) => {
    await requestMove(api, zone);
    return await untilMoveEnds(api);
  };
  const withHighOwner = await takeSnapshot(api, "shop");

  await t.step("a move of a file whose owner rootless Podman lacks fails, and names the range", async () => {
    const { phase, message } = await move("gb");
    assert.match(message, /user IDs 0 to 65536/);
    assert.deepEqual([phase, await untilRunning(api)], ["failed", "au"]);
  });

  await shell(api, "chown 30000:7000 /work/setuid");
  const files = await manifest(api);

  await t.step("the space moves to rootless Podman, is restored there, and moves back", async () => {
    assert.partialDeepStrictEqual(await move("gb"), { phase: "done" });
    assert.deepEqual([await untilRunning(api), await manifest(api)], ["gb", files]);
    const snapshot_id = await takeSnapshot(api, "shop");
    await shell(api, "rm -r /work/bulk.d");
    await restoreSnapshot(api, "shop", { snapshot_id });
    assert.deepEqual([await untilRunning(api), await manifest(api)], ["gb", files]);
    assert.partialDeepStrictEqual(await move("au"), { phase: "done" });
    assert.deepEqual([await untilRunning(api), await manifest(api)], ["au", files]);
  });

  await t.step("a fork to rootless Podman restores that file without its owner, and names the range", async () => {
    await machine.run(`knot spaces fork shop copy --snapshot ${withHighOwner} --zone gb`);
    const { phase, message } = await untilTaskEnds(api, "copy", "restore");
    assert.match(message, /owner of some files: \/work\/setuid.*user IDs 0 to 65536/);
    assert.equal(phase, "done");
  });
});
