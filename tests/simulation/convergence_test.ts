import assert from "node:assert/strict";
import { allEqual, allSeeEachOther } from "./checks.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import { settledCluster } from "./settled_cluster.ts";
import { Simulation } from "./simulation.ts";

async function write(simulation: Simulation, { node }: SimulatedServer, name: string): Promise<string> {
  const id = simulation.id();
  const outcome = await simulation.finish(
    node!.write([{ op: "create", kind: "template_variable", id, fields: { name, value: "1" } }]),
  );
  assert.equal(outcome.kind, "committed", JSON.stringify(outcome));
  return id;
}

async function writeMany(simulation: Simulation, { node }: SimulatedServer, count: number, value = "1"): Promise<void> {
  const writes = Array.from({ length: count }, (_, i) =>
    node!.write([{
      op: "create",
      kind: "template_variable",
      id: simulation.id(),
      fields: { name: `v${i}`, value },
    }]));
  await simulation.finish(Promise.all(writes));
}

for (const websocket of [false, true]) {
  const mode = websocket ? "over websockets" : "over UDP and TCP";

  Deno.test(`simulated cluster ${mode}: a write on any server quickly reaches all`, async () => {
    const { simulation, servers } = await settledCluster({ seed: 1, count: 5, websocket });
    for (const [index, server] of servers.entries()) {
      const id = await write(simulation, server, `variable${index}`);
      const tookMs = await simulation.until(
        `variable ${index} everywhere`,
        () => servers.every(({ node }) => node!.get("template_variable", id) !== undefined),
      );
      assert(tookMs <= 50, `took ${tookMs} ms on 10 ms links`);
    }
    await simulation.end();
  });

  for (const at of [0, 1, 2]) { // The IDs determine which server initiates the comparison.
    Deno.test(`simulated cluster ${mode}: server ${at} catches up immediately after downtime`, async () => {
      const { simulation, servers } = await settledCluster({ seed: 2, count: 3, websocket });
      const others = servers.filter((_, index) => index !== at);
      simulation.crash(servers[at]);
      for (let i = 0; i < 200; i++) await write(simulation, others[i % 2], `variable${i}`);
      await simulation.clock.run(1_000); // The peers are still waiting for their pushes to be acknowledged.
      await simulation.start(servers[at]);
      await simulation.until("all equal", () => allEqual(servers), 1_500);
      assert.equal(servers[at].node!.count("template_variable"), 200);
      await simulation.end();
    });
  }

  Deno.test(`simulated cluster ${mode}: a new server has the first records after one round of probes`, async () => {
    const { simulation, servers } = await settledCluster({ seed: 4, count: 3, websocket });
    await write(simulation, servers[0], "first");
    const joining = simulation.add({ peers: [servers[1].address] });
    await simulation.start(joining);
    const tookMs = await simulation.until(
      "the server has the record",
      () => joining.node!.count("template_variable") === 1,
    );
    assert(tookMs <= 1_200, `took ${tookMs} ms on 10 ms links`);
    await simulation.end();
  });

  Deno.test(`simulated cluster ${mode}: both sides of a partition serve, and agree afterwards`, async () => {
    const { simulation, servers } = await settledCluster({ seed: 3, count: 4, websocket });
    const addresses = servers.map(({ address }) => address);
    simulation.network.partition(addresses.slice(0, 2), addresses.slice(2));
    await simulation.clock.run(30_000);
    for (let i = 0; i < 40; i++) await write(simulation, servers[i % 4], `variable${i}`);
    assert(!allEqual(servers));
    simulation.network.heal();
    await simulation.until("all equal", () => allEqual(servers));
    await simulation.until("all see each other", () => allSeeEachOther(servers));
    assert.equal(servers[0].node!.count("template_variable"), 40);
    await simulation.end();
  });
}

Deno.test("simulated cluster: a new server syncs all records with UDP blocked", async () => {
  const { simulation, servers } = await settledCluster({ seed: 5, count: 2 });
  await writeMany(simulation, servers[0], 600);
  const before = simulation.network.delivery;
  simulation.network.delivery = (from, to, channel, bytes) =>
    channel === "packet" ? { delaysMs: [] } : before(from, to, channel, bytes);
  const joining = simulation.add({ peers: [servers[1].address] });
  await simulation.start(joining);
  await simulation.until("the server has all records", () => joining.node!.count("template_variable") === 600, 20_000);
  await simulation.until("the server is ready", () => joining.node!.status().readiness.kind === "ready", 5_000);
  await simulation.end();
});

Deno.test("simulated cluster: a server killed during its initial sync is ready only once it completes", async () => {
  const { simulation, servers } = await settledCluster({ seed: 13, count: 2 });
  await writeMany(simulation, servers[0], 60, "x".repeat(100_000));
  const joining = simulation.add({ peers: [servers[1].address] });
  await simulation.start(joining);
  const held = () => joining.node!.count("template_variable");
  await simulation.until("the sync has started", () => held() >= 5, 20_000);
  simulation.crash(joining, "process", { synced: joining.store.unsyncedCount });
  await simulation.start(joining);
  assert(held() >= 5 && held() < 60, `it was killed with ${held()}`);
  await simulation.until("the server is ready", () => joining.node!.status().readiness.kind === "ready", 20_000);
  assert.equal(held(), 60);
  await simulation.end();
});

Deno.test("simulated cluster: a server catches up on more data than fits in one commit", async () => {
  const { simulation, servers } = await settledCluster({ seed: 11, count: 2 });
  simulation.crash(servers[1]);
  await writeMany(simulation, servers[0], 2_500);
  await simulation.start(servers[1]);
  await simulation.until("the second has all", () => servers[1].node!.count("template_variable") === 2_500, 5_000);
  await simulation.end();
});

Deno.test("simulated cluster: converges at 20 % loss", async () => {
  const { simulation, servers } = await settledCluster({ seed: 4, count: 5, loss: 0.2 });
  for (let i = 0; i < 50; i++) await write(simulation, servers[i % 5], `variable${i}`);
  await simulation.until("all equal", () => allEqual(servers) && servers[0].node!.count("template_variable") === 50);
  await simulation.end();
});

Deno.test("simulated cluster: concurrent edits of different fields both survive", async () => {
  const { simulation, servers } = await settledCluster({ seed: 5, count: 3 });
  const id = await write(simulation, servers[0], "shared");
  await simulation.until("everywhere", () => servers.every(({ node }) => node!.get("template_variable", id)));
  const outcomes = await simulation.finish(Promise.all([
    servers[0].node!.write([{ op: "update", kind: "template_variable", id, fields: { value: "changed" } }]),
    servers[1].node!.write([{ op: "update", kind: "template_variable", id, sets: { zones: ["au"] } }]),
  ]));
  assert.deepEqual(outcomes.map(({ kind }) => kind), ["committed", "committed"]);
  await simulation.until("all equal", () => allEqual(servers));
  const view = servers[2].node!.get("template_variable", id)!;
  assert.equal(view.fields.value, "changed");
  assert.deepEqual(view.sets.zones, ["au"]);
  await simulation.end();
});

Deno.test("simulated cluster: a crashed machine is declared dead and rediscovered when it returns", async () => {
  const { simulation, servers } = await settledCluster({ seed: 6, count: 5 });
  simulation.crash(servers[4], "machine");
  const stateAt = (index: number) =>
    servers[index].node!.status().members.find(({ id }) => id === servers[4].nodeId)?.state;
  await simulation.until("dead everywhere", () => [0, 1, 2, 3].every((index) => stateAt(index) === "dead"), 20_000);
  await simulation.start(servers[4]);
  await simulation.until("alive everywhere", () => allSeeEachOther(servers), 5_000);
  await simulation.end();
});

Deno.test("simulated cluster: converges soon after the first packet crosses a healed partition", async () => {
  const { simulation, servers } = await settledCluster({ seed: 11, count: 5 });
  const [few, many] = [servers.slice(0, 2), servers.slice(2)];
  for (const one of few) for (const other of many) simulation.network.sever(one.address, other.address);
  await simulation.clock.run(30_000);
  for (let at = 0; at < 10; at++) await write(simulation, servers[at % 5], `variable${at}`);
  await simulation.clock.run(10_000);
  const sideOf = (nodeId: string) => few.some((server) => server.nodeId === nodeId);
  let firstMs: number | undefined;
  simulation.onMessage((server, direction, _message, { peer }) => {
    if (direction !== "received" || sideOf(peer) === sideOf(server.nodeId)) return;
    firstMs ??= simulation.clock.monotonicMs() - 10;
  });
  simulation.network.heal();
  await simulation.until("all equal", () => allEqual(servers), 30_000, { lookMs: 1 });
  const tookMs = simulation.clock.monotonicMs() - firstMs!;
  // Three round trips, plus half of one if only one side had redialed, plus disk latency.
  assert(tookMs <= 75, `took ${tookMs} ms on links of 10 ms`);
  await simulation.end();
});

Deno.test("simulated cluster: a server that stops is shown as leaving, not dead", async () => {
  const { simulation, servers } = await settledCluster({ seed: 7, count: 4 });
  await simulation.stop(servers[3]);
  await simulation.clock.run(30_000);
  for (const index of [0, 1, 2]) {
    const seen = servers[index].node!.status().members.find(({ id }) => id === servers[3].nodeId);
    assert.equal(seen?.state, "leaving");
  }
  await simulation.end();
});

Deno.test("simulated cluster: the same seed gives the same run", async () => {
  const traces: string[] = [];
  for (let run = 0; run < 2; run++) {
    const { simulation, servers } = await settledCluster({ seed: 8, count: 3, loss: 0.1 });
    for (let i = 0; i < 10; i++) await write(simulation, servers[i % 3], `variable${i}`);
    await simulation.clock.run(5_000);
    traces.push(simulation.log.tail());
    await simulation.end();
  }
  assert(traces[0].length > 0);
  assert.equal(traces[0], traces[1]);
});

Deno.test("simulated cluster: three empty servers join the one that is set up", async () => {
  const simulation = new Simulation({ seed: 10 });
  const servers = [0, 1, 2].map(() => simulation.add({ peers: ["10.0.0.0:3100", "10.0.0.1:3100", "10.0.0.2:3100"] }));
  for (const server of servers) await simulation.start(server);
  await simulation.until(
    "all offer setup",
    () => servers.every(({ node }) => node!.status().readiness.kind === "setup_needed"),
    12_000,
  );
  const outcome = await simulation.finish(
    servers[1].node!.setUp([{ op: "create", kind: "user", id: simulation.id(), fields: { username: "admin" } }]),
  );
  assert.equal(outcome.kind, "committed");
  await simulation.until(
    "all ready",
    () => servers.every(({ node }) => node!.status().readiness.kind === "ready"),
    5_000,
  );
  assert(servers.every(({ node }) => node!.count("user") === 1));
  await simulation.end();
});

Deno.test("simulated cluster: a record that failed to commit stays invisible, and syncs when the disk recovers", async () => {
  const { simulation, servers: [writer, reader] } = await settledCluster({ seed: 22, count: 2 });
  const id = await write(simulation, writer, "kept");
  const value = () => reader.node!.get("template_variable", id)?.fields.value;
  await simulation.until("both have it", () => value() === "1");
  reader.store.conditions.full = true;
  const received: unknown[] = [];
  reader.node!.onChange(() => received.push(value()));
  await simulation.finish(
    writer.node!.write([{ op: "update", kind: "template_variable", id, fields: { value: "2" } }]),
  );
  await simulation.clock.run(20_000);
  assert.deepEqual([value(), received], ["1", []]);
  reader.store.conditions.full = false;
  await simulation.until("the record arrives", () => value() === "2" && allEqual([writer, reader]), 30_000);
  assert.deepEqual(received, ["2"]);
  await simulation.end();
});

Deno.test("simulated cluster: a name conflict caused by a push is visible when the change is reported", async () => {
  const { simulation, servers } = await settledCluster({ seed: 23, count: 2 });
  await simulation.clock.run(2_000);
  const lost = new Set<string>();
  for (const { node } of servers) {
    node!.onChange(({ kind, id }) => node!.inConflict(kind, id) && lost.add(id));
  }
  const ids = await Promise.all(servers.map((server) => write(simulation, server, "same")));
  const losers = () => servers.map(({ node }) => ids.find((id) => node!.inConflict("template_variable", id)));
  await simulation.until("both know of the conflict", () => losers().every((id) => id !== undefined));
  assert.deepEqual([...lost], [...new Set(losers())]);
  await simulation.end();
});

Deno.test("simulated cluster: a local variable stays on its server", async () => {
  const { simulation, servers } = await settledCluster({ seed: 25, count: 3 });
  const fields = { name: "path", value: "/srv" };
  const write = { op: "create", kind: "local_variable", id: simulation.id(), fields } as const;
  assert.equal((await simulation.finish(servers[0].node!.write([write]))).kind, "committed");
  simulation.crash(servers[2]);
  await simulation.clock.run(5_000);
  await simulation.start(servers[2]);
  await simulation.until("all equal", () => allEqual(servers) && allSeeEachOther(servers), 30_000);
  assert.deepEqual(servers.map(({ node }) => node!.count("local_variable")), [1, 0, 0]);
  await simulation.end();
});

Deno.test("simulated cluster: name availability is consistent with the visible records", async () => {
  const { simulation, servers: [writer, reader] } = await settledCluster({ seed: 24, count: 2 });
  await simulation.clock.run(2_000);
  reader.store.conditions.commitMs = () => 200;
  const shown = (name: string) => reader.node!.findByName("template_variable", "name", name) !== undefined;
  const create = (name: string) =>
    reader.node!.write([{
      op: "create",
      kind: "template_variable",
      id: simulation.id(),
      fields: { name, value: "2" },
    }]);
  const id = await write(simulation, writer, "name");
  await simulation.until("the record is visible", () => shown("name"));
  assert.equal((await simulation.finish(create("name"))).kind, "name_taken");
  await simulation.finish(writer.node!.write([{ op: "delete", kind: "template_variable", id }]));
  await simulation.until("the record is no longer visible", () => !shown("name"));
  assert.equal((await simulation.finish(create("name"))).kind, "committed");
  await simulation.end();
});
