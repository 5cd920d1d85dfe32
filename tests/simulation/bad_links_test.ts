import assert from "node:assert/strict";
import { commit, recordSuspicions, throttle, writeGroups } from "./catch_up.ts";
import { settledCluster, setUp } from "./settled_cluster.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import { Simulation } from "./simulation.ts";

Deno.test("a restarted server catches up within 3 s beside a peer that is reachable by UDP only", async () => {
  const { simulation, servers: [writer, udpOnly, restarted] } = await settledCluster({ seed: 61, count: 3 });
  const { network } = simulation;
  const { delivery } = network;
  network.delivery = (from, to, channel, bytes) =>
    channel === "stream" && [from, to].includes(udpOnly.address)
      ? { delaysMs: [] }
      : delivery(from, to, channel, bytes);
  for (let attempt = 0; attempt < 12; attempt++) {
    await simulation.stop(restarted);
    const id = simulation.id();
    await writeGroups(simulation, writer, { ids: [id], bytes: 2_000 });
    await simulation.clock.run(simulation.random.below(1_000));
    await simulation.start(restarted);
    // The writer has just started too, in every other attempt: then both may pick the UDP-only peer.
    if (attempt % 2 === 1) await simulation.stop(writer).then(() => simulation.start(writer));
    await simulation.until("the record arrives", () => restarted.node!.get("group", id) !== undefined, 3_000);
  }
  await simulation.end();
});

const CATCH_UPS = [
  { missed: "new records", count: 500, bytes: 3_000, isUpdate: false },
  { missed: "updates", count: 500, bytes: 3_000, isUpdate: true },
  { missed: "large records", count: 2, bytes: 700_000, isUpdate: false },
];

for (const { missed, count, bytes, isUpdate } of CATCH_UPS) {
  Deno.test(`a server on a 1 Mbit/s WebSocket link receives missed ${missed} once and is never suspected`, async () => {
    const { simulation, servers: [writer, , , slow] } = await settledCluster({ seed: 71, count: 4, websocket: true });
    const ids = Array.from({ length: count }, () => simulation.id());
    const hasAll = () =>
      ids.every((id) => slow.node!.get("group", id)?.version === writer.node!.get("group", id)!.version);
    if (isUpdate) {
      await writeGroups(simulation, writer, { ids, bytes: 400 });
      await simulation.until("the first versions arrive", hasAll);
    }
    await simulation.stop(slow);
    await writeGroups(simulation, writer, { ids, bytes });
    await simulation.clock.run(2_000);
    const bytesPerSecond = 125_000;
    throttle(simulation, slow, bytesPerSecond);
    const suspicions = recordSuspicions(simulation);
    const traffic = simulation.network.traffic(slow.address).stream;
    const bytesBefore = traffic.receivedBytes;

    await simulation.start(slow);
    const elapsedMs = await simulation.until("the server catches up", hasAll, 120_000, { lookMs: 200 });
    await simulation.clock.run(15_000);

    assert.deepEqual(suspicions, []);
    const copies = (traffic.receivedBytes - bytesBefore) / (count * bytes);
    assert.ok(copies <= 1.3, `received ${copies} copies`);
    assert.ok(elapsedMs <= 1.4 * 1_000 * count * bytes / bytesPerSecond, `the link was underused: ${elapsedMs} ms`);
    await simulation.end();
  });
}

Deno.test("jitter on a fast link is not mistaken for congestion", async () => {
  const options = { seed: 71, count: 2, websocket: true, delayMs: 50 };
  const { simulation, servers: [writer, returning] } = await settledCluster(options);
  const ids = Array.from({ length: 500 }, () => simulation.id());
  await simulation.stop(returning);
  await writeGroups(simulation, writer, { ids, bytes: 6_000 });
  const { network, random } = simulation;
  const { delivery } = network;
  network.delivery = (...route) => ({
    delaysMs: delivery(...route).delaysMs.map((delayMs) => delayMs + random.below(200)),
  });
  await simulation.start(returning);
  // The minimal window would need about 100 virtual seconds.
  const hasAll = () => ids.every((id) => returning.node!.get("group", id) !== undefined);
  await simulation.until("the server catches up", hasAll, 20_000, { lookMs: 200 });
  await simulation.end();
});

for (const delayMs of [10, 120]) {
  Deno.test(`servers behind NAT never suspect each other while a third reaches them (${delayMs} ms delay)`, async () => {
    const simulation = new Simulation({ seed: 91, delayMs });
    const hub = simulation.add({ peers: [] });
    const [first, second] = [1, 2].map(() => simulation.add({ peers: [hub.address], isBehindNat: true }));
    for (const server of simulation.servers) await simulation.start(server);
    await setUp(simulation, hub);
    await simulation.clock.run(20_000);
    const suspicions = recordSuspicions(simulation);
    await simulation.clock.run(90_000);
    assert.deepEqual(suspicions, []);

    simulation.crash(hub);
    await simulation.start(hub);
    await simulation.clock.run(20_000);
    suspicions.length = 0;
    const id = simulation.id();
    await commit(simulation, first, { op: "create", kind: "group", id, fields: { name: "ops" } });
    await simulation.clock.run(20_000);
    assert.deepEqual(suspicions, [], "after the third server restarts");
    assert.ok(second.node!.get("group", id));
    const states = (server: SimulatedServer) => server.node!.status().members.map(({ state }) => state);
    assert.deepEqual(new Set(simulation.servers.flatMap(states)), new Set(["alive"]));
    await simulation.end();
  });
}
