import assert from "node:assert/strict";
import { createMovableSpace, manifest, shell, untilRunning } from "../engines/move/space.ts";
import { startSnapshotFixture } from "../engines/snapshots/fixture.ts";
import { follow, onSnapshotsPage, untilRestored } from "../engines/snapshots/web_ui.ts";
import { startS3, takeSnapshot } from "../support/engines/snapshots.ts";

Deno.test("snapshots in S3 restore a path or all volumes, and outlive the server that wrote them", async (t) => {
  await using s3 = await startS3();
  // Both servers have the limit, because the first snapshot goes to the one that has tested its storage first.
  const stores = [...s3.flags, "--snapshots-max-repository-size", "5MB"];
  await using fixture = await startSnapshotFixture([{ engine: "docker", stores }, { stores }]);
  const { api, machine, cluster } = fixture;
  await createMovableSpace(api, { files: 20, withUserVolume: false });
  await shell(api, "cd /work; mkdir '[id]' i; echo old | tee '[id]/edited' '[id]/deleted' i/edited");
  const files = await manifest(api), snapshot_id = await takeSnapshot(api, "shop");
  await shell(api, "cd /work; rm '[id]/deleted'; echo new | tee '[id]/edited' '[id]/added' i/edited");
  const contents = async () => (await shell(api, "cd /work; grep . '[id]'/* i/*")).trim().split("\n");
  const edited = await contents();

  await t.step("a path is restored literally, beside newer files, and can be undone", async () => {
    await machine.run(`knot spaces restore shop --snapshot ${snapshot_id} --path '/work/[id]'`);
    assert.deepEqual(await contents(), ["[id]/added:new", "[id]/deleted:old", "[id]/edited:old", "i/edited:new"]);
    await machine.run("knot spaces restore shop --undo");
    assert.deepEqual(await contents(), edited);
  });

  await t.step("undoing the restore of a deleted file deletes it again", async () => {
    await machine.run(`knot spaces restore shop --snapshot ${snapshot_id} --path '/work/[id]/deleted'`);
    assert.deepEqual(await contents(), edited.toSpliced(1, 0, "[id]/deleted:old"));
    await machine.run("knot spaces restore shop --undo");
    assert.deepEqual(await contents(), edited);
  });

  await t.step("the web UI browses and restores a snapshot with all metadata, which can be undone", async () => {
    await onSnapshotsPage(api, async (page) => {
      const followInMenu = async (name: string) => {
        await page.locator(`#snapshot-${snapshot_id}`).getByTitle("More").click();
        await follow(page, name);
      };
      await followInMenu("Fork");
      await page.getByRole("textbox", { name: "Name" }).fill("shop");
      await follow(page, "Fork space");
      await page.getByText("is taken").first().waitFor();
      await follow(page, "Cancel");
      await followInMenu("Browse files");
      for (const name of ["work/", "[id]/"]) await follow(page, name);
      const [download] = await Promise.all([page.waitForEvent("download"), follow(page, "Download edited")]);
      assert.equal(await Deno.readTextFile(await download.path()), "old\n");
      for (const name of ["Snapshots of shop", `Restore ${snapshot_id}`, "Restore"]) await follow(page, name);
      await untilRestored(page);
    });
    await untilRunning(api);
    assert.equal(await manifest(api), files);
    await machine.run("knot spaces restore shop --undo");
    assert.deepEqual(await contents(), edited);
  });

  await t.step("a snapshot over the size limit fails with the remedy", async () => {
    await shell(api, "head -c 6000000 /dev/urandom >/work/large");
    assert.match((await machine.attempt("knot spaces snapshot shop")).stderr, /limit of 5 MB.*max_repository_size/);
    await shell(api, "rm /work/large");
  });

  await t.step("a fork has the current files", async () => {
    await shell(api, "echo forked >/work/zero");
    assert.equal(
      await machine.run("knot spaces fork shop copy --start >&2; knot spaces exec copy -- cat /work/zero"),
      "forked",
    );
  });

  await t.step("another server with the same bucket serves the snapshots", async () => {
    await cluster.servers[0].stop();
    await fixture.destroy(0);
    assert.equal(
      await machine.run(`knot spaces snapshots shop --snapshot ${snapshot_id} --path /work/i/edited -o -`),
      "old",
    );
  });
});
