import assert from "node:assert/strict";
import { until } from "../support/mod.ts";
import { TEST_IMAGE } from "../support/engines/real_engine.ts";
import { restoreSnapshot, takeSnapshot, untilTaskEnds } from "../support/engines/snapshots.ts";
import { DEADLINE_MS } from "../support/engines/ssh_client.ts";
import { shell, SPACE_PATH, untilRunning } from "./move/space.ts";
import { ENCRYPT_KEY, type SnapshotFixture, startSnapshotFixture } from "./snapshots/fixture.ts";
import { follow, onSnapshotsPage } from "./snapshots/web_ui.ts";

const SECRET = "the leaked secret";

Deno.test("snapshots can be deleted, searched and told to leave paths out", async (t) => {
  const stores = ["--snapshots-max-repository-size", "10MB"];
  await using fixture = await startSnapshotFixture([{ stores }, { engine: "docker" }]);
  const { api, machine, cluster, directory } = fixture;
  const knot = (args: string) => machine.run(`knot spaces snapshots shop ${args}`);
  await startSpace(fixture, "shop", "/home/dev");

  await t.step("a repository at its limit takes snapshots again after a deletion", async () => {
    await shell(api, "head -c 8000000 /dev/urandom >/work/large");
    const large = await takeSnapshot(api, "shop");
    await shell(api, "head -c 3000000 /dev/urandom >/work/large");
    await api.request("POST", `${SPACE_PATH}/snapshot`);
    assert.match((await untilTaskEnds(api, "shop", "snapshot")).reason, /limit of 10.*--delete ID.*--exclude PATH/);
    const unconfirmed = await machine.attempt(`knot spaces snapshots shop --delete ${large}`);
    assert.deepEqual([unconfirmed.code, /confirm with --yes/.test(unconfirmed.stderr)], [2, true]);
    assert.match(await knot(`--delete ${large} --yes`), /^Deleted 1 snapshot .* Freed (7|8)/);
    await takeSnapshot(api, "shop");
  });

  await t.step("a secret in a shared home is purged, also from the snapshots of a deleted sibling", async () => {
    await startSpace(fixture, "sibling", "/root");
    await shell(api, `echo ${SECRET} >'/home/dev/[key]'; echo kept >/home/dev/notes`);
    const ids = [await takeSnapshot(api, "shop"), await takeSnapshot(api, "sibling")];
    await api.request("PUT", "/api/spaces/sibling/snapshots/exclusions", { paths: ["/root/[key]"] });
    const clean = await takeSnapshot(api, "shop");
    await machine.run("knot spaces stop sibling; knot spaces delete sibling");
    const { snapshots } = await api.get(`${SPACE_PATH}/snapshots/search?path=/home/dev/%5Bkey%5D`);
    assert.deepEqual(
      snapshots.map(({ snapshot_id, is_space_deleted }: Record<string, unknown>) => [snapshot_id, is_space_deleted]),
      [[ids[1], true], [ids[0], false]],
    );
    assert.equal(await storedSecrets(fixture), 1);
    await shell(api, "rm '/home/dev/[key]'");

    // The server dies while restic is erasing the first snapshot.
    const interrupted = api.request("POST", `${SPACE_PATH}/snapshots/delete`, { snapshot_ids: [ids[0]] });
    await machine.run(`until find ${directory}/0/*/locks -type f | grep -q .; do sleep 0.02; done`);
    await cluster.servers[0].kill();
    const outage = await machine.attempt("knot spaces snapshots shop --containing '/home/dev/[key]' --delete --yes");
    assert.match(outage.stderr, /Not purged: The repository of volume/);
    const search = await machine.attempt("knot spaces snapshots shop --containing '/home/dev/[key]'");
    assert.deepEqual([outage.code, search.code, search.stdout], [1, 1, ""]);
    await cluster.servers[0].start();
    await until("The server is back", DEADLINE_MS, async () => {
      const { warnings, snapshots } = await api.get(`${SPACE_PATH}/snapshots`);
      return warnings.length === 0 && snapshots.length > 0;
    });

    assert.equal((await interrupted).body.is_purged, false);
    await knot(`--delete ${ids[0]} --yes`);
    assert.match(
      await knot("--containing '/home/dev/[key]' --delete --yes"),
      new RegExp(`^Deleted 1 snapshot .${ids[1]}`),
    );
    assert.equal(await storedSecrets(fixture), 0);
    assert.equal(await knot(`--snapshot ${clean} --path /home/dev/notes --output -`), "kept");
  });

  await t.step("a path restore and its undo leave excluded files alone", async () => {
    await shell(api, "mkdir -p /work/app/cache; echo old >/work/app/cache/file; echo old >/work/app/source");
    const snapshot_id = await takeSnapshot(api, "shop");
    assert.equal(await knot("--exclude /work/app/cache/"), "/work/app/cache");
    await shell(api, "echo new >/work/app/cache/file; rm /work/app/source");
    await restoreSnapshot(api, "shop", { snapshot_id, path: "/work/app" });
    assert.equal(await shell(api, "cd /work/app; cat cache/file source"), "new\nold\n");
    assert.match(await machine.run("knot spaces restore shop --undo"), /cache is excluded from snapshots/);
    assert.equal(await shell(api, "cd /work/app; cat cache/file; ls"), "new\ncache\n");
  });

  await t.step("a deletion during a whole restore is rejected, and the restore names the excluded files", async () => {
    const snapshot_id = await takeSnapshot(api, "shop");
    await api.request("POST", `${SPACE_PATH}/restore`, { snapshot_id });
    const { body } = await api.request("POST", `${SPACE_PATH}/snapshots/delete`, { snapshot_ids: [snapshot_id] });
    assert.equal(body.code, "operation_conflict");
    assert.match((await untilTaskEnds(api, "shop", "restore")).message, /^Restored.*excludes \/work\/app\/cache.*undo/);
    await untilRunning(api);
    assert.equal(await shell(api, "ls /work/app; wc -c </work/large"), "3000000\n");
  });

  await t.step("a deletion during a fork is rejected, and the fork gets its files", async () => {
    const snapshot_id = await takeSnapshot(api, "shop");
    await api.request("POST", `${SPACE_PATH}/fork`, { name: "copy", snapshot_id });
    const { body } = await api.request("POST", `${SPACE_PATH}/snapshots/delete`, { snapshot_ids: [snapshot_id] });
    assert.equal(body.code, "operation_conflict");
    assert.equal((await untilTaskEnds(api, "copy", "restore")).phase, "done");
  });

  await t.step("the web UI excludes a path, finds it and purges it", () =>
    onSnapshotsPage(api, async (page) => {
      await follow(page, "Exclude paths…");
      await page.getByLabel("Paths").fill("/work/*.log");
      await follow(page, "Save");
      assert.equal(await page.getByLabel("Paths").inputValue(), "/work/*.log");
      await page.getByLabel("Paths").fill("/work/app");
      await follow(page, "Save");
      await page.getByText("Not saved: /work/app").waitFor();
      await follow(page, "Find a path…");
      await page.getByLabel("Path").fill("/work/app/cache");
      await follow(page, "Search");
      await follow(page, "Purge this path…");
      await follow(page, "Delete permanently");
      await page.getByText(/^Deleted 1 snapshot with \/work\/app\/cache and freed/).waitFor();
    }));
});

/** Starts a space with a volume of its own at /work, and its owner's home volume at `home`. */
async function startSpace({ api }: SnapshotFixture, name: string, home: string): Promise<void> {
  const own = "${{ .space.id }}-work", shared = "${{ .user.username }}-home";
  const { template_id } = await api.create("/api/templates", {
    name,
    platform: "container",
    job: `image: ${TEST_IMAGE}\ncommand: ["sh", "-c", "trap 'exit 0' TERM; sleep 86400 & wait"]\n` +
      `volumes:\n  - ${own}:/work\n  - ${shared}:${home}\n`,
    volumes: `volumes:\n  ${own}:\n  ${shared}:\n`,
  });
  await until("The zone has a driver", DEADLINE_MS, () => api.create("/api/spaces", { name, template_id, zone: "gb" }));
  await api.request("POST", `/api/spaces/${name}/start`);
  await until("The space runs", DEADLINE_MS, async () => (await api.get(`/api/spaces/${name}`)).state === "running");
}

/**
 * Counts the repositories in which stock restic finds the secret's blob. It works on copies with a rebuilt index, so
 * that it also sees packs that no index mentions. Fails if an inbox or cache is left.
 */
async function storedSecrets({ machine, cluster, directory }: SnapshotFixture): Promise<number> {
  assert.equal(await machine.run(`find ${directory}/0/inbox -type f`), "");
  await machine.run(`rm -f knot.backup; knot admin backup knot.backup --data-dir ${cluster.servers[1].dataDir}`);
  const listed = await machine.run(`KNOT_ENCRYPT=${ENCRYPT_KEY} knot admin snapshot-passwords knot.backup --json`);
  const counts = await Array.fromAsync(
    JSON.parse(listed) as Record<string, string>[],
    ({ repository, password }) =>
      machine.run(`export RESTIC_REPOSITORY=copy RESTIC_PASSWORD=${password}; rm -rf copy; cp -a ${repository} copy
      restic --no-cache repair index >&2; restic --no-cache list blobs >blobs
      grep -c $(echo ${SECRET} | sha256sum | cut -c -64) blobs || true`),
  );
  return counts.filter((count) => count !== "0").length;
}
