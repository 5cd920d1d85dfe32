import type { Random } from "../../base/mod.ts";
import type { Now } from "../../base/mod.ts";
import {
  asUpdate,
  type Destination,
  isLive,
  type Member,
  Membership,
  type MembershipConfig,
  type MembershipObserver,
  type MemberState,
  type MemberUpdate,
  type NodeId,
  type NodeMetadata,
  type Status,
} from "../membership/mod.ts";
import type { RecordKind } from "../records/mod.ts";
import { agreedWallMs, type JoinCheck, type RecordTable, Replication } from "../replication/mod.ts";
import { ConfiguredPeers, SETUP_AFTER_MS } from "./configured_peers.ts";
import type { ClusterEnv, Effect, Event, Message } from "./effect.ts";
import { ForeignContacts } from "./foreign_contacts.ts";
import { MemberNames } from "./member_names.ts";
import type { Finding } from "./problem_kinds.ts";
import { Problems } from "./problems.ts";
import { type MemberStatus, ownConnectivity, peerConnectivity, type Readiness } from "./member_status.ts";
import { SilentStreams } from "./silent_streams.ts";
import { Stalls } from "./stalls.ts";
import { Timers } from "./timers.ts";

/** A timer this late means that the process was paused or starved, so missing responses are not the peers' fault. */
const PAUSE_THRESHOLD_MS = 250;
/** Number of stored members with which a starting server exchanges member lists. Probes discover the rest. */
const START_EXCHANGES = 3;

/** Options of {@link Core}, including every source of nondeterminism. */
export interface CoreOptions {
  readonly nodeId: NodeId;
  readonly metadata: Omit<NodeMetadata, "clusterId" | "isJoining" | "saidAt">;
  /** Addresses of the configured peers. */
  readonly peers: readonly string[];
  readonly random: Random;
  readonly config: MembershipConfig;
  /** Maximum plaintext bytes per packet. */
  readonly packetBytesMax: number;
  /** False where packets share the stream: websockets, and `tcp_only`. */
  readonly hasDatagrams: boolean;
  readonly checkJoin?: JoinCheck;
  /** The cluster is known to exist, so this server waits for it while empty, and never offers setup. */
  readonly wasInvited?: boolean;
  /** The state loaded from disk. The core takes ownership of it. */
  readonly stored: {
    readonly clusterId: string | undefined;
    readonly isJoining: boolean;
    readonly members: readonly MemberUpdate[];
    readonly table: RecordTable;
  };
}

/**
 * One server's deterministic protocol state machine. It takes timestamped events and returns effects, without
 * performing any.
 *
 * @example
 * const core = new Core(options);
 * for (const effect of core.step({ kind: "started" }, { wallMs: Date.now(), monotonicMs: performance.now() })) perform(effect);
 */
export class Core implements MembershipObserver {
  readonly membership: Membership;
  readonly #options: CoreOptions;
  readonly #timers = new Timers();
  readonly #env: ClusterEnv;
  readonly #peers: ConfiguredPeers;
  readonly #replication: Replication;
  readonly #problems: Problems;
  readonly #silentStreams: SilentStreams;
  readonly #stalls: Stalls;
  readonly #foreignContacts: ForeignContacts;
  readonly #names = new MemberNames();
  readonly #freeMemoryMib = new Map<NodeId, number | undefined>();
  #effects: Effect[] = [];
  #now: Now = { wallMs: 0, monotonicMs: 0 };
  #startedMs = 0;
  #isLeaving = false;
  #isDiskUnwritable = false;
  #lastOverdueTimerMs: number | undefined;

  constructor(options: CoreOptions) {
    this.#options = options;
    const { nodeId, config, stored } = options;
    this.#env = this.#createEnv();
    this.membership = new Membership(nodeId, this.#env, config, options, this);
    this.#problems = new Problems(nodeId, this.#env, this.membership);
    this.#silentStreams = new SilentStreams(this.#env, this.membership);
    this.#stalls = new Stalls(this.#env);
    this.#foreignContacts = new ForeignContacts(nodeId, this.#env);
    this.#replication = new Replication(this.#env, this.membership, { ...options, ...stored });
    this.#peers = new ConfiguredPeers(nodeId, options.peers, this.membership.members, this.#env, config, (address) => {
      if (!this.#isLeaving) this.membership.exchange({ address }, { answer: true });
    });
  }

  /** Monotonic time at which the next `timer` event is due, if any. */
  get nextTimerMs(): number | undefined {
    return this.#timers.nextMs;
  }

  get table(): RecordTable {
    return this.#replication.table;
  }

  /** The cluster's ID, or undefined while the server is empty. */
  get clusterId(): string | undefined {
    return this.#replication.peers.clusterId;
  }

  /** Checks whether a newer version of the record, or of any record of the kind, was received but not stored. */
  isStale(kind: RecordKind, id?: string): boolean {
    return this.#replication.stale.has(kind, id);
  }

  /** True if no commit is in flight or queued. */
  get isIdle(): boolean {
    return this.#replication.commits.isIdle;
  }

  /** True until the TCP checks that `ask_views` started have ended. */
  get isCheckingStreams(): boolean {
    return this.#problems.isCheckingStreams;
  }

  /** Converts local wall time to the time that most servers agree on. Returns undefined if no two clocks agree. */
  agreedWallMs(wallMs: number): number | undefined {
    return agreedWallMs(wallMs, this.#replication.peers);
  }

  /** Handles one event that occurred at `now`. The monotonic time must not decrease between calls. */
  step(event: Event, now: Now): Effect[] {
    this.#now = now;
    this.#effects = [];
    const lateMs = now.monotonicMs - (this.#timers.nextMs ?? Infinity);
    if (lateMs > PAUSE_THRESHOLD_MS && this.#timers.nextMs !== this.#lastOverdueTimerMs) {
      // Overdue timers stay queued until their own event, so count the pause only once.
      this.#lastOverdueTimerMs = this.#timers.nextMs;
      this.membership.resumedAfterPause(lateMs);
    }
    try {
      this.#handle(event);
      this.#replication.flush();
    } catch (error) { // After an internal error, the effects emitted so far must still run, especially commits.
      this.#env.log("error", "Cannot handle an event", { event: event.kind, error });
    }
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  /** Whether this server is ready, joining or waiting for setup. */
  get readiness(): Readiness {
    const { tried } = this.#peers;
    if (this.#replication.joining.isJoining) {
      return { kind: "joining", tried, progress: this.#replication.progress };
    }
    if (this.clusterId !== undefined) return { kind: "ready" };
    const { obstacle } = this.#replication.joining;
    if (obstacle !== undefined) return { kind: "joining", tried: [obstacle] };
    if (this.#options.wasInvited) return { kind: "joining", tried };
    const isOverdue = this.#now.monotonicMs - this.#startedMs >= SETUP_AFTER_MS;
    return { kind: isOverdue || this.#peers.allResponded ? "setup_needed" : "joining", tried };
  }

  /** Lists all members in this server's view, including this server, in no particular order. */
  get memberStatuses(): MemberStatus[] {
    const { nodeId } = this.#options;
    const members = [...this.membership.members.all()].filter(({ state }) => state !== "left");
    const { short, labelled } = this.#names.of(members);
    return members.map((member) => {
      const { id, state, incarnation, metadata } = member;
      const self = id === nodeId;
      const sync = this.#replication.syncs.get(id);
      const connectivity = {
        state,
        hasDatagrams: this.membership.usesDatagrams(id),
        isUnreachable: this.#problems.isUnreachable(id),
      };
      return {
        id,
        self,
        state,
        incarnation,
        metadata,
        shortId: short.get(id)!,
        label: labelled.get(id)!,
        ...(self ? ownConnectivity(this.#now.wallMs) : peerConnectivity(this.membership.contact(id), connectivity)),
        records: self ? this.table.size : sync?.records,
        freeMemoryMib: isLive(state) ? this.#freeMemoryMib.get(id) : undefined,
        // The last report of a member that is down is stale.
        inSync: self ? true : isLive(state) ? sync?.inSync : undefined,
        findings: this.#findingsAbout(member),
        lastFailure: this.#problems.lastFailure(id),
      };
    });
  }

  /** Lists the problems that the protocol has observed on a member. */
  #findingsAbout({ id, state }: Member): Finding[] {
    const findings = [...this.#foreignContacts.of(id), ...this.#problems.of(id)];
    // Only a member's own status reassesses its stall, and none arrives from one that is down or relayed.
    const isHeardFrom = isLive(state) && this.membership.contact(id).path !== "relayed";
    if (isHeardFrom || this.#silentStreams.isRecurring(id)) findings.push(...this.#stalls.of(id));
    return findings;
  }

  #handle(event: Event): void {
    switch (event.kind) {
      case "started":
        return this.#start();
      case "timer":
        for (const { kind, id } of this.#timers.due(this.#now.monotonicMs)) this.#timer(kind, id);
        return;
      case "message":
        return this.#receive(event);
      case "unreachable":
        this.#problems.failed(event.to, event.reason);
        if (this.#peers.failed(event.to.address, event.reason)) {
          const { address } = event.to;
          this.#env.log("warn", "Cannot reach a configured peer: retrying", { address, reason: event.reason });
        }
        return;
      case "own_address":
        return this.#peers.responded(event.address, this.#options.nodeId, { populated: false });
      case "impostor":
        return this.#problems.recordImpostor(event.id, event.address);
      case "disconnected":
        this.membership.contact(event.id).hasStream = false;
        this.#silentStreams.disconnected(event.id);
        return this.#replication.disconnected(event.id);
      case "silent": {
        const { id } = event.stream;
        if (!this.#silentStreams.silent(event.stream, event.silentMs)) return;
        return this.#replication.redialed(id, { isRecurring: this.#silentStreams.isRecurring(id) });
      }
      case "receiving":
        return this.#silentStreams.confirm(event.stream);
      case "progress":
        return this.#replication.progressed(event.id, event.progress);
      case "write":
        return this.#replication.write(event);
      case "committed":
        return this.#replication.committed(event.failure);
      case "leaving":
        this.#isLeaving = true;
        this.#replication.stop();
        return this.membership.leave(event);
      case "metadata_changed": {
        const updated = { ...this.membership.own.metadata!, ...event.metadata };
        const hasChanged = JSON.stringify(updated) !== JSON.stringify(this.membership.own.metadata);
        return hasChanged ? this.membership.updateMetadata(event.metadata) : undefined;
      }
      case "forget":
        return this.membership.forget(event.id);
      case "ask_views": {
        const { request } = event;
        this.membership.peerViews.requestAll((from, views) => this.#env.emit({ kind: "views", from, request, views }));
        this.#problems.checkStreams();
        return;
      }
      case "memory":
        return void this.#freeMemoryMib.set(this.#options.nodeId, event.freeMib);
      case "disk":
        this.#isDiskUnwritable = event.health !== "healthy";
        this.#replication.diskChanged(event.health);
        return this.#env.emit({ kind: "status" });
    }
  }

  #start(): void {
    this.#startedMs = this.#now.monotonicMs;
    const { metadata, stored, nodeId, random } = this.#options;
    const before = stored.members.find(({ id }) => id === nodeId);
    this.membership.start({
      metadata: { ...metadata, ...this.#replication.joining.metadata },
      incarnation: (before?.incarnation ?? -1) + 1,
      stored: stored.members,
    });
    this.#replication.start();
    this.#peers.start();
    // Also contact a few stored members, because the configured peers may be down.
    const recipients = this.membership.members.sample(
      START_EXCHANGES,
      random,
      ({ id, metadata, state }) => id !== nodeId && metadata !== undefined && state !== "left",
    );
    for (const { id, metadata } of recipients) {
      this.membership.exchange({ id, address: metadata!.address }, { answer: true });
    }
    this.#env.after(SETUP_AFTER_MS, "setup");
  }

  #timer(kind: string, id: string): void {
    if (this.membership.timer(kind, id) || this.#replication.timer(kind, id)) return;
    if (kind === "peer") this.#peers.due(id);
    if (kind === "member") this.#problems.retry(id);
    if (kind === "stream_check") this.#problems.streamCheckTimedOut(id);
    if (kind === "foreign_contact") this.#foreignContacts.expired(id);
    if (kind === "setup") this.#env.emit({ kind: "status" }); // Offers setup even if no peer ever responds.
  }

  #receive({ from, message, replyTo, channel }: Extract<Event, { kind: "message" }>): void {
    if (from === this.#options.nodeId) return this.#reachedSelf(message, replyTo);
    this.membership.contact(from).lastContactMs = this.#now.wallMs;
    if (channel === "stream") {
      this.#problems.connected(from, replyTo.address);
      const contact = this.membership.contact(from);
      contact.hasStream = true;
      contact.isWebsocket = replyTo.isWebsocket ?? false;
    }
    switch (message.kind) {
      case "link_request": // Handled by the link endpoint.
        return;
      case "push":
      case "push_ack":
      case "push_nack":
      case "records":
      case "records_end":
      case "compare":
        return this.#replication.receive(from, message, channel);
      case "members": {
        const sender = message.members.find(({ id }) => id === from)?.metadata;
        const populated = sender !== undefined && sender.clusterId !== "" && !sender.isJoining;
        // An incoming exchange also counts as a response from the sender's advertised address.
        for (const address of [replyTo.address, sender?.address ?? ""]) {
          this.#peers.responded(address, from, { populated });
        }
        this.#env.emit({ kind: "status" });
        return this.membership.receive(from, message, replyTo, channel);
      }
      default:
        return this.membership.receive(from, message, replyTo, channel);
    }
  }

  #reachedSelf(message: Message, replyTo: Destination): void {
    if (message.kind !== "members") return;
    const duplicate = message.members.find(({ id }) => id === this.#options.nodeId)?.metadata;
    if (duplicate?.bootId === this.#options.metadata.bootId) {
      this.#peers.responded(replyTo.address, this.#options.nodeId, { populated: false });
      return this.#env.emit({ kind: "status" });
    }
    if (duplicate !== undefined) this.membership.resolveDuplicateId(duplicate, { replyTo, answer: message.answer });
  }

  /** See {@link MembershipObserver}. */
  memberChanged(member: Member, before: MemberState | undefined): void {
    const { id, state, metadata } = member;
    const isSelf = id === this.#options.nodeId;
    const isGone = !isSelf && !isLive(state);
    if (!isSelf && before !== state) {
      const { zone, address } = metadata ?? {};
      const message = before === undefined ? "Member found" : "Member changed state";
      const isHistory = before === undefined && state === "left"; // Repeated at every start and by every new server.
      this.#env.log(isHistory ? "debug" : "info", message, { member: id, zone, address, state, before });
    }
    if (isGone) this.#memberGone(id, { mayBeAlive: state === "dead" });
    this.#replication.commits.queueRow(`member ${id}`, { table: "member", member: asUpdate(member) });
    if (!isSelf && !isGone) this.#replication.memberChanged(member);
    this.#env.emit({ kind: "status" });
  }

  /** See {@link MembershipObserver}. */
  memberDropped(id: NodeId): void {
    this.#env.log("info", "Dropped a member that is not known to belong to this cluster", { member: id });
    this.#memberGone(id, { mayBeAlive: false });
    this.#replication.commits.queueRow(`member ${id}`, { table: "dropped_member", id });
    this.#env.emit({ kind: "status" });
  }

  /** See {@link MembershipObserver}. */
  foreignContact(member: NodeId, foreign: NodeMetadata): void {
    this.#foreignContacts.record(member, foreign, { isOutdated: ["", this.clusterId].includes(foreign.clusterId) });
  }

  #memberGone(id: NodeId, { mayBeAlive }: { mayBeAlive: boolean }): void {
    this.#problems.forget(id);
    this.#foreignContacts.announced(id, undefined);
    this.#freeMemoryMib.delete(id);
    this.#env.emit({ kind: "disconnect", id, mayBeAlive });
    this.#replication.memberGone(id);
  }

  /** See {@link MembershipObserver}. */
  statusReceived(id: NodeId, status: Status): void {
    this.#problems.statusReceived(id, status);
    this.#freeMemoryMib.set(id, status.freeMemoryMib);
    if (!this.#replication.peers.takesPackets(id)) this.#problems.checkAddress(id);
    this.#replication.statusReceived(id, status);
    if (this.membership.members.get(id) === undefined) return;
    this.#foreignContacts.announced(id, status.foreignAddress);
    this.#checkForStall(id, status);
  }

  #checkForStall(id: NodeId, { diskRefuses }: Status): void {
    const stuckMs = this.#replication.syncs.stuckMs(id, this.#now.monotonicMs);
    if (stuckMs === undefined) this.#silentStreams.forget(id);
    // An unwritable disk stops replication too, but it is a problem of its own.
    const evidence = stuckMs === undefined || diskRefuses || this.#isDiskUnwritable ? undefined : {
      stuckMs,
      keepsFallingSilent: this.#silentStreams.isRecurring(id),
      isUnreachable: this.#problems.isUnreachable(id),
    };
    this.#stalls.update(id, this.membership.members.get(id)?.metadata?.address, evidence);
  }

  /** See {@link MembershipObserver}. */
  status(): Status {
    return {
      incarnation: this.membership.own.incarnation,
      membersDigest: this.membership.members.digest,
      wallMs: Math.max(0, Math.floor(this.#now.wallMs)),
      ...(this.#isDiskUnwritable && { diskRefuses: true }),
      freeMemoryMib: this.#freeMemoryMib.get(this.#options.nodeId),
      foreignAddress: this.#foreignContacts.ownAddress,
      ...this.#replication.status,
    };
  }

  #createEnv(): ClusterEnv {
    const now = () => this.#now;
    return {
      random: this.#options.random,
      get now() {
        return now();
      },
      after: (delayMs, kind, id = "") =>
        this.#timers.schedule(this.#now.monotonicMs + Math.max(0, delayMs), { kind, id }),
      cancel: (kind, id = "") => this.#timers.cancel({ kind, id }),
      emit: (effect) => void this.#effects.push(effect),
      log: (level, message, fields = {}) => void this.#effects.push({ kind: "log", level, message, fields }),
    };
  }
}
