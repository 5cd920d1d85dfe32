import { type KnotProcess, until } from "../../tests/support/mod.ts";
import { memberChanges, NamespaceCluster, type NetworkLab } from "../../tests/support/netns/mod.ts";
import { mean } from "../membership/row.ts";
import type { Comparison } from "./comparison.ts";
import { SerfCluster } from "./serf_cluster.ts";

const SERVERS = 8;
const ROUNDS = 5;
/** Several times the detection time of either program. */
const DEAD_TIMEOUT_MS = 120_000;
/** Time for the timeouts, which both programs raise after failed probes, to return to normal. */
const SETTLE_MS = 15_000;

/** One side of the comparison. */
interface Contender {
  readonly name: string;
  readonly lab: NetworkLab;
  readonly processes: readonly KnotProcess[];
  /** Checks whether `observer` has logged `victim` as dead since line `sinceLine`. */
  saysDead(observer: number, victim: number, sinceLine: number): boolean;
  /** Restores the network, and waits until all members see each other as alive. */
  reunite(victim: number): Promise<void>;
}

/**
 * Measures the time until all members detect a crash, in knot and serf clusters of equal size. Drops all packets of one
 * server, because the closing connections of a killed process would reveal the crash early.
 */
export async function* compareCrashes(signal: AbortSignal): AsyncGenerator<Comparison> {
  await using ours = await NamespaceCluster.start({ servers: SERVERS, transport: "udp" });
  await using theirs = await SerfCluster.start(SERVERS);
  const contenders = [knotContender(ours), serfContender(theirs)];
  const tookMs: number[][] = contenders.map(() => []);
  for (let round = 0; round < ROUNDS; round++) {
    await pause(SETTLE_MS, signal);
    const victim = round % SERVERS;
    const results = await Promise.all(contenders.map((contender) => lastToSayDeadMs(contender, victim)));
    for (const [index, ms] of results.entries()) tookMs[index].push(ms);
    await Promise.all(contenders.map((contender) => contender.reunite(victim)));
  }
  const [knot, serf] = tookMs;
  const what = `a crash until all of ${SERVERS} know`;
  yield { what: `${what}, mean of ${ROUNDS}`, peer: "serf", ours: mean(knot), theirs: mean(serf), unit: " ms" };
  yield { what: `${what}, worst`, peer: "serf", ours: Math.max(...knot), theirs: Math.max(...serf), unit: " ms" };
}

function knotContender(cluster: NamespaceCluster): Contender {
  return {
    name: "knot",
    lab: cluster.lab,
    processes: cluster.servers.map(({ process }) => process),
    saysDead: (observer, victim, sinceLine) => {
      const { zone } = cluster.servers[victim].settings;
      const changes = memberChanges(cluster.servers[observer].process, sinceLine);
      return changes.some((change) => change.zone === zone && change.state === "dead");
    },
    reunite: async () => {
      await cluster.lab.heal();
      await cluster.allAlive();
    },
  };
}

function serfContender(cluster: SerfCluster): Contender {
  return {
    name: "serf",
    lab: cluster.lab,
    processes: cluster.processes,
    saysDead: (observer, victim, sinceLine) =>
      cluster.processes[observer].lines.slice(sinceLine).some((line) => cluster.saysFailed(line, victim)),
    reunite: async (victim) => {
      await cluster.lab.heal();
      await cluster.rejoin(victim);
    },
  };
}

/** Returns the milliseconds from the drop until every other member has logged the failure. */
async function lastToSayDeadMs({ name, lab, processes, saysDead }: Contender, victim: number): Promise<number> {
  const { address } = lab.hosts[victim];
  const observers = [...processes.keys()].filter((index) => index !== victim);
  const mark = processes.map(({ lineCount }) => lineCount);
  const startedMs = performance.now();
  await lab.drop([{ from: address }, { to: address }]);
  await until(
    `All others of ${name} report server ${victim + 1} as dead`,
    DEAD_TIMEOUT_MS,
    () => observers.every((observer) => saysDead(observer, victim, mark[observer])),
  );
  return performance.now() - startedMs;
}

/** Waits with up to 1 s of jitter, so that rounds start at different phases of the probe cycle. */
async function pause(ms: number, signal: AbortSignal): Promise<void> {
  const endMs = performance.now() + ms + 1_000 * Math.random();
  while (performance.now() < endMs) {
    signal.throwIfAborted();
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}
