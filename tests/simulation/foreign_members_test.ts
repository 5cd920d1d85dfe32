import assert from "node:assert/strict";
import { commitRows } from "../../src/cluster/node/mod.ts";
import { disagreement } from "./agreement.ts";
import { writeGroups } from "./catch_up.ts";
import { setUp } from "./settled_cluster.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import { Simulation } from "./simulation.ts";

const codesOf = ({ node }: SimulatedServer) => node!.status().problems.map(({ code }) => code);

/** Starts two clusters with the same key that have never met. */
async function twoClusters(options: { seed: number; websocket?: boolean }) {
  const simulation = new Simulation(options);
  const clusters: SimulatedServer[][] = [];
  for (const count of [3, 2]) {
    const servers = await simulation.cluster(count);
    await setUp(simulation, servers[0]);
    await simulation.until("all have joined", () => disagreement(servers) === undefined);
    clusters.push(servers);
  }
  const [production, staging] = clusters;
  const restart = async (server: SimulatedServer, peers: string[]) => {
    await simulation.stop(server);
    await simulation.start(Object.assign(server, { peers }));
  };
  return { simulation, production, staging, restart };
}

/** Asserts that the servers list and store exactly each other. */
function assertOnlyEachOther(servers: readonly SimulatedServer[]): void {
  const expected = servers.map(({ nodeId }) => nodeId).sort();
  for (const { node, store } of servers) {
    assert.deepEqual(node!.status().members.map(({ id }) => id).sort(), expected);
    assert.deepEqual([...store.rows()].flatMap(({ key }) => key[0] === "member" ? [key[1]] : []).sort(), expected);
  }
}

for (const websocket of [false, true]) {
  Deno.test(`clusters in contact report it on every server, stay apart, and part (websocket: ${websocket})`, async () => {
    const { simulation, production, staging, restart } = await twoClusters({ seed: 1, websocket });
    const all = [...production, ...staging];
    await restart(staging[1], [production[1].address]);
    const allReport = () => all.every((server) => codesOf(server).join() === "foreign_cluster");
    await simulation.until("all report the contact", allReport, 10_000);
    const [{ nodeId, detail }] = production[0].node!.status().problems;
    assert.equal(nodeId, production[1].nodeId);
    assert.equal(detail, `the server at ${staging[1].address} belongs to another cluster`);
    await writeGroups(simulation, staging[1], { ids: [simulation.id()], bytes: 8 });
    await simulation.clock.run(30_000);
    assert.ok(allReport());
    assert.deepEqual(all.map(({ node }) => node!.count("group")), [0, 0, 0, 1, 1]);
    for (const cluster of [production, staging]) assertOnlyEachOther(cluster);

    await restart(staging[1], []);
    await simulation.until("the reports end", () => all.flatMap(codesOf).length === 0, 20_000);
    simulation.onMessage((server, direction, _message, { peer }) => {
      if (direction === "received") {
        assert.ok(!staging.includes(server) || staging.some(({ nodeId }) => nodeId === peer));
      }
    });
    await simulation.clock.run(70_000);
    assert.deepEqual(all.flatMap(codesOf), []);
    await simulation.end();
  });
}

Deno.test("a contact that is retried only every minute is reported without gaps", async () => {
  const { simulation, production, staging, restart } = await twoClusters({ seed: 2 });
  await restart(staging[0], [production[0].address]);
  await simulation.clock.run(720_000);
  for (let seconds = 0; seconds < 200; seconds += 5) {
    await simulation.clock.run(5_000);
    assert.deepEqual(codesOf(production[0]), ["foreign_cluster"]);
  }
  await simulation.end();
});

Deno.test("foreign members that an earlier release stored are dropped at the start, and never contacted", async () => {
  const { simulation, production, staging } = await twoClusters({ seed: 3 });
  const [server] = production;
  const foreign = staging[0].node!.status().members.map(({ id, incarnation, metadata }, index) =>
    ({ table: "member", member: { id, incarnation, state: index === 0 ? "alive" : "dead", metadata } }) as const
  );
  const anonymous = { table: "member", member: { id: simulation.id(), incarnation: 0, state: "dead" } } as const;
  await simulation.stop(server);
  const rows = commitRows([...foreign, anonymous]).map(({ key, value }) => ({ key, value: value! }));
  simulation.replaceDisk(server, [...server.store.rows(), ...rows]);
  await simulation.start(server);
  await simulation.clock.run(10_000);
  for (const cluster of [production, staging]) assertOnlyEachOther(cluster);
  assert.deepEqual([...production, ...staging].flatMap(codesOf), []);
  await simulation.end();
});

Deno.test("an empty server with a peer in each cluster joins one, and does not connect their members", async () => {
  for (const seed of [4, 5, 6]) {
    const { simulation, production, staging } = await twoClusters({ seed });
    const added = simulation.add({ peers: [production[0].address, staging[0].address] });
    await simulation.start(added);
    await simulation.until("it has joined", () => added.node!.status().readiness.kind === "ready");
    await simulation.clock.run(20_000);
    const { clusterId } = added.node!.status();
    for (const cluster of [production, staging]) {
      assertOnlyEachOther(cluster[0].node!.status().clusterId === clusterId ? [...cluster, added] : cluster);
    }
    await simulation.end();
  }
});
