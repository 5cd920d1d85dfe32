/** Measures what an egress list costs a space on Docker and Podman: memory, start time and download rate. Needs root. */
import { type EgressLab, linkedGateway, startEgressLab, startRestricted } from "../tests/support/egress/lab.ts";
import type { HostedSpace, SpaceHost } from "../tests/support/engines/space_host.ts";
import { timed } from "../tests/support/mod.ts";
import { runShell } from "../tests/support/run_shell.ts";
import { quantile, seconds } from "./membership/row.ts";

const ROUNDS = 3;
const MEMORY_BYTES_MAX = 20e6, EXTRA_START_MS_MAX = 2_000, RATE_RATIO_MIN = 0.8;
/** About a second at 1 Gbit/s. */
const DOWNLOAD_BYTES = 125e6;

/** Prints the medians of alternating rounds. Exit code: 0 if all targets are met, otherwise 1. */
export async function benchEgress(): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const lab = await startEgressLab(stack, ["docker", "podman"]);
  await lab.outside.run(`truncate -s ${DOWNLOAD_BYTES} www/large
    tc qdisc add dev lab0 root tbf rate 1gbit burst 1m latency 20ms`);
  const results = await Array.fromAsync(lab.hosts, (host) => measureEngine(lab, host));
  return results.every(Boolean) ? 0 : 1;
}

async function measureEngine({ job }: EgressLab, host: SpaceHost): Promise<boolean> {
  const { name } = host.real;
  const spaces = [
    await startRestricted(host, job, { name: `${name}-open`, egress: "open" }),
    await startRestricted(host, job, { name: `${name}-restricted`, egress: ["shop.test"] }),
  ];
  const [openMs, restrictedMs] = await medians(spaces, async (space) => {
    await space.act("stop");
    return (await timed(() => space.act("start"))).elapsedMs;
  });
  const [openRate, restrictedRate] = await medians(
    spaces,
    async (space) => Number(await space.run("curl -fso /dev/null -w '%{speed_download}' https://shop.test/large")),
  );
  const { id } = await linkedGateway(host, spaces[1]), { memoryBytes } = await host.engine.usage(id);
  const megabytes = (bytes: number) => `${(bytes / 1e6).toFixed(1)} MB`;
  const megabits = (rate: number) => `${Math.round(rate * 8 / 1e6)} Mbit/s`, ratio = restrictedRate / openRate;
  console.log(`${name}: gateway ${megabytes(memoryBytes)} after the downloads (target ${megabytes(MEMORY_BYTES_MAX)})`);
  console.log(`${name}: the engine's monitor process for it adds ${megabytes(await monitorBytes(id))}`);
  console.log(
    `${name}: start ${seconds(restrictedMs)}, open ${seconds(openMs)} (target +${seconds(EXTRA_START_MS_MAX)})`,
  );
  console.log(
    `${name}: HTTPS download ${megabits(restrictedRate)}, open ${megabits(openRate)}, ratio ${
      ratio.toFixed(2)
    } (target ${RATE_RATIO_MIN})`,
  );
  for (const space of spaces) await space.act("stop");
  return memoryBytes <= MEMORY_BYTES_MAX && restrictedMs - openMs <= EXTRA_START_MS_MAX && ratio >= RATE_RATIO_MIN;
}

/** Measures the spaces in turns, and returns the median of each. */
async function medians(spaces: HostedSpace[], measure: (space: HostedSpace) => Promise<number>): Promise<number[]> {
  const rounds = await Array.fromAsync({ length: ROUNDS }, () => Array.fromAsync(spaces, measure));
  return spaces.map((_, index) => quantile(rounds.map((round) => round[index]), 0.5));
}

/** Returns the anonymous memory of a container's conmon or containerd shim, which is outside its cgroup. */
async function monitorBytes(containerId: string): Promise<number> {
  const script = `awk '/^RssAnon/ { print $2 }' "/proc/$(pgrep -of "(conmon|containerd-shim).*[ ]$1")/status"`;
  return 1024 * Number(await runShell(script, containerId));
}
