/** Keystroke echo, download speed and server memory of SSH through knot, beside OpenSSH's sshd on the same machine. */
import assert from "node:assert/strict";
import { pause, systemClock } from "../../src/base/mod.ts";
import { freePorts, timed } from "../../tests/support/mod.ts";
import type { Background, Workstation } from "../../tests/support/engines/ssh_client.ts";
import { createSshSpace, type SshFixture, startSshFixture } from "../../tests/support/engines/ssh_fixture.ts";
import type { LabHost } from "../../tests/support/netns/mod.ts";
import { quantile, type Row } from "../membership/row.ts";

const KEYSTROKES = 200;
const KEYSTROKE_INTERVAL_MS = 5;
const DOWNLOAD_MB = 200;
/** Adds up to one GB per path. */
const ROUNDS = 5;
const SSHD_LIFETIME_MS = 30 * 60_000;

/** Measures the SSH rows of the access benchmark. */
export async function sshRows(): Promise<Row[]> {
  await using fixture = await startSshFixture("docker", "udp");
  const { entry, machine, sshPorts } = fixture;
  await createSshSpace(entry, "box");
  await machine.run("knot ssh-config update --yes");
  await machine.addHost("one", { user: "box", port: sshPorts.host });
  await machine.addHost("two", { user: "box", port: sshPorts.entry });
  await machine.run("ssh two true");
  await using _sshd = await startSshd(machine);
  return [...await echoRows(machine), ...await downloadRows(fixture)];
}

/** Starts sshd as the host `sshd`, on loopback or a lab host, with a private /run for privilege separation. */
export async function startSshd(machine: Workstation, labHost?: LabHost): Promise<Background> {
  const address = labHost?.address ?? "127.0.0.1";
  const enter = labHost ? `ip netns exec ${labHost.namespace}` : "";
  const [port] = freePorts(1);
  await machine.run(`ssh-keygen -q -t ed25519 -N '' -f host; echo "knot $(cat host.pub)" >>.ssh/.knot_known_hosts`);
  await machine.addHost("sshd", { user: "root", port, address });
  const options = [
    `ListenAddress=${address}:${port}`,
    '"Subsystem=sftp internal-sftp"',
    "AuthorizedKeysFile=$HOME/.ssh/id_ed25519.pub",
    "StrictModes=no",
    "AuthenticationMethods=publickey",
  ];
  const command = `/usr/sbin/sshd -De -f /dev/null -h $HOME/host -o ${options.join(" -o ")}`;
  const sshd = machine.start(
    `${enter} unshare --mount sh -ec 'mount -t tmpfs tmpfs /run; mkdir /run/sshd; exec ${command}'`,
    SSHD_LIFETIME_MS,
  );
  await sshd.waitForOutput(/Server listening/);
  return sshd;
}

async function echoRows(machine: Workstation): Promise<Row[]> {
  const baselineMs = await echoMs(machine, "sshd");
  const idleMs = await echoMs(machine, "two");
  await using download = machine.start("ssh two 'echo started >&2; dd if=/dev/zero bs=64k' >/dev/null");
  await download.waitForOutput(/started/);
  const from = `p50 of ${KEYSTROKES} on loopback; sshd takes ${baselineMs.toFixed(1)} ms`;
  return [
    atMost("Keystroke echo through two servers", idleMs, { limit: 5, unit: "ms", from }),
    atMost("Keystroke echo beside a download", await echoMs(machine, "two"), { limit: 25, unit: "ms", from }),
  ];
}

export async function echoMs(machine: Workstation, host: string, keystrokes = KEYSTROKES): Promise<number> {
  await using ssh = machine.spawn(`ssh -tt ${host} 'printf ready; cat'`);
  const [input, output] = [ssh.stdin.getWriter(), ssh.stdout.getReader()];
  await output.read();
  const samples: number[] = [];
  while (samples.length < keystrokes) {
    const startMs = performance.now();
    await input.write(new TextEncoder().encode("x"));
    assert.equal(new TextDecoder().decode((await output.read()).value), "x");
    samples.push(performance.now() - startMs);
    await pause(systemClock, KEYSTROKE_INTERVAL_MS);
  }
  return quantile(samples, 0.5);
}

async function downloadRows({ machine, cluster }: SshFixture): Promise<Row[]> {
  const download = async (host: string) => {
    const { result, elapsedMs } = await timed(() =>
      machine.run(`ssh ${host} dd if=/dev/zero bs=1000000 count=${DOWNLOAD_MB} | wc -c`)
    );
    assert.equal(Number(result), DOWNLOAD_MB * 1e6);
    return Math.round(DOWNLOAD_MB / elapsedMs * 1000);
  };
  const residentBytes = () => Promise.all(cluster.servers.map(({ process }) => process.residentBytes()));
  for (let round = 0; round < ROUNDS; round++) await download("two");
  const before = await residentBytes();
  const samples: Record<string, number[]> = { sshd: [], one: [], two: [], "knot.box": [] };
  for (let round = 0; round < ROUNDS; round++) {
    for (const [host, rates] of Object.entries(samples)) rates.push(await download(host));
  }
  const growthMb = Math.max(...(await residentBytes()).map((bytes, index) => bytes - before[index])) / 1e6;
  const [baseline, one, two, cli] = Object.values(samples).map((rates) => quantile(rates, 0.5));
  const ratioRow = (path: string, rate: number): Row => ({
    what: `SSH download through ${path}, relative to sshd`,
    must: "none",
    measured: `${(rate / baseline).toFixed(2)} (${rate} / ${baseline} MB/s)`,
    passed: true,
    from: `median of ${ROUNDS} alternating downloads of ${DOWNLOAD_MB} MB, including the login`,
  });
  return [
    ratioRow("one server", one),
    ratioRow("two servers", two),
    ratioRow("the CLI and two servers", cli),
    atMost("Server memory growth for the second GB", growthMb, {
      limit: 50,
      unit: "MB",
      from: "RSS, the larger of both servers",
    }),
  ];
}

/** Creates the row of a figure that has an upper limit. */
export function atMost(
  what: string,
  value: number,
  { limit, unit, from }: { limit: number; unit: string; from: string },
): Row {
  return { what, must: `≤ ${limit} ${unit}`, measured: `${value.toFixed(1)} ${unit}`, passed: value <= limit, from };
}
