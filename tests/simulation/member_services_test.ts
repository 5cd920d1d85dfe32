import assert from "node:assert/strict";
import { settledCluster } from "./settled_cluster.ts";

Deno.test("services that knot 0.2 stripped from stored metadata are fetched again from the member", async () => {
  const { simulation, servers: [announcer, upgraded] } = await settledCluster({ seed: 31, count: 2 });
  const services = () => upgraded.node!.status().members.find(({ id }) => id === announcer.nodeId)!.metadata!.services;
  announcer.node!.announceServices({ drivers: ["nomad"] });
  announcer.node!.announceServices({ sshAddress: "n0:2222" });
  await simulation.clock.run(5_000);
  await simulation.stop(upgraded);
  const strip = (row: Uint8Array) => {
    const member = JSON.parse(
      new TextDecoder().decode(row),
      (key, value) => key.startsWith("services") ? undefined : value,
    );
    return new TextEncoder().encode(JSON.stringify(member));
  };
  const rows = upgraded.store.rows().map(({ key, value }) => ({
    key,
    value: key[0] === "member" ? strip(value) : value,
  }));
  simulation.replaceDisk(upgraded, rows);

  await simulation.start(upgraded);
  assert.equal(services(), undefined);
  await simulation.until("the services are known again", () => services() !== undefined, 10_000);
  assert.deepEqual(services(), { drivers: ["nomad"], sshAddress: "n0:2222" });
  await simulation.end();
});
