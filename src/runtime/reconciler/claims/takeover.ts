import { type Clock, type Logger, pause } from "../../../base/mod.ts";
import { isGone, type MemberStatus } from "../../../cluster/node/mod.ts";
import { isCordoned, schedulerFor, shortHash, spaceOf } from "../../../model/spaces/mod.ts";
import { type Claim, later, type SharedDriver, type VersionedClaim } from "./claim.ts";
import type { Claims, ClaimsDeps } from "./claims.ts";

const HEARTBEAT_INTERVAL_MS = 5_000;
/** A server that gossip reports as gone is dead once its heartbeat has not changed for this long. */
const HEARTBEAT_TIMEOUT_MS = 25_000;
/** After this long, any server of the zone takes what the preferred successor has left. */
const SUCCESSOR_TIMEOUT_MS = HEARTBEAT_TIMEOUT_MS + 20_000;
/** Interval between listings of all claims, which catch interrupted takeovers and removed servers. */
const SCAN_INTERVAL_MS = 5 * 60_000;

/** Dependencies of {@link Takeover}. */
export interface TakeoverDeps extends ClaimsDeps {
  readonly claims: Claims;
  readonly clock: Clock;
  readonly log: Logger;
  /** Queues a space for reconciliation. */
  readonly enqueue: (spaceId: string) => void;
}

/** The heartbeat of a server that gossip cannot reach. */
interface Silence {
  readonly version: string | undefined;
  readonly sinceMs: number;
  /** The last scan left none of its spaces behind. */
  isResolved: boolean;
}

/** A space of a dead server. Without a version, it has no claim yet. */
interface Orphan {
  readonly spaceId: string;
  readonly version?: string;
  readonly claim: Claim;
}

/**
 * Takes over the spaces that dead servers of this zone have on one scheduler. Gossip alone cannot tell a dead server
 * from a partitioned one, so each server also keeps a heartbeat at the scheduler. No clocks are compared.
 */
export class Takeover {
  readonly #driver: SharedDriver;
  readonly #deps: TakeoverDeps;
  readonly #closed = new AbortController();
  #silences = new Map<string, Silence>();
  /** The servers that held claims of this zone at the last scan, including those that are no longer members. */
  #owners: ReadonlySet<string> = new Set();
  #nextScanMs = 0;

  constructor(driver: SharedDriver, deps: TakeoverDeps) {
    this.#driver = driver;
    this.#deps = deps;
  }

  start(): void {
    void this.#repeat(() => this.#heartbeat()); // Separate, so that a long takeover does not silence this server.
    void this.#repeat(() => this.#check());
  }

  close(): void {
    this.#closed.abort();
  }

  async #repeat(task: () => Promise<void>): Promise<void> {
    const { clock, log, drivers } = this.#deps;
    const { signal } = this.#closed;
    let isFailing = false;
    while (!signal.aborted) {
      const isAvailable = drivers.available.includes(this.#driver);
      const error = isAvailable ? await task().then(() => undefined, String) : undefined;
      if (error !== undefined && !isFailing) {
        log.warn("Cannot maintain scheduler claims", { driver: this.#driver.name, error });
      }
      isFailing = error !== undefined;
      if (isFailing || !isAvailable) {
        // The outage may have silenced the others as well, and they may have taken over from this server.
        this.#silences.clear();
        this.#nextScanMs = 0;
      }
      await pause(clock, HEARTBEAT_INTERVAL_MS, signal);
    }
  }

  async #heartbeat(): Promise<void> {
    const key = heartbeatKey(this.#deps.nodeId);
    const last = await this.#driver.claims.read(key);
    await this.#driver.claims.swap(key, last?.version, String((Number(last?.value) || 0) + 1));
  }

  async #check(): Promise<void> {
    const { node, nodeId, zone, clock } = this.#deps;
    const { members } = node.status();
    const suspects = new Set([
      ...this.#owners,
      ...members.filter(({ metadata }) => metadata?.zone === zone).map(({ id }) => id),
    ]);
    for (const id of [nodeId, ...members.filter((member) => !isGone(member)).map(({ id }) => id)]) suspects.delete(id);
    const silences = new Map<string, Silence>();
    for (const id of suspects) {
      const version = (await this.#driver.claims.read(heartbeatKey(id)))?.version;
      const known = this.#silences.get(id);
      silences.set(
        id,
        known && known.version === version ? known : { version, sinceMs: clock.monotonicMs(), isResolved: false },
      );
    }
    this.#silences = silences;
    const nowMs = clock.monotonicMs();
    const dead = new Map([...silences].filter(([, { sinceMs }]) => nowMs - sinceMs >= HEARTBEAT_TIMEOUT_MS));
    if (nowMs >= this.#nextScanMs || [...dead.values()].some(({ isResolved }) => !isResolved)) {
      await this.#scan(dead, members);
    }
  }

  async #scan(dead: ReadonlyMap<string, Silence>, members: readonly MemberStatus[]): Promise<void> {
    const { nodeId, zone, claims, clock, log, enqueue } = this.#deps;
    const all = await claims.refresh(this.#driver);
    this.#nextScanMs = clock.monotonicMs() + SCAN_INTERVAL_MS;
    this.#owners = new Set(all.filter(({ claim }) => claim.zone === zone).map(({ claim }) => claim.server));
    this.#enqueueOutOfStep(all);
    if (dead.size === 0) return;
    for (const silence of dead.values()) silence.isResolved = true;
    const peers = members.filter((member) =>
      !isGone(member) && member.metadata?.zone === zone &&
      member.metadata.services?.drivers?.includes(this.#driver.name)
    ).map(({ id }) => id);
    // A cordoned server steps in only if no other one does.
    const open = peers.filter((id) => !isCordoned(this.#deps.node, id)), candidates = open.length > 0 ? open : peers;
    for (const orphan of [...this.#claimedOrphans(all, dead), ...this.#unclaimedOrphans(all, dead)]) {
      if (this.#closed.signal.aborted) return;
      const { spaceId, claim: { server } } = orphan;
      const silence = dead.get(server)!;
      const isOurs = successorOf(spaceId, candidates) === nodeId ||
        clock.monotonicMs() - silence.sinceMs >= SUCCESSOR_TIMEOUT_MS;
      if (isOurs && await claims.seize(this.#driver, orphan)) {
        log.info("Took over a space from an unreachable server", { space: spaceId, server });
        enqueue(spaceId);
      } else {
        silence.isResolved = false;
      }
    }
  }

  /** Queues the spaces on which the ledger and the scheduler disagree, such as after a crash or an outage. */
  #enqueueOutOfStep(all: readonly VersionedClaim[]): void {
    const { node, nodeId, ledger, enqueue } = this.#deps;
    const unclaimed = new Set(
      ledger.list().filter(({ engine }) => engine === this.#driver.name).map(({ space_id }) => space_id),
    );
    for (const { spaceId, claim } of all.filter(({ claim }) => claim.server === nodeId)) {
      const isRecorded = unclaimed.delete(spaceId);
      const isElsewhere = (node.get("space", spaceId)?.fields.node_id ?? nodeId) !== nodeId;
      if (claim.is_importing || isRecorded !== (claim.entry !== undefined) || isElsewhere !== claim.is_moved) {
        enqueue(spaceId);
      }
    }
    for (const spaceId of unclaimed) enqueue(spaceId);
  }

  #claimedOrphans(all: readonly VersionedClaim[], dead: ReadonlyMap<string, Silence>): Orphan[] {
    const { node, zone } = this.#deps;
    const known = new Set(node.ids("space"));
    return all.filter(({ spaceId, claim }) => dead.has(claim.server) && claim.zone === zone && known.has(spaceId)).map(
      (orphan) => {
        // The dead server may have made itself the host without noting that in the claim.
        const record = node.get("space", orphan.spaceId);
        const assignedAt = record?.fields.node_id === orphan.claim.server ? record.timestampOf("node_id") : "";
        return { ...orphan, claim: { ...orphan.claim, assigned_at: later(orphan.claim.assigned_at, assignedAt) } };
      },
    );
  }

  /** Finds spaces that were waiting for their first start, and that their host would have run on this scheduler. */
  #unclaimedOrphans(
    all: readonly VersionedClaim[],
    dead: ReadonlyMap<string, Silence>,
  ): Orphan[] {
    const { node, zone } = this.#deps;
    const claimed = new Set(all.map(({ spaceId }) => spaceId));
    return node.list("space").filter(({ id }) => !claimed.has(id)).flatMap((record) => {
      const { node_id: server, template_id, state } = spaceOf(node, record);
      if (!dead.has(server) || state?.has_started || state?.engine) return [];
      const platform = String(node.get("template", template_id)?.fields.platform);
      if (schedulerFor(node, server, platform) !== this.#driver.name) return [];
      return {
        spaceId: record.id,
        claim: { server, zone, assigned_at: record.timestampOf("node_id"), desired_at: "" },
      };
    });
  }
}

function heartbeatKey(serverId: string): string {
  return `server-${serverId}`;
}

/** Rendezvous hashing spreads a dead server's spaces over the others without coordination. */
function successorOf(spaceId: string, serverIds: readonly string[]): string | undefined {
  return serverIds.toSorted((a, b) => shortHash([spaceId, a]) < shortHash([spaceId, b]) ? -1 : 1)[0];
}
