import assert from "node:assert/strict";
import { tempDirectory } from "../../tests/fakes/temp_directory.ts";
import { assertMounted, mountPointOf } from "./mounts.ts";

Deno.test("a path is rejected only while a disk that fstab places above it is not mounted", async () => {
  using directory = tempDirectory();
  const tables = { configured: `${directory.path}/fstab`, mounted: `${directory.path}/mounts` };
  const fstab = ["/dev/a / ext4", "# /dev/b /srv ext4", "/dev/c none swap", "UUID=1\t/mnt/big\\040disk/ ext4 nofail"];
  await assertMounted("/mnt/big disk/snapshots", tables);
  Deno.writeTextFileSync(tables.configured, fstab.join("\n"));
  Deno.writeTextFileSync(tables.mounted, "/dev/a / ext4\n");
  for (const path of ["/mnt/big disk", "/mnt/big disk/snapshots"]) {
    await assert.rejects(assertMounted(path, tables), /The disk at \/mnt\/big disk is not mounted/);
  }
  for (const path of ["/srv/snapshots", "/mnt/big disk2"]) await assertMounted(path, tables);
  Deno.writeTextFileSync(tables.mounted, "/dev/d /mnt/big\\040disk ext4\n");
  await assertMounted("/mnt/big disk/snapshots", tables);
});

Deno.test("a path that does not exist yet has the mount point of its parent", async () => {
  using directory = tempDirectory();
  assert.equal(await mountPointOf(`${directory.path}/a/b`), await mountPointOf(directory.path));
});
