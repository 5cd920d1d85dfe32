import { type CancelTimer, pause, rateLimited, type RateLimitedLogger } from "../../base/mod.ts";
import {
  Core,
  defaultMembershipConfig,
  type Effect,
  type Event,
  hasCapability,
  type MemberServices,
  type MutableMetadata,
  type NodeId,
  type PeerView,
  type RecordChange,
  type StoredRow,
  STREAM_CHECK_MS,
  type WriteOptions,
  type WriteOutcome,
} from "../core/mod.ts";
import {
  RECORD_ID_ENTROPY_BYTES,
  recordId,
  type RecordKind,
  type RecordState,
  type RecordView,
  type Write,
} from "../records/mod.ts";
import { publicKeyBytes } from "../wire/mod.ts";
import { diagnose } from "./cluster_problems.ts";
import type { Node, NodeStatus } from "./contract.ts";
import type { Messenger } from "./messenger.ts";
import { quarantineDamagedRows } from "./damaged_rows.ts";
import { HistoryTable } from "./history_table.ts";
import type { NodeOptions } from "./node_options.ts";
import { otherPeers } from "./other_peers.ts";
import { commitRows, loadStoredState, type StoredState } from "./rows.ts";
import { type StoreState, StoreWatch, touchStore, tryStore } from "./store_watch.ts";
import { printableStatus } from "./printable_status.ts";
import { Throttle } from "./throttle.ts";
import { upgradeStore } from "./upgrade.ts";
import { ViewRounds } from "./view_rounds.ts";

/** Minimum interval between identical warnings about one peer. */
const LOG_INTERVAL_MS = 10_000;
const LOG_KEYS_MAX = 512;
const MEMORY_SAMPLE_INTERVAL_MS = 10_000;
/** Minimum interval between status notifications. */
const STATUS_INTERVAL_MS = 250;
/** Time that a stopping server waits for commits in flight. */
const DRAIN_TIMEOUT_MS = 2_000;
/** Time that a stopping server allows for announcing its departure. */
const LEAVE_GRACE_MS = 150;
/** Interval of the short waits for the core. */
const POLL_MS = 10;
/** Maximum timer delay, because `setTimeout` overflows at 2^31 ms. */
const TIMER_MS_MAX = 3_600_000;

/** Result of {@link ClusterNode.forget}. Only `forgotten` changes anything. */
export type ForgetOutcome = "forgotten" | "unknown" | "self" | "alive";

/** The runtime of one {@link Core}: it dispatches events and performs the resulting effects. */
export class ClusterNode implements Node {
  readonly history: HistoryTable;
  readonly #options: NodeOptions;
  readonly #core: Core;
  readonly #warnings: RateLimitedLogger;
  readonly #messenger: Messenger | undefined;
  readonly #writers = new Map<number, (outcome: WriteOutcome) => void>();
  readonly #changeListeners = new Set<(change: RecordChange) => void>();
  readonly #statusListeners = new Set<() => void>();
  readonly #statusThrottle: Throttle;
  readonly #storeWatch: StoreWatch;
  readonly #damagedRows: number;
  readonly #viewRounds: ViewRounds;
  /** Announced metadata, kept so that changes made before the start are not lost. */
  #metadata: Partial<MutableMetadata> = {};
  #nextToken = 1;
  #cancelTimer: CancelTimer = () => {};
  #cancelMemorySample: CancelTimer = () => {};
  #timerMs = Infinity;
  #started = false;
  #stopped = false;
  #expelled = false;

  private constructor(options: NodeOptions, stored: StoredState) {
    const { nodeId, bootId, metadata, clock, random, cluster } = options;
    this.#options = options;
    this.history = new HistoryTable(options.store, options.log);
    this.#damagedRows = stored.damaged.length;
    this.#core = new Core({
      nodeId,
      metadata: { ...metadata, bootId, startedAtMs: Math.floor(clock.wallMs()) },
      peers: otherPeers(cluster?.peers ?? [], metadata.address),
      random,
      config: cluster?.config ?? defaultMembershipConfig,
      packetBytesMax: cluster?.packetBytesMax ?? 0,
      hasDatagrams: cluster?.hasDatagrams ?? false,
      checkJoin: options.checkJoin,
      wasInvited: options.wasInvited,
      stored: { ...stored, members: cluster === undefined ? [] : stored.members },
    });
    this.#warnings = rateLimited(options.log, { perKeyMs: LOG_INTERVAL_MS, clock, keysMax: LOG_KEYS_MAX });
    this.#viewRounds = new ViewRounds(clock, (request) => this.#dispatch({ kind: "ask_views", request }));
    this.#statusThrottle = new Throttle(clock, STATUS_INTERVAL_MS, () => this.#notifyStatus());
    this.#storeWatch = new StoreWatch({
      clock,
      testWrite: () => tryStore(options.store, options.entropy),
      changed: (state) => this.#storeChanged(state),
    });
    options.store.onFailure?.(() => this.#storeWatch.failed());
    this.#messenger = cluster?.messenger({
      publicKeyOf: (id) => this.#publicKeyOf(id),
      dialAddress: (address) => this.#core.membership.dialAddress(address),
      supportsPacing: (id) => hasCapability(this.#core.membership.members.get(id)?.metadata, "pacing"),
      progress: (id, progress) => this.#dispatch({ kind: "progress", id, progress }),
      impostor: (id, address) => this.#dispatch({ kind: "impostor", id, address }),
      received: (from, message, replyTo, channel) =>
        this.#dispatch({ kind: "message", from, message, replyTo, channel }),
      unreachable: (to, reason) => this.#dispatch({ kind: "unreachable", to, reason }),
      reachedSelf: (address) => this.#dispatch({ kind: "own_address", address }),
      silent: (stream, silentMs) => this.#dispatch({ kind: "silent", stream, silentMs }),
      receiving: (stream) => this.#dispatch({ kind: "receiving", stream }),
      disconnected: (id) => this.#dispatch({ kind: "disconnected", id }),
    });
  }

  /**
   * Loads the store into memory and quarantines corrupt rows.
   *
   * @throws {StoreError} if it cannot be read
   */
  static async open(options: NodeOptions): Promise<ClusterNode> {
    const { store, log, cluster } = options;
    await upgradeStore(store, log);
    const stored = await loadStoredState(store, log);
    await quarantineDamagedRows({ store, damaged: stored.damaged, clustered: cluster !== undefined, log });
    return new ClusterNode(options, stored);
  }

  /** Starts the cluster listener and joins the cluster. @throws if the cluster address cannot be bound */
  async start(): Promise<void> {
    await this.#messenger?.start();
    this.#started = true;
    this.#dispatch({ kind: "started" });
    if (Object.keys(this.#metadata).length > 0) this.announce(this.#metadata);
    this.#sampleMemory();
    const { store, probeIdleStore } = this.#options;
    if (probeIdleStore) this.#storeWatch.probeWhileIdle(() => touchStore(store));
  }

  /** Announces service metadata, keeping the fields that `services` omits. May be called before {@link start}. */
  announceServices(services: MemberServices): void {
    this.announce({ services: { ...this.#metadata.services, ...services } });
  }

  /** Gossips a change of this server's metadata. */
  announce(metadata: Partial<MutableMetadata>): void {
    this.#metadata = { ...this.#metadata, ...metadata };
    this.#dispatch({ kind: "metadata_changed", metadata });
  }

  /** Announces a new cluster key. Peers outside `members` are disconnected and must prove the key. */
  announceKey(clusterKeyId: string, members?: ReadonlySet<NodeId>): void {
    this.announce({ clusterKeyId });
    if (members === undefined) return;
    for (const { id } of this.#core.membership.members.all()) if (!members.has(id)) this.#messenger?.disconnect(id);
    this.#messenger?.disconnectOthers(members); // A peer can authenticate without ever announcing itself.
  }

  /**
   * Announces the stop, drains commits and closes connections, but not the store. With `permanently`, the server
   * leaves the cluster and gets a new ID at its next start.
   */
  async stop({ permanently = false } = {}): Promise<void> {
    if (this.#stopped) return;
    this.#dispatch({ kind: "leaving", permanently });
    const { clock } = this.#options;
    const untilMs = clock.monotonicMs() + DRAIN_TIMEOUT_MS;
    if (this.#messenger !== undefined) await pause(clock, LEAVE_GRACE_MS);
    while (!this.#core.isIdle && clock.monotonicMs() < untilMs) await pause(clock, POLL_MS);
    this.abandon();
    await this.#messenger?.close();
    const reason =
      "The server stopped during the commit, so the outcome is unknown: check whether the change was saved";
    for (const resolve of this.#writers.values()) resolve({ kind: "unavailable", reason, mayBeSaved: true });
    this.#writers.clear();
  }

  /** Stops immediately without notifying peers, like a crash. */
  abandon(): void {
    this.#stopped = true;
    this.#cancelTimer();
    this.#cancelMemorySample();
    this.#statusThrottle.stop();
    this.#storeWatch.stop();
  }

  get(kind: RecordKind, id: string): RecordView | undefined {
    return this.#core.table.view(kind, id);
  }

  state(kind: RecordKind, id: string): RecordState | undefined {
    return this.#core.table.state(kind, id);
  }

  list(kind: RecordKind): RecordView[] {
    return this.#core.table.views(kind);
  }

  ids(kind: RecordKind): string[] {
    return this.#core.table.ids(kind);
  }

  isKnown(kind: RecordKind, id: string): boolean {
    return this.#core.table.packed(kind, id) !== undefined;
  }

  count(kind: RecordKind): number {
    return this.#core.table.count(kind);
  }

  findByName(kind: RecordKind, field: string, name: string, within?: string): RecordView | undefined {
    const id = this.#core.table.owner(kind, field, name, within);
    return id === undefined ? undefined : this.get(kind, id);
  }

  inConflict(kind: RecordKind, id: string): boolean {
    return this.#core.table.losesName(kind, id);
  }

  isStale(kind: RecordKind, id?: string): boolean {
    return this.#core.isStale(kind, id);
  }

  conflicts(kind: RecordKind): string[] {
    return this.#core.table.losers(kind);
  }

  write(writes: readonly Write[], options: WriteOptions = {}): Promise<WriteOutcome> {
    return this.#submit(writes, options, undefined);
  }

  setUp(writes: readonly Write[]): Promise<WriteOutcome> {
    const { clock, entropy } = this.#options;
    return this.#submit(writes, {}, recordId(clock.wallMs(), entropy(RECORD_ID_ENTROPY_BYTES)));
  }

  onChange(listener: (change: RecordChange) => void): () => void {
    this.#changeListeners.add(listener);
    return () => this.#changeListeners.delete(listener);
  }

  onStatus(listener: () => void): () => void {
    this.#statusListeners.add(listener);
    return () => this.#statusListeners.delete(listener);
  }

  status(): NodeStatus {
    const { nodeId, bootId, cluster, clock } = this.#options;
    const members = this.#core.memberStatuses
      .map(printableStatus)
      .sort((a, b) =>
        compareStrings(a.metadata?.address ?? "", b.metadata?.address ?? "") || compareStrings(a.id, b.id)
      );
    const view = { members, store: this.#storeWatch.state, damagedRows: this.#damagedRows };
    return {
      nodeId,
      bootId,
      clustered: cluster !== undefined,
      clusterId: this.#core.clusterId,
      readiness: this.#core.readiness,
      recordCount: this.#core.table.size,
      ...view,
      ...diagnose(view, clock.wallMs()),
    };
  }

  /** Removes a member permanently from the whole cluster. A live member requires `isStolen`. */
  forget(id: NodeId, { isStolen = false } = {}): ForgetOutcome {
    const member = this.#core.memberStatuses.find((status) => status.id === id);
    if (member === undefined) return "unknown";
    if (member.self) return "self";
    if (!isStolen && (member.state === "alive" || member.state === "suspect")) return "alive";
    this.#dispatch({ kind: "forget", id });
    return "forgotten";
  }

  async peerViews(): Promise<ReadonlyMap<NodeId, readonly PeerView[]>> {
    const { membership } = this.#core;
    const views = await this.#viewRounds.collect(
      { id: this.#options.nodeId, views: membership.views() },
      membership.members.liveCount,
    );
    const { clock } = this.#options;
    const untilMs = clock.monotonicMs() + STREAM_CHECK_MS; // Later callers keep starting new checks.
    while (this.#core.isCheckingStreams && !this.#stopped && clock.monotonicMs() < untilMs) await pause(clock, POLL_MS);
    return views;
  }

  agreedWallMs(): number {
    const { clock } = this.#options;
    return this.#core.agreedWallMs(clock.wallMs()) ?? clock.wallMs();
  }

  isClockConfirmed(): boolean {
    return this.#core.agreedWallMs(this.#options.clock.wallMs()) !== undefined;
  }

  #sampleMemory(): void {
    const { clock, freeMemoryBytes } = this.#options;
    if (freeMemoryBytes === undefined || this.#stopped) return;
    this.#dispatch({ kind: "memory", freeMib: Math.floor(freeMemoryBytes() / 2 ** 20) });
    this.#cancelMemorySample = clock.after(MEMORY_SAMPLE_INTERVAL_MS, () => this.#sampleMemory());
  }

  #publicKeyOf(id: NodeId): Uint8Array | undefined {
    return publicKeyBytes(this.#core.membership.members.get(id)?.metadata?.publicKey ?? "");
  }

  #submit(
    writes: readonly Write[],
    options: WriteOptions,
    newClusterId: string | undefined,
  ): Promise<WriteOutcome> {
    if (!this.#started) return Promise.resolve({ kind: "unavailable", reason: "The server is starting" });
    if (this.#stopped) return Promise.resolve({ kind: "unavailable", reason: "The server is stopping" });
    const token = this.#nextToken++;
    const { promise, resolve } = Promise.withResolvers<WriteOutcome>();
    this.#writers.set(token, resolve);
    this.#dispatch({ kind: "write", token, writes, options, newClusterId });
    return promise;
  }

  /** Runs an event through the core and performs its effects. Drops the event unless the node is running. */
  #dispatch(event: Event): void {
    if (!this.#started || this.#stopped) return;
    const { clock } = this.#options;
    const now = { wallMs: clock.wallMs(), monotonicMs: clock.monotonicMs() };
    for (const effect of this.#core.step(event, now)) {
      try {
        this.#perform(effect);
      } catch (error) { // After an internal error, the remaining effects must still run.
        this.#warnings.error("Cannot perform an effect", { effect: effect.kind, error });
      }
    }
    this.#scheduleTimer();
  }

  /** Schedules the next timer event. An earlier timer is kept, because pushes and probes cancel most of theirs. */
  #scheduleTimer(): void {
    const nextMs = this.#core.nextTimerMs ?? Infinity;
    if (nextMs >= this.#timerMs) return;
    this.#cancelTimer();
    this.#timerMs = nextMs;
    const { clock } = this.#options;
    const delayMs = Math.min(TIMER_MS_MAX, Math.max(0, nextMs - clock.monotonicMs()));
    this.#cancelTimer = clock.after(delayMs, () => {
      this.#timerMs = Infinity;
      if ((this.#core.nextTimerMs ?? Infinity) <= clock.monotonicMs()) this.#dispatch({ kind: "timer" });
      else this.#scheduleTimer();
    });
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case "send":
        return this.#messenger?.send(effect.to, effect.channel, effect.message);
      case "disconnect":
        return this.#messenger?.disconnect(effect.id, effect);
      case "close_streams":
        return this.#messenger?.closeStreams(effect.id, effect.silentMs);
      case "commit":
        return void this.#commit(effect.rows);
      case "written": {
        const resolve = this.#writers.get(effect.token);
        this.#writers.delete(effect.token);
        return resolve?.(effect.outcome);
      }
      case "changed":
        for (const change of effect.changes) for (const listener of this.#changeListeners) listener(change);
        return;
      case "views":
        return this.#viewRounds.receive(effect.request, effect.from, effect.views);
      case "expelled":
        if (!this.#expelled) this.#options.onExpelled?.(effect.reason);
        this.#expelled = true;
        return;
      case "status":
        return this.#statusThrottle.request();
      case "log":
        return this.#logEffect(effect);
    }
  }

  /** Logs an effect. Only warnings are rate-limited, because peers can trigger them repeatedly. */
  #logEffect({ level, message, fields }: Extract<Effect, { kind: "log" }>): void {
    if (level !== "warn") return this.#options.log[level](message, fields);
    this.#warnings.warn(message, fields, String(fields.address ?? fields.from ?? fields.id ?? ""));
  }

  /** Commits rows and reports the outcome to the core. Never rejects. */
  async #commit(rows: readonly StoredRow[]): Promise<void> {
    const { store, cluster } = this.#options;
    try { // A standalone server stores no members.
      const mutations = commitRows(cluster === undefined ? rows.filter(({ table }) => table !== "member") : rows);
      await this.#storeWatch.track(store.commit(mutations));
    } catch (error) {
      const failure = error instanceof Error ? error.message : String(error);
      this.#warnings.error("Cannot commit to the database", { reason: failure });
      this.#storeWatch.failed();
      return this.#dispatch({ kind: "committed", failure });
    }
    this.#storeWatch.succeeded();
    for (const row of rows) if (row.table === "history") this.history.added(row.version);
    this.#dispatch({ kind: "committed" });
  }

  #storeChanged(state: StoreState): void {
    const { log } = this.#options;
    if (state.kind === "writable") log.info("The database is writable again", {});
    else {
      log.error("The database is not writable: serving reads and retrying", { reason: state.reason });
    }
    const health = state.kind === "writable" ? "healthy" : state.isStalled ? "stalled" : "failing";
    this.#dispatch({ kind: "disk", health });
  }

  #notifyStatus(): void {
    for (const listener of this.#statusListeners) listener();
  }
}

function compareStrings(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
