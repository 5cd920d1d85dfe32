import assert from "node:assert/strict";
import { Cluster, type ClusterTransport, eachTransport, Server, until } from "../support/mod.ts";

/** A dial, and the retry after it. */
const TIMEOUT_MS = 20_000;

/** Returns the address that a server of the other transport would dial to reach `server`, on either port. */
function peersFor(server: Server, transport: ClusterTransport): string[] {
  const { port, cluster } = server.settings;
  return transport === "wss" ? [`wss://127.0.0.1:${cluster!.clusterPort}/`] : [`127.0.0.1:${port}`];
}

for (const transport of eachTransport) {
  const other = transport === "wss" ? "udp" : "wss";
  Deno.test(`a ${transport} server with a ${other} peer reports the mismatch and does not join`, async () => {
    await using known = await Cluster.start({ servers: 1, transport: other });
    await using otherCluster = await Cluster.prepare({ servers: 1, transport });
    const { settings } = otherCluster.servers[0];
    const peers = peersFor(known.servers[0], transport);
    const unknownPeer = new Server({ ...settings, cluster: { ...settings.cluster!, key: known.key, peers } });
    try {
      await unknownPeer.start();
      // The runtime rejects non-HTTP traffic before a WebSocket server sees it, so only the other side logs it.
      const loggingServers = transport === "wss" ? [unknownPeer, known.servers[0]] : [unknownPeer];
      for (const server of loggingServers) {
        await until(
          `${server.url} logs the transport mismatch`,
          TIMEOUT_MS,
          () => server.process.lines.some((line) => /wrong transport|TCP and UDP/.test(line)),
        );
      }
      const [admin] = await known.signIn();
      assert.equal((await admin.get("/api/cluster-info")).length, 1);
    } catch (error) {
      known.report();
      console.log(unknownPeer.process.lines.join("\n"));
      throw error;
    } finally {
      await unknownPeer.kill();
    }
  });
}
