import assert from "node:assert/strict";
import type { MemoryStream } from "../fakes/memory_network/stream.ts";
import { disagreement } from "./agreement.ts";
import { writeGroups } from "./catch_up.ts";
import { settledCluster } from "./settled_cluster.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import type { Simulation } from "./simulation.ts";

const problemsOf = ({ node }: SimulatedServer) => node!.status().problems;
const stallOf = (server: SimulatedServer) => problemsOf(server).find(({ code }) => code === "replication_stalled");

/** Writes one incompressible record, and returns a check that `reader` has it. */
async function write(simulation: Simulation, writer: SimulatedServer, reader: SimulatedServer, bytes: number) {
  const id = simulation.id();
  await writeGroups(simulation, writer, { ids: [id], bytes });
  return () => reader.node!.get("group", id) !== undefined;
}

function blockOpenStreams(...servers: SimulatedServer[]): void {
  for (const { streams } of servers) for (const stream of streams) (stream as MemoryStream).block();
}

for (const websocket of [false, true]) {
  const transport = websocket ? "WebSocket" : "TCP";

  Deno.test(`a ${transport} stream that silently dies is replaced within 10 s, whoever dialed and writes`, async () => {
    for (const seed of [1, 2, 3]) {
      const { simulation, servers: [a, b] } = await settledCluster({ seed, count: 2, websocket });
      for (const [writer, reader, blocked] of [[a, b, [a, b]], [b, a, [a, b]], [a, b, [a]], [b, a, [b]]] as const) {
        await simulation.until("a stream works", await write(simulation, writer, reader, 8_000));
        await simulation.clock.run(10_000);
        blockOpenStreams(...blocked);
        await simulation.until("the write arrives", await write(simulation, writer, reader, 8_000), 10_000);
        await simulation.until("the other way works", await write(simulation, reader, writer, 8_000), 1_000);
      }
      await simulation.until("no problem is left", () => [a, b].flatMap(problemsOf).length === 0, 10_000);
      await simulation.end();
    }
  });

  Deno.test(`a ${transport} path that drops large packets is reported with that cause until it is repaired`, async () => {
    const { simulation, servers: [a, b] } = await settledCluster({ seed: 4, count: 2, websocket });
    const { network } = simulation, { delivery } = network;
    network.delivery = (from, to, channel, bytes) =>
      channel === "stream" && bytes > 1_400 ? { delaysMs: [3_600_000] } : delivery(from, to, channel, bytes);
    const hasArrived = await write(simulation, a, b, 8_000);
    await simulation.until("both report the stall", () => [a, b].every(stallOf), 45_000, { lookMs: 100 });
    assert.match(stallOf(a)!.detail!, /drops large packets/);
    assert.equal(stallOf(a)!.nodeId, b.nodeId);
    if (!websocket) await simulation.until("small writes pass", await write(simulation, a, b, 100), 1_000);
    for (let seconds = 0; seconds < 180; seconds++) {
      await simulation.clock.run(1_000);
      assert.ok([a, b].every(stallOf), `the report ended after ${seconds} s`);
    }
    network.delivery = delivery;
    await simulation.until("the write arrives", hasArrived, 30_000);
    await simulation.until("the report ends", () => [a, b].flatMap(problemsOf).length === 0, 5_000);
    await simulation.end();
  });
}

Deno.test("a server behind NAT that wakes with dead connections catches up within 10 s", async () => {
  const { simulation, servers } = await settledCluster({ seed: 5, count: 2 });
  const laptop = simulation.add({ peers: [servers[0].address], isBehindNat: true });
  await simulation.start(laptop);
  await simulation.until("it has joined", () => disagreement([...servers, laptop]) === undefined);
  await simulation.clock.run(20_000);
  const [own, others] = [[...laptop.streams], servers.flatMap(({ streams }) => [...streams])];
  for (const stream of [...own, ...others]) (stream as MemoryStream).block();
  laptop.gate.pause();
  await simulation.clock.run(30_000);
  const hasArrived = await write(simulation, servers[0], laptop, 100);
  await simulation.clock.run(5_000);
  laptop.gate.wake({ timersFirst: true });
  await simulation.until("the missed write arrives", hasArrived, 10_000);
  await simulation.end();
});

Deno.test("a blocked TCP port is reported as the cause of a stall", async () => {
  const { simulation, servers: [a, b] } = await settledCluster({ seed: 6, count: 2 });
  simulation.conditions.streamsBlocked = true;
  await write(simulation, a, b, 8_000);
  await simulation.until("the stall is reported", () => [a, b].every(stallOf), 60_000, { lookMs: 100 });
  assert.match(stallOf(a)!.detail!, /no connection can be opened/);
  await simulation.end();
});

Deno.test("a slow link is neither redialed nor reported while a transfer progresses", async () => {
  const { simulation, servers: [a, b] } = await settledCluster({ seed: 7, count: 2 });
  await simulation.until("a stream works", await write(simulation, a, b, 8_000));
  const streams = [...a.streams];
  const { network, clock } = simulation, { delivery } = network;
  let freeAtMs = 0;
  // 32 kbit/s, with a queue that lets probes go first.
  network.delivery = (from, to, channel, bytes) => {
    if (channel === "packet" || to !== b.address) return delivery(from, to, channel, bytes);
    freeAtMs = Math.max(freeAtMs, clock.monotonicMs()) + bytes / 4;
    return { delaysMs: [freeAtMs - clock.monotonicMs()] };
  };
  const hasArrived = await write(simulation, a, b, 500_000);
  const isDone = () => {
    assert.ok(![a, b].some(stallOf));
    return hasArrived();
  };
  assert.ok(await simulation.until("the write arrives", isDone, 300_000, { lookMs: 500 }) > 45_000);
  assert.doesNotMatch(simulation.log.tail(), /is silent/);
  assert.ok(streams.some((stream) => a.streams.has(stream)));
  await simulation.end();
});

Deno.test("the streams of an idle cluster still close", async () => {
  const { simulation, servers } = await settledCluster({ seed: 8, count: 3 });
  await simulation.until("a stream works", await write(simulation, servers[0], servers[1], 8_000));
  await simulation.until("all are closed", () => servers.every(({ streams }) => streams.size === 0), 100_000, {
    lookMs: 1_000,
  });
  await simulation.end();
});
