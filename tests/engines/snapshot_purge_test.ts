/** Erasing and searching with real restic, on a disk that is small enough to fill. */
import assert from "node:assert/strict";
import { ResticExecutables } from "../../src/runtime/snapshots/restic/executable.ts";
import { ResticRepositories } from "../../src/runtime/snapshots/restic/repositories.ts";
import { DirectoryStorage } from "../../src/runtime/snapshots/restic/storage.ts";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { RESTIC } from "../support/engines/snapshots.ts";

const KEY = { id: "repository", password: "secret" };

Deno.test("a snapshot server erases data on a full disk, and never overlooks what it cannot read", async (t) => {
  using temp = tempDirectory();
  const sh = async (script: string) => {
    const options = { args: ["-ec", script], cwd: temp.path, env: { RESTIC_PASSWORD: KEY.password } };
    const { success, stdout, stderr } = await new Deno.Command("sh", options).output();
    assert.ok(success, new TextDecoder().decode(stderr));
    return new TextDecoder().decode(stdout).trim();
  };
  await sh("mkdir disk files; mount -t tmpfs -o size=300m none disk");
  await using _disk = { [Symbol.asyncDispose]: async () => void await sh("umount disk") };
  const directory = `${temp.path}/disk`, restic = "restic --no-cache -r disk/repository";
  const executables = new ResticExecutables({ path: RESTIC, searchPath: "", mirror: "", cacheDir: "" });
  const storage = new DirectoryStorage(directory), { signal } = new AbortController();
  const store = new ResticRepositories({ storage, directory, executables, signal });
  const backUp = async (script: string) =>
    JSON.parse(await sh(`${script}; ${restic} backup --json --quiet "$PWD/files"`)).snapshot_id;
  await store.create(KEY);
  // Each pack holds both deleted and remaining files, so the purge has to rewrite more than fits on the disk at once.
  const old = await backUp("for n in $(seq 80); do head -c 1000000 /dev/urandom >files/$n; done; echo x >'files/[a]'");
  const kept = await backUp("rm files/*[05] 'files/[a]'; echo y >files/a");
  const find = (name: string) => store.find(KEY, { resticIds: [old, kept], paths: [`${temp.path}/files/${name}`] });

  await t.step("a search takes its path literally, and fails if a snapshot cannot be loaded", async () => {
    assert.deepEqual(await find("[a]"), [old]);
    await sh(`mv disk/repository/snapshots/${old} .`);
    await assert.rejects(find("[a]"));
    await sh(`mv ${old} disk/repository/snapshots`);
  });

  await t.step("a purge frees a disk that has no free byte", async () => {
    await store.purge(KEY, [old, kept]); // Takes the reserve.
    await sh(`cd disk/repository/data/00; echo partial >${old}-tmp-123; cd -; cat /dev/zero >disk/filler || true`);
    await store.makeRoom(KEY.id);
    await store.writeCatalog(KEY.id, "{}");
    await store.purge(KEY, [kept]);
    assert.ok(await store.sizeOf(KEY.id) < 64_100_000);
    assert.equal(await sh("rm disk/filler; ls disk/repository/snapshots; find disk -name '*-tmp-*'"), kept);
    await store.check(KEY, 100);
  });
});
