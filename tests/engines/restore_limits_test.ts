import assert from "node:assert/strict";
import { startEngine } from "../support/engines/real_engine.ts";
import { snapshotFlags, takeSnapshot, untilTaskEnds } from "../support/engines/snapshots.ts";
import { IDLE, SpaceHost } from "../support/engines/space_host.ts";
import { loadImage } from "../support/engines/test_images.ts";
import { ADMIN, withServer } from "../support/mod.ts";
import { shell as onHost } from "../support/netns/shell.ts";
import { openEngine } from "../../src/runtime/drivers/mod.ts";
import { untilRunning } from "./move/space.ts";

/** Holds the engine's images and volumes, the agent and restic. */
const DISK_MIB = 400;
const FILE_MIB = 20;

Deno.test("a restore on Podman 5 does what the host allows, and reports the rest", async (t) => {
  await using stack = new AsyncDisposableStack();
  const directory = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const disk = `${directory}/disk`;
  await onHost([
    `truncate -s ${DISK_MIB}M ${disk}.img`,
    `mkfs.ext4 -q -m 0 ${disk}.img`,
    `mount --mkdir -o loop ${disk}.img ${disk}`,
  ]);
  stack.defer(async () => void await onHost([`umount --lazy ${disk}`]));
  const real = stack.use(await startEngine("podman5", { prelude: `mount --mkdir --bind ${disk} data` }));
  // The server measures the engine's directory from outside the engine's mount namespace.
  const data = real.host.replace("unix://", "").replace("engine.sock", "data");
  await onHost([`mount --bind ${disk} ${data}`]);
  stack.defer(async () => void await onHost([`umount --lazy ${data}`]));
  const engine = stack.use(openEngine(real));
  await withServer(async (server) => {
    const api = await server.api.signIn(ADMIN.email, ADMIN.password), host = new SpaceHost(server, api, real, engine);
    const image = await loadImage(real, "developer", { User: "dev", Env: ["PATH=/bin"] });
    const mounts = ["${{ .space.id }}-work:/work", "${{ .space.id }}-empty:/empty"];
    const space = await host.start(await host.template([`image: ${image}`, IDLE], mounts), { name: "shop" });
    const python = async (code: string) => {
      const [{ volumes }] = await engine.containers({ "knot.space": space.id });
      const { name } = volumes.find(({ target }) => target === "/work")!;
      return await onHost([`cd ${disk}/volumes/${name}/_data`, `python3 -c 'import os; ${code}'`]);
    };
    const restore = async (input: object) => {
      assert.equal((await api.request("POST", `${space.path}/restore`, input)).status, 200);
      return await untilTaskEnds(api, "shop", "restore");
    };
    await space.run(`cd /work; echo text >note; head -c ${FILE_MIB}m /dev/zero | tr '\\0' x >large`);
    await python(
      `os.mknod("null", 0o20666, os.makedev(1, 3)); ${
        ["security.SMACK64", "user.color"].map((name) => `os.setxattr("note", "${name}", b"value")`).join("; ")
      }`,
    );
    const snapshot_id = await takeSnapshot(api, "shop");

    await t.step("a snapshot leaves an empty volume with its user", async () => {
      assert.equal(await space.run("stat -c %u /empty"), "1000");
    });

    await t.step("labels and devices are left out and named, and other attributes are kept", async () => {
      await space.run("rm /work/note");
      const { phase, message } = await restore({ snapshot_id });
      assert.equal(phase, "done", message);
      assert.match(message, /device files.*: \/work\/null/);
      assert.match(message, /extended attributes.*: security\.SMACK64/);
      await untilRunning(api);
      assert.equal(await space.run("cat /work/note; stat -c %u /empty /work/note"), "text\n1000\n1000");
      assert.equal(await python('print(os.listxattr("note"))'), "['user.color']");
    });

    await t.step("a path is checked against the free space first, and needs its size only once", async () => {
      const leaveFree = (mib: number) =>
        onHost([
          `sync -f ${disk}`, // The free space is only an estimate while writes are pending.
          `fallocate -l $(($(df -m --output=avail ${disk} | tail -n 1) - ${mib}))M ${disk}/filler`,
        ]);
      const reservedMib = Math.floor(DISK_MIB / 20);
      await space.run("rm /work/large /work/note");
      // A snapshot that the restart has triggered would free its worker's space later. This one waits for it.
      await takeSnapshot(api, "shop");
      await leaveFree(reservedMib + FILE_MIB / 2);
      const { phase, message } = await restore({ snapshot_id, path: "/work/large" });
      assert.match(message, /\/work\/large needs 2\d.*MB.*only has room for.*--path/);
      assert.equal(phase, "failed");
      assert.match((await restore({ snapshot_id, path: "/work/note" })).message, /Restored.*security\.SMACK64/);
      assert.equal((await restore({ snapshot_id, path: "/work/large", force: true })).phase, "done");
      assert.equal(await space.run("stat -c %s /work/large"), String(FILE_MIB * 1024 * 1024));
    });
  }, { args: ["--podman-host", real.host, ...snapshotFlags(`${directory}/snapshots`)] });
});
