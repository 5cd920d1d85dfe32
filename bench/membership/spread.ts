import { HEALTHY_LINK } from "../../tests/simulation/mod.ts";
import { formedCluster, SEED } from "./formed.ts";
import { type Effort, largeCount, quantile, type Row } from "./row.ts";

/** Interval between changes, long enough for the retransmissions of the previous one to end. */
const APART_MS = 10_000;

/** Measures how long a join takes to reach all members. */
export async function* measureSpread(effort: Effort): AsyncGenerator<Row> {
  const joins = effort.quick ? 5 : 20;
  const count = largeCount(effort);
  for (const { loss, mustMs } of [{ loss: 0, mustMs: 400 }, { loss: 0.3, mustMs: 1_000 }]) {
    const tookMs = await spread(count, { joins, loss });
    const p99 = quantile(tookMs, 0.99);
    yield {
      what: `a change reaches all ${count}, p99, at ${loss * 100} % loss`,
      must: `≤ ${mustMs} ms`,
      measured: `${Math.round(p99)} ms`,
      passed: p99 <= mustMs,
      from: `seed ${SEED}, ${joins} servers that join, ${tookMs.length} arrivals of the news`,
    };
  }
}

/** Returns the delay from a join's first observer to each other member. */
async function spread(count: number, { joins, loss }: { joins: number; loss: number }): Promise<number[]> {
  const simulation = await formedCluster(count);
  simulation.conditions.setBaseline({ ...HEALTHY_LINK, loss });
  const received = new Map<string, number[]>();
  const deaf = simulation.log.onLine(({ message, fields, atMs }) => {
    if (message === "Member found") received.get(String(fields.member))?.push(atMs);
  });
  for (let index = 0; index < joins; index++) {
    const { servers, random, clock } = simulation;
    const joining = simulation.add({ peers: [servers[random.below(count)].address] });
    received.set(joining.nodeId, []);
    await simulation.start(joining);
    await clock.run(APART_MS);
  }
  deaf();
  return [...received.values()].flatMap((times) => times.map((atMs) => atMs - times[0]));
}
