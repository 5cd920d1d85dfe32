import assert from "node:assert/strict";
import { allSeeEachOther } from "./checks.ts";
import { Simulation } from "./simulation.ts";

/** Time after which duplicate connections have been closed as idle. */
const IDLE_CLOSE_MS = 60_000;

Deno.test("simultaneous WebSocket dials leave one connection per pair of servers", async () => {
  for (const seed of [1, 2, 3]) {
    const simulation = new Simulation({ seed, websocket: true });
    const servers = await simulation.cluster(6);
    await simulation.until("all see each other", () => allSeeEachOther(servers));
    await simulation.clock.run(IDLE_CLOSE_MS);
    for (const { name, streams } of servers) assert.equal(streams.size, 5, `${name} has ${streams.size} connections`);
    await simulation.end();
  }
});

Deno.test("a silent connection is closed, and replaced when the link recovers", async () => {
  const simulation = new Simulation({ seed: 4, websocket: true });
  const servers = await simulation.cluster(3);
  const [a, b] = servers;
  await simulation.until("all see each other", () => allSeeEachOther(servers));
  await simulation.clock.run(IDLE_CLOSE_MS);
  const before = new Set([...a.streams]);
  simulation.conditions.cut(a.index, b.index);
  simulation.conditions.cut(b.index, a.index);
  await simulation.clock.run(120_000);
  assert.equal([...a.streams].filter((stream) => before.has(stream)).length, 1, "only the one to the third is left");
  simulation.conditions.heal();
  await simulation.until("the two reconnect directly", () => {
    const seen = a.node!.status().members.find(({ id }) => id === b.nodeId);
    return seen?.relayed === false && seen.state === "alive" && a.streams.size === 2;
  }, 30_000);
  await simulation.end();
});
