/** Measures access over a long link, beside sshd and nginx on the same link. Needs root, Docker, OpenSSH and nginx. */
import { parseArgs } from "node:util";
import { delayHost, type NamespaceCluster } from "../tests/support/netns/mod.ts";
import { quantile } from "./membership/row.ts";
import { type Route, startWanFixture } from "./wan/fixture.ts";
import {
  echoBesideDownloadMs,
  failoverMs,
  loginMs,
  pageLoadMs,
  scpRates,
  sixDownloadsRate,
} from "./wan/measurements.ts";

const ROUND_TRIP_MS = 150;
const LOSS_PERCENTS = [0, 0.5];
const LOSSY_ROUNDS = 5;
/** The extra time allowed for the first command, and the measurement noise allowed for later ones. */
const FAILOVER_MS_MAX = [2_000, 100];

interface Group {
  /** One title for each value that `measure` returns. */
  readonly titles: readonly string[];
  readonly target: string;
  /** Set if the positions of a few lost packets decide the result, so that it takes several rounds. */
  readonly isNoisy?: boolean;
  measure(route: Route, lossPercent: number): Promise<number | number[]>;
  passes(value: number, baseline: number): boolean;
}

const THROUGHPUT: Pick<Group, "target" | "passes"> = {
  target: "≥ 0.9 of sshd",
  passes: (rate, sshd) => rate >= 0.9 * sshd,
};
const GROUPS: Readonly<Record<string, Group>> = {
  login: {
    titles: ["ssh HOST true (ms)"],
    target: "≤ half of sshd",
    measure: loginMs,
    passes: (ms, sshd) => ms <= sshd / 2,
  },
  echo: {
    titles: ["Echo beside a download (p50, ms)"],
    target: "≤ round trip + 25 ms",
    measure: echoBesideDownloadMs,
    passes: (ms) => ms <= ROUND_TRIP_MS + 25,
  },
  scp: {
    ...THROUGHPUT,
    titles: ["scp up (MB/s)", "scp down (MB/s)"],
    isNoisy: true,
    measure: (route, loss) => scpRates(route, loss ? 2 : 40),
  },
  downloads: { ...THROUGHPUT, titles: ["Six downloads in total (MB/s)"], measure: sixDownloadsRate },
  page: {
    titles: ["Page of 300 modules (ms)", "The page after 30 s idle (ms)"],
    target: "≤ 1.3 times nginx",
    isNoisy: true,
    measure: pageLoadMs,
    passes: (ms, nginx) => ms <= 1.3 * nginx,
  },
};

/** Runs the named groups, or all. Returns 0 if every target is met, 1 if one is not, and 2 for an unknown name. */
export async function benchWan(args: readonly string[]): Promise<number> {
  const known = [...Object.keys(GROUPS), "failover"];
  const { values, positionals } = parseArgs({
    args: [...args],
    options: { loss: { type: "string" } },
    allowPositionals: true,
  });
  const names = positionals.length === 0 ? known : positionals;
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    console.error(`Unknown benchmark "${unknown}". Choose from: ${known.join(", ")}`);
    return 2;
  }
  if (values.loss !== undefined && !/^\d{1,2}(\.\d+)?$/.test(values.loss)) {
    console.error(`--loss must be a percentage below 100, such as 0.5, but is "${values.loss}"`);
    return 2;
  }
  await using stack = new AsyncDisposableStack();
  const { cluster, routes } = await startWanFixture(stack);
  const results: boolean[] = [];
  for (const lossPercent of values.loss === undefined ? LOSS_PERCENTS : [Number(values.loss)]) {
    await using _link = await delayHost(cluster.lab, cluster.lab.hosts[1].address, {
      roundTripMs: ROUND_TRIP_MS,
      lossPercent,
    });
    await restartEntry(cluster);
    console.log(`Round trip ${ROUND_TRIP_MS} ms, ${lossPercent}% loss`);
    for (const name of names.filter((name) => name in GROUPS)) {
      results.push(...await runGroup(GROUPS[name], routes, lossPercent));
    }
    if (lossPercent > 0 || !names.includes("failover")) continue;
    const extraMs = await failoverMs(cluster, routes[1]);
    const passed = extraMs.every((ms, index) => ms <= FAILOVER_MS_MAX[index]);
    results.push(report(passed, `Failover adds ${extraMs[0]} ms, then ${extraMs[1]} ms; target ≤ 2 s, then nothing`));
  }
  return results.every(Boolean) ? 0 : 1;
}

/** Replaces the link between the servers, whose connections have adapted to the previous conditions. */
async function restartEntry(cluster: NamespaceCluster): Promise<void> {
  await cluster.servers[0].stop();
  await cluster.servers[0].start();
  await cluster.allAlive();
}

async function runGroup(group: Group, routes: readonly Route[], lossPercent: number): Promise<boolean[]> {
  const measure = async (route: Route) => [await group.measure(route, lossPercent)].flat();
  const medians = async (route: Route) => {
    const rounds = await Array.fromAsync({ length: LOSSY_ROUNDS }, () => measure(route));
    return group.titles.map((_, row) => quantile(rounds.map((round) => round[row]), 0.5));
  };
  // Loss limits each connection far below what the link and the cores carry, so the routes can run concurrently.
  const values = lossPercent > 0 && group.isNoisy
    ? await Promise.all(routes.map(medians))
    : await Array.fromAsync(routes, measure);
  return group.titles.map((title, row) => {
    const [baseline, ...measured] = values.map((ofRoute) => ofRoute[row]);
    const cells = routes.map(({ name }, index) => `${name} ${Number(values[index][row].toPrecision(3))}`);
    return report(
      measured.every((value) => group.passes(value, baseline)),
      `${title}: ${cells.join(", ")}; target ${group.target}`,
    );
  });
}

function report(passed: boolean, line: string): boolean {
  console.log(`${passed ? "✓" : "✗"} ${line}`);
  return passed;
}
