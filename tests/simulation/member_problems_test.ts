import assert from "node:assert/strict";
import { disagreement } from "./agreement.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import { settledCluster } from "./settled_cluster.ts";
import type { Simulation } from "./simulation.ts";

/** Starts a converged cluster, with a function that returns one server's view of another. */
async function cluster(seed: number, count: number) {
  const { simulation, servers } = await settledCluster({ seed, count });
  const [first] = servers;
  const seen = (subject: SimulatedServer, observer = first) =>
    observer.node!.status().members.find(({ id }) => id === subject.nodeId)!;
  return { simulation, servers, seen };
}

/** Blocks channels between two servers. Returns a function that restores them. */
function cut(simulation: Simulation, [a, b]: readonly SimulatedServer[], channels: readonly string[]): () => void {
  const { network } = simulation;
  const before = network.delivery;
  network.delivery = (from, to, channel, bytes) => {
    const between = (from === a.address && to === b.address) || (from === b.address && to === a.address);
    return between && channels.includes(channel) ? { delaysMs: [] } : before(from, to, channel, bytes);
  };
  return () => void (network.delivery = before);
}

Deno.test("a member reachable only by UDP is reported with the reason until TCP recovers", async () => {
  const { simulation, servers: [first, blocked, third], seen } = await cluster(11, 3);
  const lines: string[] = [];
  simulation.log.onLine(({ name, level, message }) => {
    if (name === first.name && message.startsWith("Connections to")) lines.push(level);
  });
  const restore = cut(simulation, [first, blocked], ["stream"]);
  await simulation.until(
    "the blocked port is detected",
    () => {
      void first.node!.peerViews(); // Uses streams.
      return seen(blocked).streamsBlocked;
    },
    180_000,
    { lookMs: 5_000 },
  );
  assert.match(seen(blocked).problem!, /^connection failed: ./);
  assert.equal(seen(blocked).state, "alive");
  assert.deepEqual([seen(third).streamsBlocked, seen(third).problem], [false, undefined]);
  restore();
  await simulation.until("the problem clears", () => !seen(blocked).streamsBlocked, 180_000, { lookMs: 1_000 });
  assert.equal(seen(blocked).problem, undefined);
  assert.deepEqual(lines, ["warn", "info"]);
  await simulation.end();
});

for (const [connection, idleMs] of [["an open", 0], ["no", 120_000]] as const) {
  Deno.test(`one request for peer views reveals a blocked TCP port, with ${connection} connection`, async () => {
    const { simulation, servers: [first, blocked, third], seen } = await cluster(16, 3);
    await simulation.clock.run(10_000);
    await simulation.finish(first.node!.peerViews());
    await simulation.clock.run(idleMs);
    cut(simulation, [first, blocked], ["stream"]);
    await simulation.finish(first.node!.peerViews());
    assert.deepEqual([seen(blocked).streamsBlocked, seen(third).streamsBlocked], [true, false]);
    assert.match(seen(blocked).problem!, /^connection failed: ./);
    await simulation.end();
  });
}

Deno.test("a request for peer views ends although later requests keep checking blocked ports", async () => {
  const { simulation, servers: [first, second, third] } = await cluster(18, 3);
  await simulation.clock.run(10_000);
  cut(simulation, [first, second], ["stream"]);
  let hasEnded = false;
  const requests: Promise<unknown>[] = [first.node!.peerViews().then(() => hasEnded = true)];
  await simulation.clock.run(1_500);
  cut(simulation, [first, third], ["stream"]);
  while (requests.length < 10) {
    requests.push(first.node!.peerViews());
    await simulation.clock.run(500);
  }
  assert.ok(hasEnded);
  await simulation.finish(Promise.all(requests));
  await simulation.end();
});

Deno.test("a member that stops responding altogether is not reported as UDP only", async () => {
  const { simulation, servers: [first, paused], seen } = await cluster(17, 3);
  await simulation.clock.run(10_000);
  paused.gate.pause();
  await simulation.clock.run(200);
  await simulation.finish(first.node!.peerViews());
  assert.deepEqual([seen(paused).streamsBlocked, seen(paused).problem], [false, undefined]);
  paused.gate.wake({ timersFirst: true });
  await simulation.end();
});

Deno.test("peer views across a cut link are relayed through a third server", async () => {
  const { simulation, servers: [first, far, third], seen } = await cluster(12, 3);
  cut(simulation, [first, far], ["packet", "stream"]);
  await simulation.until(
    "the member is reached through the third server",
    () => seen(far).relayed && seen(first, far).relayed,
    60_000,
    { lookMs: 1_000 },
  );
  const views = await simulation.finish(first.node!.peerViews());
  assert.deepEqual(new Set(views.keys()), new Set([first, far, third].map(({ nodeId }) => nodeId)));
  assert.equal(views.get(far.nodeId)!.find(({ id }) => id === first.nodeId)!.path, "relayed");
  await simulation.end();
});

Deno.test("a stopped server has no path or round-trip time", async () => {
  const { simulation, servers: [, stopped], seen } = await cluster(13, 3);
  await simulation.until("the round-trip time is measured", () => seen(stopped).roundTripMs !== undefined, 10_000);
  await simulation.finish(stopped.node!.stop());
  await simulation.until("it left", () => seen(stopped).state === "leaving", 10_000);
  await simulation.clock.run(30_000);
  const { state, roundTripMs, packetsBlocked, relayed, clockOffsetMs, inSync } = seen(stopped);
  assert.deepEqual({ state, roundTripMs, packetsBlocked, relayed, clockOffsetMs, inSync }, {
    state: "leaving",
    roundTripMs: undefined,
    packetsBlocked: false,
    relayed: false,
    clockOffsetMs: undefined,
    inSync: undefined,
  });
  await simulation.end();
});

for (const timersFirst of [true, false]) {
  const first = timersFirst ? "its timers" : "the queued events are handled";
  Deno.test(`a paused server that resumes with ${first} reports no clock skew`, async () => {
    const { simulation, servers: [, paused] } = await cluster(15, 3);
    await simulation.clock.run(10_000);
    const lines: string[] = [];
    simulation.log.onLine(({ name, message }) => {
      if (message.includes("clock")) lines.push(`${name}: ${message}`);
    });
    paused.gate.pause();
    await simulation.clock.run(5_000);
    paused.gate.wake({ timersFirst });
    await simulation.clock.run(20_000);
    assert.deepEqual(lines, []);
    await simulation.end();
  });
}

Deno.test("all servers report a member's unwritable disk, and skip comparisons with it until it recovers", async () => {
  const { simulation, servers: [first, full, third], seen } = await cluster(14, 3);
  const write = async () => {
    const id = simulation.id();
    const group = { op: "create", kind: "group", id, fields: { name: id } } as const;
    return (await simulation.finish(first.node!.write([group]))).kind;
  };
  full.store.conditions.full = true;
  assert.equal(await write(), "committed");
  const reports = (observer: SimulatedServer) =>
    seen(full, observer).problem === "its disk is full, failing or not responding";
  await simulation.until("all servers report the disk", () => [first, full, third].every(reports), 20_000, {
    lookMs: 100,
  });
  assert.equal(seen(full).inSync, false);
  full.store.conditions.full = false;
  await simulation.until("no server reports the disk", () => ![first, full, third].some(reports), 20_000, {
    lookMs: 100,
  });
  await simulation.until("the server catches up", () => disagreement([first, full, third]) === undefined, 60_000);
  assert.deepEqual([first, full, third].map((observer) => seen(full, observer).problem), [
    undefined,
    undefined,
    undefined,
  ]);
  await simulation.end();
});

Deno.test("a dead member whose address was reused is shown with the advice to forget it", async () => {
  const { simulation, servers: [first, replaced], seen } = await cluster(16, 3);
  const { nodeId } = replaced;
  await simulation.stop(replaced);
  simulation.replaceDisk(replaced, []);
  await simulation.start(replaced);
  const former = () => first.node!.status().members.find(({ id }) => id === nodeId)!;
  await simulation.until("the replacement joins", () => seen(replaced)?.state === "alive", 30_000);
  assert.match(former().problem!, /^another server is at its address: .*knot cluster forget /);
  assert.equal(seen(replaced).problem, undefined);
  await simulation.end();
});

Deno.test("a server that returns with a different key pair is rejected and reported on that member", async () => {
  const { simulation, servers: [first, lost, third], seen } = await cluster(19, 3);
  simulation.crash(lost, "machine", { synced: lost.store.unsyncedCount });
  const isSecret = (key: readonly unknown[]) => key.join("/") === "meta/secret-key";
  simulation.replaceDisk(lost, lost.store.rows().filter(({ key }) => !isSecret(key)));
  await simulation.start(lost);
  const explained = (observer: SimulatedServer) =>
    /uses its ID with a different key pair/.test(seen(lost, observer).problem ?? "");
  await simulation.until("the problem is reported", () => explained(first) && explained(third), 120_000, {
    lookMs: 100,
  });
  await simulation.clock.run(30_000);
  assert.deepEqual([seen(lost).state, seen(lost, third).state], ["dead", "dead"]);
  assert.equal(seen(third).state, "alive");
  await simulation.end();
});
