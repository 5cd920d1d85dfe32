import assert from "node:assert/strict";
import { dirname } from "node:path";
import { scriptOutput, type Workload } from "../../src/runtime/drivers/mod.ts";
import { containerSpec } from "../fakes/container_spec.ts";
import { dockerDriver } from "../fakes/docker_driver.ts";
import { TEST_IMAGE } from "../support/engines/real_engine.ts";
import { untilTaskEnds } from "../support/engines/snapshots.ts";
import { type HostedSpace, IDLE, type SpaceHost, withSpaceHost } from "../support/engines/space_host.ts";
import { loadImage } from "../support/engines/test_images.ts";
import { runShell } from "../support/run_shell.ts";

const MOUNTS = ["${{ .space.id }}-work:/work", "${{ .user.username }}-home:/home/dev"];
const AWKWARD_FILES = String.raw`cd /work; mkdir files busy; cd files; mkdir empty; mkdir -m 1777 sticky
  echo a >"$(printf 'latin1-\351')"; echo b >'-a "b"'; echo c >"$(printf 'x\ny')"; echo d >secret; chmod 0 secret
  echo e >setuid; chown 3000000:70000 setuid; chmod 4755 setuid; ln setuid sticky/hard; ln -s /etc/shadow absolute
  mkfifo pipe; truncate -s 1G sparse; echo f >capable; chown 1000:1001 /work; chmod 750 /work`;
const MANIFEST = `stat -c '%a %u:%g' /work; cd /work/files; find . -type f -size -2 -exec md5sum {} + | sort
  find . -mindepth 1 -exec stat -c '%N %F %a %u:%g %Y %h %b' {} + | sort | cat -v`;
/** Creates and deletes files, as a build does. */
const CHURN = "cd /work/busy; while :; do seq 200 | xargs touch; rm *; done >/dev/null 2>&1 &";

async function fork(host: SpaceHost, source: HostedSpace, name: string) {
  const { space_id } = await host.api.create(`${source.path}/fork`, { name });
  return { space: host.space(space_id), report: await untilTaskEnds(host.api, space_id, "restore") };
}

/** Lists the engine's volumes whose name contains a space's ID, as paths on this machine. */
async function volumesOf({ engine, real }: SpaceHost, { id }: HostedSpace): Promise<string[]> {
  return (await engine.volumes({})).filter(({ name }) => name.includes(id))
    .map(({ name }) => `${dirname(real.host.replace("unix://", ""))}/data/volumes/${name}/_data`);
}

for (const name of ["docker", "podman"] as const) {
  Deno.test(`${name} copies volumes on a host without snapshots`, (t) =>
    withSpaceHost(name, async (host) => {
      const image = await loadImage(host.real, "coreutils", {}, ["/bin/cp", "/bin/sh"]);
      const source = await host.start(await host.template([`image: ${image}`, IDLE], MOUNTS));
      const [original] = await volumesOf(host, source);

      await t.step(
        "a fork of a busy space has its files with all metadata, and shares the owner's volume",
        async () => {
          await source.run(AWKWARD_FILES);
          // A nested engine's layers have extended attributes, and whiteouts for deleted files.
          await runShell('cd "$1/files"; setcap cap_net_raw=ep capable; mknod whiteout c 0 0', original);
          const manifest = await source.run(MANIFEST);
          await source.run(CHURN);
          const { space, report } = await fork(host, source, "copy");
          assert.equal(report.message, "Copied the files");
          await source.act("restart");
          await space.act("start");
          assert.equal(await space.run(MANIFEST), manifest);
          const volumes = await volumesOf(host, space);
          assert.equal(volumes.length, 1);
          assert.match(await runShell('getcap "$1/files/capable"', volumes[0]), /cap_net_raw=ep/);
          await space.run("rm -r /work/files; echo shared >/home/dev/file");
          assert.deepEqual([await source.run(MANIFEST), await source.run("cat /home/dev/file")], [manifest, "shared"]);
        },
      );

      await t.step("a fork whose image only has BusyBox names both remedies, and leaves no volume", async () => {
        const busybox = await host.start(await host.template([`image: ${TEST_IMAGE}`, IDLE], MOUNTS));
        const { space, report } = await fork(host, busybox, "failed");
        assert.match(report.message, /^The fork failed.*no GNU cp.*coreutils.*server\.snapshots\.dir/);
        assert.deepEqual([await volumesOf(host, space), await host.engine.containers({ "knot.worker": "true" })], [
          [],
          [],
        ]);
      });

      await t.step("an online worker is in its user's network, and cannot write to its sources", async () => {
        const driver = dockerDriver(host.engine), { user_id: userId } = await host.api.get(source.path);
        const container = {
          ...containerSpec("worker"),
          image,
          network: "",
          environment: ["A=1"],
          extraHosts: ["git:10.9.8.7"],
        };
        await using worker = await driver.volumes.startWorker({
          purpose: "access",
          access: "write",
          workload: {
            spaceId: "other",
            userId,
            job: { kind: "container", pull: "never", container },
          } as unknown as Workload,
          volumes: {},
          sources: { "/source": `${source.id}-work` },
          online: true,
          signal: new AbortController().signal,
        });
        await source.run("httpd -p 8000 -h /work/files");
        const script =
          `echo $A; grep git /etc/hosts | cut -f1; touch /source/new 2>&1; wget -qO- "http://$1:8000/capable"`;
        const output = await scriptOutput((command) => driver.exec(worker.instance, command), script, {
          operation: "inspect the worker",
          args: [await source.address()],
        });
        assert.match(output, /^1\n10\.9\.8\.7\n.*Read-only file system\nf$/);
      });
    }));
}
