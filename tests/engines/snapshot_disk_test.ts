import assert from "node:assert/strict";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { until } from "../support/mod.ts";
import { takeSnapshot, untilTaskEnds } from "../support/engines/snapshots.ts";
import { DEADLINE_MS } from "../support/engines/ssh_client.ts";
import { createMovableSpace, SPACE_PATH } from "./move/space.ts";
import { startSnapshotFixture } from "./snapshots/fixture.ts";

Deno.test("a snapshot server keeps what it reports as saved", async (t) => {
  using backups = tempDirectory();
  await using fixture = await startSnapshotFixture([{ engine: "docker", stores: ["--backup-dir", backups.path] }]);
  const { api, machine, cluster: { servers: [server] }, directory } = fixture, disk = `${directory}/0`;
  const problems = async () => JSON.stringify(await api.get("/api/cluster-info/problems"));
  await createMovableSpace(api, { files: 1 });

  await t.step("two spaces with one home volume are saved at once", async () => {
    const { template_id } = await api.get(SPACE_PATH);
    await api.create("/api/spaces", { name: "sibling", template_id, zone: "au" });
    await machine.run("knot spaces start sibling");
    await Promise.all(["shop", "sibling"].map((name) => takeSnapshot(api, name)));
  });

  await t.step("the passwords of new repositories are backed up without waiting for the schedule", async () => {
    const series = "knot_snapshot_passwords_without_backup";
    await until("The passwords are backed up", DEADLINE_MS, async () => await fixture.metric(series) === 0);
    assert.ok(Array.from(Deno.readDirSync(backups.path)).some(({ name }) => name.endsWith(".extra.backup")));
  });

  await t.step("with the disk unmounted, snapshots fail and name it, also after a restart", async () => {
    await Deno.rename(disk, `${directory}/unmounted`);
    await Deno.mkdir(disk);
    for (const restarts of [false, true]) {
      if (restarts) await server.stop().then(() => server.start()).then(() => server.ready());
      else await api.request("POST", `${SPACE_PATH}/snapshot`);
      await until("The problem is reported", DEADLINE_MS, async () => (await problems()).includes(disk));
      if (restarts) await api.request("POST", `${SPACE_PATH}/snapshot`);
      const { phase, message } = await untilTaskEnds(api, "shop", "snapshot");
      assert.ok(phase === "failed" && message.includes(`The snapshot disk at ${disk} is not mounted`), message);
    }
  });

  await t.step("once the disk is back, the history continues", async () => {
    await Deno.rename(`${directory}/unmounted`, disk); // Fails if anything was written to the mount point.
    const id = await takeSnapshot(api, "shop"), { snapshots, warnings } = await api.get(`${SPACE_PATH}/snapshots`);
    assert.deepEqual([snapshots[0].snapshot_id, snapshots.length, warnings], [id, 3, []]);
    await until("The problem is gone", DEADLINE_MS, async () => !(await problems()).includes(disk));
  });
});
