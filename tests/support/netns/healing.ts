import { ChangeFeed } from "../change_feed.ts";
import { until } from "../../../tools/local_cluster/deadline.ts";
import { HttpConnection } from "../http_connection.ts";
import type { SeededRecord } from "../seeded_records.ts";
import type { NamespaceCluster } from "./cluster.ts";
import type { LinkRule } from "./link_rule.ts";

/** The server indexes on each side of the partition. */
export const SIDES = [[0, 1], [2, 3, 4]] as const;
/** Time limit for the first packet after healing. Dead members are redialed every 5 s. */
const FIRST_PACKET_MS_MAX = 15_000;
const ALL_EQUAL_MS_MAX = 60_000;
/** Concurrent writers per side. */
const WRITERS = 4;
/** Fraction of the partition after which writes start. By then each side has declared the other dead. */
const CHANGE_AFTER_SHARE = 0.6;

/** Selects equally many records for each side to change, half of them shared. */
export function changesOfSides(records: readonly SeededRecord[], changes: number): [SeededRecord[], SeededRecord[]] {
  const half = Math.floor(changes / 2);
  return [records.slice(0, changes), records.slice(half, half + changes)];
}

/** The timings of a partition's recovery. */
export interface Healing {
  /** Time from the first delivered packet until convergence, overstated by up to 50 ms. */
  readonly healedMs: number;
  /** Time from healing until the first delivered packet. */
  readonly firstPacketAfterMs: number;
}

/**
 * Partitions five servers for `partitionMs`, changes `changes` records on each side, and measures the recovery.
 *
 * @throws if any server misses a change, or `signal` aborts
 */
export async function timeHealing(
  cluster: NamespaceCluster,
  { records, changes, partitionMs, signal }: {
    records: readonly SeededRecord[];
    changes: number;
    partitionMs: number;
    signal?: AbortSignal;
  },
): Promise<Healing> {
  const sides = changesOfSides(records, changes);
  await cluster.lab.drop(between(cluster));
  const partitionedAt = performance.now();
  await pause(partitionMs * CHANGE_AFTER_SHARE, signal);
  // Each side edits a different field, and both edits must survive.
  await changeAll(cluster, SIDES[0], sides[0], ({ id }) => ({ value: valueOf(id) }));
  await changeAll(cluster, SIDES[1], sides[1], () => ({ restricted: true }));
  await pause(partitionMs - (performance.now() - partitionedAt), signal);
  const feeds = await Promise.all(cluster.admins.map((admin, index) => {
    const expected = SIDES[0].some((server) => server === index) ? sides[1] : sides[0];
    return ChangeFeed.open(admin, expected.map(({ id }) => id));
  }));
  try {
    const { healedAtMs, firstPacketMs } = await heal(cluster);
    await until("All servers have all changes", ALL_EQUAL_MS_MAX, () => {
      const missing = feeds.map(({ missingCount }) => missingCount);
      if (missing.some((count) => count > 0)) throw new Error(`missing: ${missing.join(", ")}`);
      return true;
    });
    const lastMs = Math.max(...feeds.map((feed) => feed.lastMs));
    await assertBoth(cluster, sides);
    return { healedMs: lastMs - firstPacketMs, firstPacketAfterMs: firstPacketMs - healedAtMs };
  } finally {
    for (const feed of feeds) feed[Symbol.dispose]();
  }
}

function valueOf(id: string): string {
  return `new value of ${id}`;
}

function between({ lab }: NamespaceCluster): LinkRule[] {
  const address = (index: number) => lab.hosts[index].address;
  return SIDES[0].flatMap((a) =>
    SIDES[1].flatMap((b) => [{ from: address(a), to: address(b) }, { from: address(b), to: address(a) }])
  );
}

/** Heals the partition and waits for the first packet to cross it. */
async function heal(cluster: NamespaceCluster): Promise<{ healedAtMs: number; firstPacketMs: number }> {
  await cluster.lab.drop(between(cluster).map((rule) => ({ ...rule, countOnly: true })));
  const healedAtMs = performance.now();
  await until("A packet gets through", FIRST_PACKET_MS_MAX, async () => {
    return (await cluster.lab.dropped()).some((count) => count > 0);
  });
  return { healedAtMs, firstPacketMs: performance.now() };
}

async function changeAll(
  { admins }: NamespaceCluster,
  side: readonly number[],
  records: readonly SeededRecord[],
  change: (record: SeededRecord) => unknown,
): Promise<void> {
  let next = 0;
  const writer = async (index: number) => {
    const { url, token } = admins[side[index % side.length]];
    using connection = await HttpConnection.open({ url, token });
    while (next < records.length) {
      const record = records[next++];
      const { status, body } = await connection.request("PUT", `/api/templatevars/${record.id}`, change(record));
      if (status !== 200) throw new Error(`A write returned ${status}: ${body}`);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, index) => writer(index)));
}

/** @throws {Error} if a server lacks either side's change to a record */
async function assertBoth(
  { admins }: NamespaceCluster,
  sides: readonly [SeededRecord[], SeededRecord[]],
): Promise<void> {
  const [first, second] = sides.map((changed) => new Set(changed));
  for (const { url, token } of admins) {
    using connection = await HttpConnection.open({ url, token });
    for (const record of new Set(sides.flat())) {
      const { body } = await connection.request("GET", `/api/templatevars/${record.id}`);
      const { value, restricted } = JSON.parse(body);
      const isRight = (!first.has(record) || value === valueOf(record.id)) &&
        (!second.has(record) || restricted === true);
      if (!isRight) throw new Error(`${url} does not show what was changed: ${body}`);
    }
  }
}

async function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  const end = performance.now() + ms;
  while (performance.now() < end) {
    signal?.throwIfAborted();
    await new Promise((resolve) => setTimeout(resolve, Math.min(100, Math.max(0, end - performance.now()))));
  }
}
