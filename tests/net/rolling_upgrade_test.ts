import assert from "node:assert/strict";
import { PROTOCOL_MAX } from "../../src/cluster/wire/mod.ts";
import { clusterTest, releaseBinary, type Server } from "../support/mod.ts";
import { untilReplicated, writeUntil } from "../support/steady_writes.ts";

async function upgrade(server: Server): Promise<void> {
  await server.stop();
  server.binary = undefined;
  await server.start();
  await server.ready();
}

/** The previous release on both transports, and each older one on one of them. */
const UPGRADES = [["0.4", "udp"], ["0.4", "wss"], ["0.3", "wss"], ["0.2", "udp"]] as const;

for (const [release, transport] of UPGRADES) {
  clusterTest(
    `a rolling upgrade from ${release} under load loses no write`,
    { servers: 3, transport, binary: await releaseBinary(release) },
    async (cluster) => {
      const admins = await cluster.signIn();
      const acknowledged = new Set<string>();
      const stop = new AbortController();
      const writers = admins.map((admin) => writeUntil(stop.signal, admin, acknowledged));
      try {
        for (const [index, server] of cluster.servers.entries()) {
          const countBefore = acknowledged.size;
          await upgrade(server);
          await cluster.allAlive(admins);
          await untilReplicated(cluster, admins, new Set(acknowledged));
          assert.ok(acknowledged.size > countBefore);
          const members: Array<{ metadata: Record<string, string> }> = await admins[index].get("/api/cluster-info");
          assert.equal(
            members.filter(({ metadata }) => metadata.protocol_max === String(PROTOCOL_MAX)).length,
            index + 1,
          );
        }
      } finally {
        stop.abort();
        await Promise.all(writers);
      }
      await untilReplicated(cluster, admins, acknowledged);
      console.log(`All ${acknowledged.size} acknowledged writes are on every server`);
    },
  );
}

clusterTest(
  "an empty 0.2 server joins through an upgraded one",
  { servers: 2, transport: "udp", binary: await releaseBinary("0.2") },
  async (cluster) => {
    const [upgraded, old] = cluster.servers;
    await old.stop();
    await Deno.remove(old.dataDir, { recursive: true });
    await upgrade(upgraded);
    await old.start();
    await old.ready();
    await old.api.signIn(cluster.admin.email, cluster.admin.password);
  },
);
