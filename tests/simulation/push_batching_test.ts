import assert from "node:assert/strict";
import type { WriteOptions } from "../../src/cluster/node/mod.ts";
import { settledCluster } from "./settled_cluster.ts";

Deno.test("a stream of writes is pushed in batches, which neither a waiting writer nor a stop has to wait for", async () => {
  const { simulation, servers: [writer, peer] } = await settledCluster({ seed: 41, count: 2, delayMs: 1 });
  let pushes = 0;
  simulation.onMessage((_server, direction, { kind }) => pushes += Number(direction === "sent" && kind === "push"));
  const write = (options?: WriteOptions) =>
    simulation.finish(
      writer.node!.write([{ op: "create", kind: "group", id: simulation.id(), fields: { n: 1 } }], options),
    );

  for (let count = 0; count < 200; count++) await write();
  assert.ok(pushes <= 20, `${pushes} pushes`);
  const awaited = await write({ copies: "all", waitMs: 10 });
  assert.ok(awaited.kind === "committed" && awaited.copies === 2);
  await write();
  await simulation.stop(writer);
  assert.equal(peer.node!.count("group"), 202);
  await simulation.end();
});

Deno.test("a write does not wait for the acknowledgement of the previous one", async () => {
  const { simulation, servers: [writer, peer] } = await settledCluster({ seed: 42, count: 2, delayMs: 100 });
  const writtenMs = new Map<string, number>(), delaysMs: number[] = [];
  peer.node!.onChange(({ id }) => delaysMs.push(simulation.clock.monotonicMs() - writtenMs.get(id)!));
  for (let count = 0; count < 40; count++) {
    const id = simulation.id();
    writtenMs.set(id, simulation.clock.monotonicMs());
    void writer.node!.write([{ op: "create", kind: "group", id, fields: { n: 1 } }]);
    await simulation.clock.run(50);
  }
  await simulation.until("all arrive", () => delaysMs.length === 40);
  assert.ok(Math.max(...delaysMs) <= 110, `virtual delays: ${delaysMs}`);
  await simulation.end();
});

Deno.test("a lost push is repeated although the following ones were acknowledged", async () => {
  const { simulation, servers: [writer] } = await settledCluster({ seed: 43, count: 2, delayMs: 100 });
  const { network } = simulation, { delivery } = network;
  const write = () =>
    writer.node!.write([{ op: "create", kind: "group", id: simulation.id(), fields: { n: 1 } }], {
      copies: "all",
      waitMs: 5_000,
    });
  const channels: string[] = [];
  simulation.onMessage((_server, direction, { kind }, { channel }) => {
    if (direction === "sent" && kind === "push") channels.push(channel);
  });
  network.delivery = () => ({ delaysMs: [] });
  const first = write();
  await simulation.clock.run(50);
  network.delivery = delivery;
  // Only the acknowledgement of a push counts as a copy, so anti-entropy cannot make this pass.
  const outcomes = await simulation.finish(Promise.all([first, write()]));
  assert.deepEqual(outcomes.map((outcome) => outcome.kind === "committed" && outcome.copies), [2, 2]);
  assert.deepEqual(channels, ["packet", "packet", "stream"]);
  await simulation.end();
});
