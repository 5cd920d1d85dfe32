/** Dev container spaces that knot 0.4 created, one on each engine, after their hosts have been upgraded. */
import assert from "node:assert/strict";
import { RUNNER_BASE_IMAGE } from "../support/devcontainers/debian_root.ts";
import { type Lab, startDevSpace, startLab } from "../support/devcontainers/lab.ts";
import { BASE_IMAGE } from "../support/devcontainers/project.ts";
import { HostedSpace } from "../support/engines/space_host.ts";
import { expectSetup } from "../support/engines/space_setup.ts";
import { shell, TIMEOUT_MS } from "../support/engines/web_cluster.ts";
import { until } from "../support/mod.ts";
import { releaseBinary } from "../support/releases.ts";
import { runShell } from "../support/run_shell.ts";

const SETTINGS = `  registries: { team.example.com: { username: team, password: template-secret } }\n`;
const REPOSITORY = {
  ".devcontainer.json": { image: BASE_IMAGE, mounts: ["type=bind,source=${localEnv:HOME},target=/host-home"] },
};
/** In 0.4, only root may write beside the clone. */
const WRITE_FILES = `cd /host-home; echo key >.ssh/id; chmod 600 .ssh/id; ln .ssh/id link; echo mine >.bashrc
  sed -i 's/"auths":{/&"own.example.com":{"auth":"YTpi"},/' .docker/config.json
  docker exec -u 0 $(hostname) sh -c 'mkdir /workspaces/review; echo draft >/workspaces/review/notes'`;

async function expectFiles({ api, machine }: Lab, name: string): Promise<void> {
  await expectSetup(api, name, "succeeded");
  const script =
    `cd /host-home; stat -c '%U %a' .ssh/id; cat link .bashrc .docker/config.json /workspaces/review/notes`;
  assert.equal(
    await shell(api, name, script),
    `dev 600\nkey\nmine\n{"auths":{"own.example.com":{"auth":"YTpi"}}}draft\n`,
  );
  const saved = await machine.run(
    `curl -fsS --cacert "$KNOT_CA_FILE" -H "Authorization: Bearer $KNOT_TOKEN" -o all.tar \\
    "$KNOT_SERVER/api/spaces/${name}/volumes"; tar -tf all.tar; grep -ac ${
      btoa("team:template-secret")
    } all.tar || true`,
  );
  assert.match(saved, /^home\/dev\/\.ssh\/id$.*^0$/ms, "the home is on a volume, and the template's login is not");
  assert.match(saved, /^workspaces\/review\/notes$/m);
  assert.doesNotMatch(saved, /\.knot-home/);
}

Deno.test("dev container spaces of knot 0.4", async (test) => {
  await using stack = new AsyncDisposableStack();
  const lab = await startLab(stack, ["docker", "podman"], undefined, {
    binary: await releaseBinary("0.4"),
    settings: SETTINGS,
  });
  const { api, cluster, engines, machine } = lab, names = engines.map(({ name }) => name);
  const repo = await lab.forge.publish("shop", REPOSITORY);
  for (const name of names) {
    await startDevSpace(lab, { name, repo, zone: name });
    await expectSetup(api, name, "succeeded");
    await shell(api, name, WRITE_FILES);
  }
  await runShell('docker -H "$1" rmi "$2"', engines[0].host, RUNNER_BASE_IMAGE); // As in a closed network.
  for (const server of cluster.servers) {
    await server.kill();
    server.binary = undefined;
    await server.start();
  }

  await test.step("they are offered no update", async () => {
    for (const name of names) await until("the host is reachable", TIMEOUT_MS, () => shell(api, name, "echo"));
    await new HostedSpace(api, "podman").act("stop"); // By now, both hosts have described their spaces.
    for (const name of names) assert.equal((await api.get(`/api/spaces/${name}`)).update_available, false);
  });
  await test.step("a running space keeps its files at an update, on a host that cannot build the new image", async () => {
    await machine.run("knot spaces update docker");
    await expectFiles(lab, "docker");
  });
  await test.step("a stopped space keeps its files at an update", async () => {
    await machine.run("knot spaces update podman --keep-state --force --yes");
    await new HostedSpace(api, "podman").act("start");
    await expectFiles(lab, "podman");
  });
});
