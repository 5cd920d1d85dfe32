/**
 * Compares knot's writes with etcd's and the last release's, and its failure detection with serf's, as ratios from one run. Needs root, and
 * Debian's packages etcd-server, serf and nftables. Usage: `deno task bench peers [writes]`.
 * `writes` alone needs only etcd, which `ETCD_BINARY` may name.
 */
import { namespacesUnavailableReason } from "../tests/support/netns/mod.ts";
import type { Comparison } from "./peers/comparison.ts";
import { compareCrashes } from "./peers/crashes.ts";
import { compareWrites } from "./peers/writes.ts";
import { stopRequest } from "./stop_request.ts";

const PACKAGES = ["etcd-server", "serf"] as const;

/** Prints the results. Returns 0 if every measurement ran and met its target, otherwise 1. */
export async function benchPeers({ writesOnly }: { writesOnly: boolean }): Promise<number> {
  const skipReason = writesOnly ? undefined : await namespacesUnavailableReason() ?? await whyNoPeers();
  if (skipReason !== undefined) {
    console.error(`Cannot bench peers: it ${skipReason}`);
    return 1;
  }
  using stop = stopRequest();
  console.log(line("what", "knot", "peer", "ratio"));
  let hasPassed = true;
  try {
    for (const compare of writesOnly ? [compareWrites] : [compareWrites, compareCrashes]) {
      for await (const { what, peer, ours, theirs, unit, ratioMax } of compare(stop.signal)) {
        const isMet = ours / theirs <= (ratioMax ?? Infinity);
        const target = ratioMax === undefined ? "" : ` ${isMet ? "✓" : "✗"} target ≤ ${ratioMax}`;
        console.log(
          line(what, figure(ours, unit), `${peer} ${figure(theirs, unit)}`, (ours / theirs).toFixed(2)) + target,
        );
        hasPassed &&= isMet;
      }
    }
    return hasPassed ? 0 : 1;
  } catch (error) {
    if (!stop.signal.aborted) throw error;
    console.error("Stopped on request");
    return 1;
  }
}

async function whyNoPeers(): Promise<string | undefined> {
  const query = new Deno.Command("dpkg-query", { args: ["-W", ...PACKAGES], stdout: "null", stderr: "null" });
  const isThere = await query.output().then(({ success }) => success, () => false);
  return isThere ? undefined : `needs Debian's packages: apt-get install ${PACKAGES.join(" ")}`;
}

function figure(value: number, unit: Comparison["unit"]): string {
  return `${value < 10 ? value.toFixed(2) : Math.round(value)}${unit}`;
}

function line(what: string, ours: string, theirs: string, ratio: string): string {
  return `${what.padEnd(50)} ${ours.padStart(10)} ${theirs.padStart(16)} ${ratio.padStart(6)}`;
}
