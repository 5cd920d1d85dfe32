import assert from "node:assert/strict";
import { until } from "../support/mod.ts";
import { takeSnapshot } from "../support/engines/snapshots.ts";
import { DEADLINE_MS } from "../support/engines/ssh_client.ts";
import { createMovableSpace, manifest, shell, SPACE_PATH, untilRunning } from "./move/space.ts";
import { ENCRYPT_KEY, type SnapshotFixture, startSnapshotFixture } from "./snapshots/fixture.ts";
import { follow, onSnapshotsPage, untilRestored } from "./snapshots/web_ui.ts";

Deno.test("a space's files survive mistakes, its host and the whole cluster", async (t) => {
  await using fixture = await startSnapshotFixture([{ engine: "docker" }, { engine: "podman" }, { stores: [] }]);
  const { api, machine, cluster } = fixture;
  await createMovableSpace(api, { files: 200 });
  await shell(api, "echo first >'/work/[id].tsx'; echo other >/work/i.tsx");
  const { template_id, last_snapshot_at } = await api.get(SPACE_PATH), files = await manifest(api);
  assert.equal(last_snapshot_at, null);
  await api.request("PUT", `/api/templates/${template_id}`, { with_ssh: true });
  await machine.run("knot ssh-config update --key .ssh/id_ed25519.pub");
  const { snapshot_id } = JSON.parse(await machine.run("knot spaces snapshot shop --json"));
  const assertRecovered = async (zone: string) => {
    assert.equal(await untilRunning(api), zone);
    assert.equal(await manifest(api), files);
    assert.equal(await machine.run("ssh knot.shop cat /work/i.tsx /shared/file"), "other\nmine");
  };

  await t.step("a corrupt repository fails a restore clearly, and changes no volume", async () => {
    await using _repair = await corruptLargestPack(fixture);
    const { code, stderr } = await machine.attempt(`knot spaces restore shop --snapshot ${snapshot_id}`);
    assert.match(stderr, /Cannot restore space "shop": The snapshot repository is damaged/);
    assert.deepEqual([code, await manifest(api), await shell(api, "cat /tmp/outside")], [1, files, "lost\n"]);
    await until(
      "The server confirms the damage",
      DEADLINE_MS,
      async () => (await api.get(SPACE_PATH)).last_snapshot_at === null,
    );
  });

  await t.step("while the host is down, files can be downloaded, and a recovery reports their age", async () => {
    await shell(api, "echo newer >/work/unsaved");
    await fixture.kill(0);
    assert.equal(await machine.run("knot spaces snapshots shop --path '/work/[id].tsx' --output -"), "first");
    assert.equal(
      await machine.run("knot spaces snapshots shop --path /work/bulk.d -o - | tar -t | grep -c ^bulk.d/f"),
      "200",
    );
    const { code, stderr } = await machine.attempt("knot spaces recover shop");
    assert.match(stderr, /saved \d+ (s|min) ago.*live.*shop-lost.*confirm with --yes/s);
    assert.equal(code, 2);
  });

  await t.step("a recovery brings the space and its owner's volume to another zone", async () => {
    await onSnapshotsPage(api, async (page) => {
      await follow(page, "Recover…");
      await page.getByLabel("Zone").selectOption("gb");
      await follow(page, "Recover space");
      await untilRestored(page);
    });
    await assertRecovered("gb");
  });

  await t.step("a host that returns stops the original, and keeps and saves its newer files", async () => {
    await cluster.servers[0].start();
    await until(
      "The original is saved",
      DEADLINE_MS,
      async () => (await api.get("/api/spaces/shop-lost/snapshots")).snapshots[0].consistency === "stopped",
    );
    assert.match(await machine.run("knot spaces show shop-lost"), /stopped.*Its host is back/s);
    assert.equal(await machine.run("knot spaces cp shop-lost:/work/unsaved . >&2; cat unsaved"), "newer");
  });

  await t.step("one command recovers the spaces of a host that was destroyed with its engine", async () => {
    await takeSnapshot(api, "shop");
    await fixture.destroy(1);
    assert.match(await machine.run("knot spaces list"), /shop +unreachable .* knot2 \(unreachable\)/);
    const forgotten = await machine.attempt(`knot cluster forget knot2 --data-dir ${cluster.servers[2].dataDir}`);
    assert.match(forgotten.stderr, /knot2 hosts 1 space:.*shop.*recover --server knot2/s);
    assert.deepEqual([forgotten.code, (await api.get(SPACE_PATH)).host_state], [0, "removed"]);
    await machine.run("knot spaces recover --server knot2 --zone au --yes");
    await assertRecovered("au");
  });

  await t.step(
    "with every server gone, a backup and stock restic restore the files",
    () => restoreWithoutKnot(fixture),
  );
});

/** Overwrites the start of the pack that has the space's file contents, until the result is disposed of. */
async function corruptLargestPack({ machine, directory }: SnapshotFixture): Promise<AsyncDisposable> {
  const path = await machine.run(`ls -S ${directory}/2/*/data/*/* | head -n 1`), original = await Deno.readFile(path);
  await Deno.writeFile(path, original.slice().fill(0, 0, 1000));
  return { [Symbol.asyncDispose]: () => Deno.writeFile(path, original) };
}

/** Follows "Restore without knot" in docs/snapshot-storage.md. */
async function restoreWithoutKnot({ metric, machine, cluster }: SnapshotFixture): Promise<void> {
  await cluster.servers[0].kill();
  assert.ok(await metric("knot_snapshot_passwords_without_backup") > 0);
  await until("A backup has all passwords", DEADLINE_MS, async () => {
    await machine.run(`rm -f knot.backup; knot admin backup knot.backup --data-dir ${cluster.servers[2].dataDir}`);
    return await metric("knot_snapshot_passwords_without_backup") === 0;
  });
  await cluster.servers[2].kill();
  await Deno.remove(cluster.servers[2].dataDir, { recursive: true });
  assert.match(
    (await machine.attempt("knot admin snapshot-passwords knot.backup")).stderr,
    /server.encrypt is not the key/,
  );
  const listed = await machine.run(`KNOT_ENCRYPT=${ENCRYPT_KEY} knot admin snapshot-passwords knot.backup --json`);
  const { repository, password } = JSON.parse(listed).find(({ name }: { name: string }) => name === "shop-lost");
  await machine.run(`export RESTIC_REPOSITORY=${repository} RESTIC_PASSWORD=${password}
    restic restore latest:/volumes --target restored`);
  assert.equal(await machine.run("cat restored/work-*/unsaved"), "newer");
}
