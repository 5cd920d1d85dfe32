import { loadRecords } from "../support/mod.ts";
import { NamespaceCluster, timeHealing } from "../support/netns/mod.ts";
import { recordTiming } from "../support/timings.ts";

const RECORDS = 2_000, CHANGES = 200;
/** Long enough for each side to declare the other dead. */
const APART_MS = 12_000;

Deno.test("writes on both sides of a partition converge soon after it heals", async () => {
  await using cluster = await NamespaceCluster.start({ servers: 5, transport: "udp" });
  try {
    const { records } = await loadRecords(cluster.servers, { count: RECORDS });
    await cluster.allAlive();
    const { healedMs, firstPacketAfterMs } = await timeHealing(cluster, {
      records,
      changes: CHANGES,
      partitionMs: APART_MS,
    });
    console.log(
      `All servers converged ${Math.round(healedMs)} ms after the first packet, which came after ${
        Math.round(firstPacketAfterMs)
      } ms`,
    );
    recordTiming("converge after a partition", healedMs);
  } catch (error) {
    cluster.report();
    throw error;
  }
});
