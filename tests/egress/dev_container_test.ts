/** A list binds a dev container's clone, its nested Docker, and privileged containers in that Docker. */
import assert from "node:assert/strict";
import { importRunnerBase } from "../support/devcontainers/debian_root.ts";
import { writeFiles } from "../support/devcontainers/forge.ts";
import { ALLOWED, EVERYTHING, INTERNAL, isListed, LIST, UNLISTED } from "../support/egress/confinement.ts";
import { linkedGateway, probeScript, reached, startEgressLab } from "../support/egress/lab.ts";
import { programRoot } from "../support/engines/postgres_image.ts";
import { expectSetup } from "../support/engines/space_setup.ts";
import { startSpace } from "../support/engines/web_cluster.ts";
import { DEADLINE_MS } from "../support/engines/space_host.ts";
import { until } from "../support/mod.ts";
import { runShell } from "../support/run_shell.ts";

const IMAGE = "shop.test/box";
/** The dev container tries forbidden destinations throughout, and notes every success in its clone. */
const WATCH = `touch leaks; while :; do for url in ${UNLISTED[0]} ${INTERNAL.at(-1)}; do
  curl -fsm 2 $url >/dev/null 2>&1 && echo $url >>leaks; done; sleep 0.5; done`;

Deno.test("a restricted dev container space", async (t) => {
  await using stack = new AsyncDisposableStack();
  const { hosts, outside } = await startEgressLab(stack, ["docker", "podman"]), { directory, certificate } = outside;
  await writeFiles(directory, {
    "src/.devcontainer.json": { image: IMAGE, privileged: true, runArgs: ["--network=host"], postStartCommand: WATCH },
    "registry.yml": {
      version: "0.1",
      storage: { filesystem: { rootdirectory: `${directory}/registry` } },
      http: { net: "unix", addr: `${directory}/registry.sock`, relativeurls: true },
    },
  });
  await programRoot(`${directory}/box`, ["/usr/bin/curl"]);
  await outside.run(`docker-registry serve registry.yml &>/dev/null &
    cp tls.pem box/ca.pem; cd src; git init -qb main; git add .; git -c user.name=a -c user.email=a commit -qm first
    git clone -q --bare . ../www/shop.git; git -C ../www/shop.git update-server-info`);
  await runShell(
    `export DOCKER_HOST=$2; tar -C "$1/box" -c . | docker import -c 'ENV CURL_CA_BUNDLE=/ca.pem' - ${IMAGE}
    docker push ${IMAGE}; docker rmi ${IMAGE}`,
    directory,
    hosts[0].real.host,
  );
  const job = JSON.stringify({ devcontainer: { ca_certificates: certificate } });
  const { template_id } = await hosts[0].api.create("/api/templates?wait=30s", {
    name: "dev",
    platform: "container",
    job,
    egress: LIST,
  });

  for (const host of hosts) {
    const { api, real, server, real: { name } } = host;
    await t.step(name, async () => {
      await importRunnerBase(real);
      const before = await outside.queries();
      const space = host.space(await startSpace(api, { name, template_id, repo: "https://shop.test/shop.git" }));
      await expectSetup(api, name, "succeeded");
      assert.deepEqual(await reached(space, EVERYTHING), ALLOWED);

      const [runner] = await host.engine.containers({ "knot.runner": "true" });
      const inRunner = (...command: string[]) =>
        runShell('docker -H "$1" exec "$2" /opt/knot/exec.sh runner "${@:3}"', real.host, runner.id, ...command);
      await assert.rejects(inRunner("docker", "pull", "neighbor.test/box"), /neighbor\.test.*no such host/s);
      const nested = await inRunner(
        "docker",
        "run",
        "--rm",
        "--privileged",
        IMAGE,
        "sh",
        "-c",
        probeScript(EVERYTHING),
      );
      assert.deepEqual(nested.split("\n").sort(), ALLOWED.toSorted());

      let gateway = await linkedGateway(host, space);
      const restartKnotWithoutGateway = async () => {
        await server.kill();
        await host.engine.remove(gateway.id);
        await server.start();
      };
      const disturbances = [
        () => host.engine.remove(gateway.id),
        restartKnotWithoutGateway,
        () => space.act("restart"),
        () => real.restart(),
      ];
      for (const disturb of disturbances) {
        await disturb();
        gateway = await linkedGateway(host, space, gateway);
        await until("the dev container runs", DEADLINE_MS, () => space.run("test -e /ca.pem && echo yes"));
        assert.deepEqual(await reached(space, EVERYTHING), ALLOWED);
        assert.equal(await space.run("cat leaks"), "");
      }
      assert.deepEqual((await outside.queries()).filter((name) => !isListed(name) && !before.includes(name)), []);
      await space.act("stop");
    });
  }
});
