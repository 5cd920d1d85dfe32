/** SSH and web ports beside the last release, in alternating rounds on two clusters that run at the same time. */
import assert from "node:assert/strict";
import { releaseBinary } from "../../tests/support/mod.ts";
import type { Workstation } from "../../tests/support/engines/ssh_client.ts";
import { createSshSpace, startSshFixture } from "../../tests/support/engines/ssh_fixture.ts";
import { LAST_RELEASE, REGRESSION_RATIO_MAX } from "../last_release.ts";
import { quantile, type Row } from "../membership/row.ts";
import { echoMs } from "./ssh.ts";
import { requestsPerSecond, startWebApplication, type WebClient } from "./web_ports.ts";

const ROUNDS = 5;
const KEYSTROKES = 50;
const DOWNLOAD_MB = 200;
const WEB_ROUND_MS = 1_500;

interface Subject {
  readonly machine: Workstation;
  /** At the space's host, and at the other server. */
  readonly webClients: readonly WebClient[];
}

interface Measure {
  readonly what: string;
  readonly unit: "ms" | "ms/MB" | "requests/s";
  run(subject: Subject): Promise<number>;
}

const SSH_PATHS = { "one server": "one", "two servers": "two", "the CLI and two servers": "knot.box" };
const MEASURES: readonly Measure[] = [
  ...Object.entries(SSH_PATHS).flatMap(([path, host]): Measure[] => [
    { what: `Keystroke echo through ${path}`, unit: "ms", run: ({ machine }) => echoMs(machine, host, KEYSTROKES) },
    {
      what: `CPU time of an SSH download through ${path}`,
      unit: "ms/MB",
      run: ({ machine }) => downloadCpuMs(machine, host),
    },
  ]),
  ...["one server", "two servers"].map((path, index): Measure => ({
    what: `Web port through ${path}`,
    unit: "requests/s",
    run: ({ webClients }) => requestsPerSecond(webClients[index], WEB_ROUND_MS),
  })),
];

/** Measures the rows that compare this version with the last release. */
export async function releaseRows(): Promise<Row[]> {
  await using stack = new AsyncDisposableStack();
  const current = await startSubject(stack), previous = await startSubject(stack, await releaseBinary(LAST_RELEASE));
  const rows: Row[] = [];
  for (const { what, unit, run } of MEASURES) {
    const rounds: number[][] = [];
    while (rounds.length <= ROUNDS) rounds.push([await run(current), await run(previous)]);
    // The first round warms the servers up.
    const median = (of: (round: number[]) => number) => quantile(rounds.slice(1).map(of), 0.5);
    const cost = median(([now, before]) => unit === "requests/s" ? before / now : now / before);
    const values = [0, 1].map((index) => Number(median((round) => round[index]).toPrecision(3)));
    rows.push({
      what: `${what}, cost relative to ${LAST_RELEASE}`,
      must: `≤ ${REGRESSION_RATIO_MAX}`,
      measured: `${cost.toFixed(2)} (${values.join(" and ")} ${unit})`,
      passed: cost <= REGRESSION_RATIO_MAX,
      from: `median ratio of ${ROUNDS} alternating rounds`,
    });
  }
  return rows;
}

/** Starts servers and a CLI of the same version. */
async function startSubject(stack: AsyncDisposableStack, binary?: string): Promise<Subject> {
  const { entry, host, machine, sshPorts } = stack.use(await startSshFixture("docker", "udp", { binary }));
  await createSshSpace(entry, "box");
  await machine.run(`'${binary ?? "knot"}' ssh-config update --yes`);
  await machine.addHost("one", { user: "box", port: sshPorts.host });
  await machine.addHost("two", { user: "box", port: sshPorts.entry });
  await machine.run("ssh two true");
  return { machine, webClients: await startWebApplication(entry, host) };
}

/** Returns the CPU time per MB of a download, summed over the machine: client, servers, engine and agent. */
async function downloadCpuMs(machine: Workstation, host: string): Promise<number> {
  const beforeMs = await busyMs();
  const bytes = await machine.run(`ssh ${host} dd if=/dev/zero bs=1000000 count=${DOWNLOAD_MB} </dev/null | wc -c`);
  assert.equal(Number(bytes), DOWNLOAD_MB * 1e6);
  return (await busyMs() - beforeMs) / DOWNLOAD_MB;
}

/** Returns the time that all cores have worked since boot. `/proc/stat` counts it in ticks of 10 ms. */
async function busyMs(): Promise<number> {
  // Deno reads /proc only with all permissions.
  const { stdout } = await new Deno.Command("head", { args: ["-n1", "/proc/stat"] }).output();
  const [user, nice, system, _idle, _iowait, irq, softirq] = new TextDecoder().decode(stdout).split(/ +/).slice(1).map(
    Number,
  );
  return 10 * (user + nice + system + irq + softirq);
}
