import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { tempDirectory } from "../../../../tests/fakes/temp_directory.ts";
import type { KnownRepository } from "../backend.ts";
import { DiskIdentity } from "./disk_identity.ts";
import { DirectoryStorage } from "./storage.ts";

/** Imitates disks as directories that are renamed to and from the mount point. */
function machineIn(directory: string) {
  const root = `${directory}/mount`;
  return {
    root,
    async start(repositories: KnownRepository[] = [], dir = root) {
      const identity = new DiskIdentity({
        root: dir,
        memoryFile: `${directory}/memory`,
        mountTables: { configured: `${directory}/fstab`, mounted: `${directory}/mounts` },
      });
      const storage = new DirectoryStorage(dir, identity);
      return { storage, id: await storage.identify(repositories) };
    },
    unmount() {
      Deno.renameSync(root, `${directory}/disk`);
      Deno.mkdirSync(root);
    },
    remount: () => Deno.renameSync(`${directory}/disk`, root), // Fails unless the mount point is still empty.
  };
}

Deno.test("while the snapshot disk is unmounted, nothing is written and no file is reported as missing", async () => {
  using directory = tempDirectory();
  const { root, start, unmount, remount } = machineIn(directory.path), running = await start();
  await running.storage.write("a/knot.json", "{}");
  unmount();
  const restarted = await start(), message = new RegExp(`The snapshot disk at ${root} is not mounted`);
  assert.equal(restarted.id, running.id);
  for (const { storage } of [running, restarted]) {
    await assert.rejects(storage.write("a/file", ""), message);
    await assert.rejects(storage.read("a/knot.json"), message);
    await assert.rejects(Array.fromAsync(storage.list("a")), message);
    await assert.rejects(storage.remove("a"), message);
  }
  remount();
  assert.equal((await Array.fromAsync(restarted.storage.list("a"))).length, 1);
});

Deno.test("a replaced or swapped snapshot disk is used only once an operator accepts it", async () => {
  for (const otherId of [undefined, "other"]) {
    using directory = tempDirectory();
    const { root, start, unmount } = machineIn(directory.path), { storage, id } = await start();
    unmount();
    if (otherId) Deno.writeTextFileSync(`${root}/storage-id`, otherId);
    await assert.rejects(storage.verify(), otherId ? /swapped.*accept-disk/ : /replaced.*accept-disk/);
    Deno.writeTextFileSync(`${root}/accept-disk`, "");
    const accepted = await storage.identify([]);
    await storage.verify();
    assert.ok(accepted !== id && accepted === (otherId ?? accepted) && !existsSync(`${root}/accept-disk`));
    assert.equal((await start([{ storage_id: id, location: `${root}/old` }])).id, accepted);
  }
});

Deno.test("after an upgrade from 0.4, the records of repositories identify the snapshot disk", async () => {
  for (const [found, expected] of [[undefined, "newer"], ["foreign", "newer"], ["older", "older"]]) {
    using directory = tempDirectory();
    const { root, start } = machineIn(directory.path);
    Deno.mkdirSync(root);
    if (found) Deno.writeTextFileSync(`${root}/storage-id`, found);
    const { id } = await start(["newer", "older"].map((storage_id) => ({ storage_id, location: `${root}/a` })));
    assert.deepEqual([id, existsSync(`${root}/storage-id`)], [expected, found !== undefined]);
  }
});

Deno.test("another snapshot directory in the configuration is a new storage, unless the files were moved", async () => {
  using directory = tempDirectory();
  const { root, start } = machineIn(directory.path), { id } = await start();
  const repositories = [{ storage_id: id, location: `${root}/a` }];
  assert.notEqual((await start(repositories, `${directory.path}/new`)).id, id);
  Deno.renameSync(root, `${directory.path}/moved`);
  assert.equal((await start(repositories, `${directory.path}/moved`)).id, id);
});
