/** A move from Docker to Podman beside `tar | ssh tar` on the same link. Needs root, both engines and OpenSSH. */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { timed } from "../tests/support/mod.ts";
import type { NamespaceCluster } from "../tests/support/netns/mod.ts";
import { startMoveFixture } from "../tests/engines/move/fixture.ts";
import {
  createMovableSpace,
  FILE_BYTES,
  manifest,
  requestMove,
  untilMoveEnds,
  untilRunning,
} from "../tests/engines/move/space.ts";
import { Workstation } from "../tests/support/engines/ssh_client.ts";
import { seconds } from "./membership/row.ts";

const TIME_RATIO_MAX = 2;
const GROWTH_MB_MAX = 50;

/** Returns 0 if both targets are met, otherwise 1. `--mbit 0` leaves the link unlimited. */
export async function benchMove(args: readonly string[]): Promise<number> {
  const options = { files: { type: "string", default: "50000" }, mbit: { type: "string", default: "200" } } as const;
  const { values } = parseArgs({ args: [...args], options });
  const [files, mbit] = [Number(values.files), Number(values.mbit)];
  await using fixture = await startMoveFixture({ servers: 2 });
  const { cluster } = fixture;
  const [api] = cluster.admins;
  await createMovableSpace(api, { files });
  const before = await manifest(api);
  if (mbit > 0) await cluster.lab.throttle(1, { kilobitsPerSecond: mbit * 1000 });
  const baselineMs = await tarOverSshMs(cluster, files);
  const { elapsedMs, growthMb, steps } = await measureMove(cluster, files * FILE_BYTES);
  await untilRunning(api);
  assert.equal(await manifest(api), before);
  const ratio = elapsedMs / baselineMs;
  console.log(
    `${files} files, ${files * FILE_BYTES / 1e6} MB, ${
      mbit || "unlimited"
    } Mbit/s; contents and metadata are preserved`,
  );
  console.log(`Move: ${seconds(elapsedMs)} (${steps}); tar | ssh tar: ${seconds(baselineMs)}`);
  console.log(`Ratio: ${ratio.toFixed(2)}, target ≤ ${TIME_RATIO_MAX}`);
  console.log(`Growth of peak RSS after the first half: ${growthMb.toFixed(0)} MB, target ≤ ${GROWTH_MB_MAX}`);
  return ratio <= TIME_RATIO_MAX && growthMb <= GROWTH_MB_MAX ? 0 : 1;
}

async function measureMove(
  cluster: NamespaceCluster,
  totalBytes: number,
): Promise<{ elapsedMs: number; growthMb: number; steps: string }> {
  const [api] = cluster.admins;
  const peaks = cluster.servers.map(() => [0, 0]);
  const stepMs = new Map<string, number>();
  let half = 0, sampledMs = performance.now();
  await requestMove(api, "gb");
  const { result, elapsedMs } = await timed(() =>
    untilMoveEnds(api, async ({ phase, progress }) => {
      const step = progress?.step ?? phase;
      stepMs.set(step, (stepMs.get(step) ?? 0) + performance.now() - sampledMs);
      sampledMs = performance.now();
      if ((progress?.done_bytes ?? 0) > totalBytes / 2) half = 1;
      for (const [index, { process }] of cluster.servers.entries()) {
        peaks[index][half] = Math.max(peaks[index][half], await process.residentBytes());
      }
    })
  );
  assert.equal(result.phase, "done", result.message);
  const steps = [...stepMs].map(([step, ms]) => `${step} ${seconds(ms)}`).join(", ");
  return { elapsedMs, steps, growthMb: Math.max(...peaks.map(([first, second]) => second - first)) / 1e6 };
}

/** Copies the same amount of data between the servers' namespaces, with neither a flush nor verification. */
async function tarOverSshMs({ admins, lab: { hosts: [from, to] } }: NamespaceCluster, files: number): Promise<number> {
  await using machine = await Workstation.create(admins[0]);
  await machine.run(`ssh-keygen -q -t ed25519 -N '' -f host; echo "${to.address} $(cat host.pub)" >known
    mkdir source target; cd source; head -c ${
    files * FILE_BYTES
  } /dev/urandom | split -a 4 -b ${FILE_BYTES}; sync -f .`);
  const options = [
    `ListenAddress=${to.address}`,
    "AuthorizedKeysFile=$HOME/.ssh/id_ed25519.pub",
    "StrictModes=no",
    "AuthenticationMethods=publickey",
  ];
  const command = `/usr/sbin/sshd -De -f /dev/null -h $HOME/host -o ${options.join(" -o ")}`;
  await using sshd = machine.start(
    `ip netns exec ${to.namespace} unshare --mount sh -ec 'mount -t tmpfs tmpfs /run; mkdir /run/sshd; exec ${command}'`,
  );
  await sshd.waitForOutput(/Server listening/);
  const ssh = `ip netns exec ${from.namespace} ssh -o UserKnownHostsFile=known ${to.address}`;
  return (await timed(() => machine.run(`tar -C source -c . | ${ssh} tar -C $HOME/target -x`))).elapsedMs;
}
