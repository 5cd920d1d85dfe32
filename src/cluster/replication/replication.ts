import {
  type Channel,
  DIGESTS_MAX,
  type Member,
  type Membership,
  type NodeId,
  type Status,
} from "../membership/mod.ts";
import type { RecordKind, Write } from "../records/mod.ts";
import { Commits, type Job } from "./commits.ts";
import { Comparisons } from "./comparisons.ts";
import { Copies } from "./copies.ts";
import { type Delivered, Delivery } from "./delivery.ts";
import type { Digest } from "./digest_index.ts";
import type { DiskHealth, MessageProgress, ReplicationEnv, StoredRow, WriteOptions } from "./effect.ts";
import { type JoinCheck, Joining } from "./joining.ts";
import { LocalWrite } from "./local_write.ts";
import type { ReplicationMessage, TurnMessage } from "./message.ts";
import { Peers } from "./peers.ts";
import { Pusher } from "./pusher.ts";
import type { RecordKey, RecordTable } from "./record_table.ts";
import { SignInSessionPurger } from "./sign_in_session_purger.ts";
import { StaleRecords } from "./stale_records.ts";
import { SyncWatch } from "./sync_watch.ts";

/** Maximum records per delivery, so that it fits in one commit with up to four rows of history for each. */
const DELIVERED_MAX = 100;
/** Time without a commit after which a differing digest is no longer attributed to pushes in flight. */
const QUIET_MS = 250;

/** Options of {@link Replication}. */
export interface ReplicationOptions {
  readonly nodeId: NodeId;
  /** Maximum plaintext bytes per packet. */
  readonly packetBytesMax: number;
  /** The stored records. Replication takes ownership of the table. */
  readonly table: RecordTable;
  readonly clusterId: string | undefined;
  readonly isJoining: boolean;
  readonly checkJoin?: JoinCheck;
}

/** The state machine that commits writes locally and replicates them. */
export class Replication {
  readonly table: RecordTable;
  readonly joining: Joining;
  readonly peers: Peers;
  readonly commits: Commits;
  readonly syncs = new SyncWatch();
  readonly stale = new StaleRecords();
  readonly #comparisons: Comparisons;
  readonly #copies: Copies;
  readonly #pusher: Pusher;
  readonly #purger: SignInSessionPurger;
  #changedMs = -Infinity;
  /** Set after a start or disk recovery, when no push will deliver the missed records. */
  #isBehind = true;
  #isStopping = false;
  #disk: DiskHealth = "healthy";

  constructor(
    private readonly env: ReplicationEnv,
    private readonly membership: Membership,
    private readonly options: ReplicationOptions,
  ) {
    const { nodeId, packetBytesMax, table } = options;
    this.table = table;
    // An older server would run restricted spaces with an open network, so it must never receive their records.
    const admit = () => membership.requireCapability(table.hasRestrictions ? "egress" : undefined);
    admit();
    this.peers = new Peers(nodeId, env, membership);
    this.commits = new Commits(env, table, admit);
    this.joining = new Joining(env, membership, this.peers, this.commits, options, options.checkJoin);
    this.#copies = new Copies(env);
    this.#pusher = new Pusher(env, table, this.peers, this.#copies, packetBytesMax);
    this.#purger = new SignInSessionPurger(env, table, this.peers, this.commits);
    this.#comparisons = new Comparisons(env, table, this.peers, (partner) => this.#syncCompleted(partner));
  }

  start(): void {
    this.joining.start();
    this.#purger.purge();
  }

  /** Rejects further writes and messages, and completes the writes that wait for replicas. */
  stop(): void {
    this.#isStopping = true;
    this.#copies.completeAll();
  }

  /** Starts pending commits and pushes. Must be called after each event. */
  flush(): void {
    this.commits.flush();
    this.#pusher.flush({ isStopping: this.#isStopping });
  }

  /** Queues a local write. `newClusterId` is set only by first-run setup. */
  write(
    { token, writes, options, newClusterId }: {
      readonly token: number;
      readonly writes: readonly Write[];
      readonly options: WriteOptions;
      readonly newClusterId?: string;
    },
  ): void {
    const reject = (reason: string) =>
      this.env.emit({ kind: "written", token, outcome: { kind: "unavailable", reason } });
    if (this.#isStopping) return reject("The server is stopping");
    if (newClusterId === undefined && this.peers.clusterId === undefined) return reject("The server is not set up");
    if (newClusterId !== undefined) {
      if (this.joining.isJoining) return reject("The server is joining its cluster");
      if (this.peers.clusterId !== undefined) return reject("The server is already set up");
    }
    const extraRows: StoredRow[] = newClusterId === undefined
      ? []
      : [{ table: "cluster", clusterId: newClusterId, isJoining: false }];
    const write = new LocalWrite(this.env, this.options.nodeId, writes, extraRows, (result) => {
      if (result.kind === "refused") return this.env.emit({ kind: "written", token, outcome: result.outcome });
      if (newClusterId !== undefined) this.joining.setUp(newClusterId);
      const outcome = {
        kind: "committed",
        copies: 1,
        members: this.peers.replicaCount,
        version: result.version,
      } as const;
      this.#copies.stored(token, outcome, options, this.peers.live.length + 1);
      this.#pusher.push(result.keys, token);
    });
    if (this.commits.isStalled) return write.stalled({ isInFlight: false });
    if (!this.commits.add(write)) reject("Too many writes are pending: try again soon");
  }

  /** Handles a message of the member `from`. */
  receive(from: NodeId, message: ReplicationMessage, channel: Channel): void {
    if (this.#isStopping) return;
    switch (message.kind) {
      case "push_ack":
        return this.#pusher.acked(from, message.sequence);
      case "push_nack":
        return this.#pusher.rejected(from, message.sequence);
      case "push":
        if (message.clusterId !== this.peers.clusterId || this.membership.isExcluded(from)) return;
        return this.#deliver(from, message.records, (delivered) => {
          this.peers.send(from, channel, { kind: delivered ? "push_ack" : "push_nack", sequence: message.sequence });
          if (delivered) this.#pusher.forward(delivered.changed, from);
        });
      case "records":
        if (!this.peers.isSameCluster(from)) return;
        this.#comparisons.progressed(from, "received");
        return this.#deliver(from, message.records, (delivered) => {
          if (delivered === undefined) return;
          this.#comparisons.sendBack(from, delivered.merged);
          // Peers that were in sync with this server lack these records too.
          const synced = this.joining.isJoining ? [] : this.syncs.recentlySynced(this.env.now.monotonicMs);
          this.#pusher.pushTo(synced.filter((id) => id !== from), delivered.changed);
        });
      case "compare":
      case "records_end":
        if (this.peers.isSameCluster(from)) this.commits.add(new Turn(from, message, this.#comparisons));
        return;
    }
  }

  /** Handles a member's status, and starts a comparison if its digests differ. */
  statusReceived(id: NodeId, status: Status): void {
    const member = this.membership.members.get(id);
    if (member !== undefined) this.joining.observeMember(member);
    if (!this.peers.isSameCluster(id) || this.#isStopping) return;
    const differing = this.#differing(status), kinds = [...differing.keys()];
    const nowMs = this.env.now.monotonicMs;
    const difference = [...differing.values()].join();
    if (this.syncs.statusReceived(id, status, { difference, nowMs })) this.env.emit({ kind: "status" });
    if (kinds.length === 0) return this.#syncCompleted(id);
    const { isJoining } = this.joining;
    if (status.diskRefuses || this.commits.isFailing || this.peers.isJoining(id)) return;
    if (!this.#comparisons.canBegin(id)) return;
    const isQuiet = this.commits.isIdle && this.#pusher.isIdle(id) && nowMs - this.#changedMs >= QUIET_MS;
    // Both sides detect the difference. The lower ID initiates, and the other side only after a delay.
    const isOurTurn = isJoining || ((isQuiet || this.#isBehind) && this.options.nodeId < id);
    if (!this.syncs.isDue(id, { isOurTurn, isBehind: this.#isBehind, nowMs })) return;
    // The member may be reachable by UDP only. If a stream opens, its ack leads back here.
    if (!this.membership.contact(id).hasStream) return this.membership.ping(id, "stream");
    this.syncs.backOff(id, nowMs);
    const day = Math.max(this.#purger.fromDay, status.sessionsFrom);
    const from = (recordKind: RecordKind) => recordKind === "session" ? this.#purger.firstId(day) : "";
    this.#comparisons.begin(id, kinds.map((recordKind) => ({ recordKind, from: from(recordKind) })));
  }

  /** Handles a completed sync with `partner`. */
  #syncCompleted(partner: NodeId): void {
    this.#isBehind = false;
    this.joining.syncCompleted(partner);
    this.#clearStale(partner);
  }

  /**
   * Clears stale IDs after a sync with `partner`, or when no peer is left to sync with. A version that only an
   * unreachable server holds is then treated like any other write behind a partition.
   */
  #clearStale(partner?: NodeId): void {
    if (this.#disk !== "healthy" || this.commits.isFailing) return;
    this.stale.clear((sender) =>
      partner === undefined ? this.peers.live.length === 0 : sender === partner || !this.peers.isReachable(sender)
    );
  }

  /** Handles a change in the health of the local disk. */
  diskChanged(health: DiskHealth): void {
    this.#disk = health;
    this.commits.setStalled(health === "stalled");
    if (health !== "healthy") return;
    this.commits.resume();
    this.syncs.resetBackoff();
    this.#isBehind = true;
    this.#clearStale();
  }

  /** The replication fields of this server's status. */
  get status(): Pick<Status, "digests" | "recordCount" | "sessionsFrom"> {
    const digests = this.table.sharedKinds.slice(0, DIGESTS_MAX)
      .map((recordKind) => ({ recordKind, digest: this.#digest(recordKind, this.#purger.fromDay) }));
    return { digests, recordCount: this.table.size, sessionsFrom: this.#purger.fromDay };
  }

  /** Progress of the initial sync: the local record count, and the highest count that a peer has reported. */
  get progress(): { received: number; expected?: number } {
    const received = this.table.size;
    const reported = this.peers.live.flatMap((id) => this.syncs.get(id)?.records ?? []);
    return reported.length === 0 ? { received } : { received, expected: Math.max(received, ...reported) };
  }

  /** Handles the end of the commit in flight. `reason` is set if it failed. */
  committed(reason: string | undefined): void {
    this.#changedMs = this.env.now.monotonicMs;
    if (reason === undefined) this.commits.committed();
    else this.commits.failed(reason);
  }

  /** Handles a change of a live member's state or metadata. */
  memberChanged(member: Member): void {
    if (!this.#isStopping) this.joining.observeMember(member);
  }

  /** Ends replication with a member that is down or no longer listed. */
  memberGone(id: NodeId): void {
    this.#pusher.forget(id);
    this.#comparisons.abandon(id);
    this.syncs.forget(id);
    this.#clearStale();
  }

  /** Notes that part of a large message has been received from or sent to a member. */
  progressed(id: NodeId, { direction, isPush }: MessageProgress): void {
    if (!isPush) this.#comparisons.progressed(id, direction);
    this.syncs.progressed(this.env.now.monotonicMs);
  }

  /**
   * Starts over with a member whose silent stream is being replaced. Its pushes are repeated, unless that has already
   * failed, because they would block the new stream too.
   */
  redialed(id: NodeId, { isRecurring }: { isRecurring: boolean }): void {
    this.#comparisons.abandon(id);
    this.syncs.resetBackoff(id);
    if (!isRecurring) this.#pusher.repeat(id);
  }

  /** Handles the loss of the last stream to a member. */
  disconnected(id: NodeId): void {
    this.#comparisons.abandon(id);
  }

  /** Handles a timer. Returns false if it belongs to another module. */
  timer(kind: string, id: string): boolean {
    switch (kind) {
      case "push":
        this.#pusher.overdue(id);
        return true;
      case "copies":
        this.#copies.complete(Number(id));
        return true;
      case "comparison":
        this.#comparisons.timedOut(id);
        return true;
      case "fetch_lease":
        this.#comparisons.lease.release();
        return true;
      case "commit":
        this.commits.resume();
        this.#clearStale();
        return true;
      case "sessions":
        this.#purger.purge();
        return true;
      case "join":
        this.joining.checkPeers();
        return true;
      default:
        return false;
    }
  }

  /** Stores received records in batches. Calls `ended` once, with undefined if any batch failed. */
  #deliver(
    from: NodeId,
    records: readonly Uint8Array[],
    ended: (delivered: Omit<Delivered, "repaired"> | undefined) => void,
  ): void {
    const parts = Math.max(1, Math.ceil(records.length / DELIVERED_MAX));
    let left = parts, isComplete = true;
    const changed: RecordKey[] = [], merged: RecordKey[] = [];
    for (let part = 0; part < parts; part++) {
      const batch = records.slice(part * DELIVERED_MAX, (part + 1) * DELIVERED_MAX);
      const delivery: Delivery = new Delivery(this.env, from, batch, {
        nodeId: this.options.nodeId,
        isPurged: ({ kind, id }) => kind === "session" && id < this.#purger.firstId(),
        ended: (delivered) => {
          if (delivered === undefined) {
            isComplete = false;
            this.stale.add(from, delivery.newerThan(this.table));
            this.#comparisons.abandon(from);
          }
          this.#pusher.pushTo(this.peers.live, delivered?.repaired ?? []);
          changed.push(...delivered?.changed ?? []);
          merged.push(...delivered?.merged ?? []);
          if (--left === 0) ended(isComplete ? { changed, merged } : undefined);
        },
      });
      if (!this.commits.add(delivery)) delivery.stalled();
    }
  }

  /** Returns the kinds whose digests differ from a peer's, each with both digests. */
  #differing(status: Status): Map<RecordKind, string> {
    const digests = new Map(status.digests.map(({ recordKind, digest }) => [recordKind, digest]));
    const differing = new Map<RecordKind, string>();
    for (const recordKind of new Set([...this.table.sharedKinds, ...digests.keys()])) {
      // The peer's digest covers sessions that were purged here, so only the peer can detect a difference.
      if (recordKind === "session" && status.sessionsFrom < this.#purger.fromDay) continue;
      const theirs = digests.get(recordKind) ?? EMPTY_DIGEST, ours = this.#digest(recordKind, status.sessionsFrom);
      if (theirs !== ours) differing.set(recordKind, theirs + ours);
    }
    return differing;
  }

  /** Computes the digest of a kind. For sessions, it starts at the day `sessionsFrom`. */
  #digest(recordKind: RecordKind, sessionsFrom: number): string {
    const from = recordKind === "session" ? this.#purger.firstId(sessionsFrom) : "";
    return formatDigest(this.table.index(recordKind).digest(from));
  }
}

/** A job that handles a peer's turn once the records sent before it are durable. */
class Turn implements Job {
  constructor(
    private readonly from: NodeId,
    private readonly message: TurnMessage,
    private readonly comparisons: Comparisons,
  ) {}

  apply(): void {}

  stored(): void {
    this.comparisons.receive(this.from, this.message);
  }

  failed(): void {
    this.comparisons.abandon(this.from);
  }
}

function formatDigest({ high, low }: Digest): string {
  return high.toString(16).padStart(8, "0") + low.toString(16).padStart(8, "0");
}

const EMPTY_DIGEST = "0".repeat(16);
