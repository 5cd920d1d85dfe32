/** Follows docs/mesh-networks.md. Run by `mesh_test.ts`. */
import assert from "node:assert/strict";
import { codeBlocks } from "../docs/markdown.ts";
import { Deployment, HOSTS, TIMEOUT_MS } from "../net/documented/deployment.ts";
import { startEngine } from "../support/engines/real_engine.ts";
import { Workstation } from "../support/engines/ssh_client.ts";
import { createSshSpace } from "../support/engines/ssh_fixture.ts";
import { type ApiClient, until } from "../support/mod.ts";
import { launcher, type ObservedMember } from "../support/netns/mod.ts";
import { shell } from "../support/netns/shell.ts";
import { SERVERS, startTailnet, type Tailscale } from "./tailnet.ts";

const GUIDE = "docs/mesh-networks.md";
const [ENTRY, HOST] = SERVERS;
const TRANSFER = "head -c 2000000 /dev/urandom >data; ssh knot.box cat <data | cmp - data";

async function startServers(deployment: Deployment, engineHost: string): Promise<ApiClient> {
  const [example] = codeBlocks(GUIDE, "toml");
  const [entry] = await Promise.all(SERVERS.map(async ({ namespace, address }, index) => {
    await Deno.writeTextFile(`${deployment.directory}/hosts`, `${address} ${HOSTS[index]}\n`, { append: true });
    const toml = example.replace(HOSTS[0], HOSTS[index]).replaceAll(`= "${ENTRY.address}`, `= "${address}`);
    const binary = await launcher(`${deployment.directory}/${namespace}`, namespace);
    return deployment.start(toml, address === HOST.address ? ["--docker-host", engineHost] : [], { binary });
  }));
  const api = await deployment.setUp(entry, `https://${HOSTS[0]}`);
  await until("the servers are in sync over UDP", TIMEOUT_MS, async () => {
    const members: ObservedMember[] = await api.get("/api/cluster-info");
    return members.some(({ metadata }) => metadata.transport === "udp" && metadata.in_sync === "true");
  });
  return api;
}

function addHostRules(rules: string): Promise<string> {
  return shell([`ip netns exec ${HOST.namespace} nft -f - <<'END'`, rules, "END"]);
}

async function checkAccessRules(machine: Workstation): Promise<void> {
  const connects = async (prefix: string, port: number) =>
    await machine.run(`${prefix} sh -c 'busybox nc -w 3 ${ENTRY.address} ${port} -e true; echo $?'`) === "0";
  const inSpace = "knot spaces exec box --";
  assert.deepEqual([await connects("", 443), await connects("", 3100)], [true, false], "the grants limit users");
  assert.equal(await connects(inSpace, 3100), true, "a space has its host's grants");
  await addHostRules(codeBlocks(GUIDE, "nft")[0]);
  assert.equal(await connects(inSpace, 3100), false, "the firewall rule keeps spaces out of the tailnet");
}

async function checkRelayFallback(machine: Workstation, tailscale: Tailscale): Promise<void> {
  const untilPath = (path: RegExp) =>
    until(
      `the path matches ${path}`,
      TIMEOUT_MS,
      async () => path.test(await tailscale(ENTRY, `ping -c 1 --until-direct=false ${HOST.address}`)),
    );
  await untilPath(/via \d/);
  await using ssh = machine.start("ssh knot.box cat");
  await ssh.type("direct\n");
  await ssh.waitForOutput(/direct/);
  await addHostRules(`table inet underlay {
    chain input { type filter hook input priority -1; iifname eth0 meta l4proto udp drop; }
    chain output { type filter hook output priority -1; oifname eth0 meta l4proto udp drop; }
  }`);
  await ssh.type("relayed\n");
  await ssh.waitForOutput(/relayed/);
  await untilPath(/via DERP/);
  await machine.run(TRANSFER);
}

await Deployment.run(async (deployment) => {
  const tailscale = await startTailnet(Deno.args[1], JSON.parse(codeBlocks(GUIDE, "json")[0]));
  await using engine = await startEngine("docker", { networkNamespace: HOST.namespace });
  const api = await startServers(deployment, engine.host);
  await createSshSpace(api, "box");
  await using machine = await Workstation.create(api, deployment.caFile);
  // A resumable session would hide a broken link by reconnecting.
  await machine.run(`knot ssh-config update --yes --no-resumable; ${TRANSFER}`);
  await checkAccessRules(machine);
  await checkRelayFallback(machine, tailscale);
});
