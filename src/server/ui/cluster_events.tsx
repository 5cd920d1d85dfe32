import type { Context } from "hono";
import { type SSEStreamingApi, streamSSE } from "hono/streaming";
import { principalOf } from "./session.ts";
import { Permission } from "../../model/accounts/mod.ts";
import type { MemberStatus } from "../../cluster/node/mod.ts";
import { isCordoned } from "../../model/spaces/mod.ts";
import { ClusterSummaryFacts, sorted } from "./pages/cluster_info.tsx";
import { rowId, ServerRow } from "./parts/cluster_table.tsx";
import { spacesByServer } from "./cluster_summary.ts";
import { ClusterZones } from "./parts/cluster_zones.tsx";
import type { SignedIn, Site } from "./site.ts";

/** Maximum open Cluster Info pages per server. */
const EVENT_STREAMS_MAX = 100;

/** Throttles updates, which `onStatus` reports up to four times a second. */
const PUSH_INTERVAL_MS = 1_000;

/** Refresh interval without status events. Also bounds the delay of permission checks and serves as a keep-alive. */
const REFRESH_INTERVAL_MS = 2_000;

/** How long a rendered snapshot is shared between streams. */
const SNAPSHOT_TTL_MS = 250;

/** Retry delay once the stream limit is reached. */
const RETRY_AFTER_S = 15;

/** A page whose stream broke waits this long before it connects again. */
const RECONNECT_AFTER_MS = 2_000;

/** What changed since the last event; absent parts did not. HTML is rendered by the page's own components. */
interface ClusterUpdate {
  /** The server's clock, milliseconds since the Unix epoch. */
  readonly wallMs: number;
  /** Ids of all rows, in order. */
  readonly order: readonly string[];
  /** HTML of changed rows by id. */
  readonly rows: Readonly<Record<string, string>>;
  readonly picture?: string;
  readonly summary?: string;
}

/** The event streams of all open Cluster Info pages. */
export interface ClusterEvents {
  /** Handles `GET /cluster-info/events`. */
  open(c: Context<SignedIn>): Response | Promise<Response>;
  /** Closes all streams, which would otherwise block shutdown. */
  close(): void;
}

/** Builds the streams' registry. */
export function clusterEvents(site: Site): ClusterEvents {
  const streams = new Set<SSEStreamingApi>();
  const forManagers = new Screen(site, { canManage: true }), forViewers = new Screen(site, { canManage: false });
  let closed = false;
  return {
    open(c) {
      if (closed || streams.size >= EVENT_STREAMS_MAX) {
        c.header("Retry-After", String(RETRY_AFTER_S));
        return c.text("Too many Cluster Info pages are open: close some, or reload this page to refresh it", 503);
      }
      const screen = c.var.principal.can(Permission.ManageSpaces) ? forManagers : forViewers;
      return streamSSE(c, async (stream) => {
        streams.add(stream);
        stream.onAbort(() => void streams.delete(stream));
        try {
          await push(c, { site, screen, stream });
        } finally {
          streams.delete(stream);
        }
      });
    },
    close() {
      closed = true;
      for (const stream of streams) stream.abort();
      streams.clear();
    },
  };
}

/** Sends updates until the page is closed or its visitor loses the permission. */
async function push(
  c: Context<SignedIn>,
  { site, screen, stream }: { site: Site; screen: Screen; stream: SSEStreamingApi },
): Promise<void> {
  const signal = changeSignal(site);
  stream.onAbort(signal.stop);
  try {
    let shown: Shown | undefined;
    await stream.write(`retry: ${RECONNECT_AFTER_MS}\n\n`);
    while (!stream.aborted && !stream.closed && principalOf(c, site)?.can(Permission.ViewClusterInfo) === true) {
      const next = screen.latest();
      const update: ClusterUpdate = { wallMs: site.clock.wallMs(), ...difference(shown, next) };
      await stream.writeSSE({ event: "cluster", data: JSON.stringify(update) });
      shown = next;
      await signal.next();
    }
    // Stops the browser from reconnecting indefinitely.
    if (!stream.aborted) await stream.writeSSE({ event: "end", data: "" });
  } finally {
    signal.stop();
  }
}

/** A rendered snapshot of the page. */
interface Shown {
  /** Ordered rows by ID. Unchanged rows keep their identity. */
  readonly rows: ReadonlyMap<string, Row>;
  readonly picture: string;
  readonly summary: string;
}

/** A rendered row. Compared by data rather than HTML, because the browser updates relative times. */
interface Row {
  readonly facts: string;
  readonly html: string;
}

/** Renders snapshots for all open pages, reusing unchanged rows. */
class Screen {
  #shown: Shown | undefined;
  #renderedMs = -Infinity;

  constructor(private readonly site: Site, private readonly audience: { readonly canManage: boolean }) {}

  latest(): Shown {
    const { node, clock, peerViews } = this.site;
    if (this.#shown !== undefined && clock.monotonicMs() - this.#renderedMs < SNAPSHOT_TTL_MS) return this.#shown;
    this.#renderedMs = clock.monotonicMs();
    const status = node.status();
    const spaces = spacesByServer(node);
    this.#shown = {
      rows: new Map(sorted(status).map((member) => [rowId(member), this.#rowOf(member, status.recordCount, spaces)])),
      picture: String(
        <ClusterZones members={status.members} views={peerViews.latest()} spaces={spaces} />,
      ),
      summary: String(<ClusterSummaryFacts status={status} />),
    };
    return this.#shown;
  }

  #rowOf(member: MemberStatus, recordCount: number, spaces: ReadonlyMap<unknown, number>): Row {
    const cordoned = new Set(isCordoned(this.site.node, member.id) ? [member.id] : []);
    const facts = JSON.stringify([member, spaces.get(member.id), cordoned.size, member.self && recordCount]);
    const known = this.#shown?.rows.get(rowId(member));
    if (known?.facts === facts) return known;
    const nowMs = this.site.clock.wallMs();
    return {
      facts,
      html: String(<ServerRow {...{ member, recordCount, spaces, cordoned, nowMs }} {...this.audience} />),
    };
  }
}

function difference(shown: Shown | undefined, next: Shown): Omit<ClusterUpdate, "wallMs"> {
  const changed = [...next.rows].filter(([id, row]) => shown?.rows.get(id) !== row);
  return {
    order: [...next.rows.keys()],
    rows: Object.fromEntries(changed.map(([id, { html }]) => [id, html])),
    ...(shown?.picture === next.picture ? {} : { picture: next.picture }),
    ...(shown?.summary === next.summary ? {} : { summary: next.summary }),
  };
}

/** Wakes a single waiter on a throttled status change or at the next refresh. */
function changeSignal(site: Site): { next(): Promise<void>; stop(): void } {
  let stopped = false;
  let changed = false;
  let wake = () => {};
  const unsubscribe = site.node.onStatus(() => {
    changed = true;
    wake();
  });
  const pause = (delayMs: number, endsEarly: () => boolean) =>
    new Promise<void>((resolve) => {
      if (stopped || endsEarly()) return resolve();
      const finish = () => {
        cancel();
        wake = () => {};
        resolve();
      };
      const cancel = site.clock.after(delayMs, finish);
      wake = () => (stopped || endsEarly()) && finish();
    });
  return {
    async next() {
      await pause(PUSH_INTERVAL_MS, () => false);
      await pause(REFRESH_INTERVAL_MS - PUSH_INTERVAL_MS, () => changed);
      changed = false;
    },
    stop() {
      if (stopped) return;
      stopped = true;
      unsubscribe();
      wake();
    },
  };
}
