/** Follows "Mixed transports" in docs/cluster.md with real servers. */
import assert from "node:assert/strict";
import { type ApiClient, type Cluster, clusterTest, type ClusterTransport, releaseBinary } from "../support/mod.ts";
import { clusterAddress } from "../../tools/local_cluster/server.ts";
import type { ObservedMember } from "../support/netns/mod.ts";
import { untilReplicated, writeUntil } from "../support/steady_writes.ts";

/** Restarts a server with the current version, and with the address of another transport. */
async function changeTransport({ servers }: Cluster, index: number, transport: ClusterTransport): Promise<void> {
  const server = servers[index], { port, cluster } = server.settings;
  await server.stop();
  server.binary = undefined;
  await server.spawn(["--cluster-advertise-addr", clusterAddress(port, cluster!.clusterPort, transport)]);
  await server.ready();
}

/** Waits until a server shows the given path to each peer, by host name. */
async function untilPaths(cluster: Cluster, admin: ApiClient, pathTo: (hostname: string) => RegExp): Promise<void> {
  await cluster.until(`${admin.url} shows its real paths`, async () => {
    const members: ObservedMember[] = await admin.get("/api/cluster-info");
    const peers = members.filter(({ metadata }) => metadata.self !== "true");
    for (const { metadata } of peers) assert.match(metadata.transport, pathTo(metadata.hostname), metadata.hostname);
    return peers.length === cluster.servers.length - 1;
  });
}

/** Runs `steps` while a client writes to each server, and checks that no acknowledged write is lost. */
async function underWriteLoad(cluster: Cluster, admins: readonly ApiClient[], steps: () => Promise<void>) {
  const acknowledged = new Set<string>(), stop = new AbortController();
  const writers = admins.map((admin) => writeUntil(stop.signal, admin, acknowledged, { intervalMs: 200 }));
  await steps().finally(() => stop.abort());
  await Promise.all(writers);
  assert.ok(acknowledged.size > admins.length);
  await untilReplicated(cluster, admins, acknowledged);
  console.log(`All ${acknowledged.size} acknowledged writes are on every server`);
}

clusterTest(
  "a cluster changes to WebSockets and back under write load, one server at a time",
  { servers: 5, transport: "udp", tls: true },
  async (cluster) => {
    const admins = await cluster.signIn();
    await underWriteLoad(cluster, admins, async () => {
      for (const [transport, path] of [["wss", /^websocket$/], ["udp", /^udp$/]] as const) {
        for (const index of admins.keys()) {
          await changeTransport(cluster, index, transport);
          await cluster.allAlive(admins);
        }
        for (const admin of admins) await untilPaths(cluster, admin, () => path);
      }
    });
  },
);

clusterTest(
  "a member on 0.3 keeps working over UDP while another one changes to WebSockets",
  { servers: 3, transport: "udp", tls: true, binary: await releaseBinary("0.3") },
  async (cluster) => {
    const admins = await cluster.signIn();
    await underWriteLoad(cluster, admins, async () => {
      for (const [index, transport] of [[0, "udp"], [1, "udp"], [1, "wss"]] as const) {
        await changeTransport(cluster, index, transport);
        await cluster.allAlive(admins);
      }
      await untilPaths(cluster, admins[0], (hostname) => hostname === "knot3" ? /^udp$/ : /^(websocket|tcp)$/);
    });
  },
);
