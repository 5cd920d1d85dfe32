import { namespacesUnavailableReason, timeHealing } from "../../tests/support/netns/mod.ts";
import type { Row } from "../membership/row.ts";
import type { Effort } from "./effort.ts";
import { loadedNamespaces } from "./loaded_cluster.ts";

const HEAL_MS_MAX = 1_500;

/** Measures the recovery of five real servers from a one-minute partition with writes on both sides. */
export async function* measurePartition({ quick, signal, progress }: Effort): AsyncGenerator<Row> {
  const { count, changes, partitionMs } = quick
    ? { count: 1_000, changes: 100, partitionMs: 20_000 }
    : { count: 10_000, changes: 1_000, partitionMs: 60_000 };
  const skipReason = await namespacesUnavailableReason();
  if (skipReason !== undefined) throw new Error(`not measured: it ${skipReason}`);
  await using loaded = await loadedNamespaces({ servers: 5, records: count, signal });
  const { cluster, records } = loaded;
  progress(`apart for ${partitionMs / 1_000} s`);
  const { healedMs, firstPacketAfterMs } = await timeHealing(cluster, { records, changes, partitionMs, signal });
  yield {
    what: `all equal after a partition of ${partitionMs / 1_000} s, real`,
    must: `≤ ${HEAL_MS_MAX} ms`,
    measured: `${Math.round(healedMs)} ms`,
    passed: healedMs <= HEAL_MS_MAX,
    from:
      `5 servers, 2 and 3, ${count} records, ${changes} changed on each side, half of them the same; from the first packet ` +
      `that got through, ${
        Math.round(firstPacketAfterMs)
      } ms after the partition healed (according to events, up to 50 ms late)`,
  };
}
