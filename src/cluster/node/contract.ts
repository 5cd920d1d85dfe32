import type {
  BootId,
  MemberStatus,
  NodeId,
  PeerView,
  Readiness,
  RecordChange,
  WriteOptions,
  WriteOutcome,
} from "../core/mod.ts";
import type { RecordKind, RecordState, RecordView, Write } from "../records/mod.ts";
import type { ClusterProblem } from "./cluster_problems.ts";
import type { HistoryTable } from "./history_table.ts";
import type { StoreState } from "./store_watch.ts";

/** This server and the cluster as it sees it. */
export interface NodeStatus {
  readonly nodeId: NodeId;
  readonly bootId: BootId;
  /** Cluster mode is on. */
  readonly clustered: boolean;
  /** The cluster's ID, or undefined while the server is empty. */
  readonly clusterId: string | undefined;
  readonly readiness: Readiness;
  /** In order of address, then id. */
  readonly members: readonly MemberStatus[];
  /** Everything that an operator should fix, errors first. The cluster is healthy only while this is empty. */
  readonly problems: readonly ClusterProblem[];
  /** Records and tombstones held. */
  readonly recordCount: number;
  /** Whether this server's disk accepts writes. */
  readonly store: StoreState;
  /** Rows of the database that could not be read at the start of this process. */
  readonly damagedRows: number;
}

/**
 * The application's interface to the replicated records and the cluster. Reads are synchronous and served from memory.
 */
export interface Node {
  /** The past versions that this server has kept. */
  readonly history: HistoryTable;
  /** Returns a record, or undefined if it is missing or deleted. */
  get(kind: RecordKind, id: string): RecordView | undefined;
  /** Returns a record or its tombstone with all timestamps. Unlike {@link get}, it decodes the record on each call. */
  state(kind: RecordKind, id: string): RecordState | undefined;
  /** Lists the records of a kind in ID order. */
  list(kind: RecordKind): RecordView[];
  /** Lists the IDs of a kind, including tombstones. Unlike {@link list}, it decodes nothing. */
  ids(kind: RecordKind): string[];
  /** Checks whether this server has the record or its tombstone. */
  isKnown(kind: RecordKind, id: string): boolean;
  count(kind: RecordKind): number;
  /**
   * Finds the record that owns a unique name. `within` is the scope: a space's owner, or a variable's zone ("" for
   * none). Without it, all scopes are searched.
   */
  findByName(kind: RecordKind, field: string, name: string, within?: string): RecordView | undefined;
  /** Checks whether the record lost a unique name to one that was created concurrently. */
  inConflict(kind: RecordKind, id: string): boolean;
  /**
   * Checks whether a newer version of the record was received but could not be stored, because the disk is full or hangs.
   * Without `id`, checks the whole kind. Access must not be granted on the basis of a stale record.
   */
  isStale(kind: RecordKind, id?: string): boolean;
  /** Lists the sorted IDs of the records that are in conflict. */
  conflicts(kind: RecordKind): string[];
  /** Commits `writes` atomically. They are readable as soon as the promise resolves. Never rejects. */
  write(writes: readonly Write[], options?: WriteOptions): Promise<WriteOutcome>;
  /** Creates the cluster ID and commits `writes` with it. Returns `unavailable` unless the server is empty. */
  setUp(writes: readonly Write[]): Promise<WriteOutcome>;
  /** Subscribes to committed changes, and returns a function that unsubscribes. Listeners must not throw. */
  onChange(listener: (change: RecordChange) => void): () => void;
  /** Subscribes to status changes, throttled to four per second. */
  onStatus(listener: () => void): () => void;
  status(): NodeStatus;
  /**
   * Collects the peer views of all live members that respond in time, including this server's. Also tests their TCP
   * ports, for up to 3 s, so that {@link status} then shows a blocked one.
   */
  peerViews(): Promise<ReadonlyMap<NodeId, readonly PeerView[]>>;
  /** Returns the Unix milliseconds that most servers agree on, for expiry decisions that several servers make. */
  agreedWallMs(): number;
  /**
   * Checks that a peer confirms the local clock, or that there are no peers. Nothing expires by an unconfirmed clock.
   */
  isClockConfirmed(): boolean;
}

export type {
  MemberServices,
  MemberSettings,
  MemberStatus,
  NodeMetadata,
  PeerAttempt,
  Readiness,
  RecordChange,
  WriteOptions,
  WriteOutcome,
} from "../core/mod.ts";
export type { StoreState } from "./store_watch.ts";
export type { Value, Write } from "../records/mod.ts";
