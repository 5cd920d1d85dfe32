import type { Context } from "hono";
import { type SSEStreamingApi, streamSSE } from "hono/streaming";
import { principalOf } from "./session.ts";
import { Permission } from "../accounts/mod.ts";
import type { MemberStatus } from "../node/mod.ts";
import { ClusterSummaryFacts, sorted } from "./pages/cluster_info.tsx";
import { rowId, ServerRow } from "./parts/cluster_table.tsx";
import { spacesByServer } from "./cluster_summary.ts";
import { ClusterZones } from "./parts/cluster_zones.tsx";
import type { SignedIn, Site } from "./site.ts";

/** Open Cluster Info pages, all visitors together: a room of screens is 20. */
const EVENT_STREAMS_MAX = 100;

/** People read changes, they do not count them; `onStatus` alone would report 4 a second. */
const PUSH_INTERVAL_MS = 1_000;

/**
 * A quiet cluster is looked at so often: last contacts and round trips move without a word. It is also how soon a visitor who lost
 * the permission is shown out, and it keeps proxies, which give up on silence, from closing the stream.
 */
const REFRESH_INTERVAL_MS = 2_000;

/** All pages are shown what one of them was shown so shortly before, in ms. */
const LOOK_INTERVAL_MS = 250;

/** Pages are closed by people: a full house is not soon empty. */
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
  /** Answers `GET /cluster-info/events`. */
  open(c: Context<SignedIn>): Response | Promise<Response>;
  /** Ends all streams: a server that stops would wait for them for ever. */
  close(): void;
}

/** Builds the streams' registry. */
export function clusterEvents(site: Site): ClusterEvents {
  const streams = new Set<SSEStreamingApi>();
  const screen = new Screen(site);
  let closed = false;
  return {
    open(c) {
      if (closed || streams.size >= EVENT_STREAMS_MAX) {
        c.header("Retry-After", String(RETRY_AFTER_S));
        return c.text("Too many Cluster Info pages are open: close some, or reload this page to refresh it", 503);
      }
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
    // Without this the browser would connect again at once, and for ever, to be refused each time.
    if (!stream.aborted) await stream.writeSSE({ event: "end", data: "" });
  } finally {
    signal.stop();
  }
}

/** What pages show. */
interface Shown {
  /** By id, in order; one that tells the same stays the same object. */
  readonly rows: ReadonlyMap<string, Row>;
  readonly picture: string;
  readonly summary: string;
}

/** Rows are compared by what they tell, not by their HTML: "3 s ago" grows old in the browser by itself. */
interface Row {
  readonly facts: string;
  readonly html: string;
}

/** Looks at the cluster for all open pages together, and renders only what changed. */
class Screen {
  #shown: Shown | undefined;
  #lookedMs = -Infinity;

  constructor(private readonly site: Site) {}

  latest(): Shown {
    const { node, clock, peerViews } = this.site;
    if (this.#shown !== undefined && clock.monotonicMs() - this.#lookedMs < LOOK_INTERVAL_MS) return this.#shown;
    this.#lookedMs = clock.monotonicMs();
    const status = node.status();
    this.#shown = {
      rows: new Map(sorted(status).map((member) => [rowId(member), this.#rowOf(member, status.recordCount)])),
      picture: String(
        <ClusterZones members={status.members} views={peerViews.latest()} spaces={spacesByServer(node)} />,
      ),
      // Its times grow old in the browser, too: it is compared as at no time.
      summary: String(<ClusterSummaryFacts status={status} nowMs={0} />),
    };
    return this.#shown;
  }

  #rowOf(member: MemberStatus, recordCount: number): Row {
    const facts = JSON.stringify(member.self ? [member, recordCount] : member);
    const known = this.#shown?.rows.get(rowId(member));
    if (known?.facts === facts) return known;
    const nowMs = this.site.clock.wallMs();
    return { facts, html: String(<ServerRow member={member} recordCount={recordCount} nowMs={nowMs} />) };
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

/** Wakes its one waiter when the status changed, `PUSH_INTERVAL_MS` after the last time at the earliest, or for the next regular look. */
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
