import type {
  BootId,
  MemberStatus,
  NodeId,
  PeerView,
  Readiness,
  RecordChange,
  WriteOptions,
  WriteOutcome,
} from "../cluster/mod.ts";
import type { RecordKind, RecordView, Write } from "../records/mod.ts";
import type { StoreState } from "./store_watch.ts";

/** This server and the cluster as it sees it. */
export interface NodeStatus {
  readonly nodeId: NodeId;
  readonly bootId: BootId;
  /** Cluster mode is on. */
  readonly clustered: boolean;
  /** Of the cluster whose records are here; undefined while the server is empty. */
  readonly clusterId: string | undefined;
  readonly readiness: Readiness;
  /** In order of address, then id. */
  readonly members: readonly MemberStatus[];
  /** Records and tombstones held. */
  readonly recordCount: number;
  /** Whether this server's disk takes writes. */
  readonly store: StoreState;
  /** Rows of the database that could not be read at the start of this process. */
  readonly damagedRows: number;
}

/** The replicated data and the cluster, as accounts, templates, API and pages use them. Reads are synchronous and from memory. */
export interface Node {
  /** Existing record; tombstones and unknown ids are undefined. */
  get(kind: RecordKind, id: string): RecordView | undefined;
  /** All existing records of a kind, in id order. */
  list(kind: RecordKind): RecordView[];
  /** Ids of a kind, deleted records among them: for those who look at one after the other, since {@link list} takes all apart in one go. */
  ids(kind: RecordKind): string[];
  count(kind: RecordKind): number;
  /**
   * The record that owns this unique name, normalised as the kind says (email case-insensitive, …). `within`: a space's owner, or a
   * variable's zone; "" for variables without one. Left out: wherever the name is.
   */
  findByName(kind: RecordKind, field: string, name: string, within?: string): RecordView | undefined;
  /** True when another record owns one of this record's unique names: it lost a clash made in a partition. */
  inConflict(kind: RecordKind, id: string): boolean;
  /**
   * Checks whether a newer version of the record was received but could not be stored, because the disk is full or hangs.
   * Without `id`, checks the whole kind. Access must not be granted on the basis of a stale record.
   */
  isStale(kind: RecordKind, id?: string): boolean;
  /** Ids of all records of a kind that are, in order. */
  conflicts(kind: RecordKind): string[];
  /**
   * Commits all of `writes` or none. Timestamps are given here. Reading right after `committed` sees them.
   * Never rejects: every ending is an outcome.
   */
  write(writes: readonly Write[], options?: WriteOptions): Promise<WriteOutcome>;
  /** First-run setup: makes the cluster id and commits `writes` in one; `unavailable` when the server is not empty. */
  setUp(writes: readonly Write[]): Promise<WriteOutcome>;
  /** Hears of every committed change, after it is visible. Returns the unsubscriber. Listeners must not throw. */
  onChange(listener: (change: RecordChange) => void): () => void;
  /** Hears, at most 4 times a second, that `status()` is worth reading again. */
  onStatus(listener: () => void): () => void;
  status(): NodeStatus;
  /** What each live member thinks of the others, by its id; whoever does not answer in time is missing. Ours is included. */
  peerViews(): Promise<ReadonlyMap<NodeId, readonly PeerView[]>>;
  /** What the time is by most servers' clocks, in milliseconds since the Unix epoch: for what several of them have to judge by its age. */
  agreedWallMs(): number;
  /** Whether another server's clock agrees, or there is no other: a clock that nobody confirms deletes nothing. */
  isClockSure(): boolean;
}

export type {
  MemberServices,
  MemberStatus,
  Readiness,
  RecordChange,
  TriedPeer,
  WriteOptions,
  WriteOutcome,
} from "../cluster/mod.ts";
export type { StoreState } from "./store_watch.ts";
export type { Value, Write } from "../records/mod.ts";
