import { type Clock, silentLogger } from "../../src/base/mod.ts";
import {
  diagnose,
  historyRow,
  HistoryTable,
  type Node,
  type NodeStatus,
  type Readiness,
  type RecordChange,
  type Write,
  type WriteOptions,
  type WriteOutcome,
} from "../../src/cluster/node/mod.ts";
import {
  applyWrite,
  lostEditFlag,
  mergeRecords,
  NameIndex,
  type RecordState,
  recordVersion,
  type RecordView,
  repairRevocations,
  replacedVersion,
  uniqueNames,
  viewRecord,
} from "../../src/cluster/records/mod.ts";
import { assertClassified } from "./classified_fields.ts";
import { memoryStore } from "./memory_store.ts";

/** A node with the real record logic but no disk or network, for tests of higher layers. */
export class MemoryNode implements Node {
  readonly #store = memoryStore();
  readonly history = new HistoryTable(this.#store, silentLogger);
  readonly states = new Map<string, RecordState>();
  readonly written: Array<{ readonly writes: readonly Write[]; readonly options?: WriteOptions }> = [];
  /** Outcomes that the next writes return instead of committing. */
  readonly failures: Array<Exclude<WriteOutcome, { kind: "committed" }>> = [];
  /** The replica counts that writes report. */
  copies = { copies: 1, members: 1 };
  clockIsSure = true;
  /** Kinds of the records that count as stale, by ID. */
  readonly stale = new Map<string, string>();
  readonly #clock: Clock;
  readonly #views = new WeakMap<RecordState, RecordView>();
  #names = this.#newNameIndex();
  readonly #changeListeners = new Set<(change: RecordChange) => void>();
  readonly #statusListeners = new Set<() => void>();
  #status: NodeStatus;

  constructor(clock: Clock, { nodeId = "01920000-0000-7000-8000-000000000001", ready = true } = {}) {
    this.#clock = clock;
    this.#status = {
      nodeId,
      bootId: "00000000000000aa",
      clustered: false,
      clusterId: ready ? "cluster" : undefined,
      readiness: ready ? { kind: "ready" } : { kind: "setup_needed", tried: [] },
      members: [],
      problems: [],
      recordCount: 0,
      store: { kind: "writable" },
      damagedRows: 0,
    };
  }

  isStale(kind: string, id?: string): boolean {
    return id === undefined ? [...this.stale.values()].includes(kind) : this.stale.get(id) === kind;
  }

  get(kind: string, id: string): RecordView | undefined {
    const state = this.states.get(`${kind}\0${id}`);
    if (state === undefined || state.deletedAt !== undefined) return undefined;
    let view = this.#views.get(state);
    if (view === undefined) this.#views.set(state, view = viewRecord(state, recordVersion(state)));
    return view;
  }

  state(kind: string, id: string): RecordState | undefined {
    return this.states.get(`${kind}\0${id}`);
  }

  isKnown(kind: string, id: string): boolean {
    return this.ids(kind).includes(id);
  }

  ids(kind: string): string[] {
    return [...this.states.values()].filter((state) => state.kind === kind).map((state) => state.id).sort();
  }

  list(kind: string): RecordView[] {
    return this.ids(kind).map((id) => this.get(kind, id)).filter((view) => view !== undefined);
  }

  count(kind: string): number {
    return this.list(kind).length;
  }

  findByName(kind: string, field: string, name: string, within?: string): RecordView | undefined {
    const id = this.#names.owner(kind, field, name, within);
    return id === undefined ? undefined : this.get(kind, id);
  }

  inConflict(kind: string, id: string): boolean {
    return this.#names.loses(kind, id);
  }

  conflicts(kind: string): string[] {
    return this.#names.losers(kind);
  }

  async write(writes: readonly Write[], options?: WriteOptions): Promise<WriteOutcome> {
    assertClassified(writes, MemoryNode.prototype.write);
    await Promise.resolve();
    const failure = this.failures.shift();
    if (failure) return failure;
    if (this.#status.readiness.kind !== "ready") return { kind: "unavailable", reason: "The server has no data yet" };
    const author = { nodeId: this.#status.nodeId, wallMs: this.#clock.wallMs() };
    const after: RecordState[] = [];
    for (const write of writes) {
      const pending = after.findLast(({ kind, id }) => kind === write.kind && id === write.id);
      const result = applyWrite(pending ?? this.states.get(`${write.kind}\0${write.id}`), write, author);
      if (result.kind === "refused") return { kind: "unavailable", reason: result.reason };
      if (result.kind !== "applied") return { kind: result.kind, id: write.id };
      const isStale = "version" in write && write.version !== undefined &&
        write.version !== this.get(write.kind, write.id)?.version;
      if (isStale) return { kind: "changed", id: write.id };
      const taken = uniqueNames(result.state).find(({ field, name, within }) => {
        const owner = this.#names.owner(write.kind, field, name, within);
        const rewritten = after.findLast(({ kind, id }) => kind === write.kind && id === owner);
        if (rewritten && !uniqueNames(rewritten).some((kept) => kept.field === field && kept.name === name)) {
          return false;
        }
        return owner !== undefined && owner !== write.id && !this.inConflict(write.kind, write.id);
      });
      if (taken) return { kind: "name_taken", recordKind: write.kind, field: taken.field, value: taken.name };
      if (result.changed) after.push(result.state);
    }
    this.written.push({ writes, options });
    this.accept(after, writes[0]?.editor);
    const [first] = writes;
    const left = first && this.states.get(`${first.kind}\0${first.id}`);
    return { kind: "committed", ...this.copies, version: left && recordVersion(left) };
  }

  async setUp(writes: readonly Write[]): Promise<WriteOutcome> {
    if (this.#status.readiness.kind === "ready") return { kind: "unavailable", reason: "The server has data" };
    this.setReadiness({ kind: "ready" });
    return await this.write(writes);
  }

  /** Replaces all records with an earlier copy of {@link states}. */
  rollBack(states: readonly RecordState[]): void {
    this.states.clear();
    this.#names = this.#newNameIndex();
    this.accept([...states]);
  }

  #newNameIndex(): NameIndex {
    return new NameIndex((kind, id) => this.states.get(`${kind}\0${id}`));
  }

  onChange(listener: (change: RecordChange) => void): () => void {
    this.#changeListeners.add(listener);
    return () => this.#changeListeners.delete(listener);
  }

  onStatus(listener: () => void): () => void {
    this.#statusListeners.add(listener);
    return () => this.#statusListeners.delete(listener);
  }

  /** Returns the peer views of a standalone server. */
  peerViews(): Promise<ReadonlyMap<string, never[]>> {
    return Promise.resolve(new Map());
  }

  agreedWallMs(): number {
    return this.#clock.wallMs();
  }

  isClockConfirmed(): boolean {
    return this.clockIsSure;
  }

  status(): NodeStatus {
    return { ...this.#status, ...diagnose(this.#status, this.#clock.wallMs()), recordCount: this.states.size };
  }

  setReadiness(readiness: Readiness): void {
    this.setStatus({ readiness });
  }

  setStatus(part: Partial<NodeStatus>): void {
    this.#status = { ...this.#status, ...part };
    for (const listener of this.#statusListeners) listener();
  }

  /** Merges records as if another server had sent them. */
  accept(states: Iterable<RecordState>, editor?: string): void {
    for (const state of states) {
      const key = `${state.kind}\0${state.id}`;
      const before = this.states.get(key);
      const merged = repairRevocations(before ? mergeRecords(before, state) : state);
      this.states.set(key, merged);
      this.#names.update(before, merged);
      const replaced = replacedVersion(before, merged, { wallMs: this.#clock.wallMs(), editor });
      if (replaced !== undefined) {
        void this.#store.commit([historyRow(replaced)]);
        this.history.added(replaced);
        if (replaced.lost) this.accept([lostEditFlag(replaced.lost, state.id)]);
      }
      const change = merged.deletedAt === undefined ? "changed" : "deleted";
      for (const listener of this.#changeListeners) listener({ kind: state.kind, id: state.id, change });
    }
  }

  get listeners(): number {
    return this.#changeListeners.size + this.#statusListeners.size;
  }
}
