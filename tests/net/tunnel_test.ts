import assert from "node:assert/strict";
import { until } from "../support/mod.ts";
import { NamespaceCluster } from "../support/netns/mod.ts";

/** The minimum IPv6 MTU, which mesh networks also use. */
const TUNNEL_BYTES = 1_280;
const TIMEOUT_MS = 10_000;

Deno.test(`servers in a tunnel with an MTU of ${TUNNEL_BYTES} exchange unfragmented datagrams`, async () => {
  await using cluster = await NamespaceCluster.start({ servers: 3, transport: "udp" });
  const before = await cluster.lab.fragments();
  await cluster.lab.setMtu(TUNNEL_BYTES);
  for (let length = 100; length <= 1_500; length += 50) {
    const name = `of_${length}`;
    // Random letters, because compressible data would not fill a packet.
    const value = Array.from({ length }, () => Math.floor(Math.random() * 36).toString(36)).join("");
    const { templatevar_id: id } = await cluster.admins[0].create("/api/templatevars", { name, value });
    for (const admin of cluster.admins) {
      await until(`${name} has replicated`, TIMEOUT_MS, () => admin.get(`/api/templatevars/${id}`));
    }
  }
  assert.equal(await cluster.lab.fragments(), before);
  for (const { state, metadata } of (await cluster.membersSeenBy(0)).values()) {
    assert.deepEqual([state, metadata.packets_blocked], ["Alive", "false"]);
  }
});
