/**
 * Compares knot with etcd and with the last release in three regions, on the same links and in one run. Needs root,
 * nftables and etcd. Usage: `deno task bench regions [--quick]`.
 */
import { loadavg } from "node:os";
import { pause, systemClock } from "../src/base/mod.ts";
import { releaseBinary } from "../tests/support/mod.ts";
import { type NamespaceCluster, namespacesUnavailableReason } from "../tests/support/netns/mod.ts";
import { LAST_RELEASE } from "./last_release.ts";
import { quantile } from "./membership/row.ts";
import { timeUntilReadableEverywhere, WRITES_PER_SECOND } from "./regions/steady_writes.ts";
import { knotWriter, startEtcd, type Writer } from "./regions/stores.ts";
import { longestOneWayMs, REGIONS, startRegions } from "./regions/world.ts";
import { stopRequest } from "./stop_request.ts";

/** Target: the median time by which a write may be later everywhere than the network allows. */
const READABLE_OVERHEAD_MS_MAX = 25;
/** Target: idle traffic relative to the last release. */
const IDLE_RATIO_MAX = 1.1;
/** Time for the round-trip estimates to adapt to the delays. Until then, probes are repeated needlessly. */
const SETTLE_MS = 10_000;
/** Unmeasured writes in each region, for the JIT to warm up. */
const WARM_UP_SECONDS = 3;
/** A write in a partition counts as failed after this long. */
const WRITE_TIMEOUT_MS = 1_000;

const FULL = { idleSeconds: 30, samples: 20, steadySeconds: 8, partitionWrites: 10 };
const QUICK: typeof FULL = { idleSeconds: 6, samples: 5, steadySeconds: 2, partitionWrites: 2 };

type Run = typeof FULL & { readonly signal: AbortSignal };

/** Prints the results. Returns 0 if both targets are met, 1 if one is not, and 2 for invalid arguments. */
export async function benchRegions(args: readonly string[]): Promise<number> {
  if (args.some((arg) => arg !== "--quick")) {
    console.error("Usage: deno task bench regions [--quick]");
    return 2;
  }
  const skipReason = await namespacesUnavailableReason();
  if (skipReason !== undefined) {
    console.error(`Cannot bench regions: it ${skipReason}`);
    return 1;
  }
  using stop = stopRequest();
  const run = { ...args.length > 0 ? QUICK : FULL, signal: stop.signal };
  await using stack = new AsyncDisposableStack();
  const current = await startRegions(stack);
  let hasPassed: boolean;
  {
    await using previousStack = new AsyncDisposableStack();
    const previous = await startRegions(previousStack, await releaseBinary(LAST_RELEASE));
    const isIdleMet = await compareIdleTraffic(current, previous, run);
    hasPassed = await compareSteadyWrites(current, previous, run) && isIdleMet;
  }
  // The writes alternate in this order. A write that directly followed one to a single disk would also measure the
  // interval between two pushes, which the steady writes already cover.
  const writers = {
    "knot, two of three": knotWriter(current, 2),
    "knot, one disk": knotWriter(current, 1),
    "etcd, quorum": await startEtcd(stack, current),
  };
  await compareLatencies(writers, run);
  await compareInPartition(current, writers, run);
  console.log(`\nLoad average ${loadavg()[0].toFixed(1)} on ${navigator.hardwareConcurrency} cores`);
  return hasPassed ? 0 : 1;
}

async function compareIdleTraffic(current: NamespaceCluster, previous: NamespaceCluster, run: Run): Promise<boolean> {
  const sentBytes = async ({ lab }: NamespaceCluster) =>
    (await lab.traffic()).reduce((sum, { sentBytes }) => sum + sentBytes, 0);
  await pause(systemClock, SETTLE_MS);
  const [now, before] = await Promise.all([current, previous].map(async (cluster) => {
    const startBytes = await sentBytes(cluster);
    await pause(systemClock, run.idleSeconds * 1_000);
    return (await sentBytes(cluster) - startBytes) / run.idleSeconds / REGIONS.length;
  }));
  const isMet = now / before <= IDLE_RATIO_MAX;
  console.log(
    `${mark(isMet)} Idle traffic: ${Math.round(now)} bytes/s per server, ${(now / before).toFixed(2)} times the ` +
      `${Math.round(before)} of knot ${LAST_RELEASE} (target: ${IDLE_RATIO_MAX})`,
  );
  return isMet;
}

async function compareSteadyWrites(current: NamespaceCluster, previous: NamespaceCluster, run: Run): Promise<boolean> {
  printRow(`\nReadable everywhere at ${WRITES_PER_SECOND} writes/s, p50 / p90`);
  printRow("Written in", "knot", `knot ${LAST_RELEASE}`, "Target for p50");
  let areAllMet = true;
  for (const [region, name] of REGIONS.entries()) {
    const options = { region, seconds: run.steadySeconds, signal: run.signal };
    const measure = async (cluster: NamespaceCluster) => {
      await timeUntilReadableEverywhere(cluster, { ...options, seconds: WARM_UP_SECONDS });
      return await timeUntilReadableEverywhere(cluster, options);
    };
    const now = await measure(current), before = await measure(previous);
    const targetMs = longestOneWayMs(region) + READABLE_OVERHEAD_MS_MAX;
    const isMet = quantile(now, 0.5) <= targetMs;
    printRow(name, percentiles(now), percentiles(before), `${targetMs} ms ${mark(isMet)}`);
    areAllMet &&= isMet;
  }
  return areAllMet;
}

async function compareLatencies(writers: Record<string, Writer>, { samples, signal }: Run): Promise<void> {
  printRow(`\nWrite acknowledged, p50 / p90 of ${samples}`);
  printRow("Written in", ...Object.keys(writers));
  for (const [region, name] of REGIONS.entries()) {
    const columns = Object.values(writers).map((write) => ({ write, tookMs: [] as number[] }));
    for (let sample = 0; sample < samples; sample++) {
      for (const { write, tookMs } of columns) {
        const startMs = performance.now();
        await write(region, signal);
        tookMs.push(performance.now() - startMs);
      }
    }
    printRow(name, ...columns.map(({ tookMs }) => percentiles(tookMs)));
  }
}

/** Cuts the last region off, and counts the writes that each region still accepts. */
async function compareInPartition({ lab }: NamespaceCluster, writers: Record<string, Writer>, run: Run): Promise<void> {
  const { address } = lab.hosts.at(-1)!;
  await lab.drop([{ from: address }, { to: address }]);
  const accepted = async (write: Writer, region: number) => {
    let count = 0;
    for (let attempt = 0; attempt < run.partitionWrites; attempt++) {
      count += await write(region, AbortSignal.timeout(WRITE_TIMEOUT_MS)).then(() => 1, () => 0);
    }
    return `${count} of ${run.partitionWrites}`;
  };
  const rows = await Promise.all(
    REGIONS.map((_, region) => Promise.all(Object.values(writers).map((write) => accepted(write, region)))),
  );
  printRow(`\nWrites acknowledged within ${WRITE_TIMEOUT_MS} ms while ${REGIONS.at(-1)} is cut off`);
  printRow("Written in", ...Object.keys(writers));
  rows.forEach((row, region) => printRow(REGIONS[region], ...row));
}

function percentiles(samplesMs: readonly number[]): string {
  return `${[0.5, 0.9].map((share) => Math.round(quantile(samplesMs, share))).join(" / ")} ms`;
}

function mark(isMet: boolean): string {
  return isMet ? "✓" : "✗";
}

function printRow(label: string, ...cells: string[]): void {
  console.log(label.padEnd(12) + cells.map((cell) => cell.padStart(22)).join(""));
}
