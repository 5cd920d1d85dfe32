import { commitRows } from "../../src/cluster/node/rows.ts";
import { HEALTHY_LINK, metadataOf, setUp, Simulation } from "../../tests/simulation/mod.ts";

/** Larger clusters start with their members already on disk, because joining has quadratic cost. */
const JOINED_MAX = 200;
/** Servers that join in one wave, and the time between two waves, in milliseconds. */
const WAVE = 5;
const WAVE_MS = 100;
/** Time for join traffic to subside before measuring. */
const SETTLE_MS = 30_000;

/** Below the store's limit of 900. */
const ROWS_IN_A_COMMIT = 500;

/** Time for all rows to reach the simulated disks. */
const COMMITTED_MS = 10;

/** An arbitrary cluster ID. */
const CLUSTER_ID = "01977420-dc00-7000-8000-000000000001";

/** Cached, because large clusters take minutes to form. */
const formed = new Map<number, Promise<Simulation>>();

/** The default seed. */
export const SEED = 1;

/** Returns a converged cluster of at least `count` servers with perfect links. */
export async function formedCluster(count: number, seed = SEED): Promise<Simulation> {
  if (count <= JOINED_MAX) return await form(count, seed);
  const found = formed.get(count) ?? form(count, seed);
  formed.set(count, found);
  const simulation = await found;
  simulation.conditions.setBaseline(HEALTHY_LINK);
  await simulation.clock.run(SETTLE_MS);
  return simulation;
}

async function form(count: number, seed: number): Promise<Simulation> {
  const simulation = new Simulation({ seed, level: "error" });
  if (count <= JOINED_MAX) await join(simulation, count);
  else await remember(simulation, count);
  await simulation.clock.run(SETTLE_MS);
  const apart = simulation.servers.filter(({ node }) => aliveCount(node!.status().members) !== count);
  if (apart.length > 0) {
    throw new Error(`${apart.length} of ${count} servers do not see all ${SETTLE_MS} ms after the start`);
  }
  return simulation;
}

async function join(simulation: Simulation, count: number): Promise<void> {
  const first = simulation.add({ peers: [] });
  await simulation.start(first);
  await setUp(simulation, first);
  for (let index = 1; index < count; index++) {
    await simulation.start(simulation.add({ peers: [first.address] }));
    if (index % WAVE === 0) await simulation.clock.run(WAVE_MS);
  }
}

/** Starts all servers simultaneously with stored members, as after a power loss. */
async function remember(simulation: Simulation, count: number): Promise<void> {
  for (let index = 0; index < count; index++) simulation.add({ peers: [] });
  const startedAtMs = simulation.clock.wallMs();
  const members = simulation.servers.map((server) => ({
    id: server.nodeId,
    incarnation: 1,
    state: "alive" as const,
    metadata: { ...metadataOf(server), bootId: server.bootId, startedAtMs, clusterId: CLUSTER_ID, saidAt: 1 },
  }));
  for (const server of simulation.servers) {
    // A start increments the incarnation, and the peers' stored entries must match the new one.
    const own = members[server.index];
    const rows = commitRows([
      { table: "cluster", clusterId: CLUSTER_ID, isJoining: false },
      ...members.map((member) => ({
        table: "member" as const,
        member: member === own ? { ...own, incarnation: 0 } : member,
      })),
    ]);
    for (let from = 0; from < rows.length; from += ROWS_IN_A_COMMIT) {
      void server.store.commit(rows.slice(from, from + ROWS_IN_A_COMMIT));
    }
  }
  await simulation.clock.run(COMMITTED_MS);
  for (const server of simulation.servers) {
    await simulation.start(server);
  }
}

function aliveCount(members: ReadonlyArray<{ state: string }>): number {
  return members.filter(({ state }) => state === "alive").length;
}
