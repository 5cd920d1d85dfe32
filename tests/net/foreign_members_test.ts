import assert from "node:assert/strict";
import { ADMIN, type ApiClient, Cluster, knot, releaseBinary, Server, until } from "../support/mod.ts";

const TIMEOUT_MS = 60_000;

async function hostnames(admin: ApiClient): Promise<string[]> {
  const members: Array<{ metadata: { hostname: string } }> = await admin.get("/api/cluster-info");
  return members.map(({ metadata }) => metadata.hostname).sort();
}

async function foreignReports(admin: ApiClient): Promise<string[]> {
  const problems: Array<{ code: string; server: string }> = (await admin.get("/api/cluster-info/problems")).problems;
  return problems.flatMap(({ code, server }) => code === "foreign_cluster" ? [server] : []);
}

Deno.test("an upgraded server drops foreign members although a 0.4 member keeps them, and can be adopted", async () => {
  const older = await releaseBinary("0.4");
  await using cluster = await Cluster.prepare({ servers: 3, transport: "udp" });
  await using stack = new AsyncDisposableStack();
  const addresses = cluster.servers[0].settings.cluster!.peers;
  const start = async (index: number, peers: number[], binary: string | undefined, flags: string[] = []) => {
    const { settings } = cluster.servers[index];
    const peerAddresses = peers.map((peer) => addresses[peer]);
    const server = new Server({ ...settings, binary, cluster: { ...settings.cluster!, peers: peerAddresses } });
    stack.defer(() => server.kill());
    await server.spawn(flags);
    await server.untilResponding();
    return server;
  };
  const signIn = async (server: Server) => {
    await server.ready();
    return await server.api.signIn(ADMIN.email, ADMIN.password);
  };

  // knot1 and knot2 form one cluster, and knot3 another. On knot 0.4, one contact makes them list each other.
  let [first, other] = await Promise.all([start(0, [], older), start(2, [], older)]);
  const second = await start(1, [0], older);
  await Promise.all([cluster.setUp(first), cluster.setUp(other)]);
  const oldAdmin = await signIn(second);
  await other.stop();
  other = await start(2, [1], older);
  let admin = await signIn(first);
  await until("0.4 lists the foreign server", TIMEOUT_MS, async () => (await hostnames(admin)).length === 3);

  await first.stop();
  first = await start(0, [], undefined);
  assert.deepEqual(await hostnames(admin), ["knot1", "knot2"]);
  await until("Both contacts are reported", TIMEOUT_MS, async () => (await foreignReports(admin)).length === 2);
  await other.stop();
  await until("The reports end", TIMEOUT_MS, async () => (await foreignReports(admin)).length === 0);
  assert.deepEqual(await hostnames(oldAdmin), ["knot1", "knot2", "knot3"]);
  assert.deepEqual(await hostnames(admin), ["knot1", "knot2"]);
  await Promise.all([first.stop(), second.stop()]);
  const { stdout } = await knot(["admin", "check", "--config", first.configFile]);
  assert.match(stdout, /member +2\b|\b2 +member/);

  // No foreign member is stored, and yet --adopt knows that there is another cluster.
  await Deno.remove(other.dataDir, { recursive: true });
  other = await start(2, [], undefined);
  await cluster.setUp(other);
  first = await start(0, [2], undefined, ["--adopt"]);
  admin = await signIn(first);
  assert.deepEqual(await hostnames(admin), ["knot1", "knot3"]);
});
