import assert from "node:assert/strict";
import { CLUSTER_KEY, loadWith } from "../../../../tests/support/in_process/config_fixture.ts";
import { freePorts } from "../../../../tools/local_cluster/free_ports.ts";
import { silentLogger as log, systemClock as clock } from "../../../base/mod.ts";
import { dialJoiner } from "../../../cluster/links/mod.ts";
import { hostPortTransport } from "../../../cluster/transport/mod.ts";
import { watchReturnPath } from "./return_path.ts";

/** Tests the path to a joiner with these flags, from an issuer whose datagrams are all lost. */
async function describePath(flags: Record<string, string>): Promise<string> {
  const loaded = loadWith({ flags: { "cluster-key": CLUSTER_KEY, ...flags } });
  assert.ok(loaded.kind === "loaded", JSON.stringify(loaded));
  await using returnPath = await watchReturnPath(loaded.config);
  // A transport that was not started dials, but has no UDP socket.
  await using transport = hostPortTransport({ advertiseAddr: "127.0.0.1:0", bindAddr: "", clock, log });
  const dialFailure = await dialJoiner(flags["cluster-advertise-addr"], { transport, clock });
  return returnPath.describe({ dialFailure, issuerAddress: "knot1.example.com:3100" });
}

Deno.test("the path back to a joiner is explained for blocked UDP, a closed port and another program", async () => {
  const [own, closed] = freePorts(2).map((port) => `127.0.0.1:${port}`);
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const taken = `127.0.0.1:${listener.addr.port}`;
  const tcp = (advertised: string, bound = own) => ({
    "cluster-advertise-addr": advertised,
    "cluster-bind-addr": bound,
  });
  assert.match(await describePath(tcp(own)), /over TCP, but not over UDP/);
  assert.match(await describePath(tcp(closed)), /cannot dial this server .*Behind NAT/);
  assert.match(await describePath(tcp(taken)), /Another program or machine accepts/);
  assert.match(await describePath(tcp(taken, taken)), /a server is already running/);
  assert.equal(
    await describePath({ "cluster-advertise-addr": `ws://${own}/`, listen: own }),
    `The cluster reaches this server at ws://${own}/.`,
  );
});
