import type { Capability } from "./capabilities.ts";
import { dialAddress, shareUdp } from "./addresses.ts";
import { MembershipState } from "./membership_state.ts";
import { type Contact, Contacts } from "./contacts.ts";
import { Corrections } from "./corrections.ts";
import type { Channel, Destination, MembershipEnv, MembershipObserver, PacketLimits } from "./env.ts";
import { LocalHealth } from "./local_health.ts";
import {
  asUpdate,
  hasLeft,
  isIncomplete,
  isOtherLive,
  type Member,
  type MemberUpdate,
  type NodeId,
  type NodeMetadata,
} from "./member.ts";
import type { MemberTable } from "./member_table.ts";
import { measureUpdate, type MembershipMessage, type PeerView, type Status } from "./message.ts";
import type { MembershipConfig } from "./preset.ts";
import { Prober } from "./probe.ts";
import { Relay } from "./relay.ts";
import { PeerViews } from "./peer_views.ts";

/** Maximum size of a ping or ack without its updates. */
const PING_BYTES = 300;
/** Member lists differ while updates spread, so they are exchanged only after this long without a change. */
const QUIET_MS = 2_000;
/** Number of full probe cycles without a response after which a path is abandoned. */
const PATH_SILENT_ROUNDS = 3;
/** A departure is announced repeatedly, so that one lost packet does not turn `leaving` into `dead`. */
const LEAVE_ROUNDS = 3;
const LEAVE_INTERVAL_MS = 40;
/** Shorter pauses are normal during startup, and are logged at debug level. */
const LOGGED_PAUSE_MS_MIN = 1_000;
/** Members notified directly in each round. The rest learn of the departure through gossip. */
const LEAVE_FANOUT_MAX = 64;

/** The SWIM and Lifeguard state machine. */
export class Membership {
  readonly health: LocalHealth;
  readonly peerViews: PeerViews;
  readonly #state: MembershipState;
  readonly #corrections: Corrections;
  readonly #prober: Prober;
  readonly #relay: Relay;
  readonly #contacts: Contacts;
  #leaveRoundsLeft = LEAVE_ROUNDS;

  constructor(
    private readonly self: NodeId,
    private readonly env: MembershipEnv,
    private readonly config: MembershipConfig,
    private readonly limits: PacketLimits,
    private readonly observer: MembershipObserver,
  ) {
    this.health = new LocalHealth(config.localHealthMax);
    this.#contacts = new Contacts(env, (id) => this.usesDatagrams(id));
    this.#state = new MembershipState(
      self,
      env,
      config,
      this.health,
      {
        memberChanged: (member, before) => {
          this.#contacts.followAddress(member);
          observer.memberChanged(member, before);
        },
        memberDropped: (id) => observer.memberDropped(id),
        foreignContact: (member, foreign) => observer.foreignContact(member, foreign),
      },
      limits,
      (member) => this.#prober.probe(member),
    );
    this.#corrections = new Corrections(this.members, env);
    this.#prober = new Prober(self, this.members, this.health, env, config, {
      acked: (target) => {
        this.health.recordSuccess();
        this.#state.suspicions.restart(target);
      },
      responded: (target, by, roundTripMs) =>
        this.#contacts.recordResponse(target, { by, roundTripMs, silentMs: this.#pathSilentMs() }),
      failed: (target) => this.#state.probeFailed(target),
      ping: (to, sequence, channel) => this.#ping(to, sequence, channel),
      roundTrip: (id) => this.contact(id).roundTrip,
      path: (id) => this.contact(id).path,
    });
    this.#relay = new Relay(env, config, (to, { isRetry }) => {
      const sequence = this.#prober.sequence();
      this.#ping(to, sequence, "packet");
      // A target behind NAT is reachable only over the stream that it opened.
      const { path, hasStream } = this.contact(to.id);
      if (this.usesDatagrams(to.id) && hasStream && (isRetry || path !== "packets")) this.#ping(to, sequence, "stream");
      return sequence;
    });
    this.peerViews = new PeerViews(self, env, this.members, () => this.views());
  }

  get members(): MemberTable {
    return this.#state.members;
  }

  /** This server's own entry. */
  get own(): Member {
    return this.#state.own;
  }

  /** Restores the stored members and starts probing. */
  start(initial: Parameters<MembershipState["begin"]>[0]): void {
    this.#state.begin(initial);
    this.#prober.start();
  }

  /** Returns the measurements of a peer. */
  contact(id: NodeId): Contact {
    return this.#contacts.get(id);
  }

  /** Checks whether packets to a member are UDP datagrams. Otherwise they travel over the stream. */
  usesDatagrams(id: NodeId): boolean {
    return this.limits.hasDatagrams && shareUdp(this.own.metadata, this.members.get(id)?.metadata);
  }

  /** Maps a configured or advertised address to the one that this server dials. */
  dialAddress(address: string): string {
    return dialAddress(this.own.metadata!.address, this.members.at(address)?.metadata ?? { address });
  }

  /** Changes this server's metadata and gossips it under a new incarnation. */
  updateMetadata(metadata: Partial<NodeMetadata>): void {
    this.#state.updateMetadata(metadata);
  }

  /** Admits only servers with a capability from now on, or all servers again. */
  requireCapability(capability: Capability | undefined): void {
    this.#state.requireCapability(capability);
  }

  /** Checks whether a server is known not to be admitted. */
  isExcluded(id: NodeId): boolean {
    return this.#state.foreign.get(id) !== undefined;
  }

  /** Sends this server's metadata to one member, ahead of messages that depend on it. */
  introduce({ id, metadata }: Member, channel: Channel): void {
    if (metadata === undefined) return;
    this.#send({ id, address: metadata.address }, channel, { kind: "gossip", updates: [asUpdate(this.own)] });
  }

  /** Pings a member outside the probe schedule. The stream channel opens a connection if there is none. */
  ping(id: NodeId, channel: Channel): void {
    const address = this.members.get(id)?.metadata?.address;
    if (address !== undefined) this.#ping({ id, address }, this.#prober.sequence(), channel);
  }

  /** Pings a peer over one particular stream. */
  pingOver(stream: Destination & { id: NodeId }): void {
    this.#ping(stream, this.#prober.sequence(), "stream");
  }

  /** Announces a graceful stop or permanent departure. This server then neither suspects nor refutes. */
  leave({ permanently }: { permanently: boolean }): void {
    this.#state.leave(permanently ? "left" : "leaving");
    this.#announceLeave();
  }

  /** Removes a member permanently from the whole cluster. It needs a new ID to rejoin. */
  forget(id: NodeId): void {
    this.#state.forget(id);
  }

  /** Sends the full member list and, with `answer`, requests the recipient's. */
  exchange(destination: Destination, { answer }: { answer: boolean }): void {
    const members = [asUpdate(this.own)];
    for (const member of this.members.all()) if (member.id !== this.self) members.push(asUpdate(member));
    this.#send(destination, "stream", { kind: "members", members, status: this.observer.status(), answer });
  }

  /** Handles another process with this server's ID: decides which one keeps it, and responds. */
  resolveDuplicateId(duplicate: NodeMetadata, { replyTo, answer }: { replyTo: Destination; answer: boolean }): void {
    this.#state.resolveDuplicateId(duplicate);
    if (answer) this.exchange(replyTo, { answer: false });
  }

  /** Handles one authenticated message. `replyTo` is its source. */
  receive(from: NodeId, message: MembershipMessage, replyTo: Destination, channel: Channel): void {
    this.#state.receive("updates" in message ? message.updates : "members" in message ? message.members : [], from);
    const foreign = this.#state.foreign.get(from);
    if (foreign !== undefined) {
      this.observer.foreignContact(this.self, foreign);
      return this.#respondToForeign(message, replyTo, channel);
    }
    switch (message.kind) {
      case "ping":
        if (message.target !== this.self) return; // Meant for a previous server at this address.
        this.#send(replyTo, channel, {
          kind: "ack",
          sequence: message.sequence,
          status: this.observer.status(),
          updates: this.#piggyback(from),
        });
        return this.#statusReceived(from, message.status, replyTo, channel);
      case "ack":
        this.#offerStream(from, message.updates, channel);
        if (!this.#relay.acked(message.sequence, from)) this.#prober.acked(message.sequence, from);
        return this.#statusReceived(from, message.status, replyTo, channel);
      case "ping_req":
        if (this.#corrections.reportDeparture(message.target, replyTo)) return;
        return this.#relay.handleRequest(message, { to: replyTo, channel }, this.contact(message.target).roundTrip);
      case "relayed_ack":
        return this.#prober.acked(message.sequence, message.target);
      case "nack":
        return this.#prober.nacked(message.sequence, from);
      case "gossip":
        return this.#corrections.correct(message.updates, replyTo);
      case "members":
        this.contact(from).exchangedMs = this.env.now.monotonicMs;
        // Respond first, because peers ignore other messages from an unknown member.
        if (message.answer) this.exchange(replyTo, { answer: false });
        return this.#statusReceived(from, message.status, replyTo, channel);
      case "views_req":
      case "views":
        return this.peerViews.receive(from, message, replyTo);
    }
  }

  /** Handles a timer. Returns false if it belongs to another module. */
  timer(kind: string, id: string): boolean {
    switch (kind) {
      case "probe":
        this.#prober.period();
        return true;
      case "probe_round":
        this.#prober.roundDue(id);
        return true;
      case "relay":
        this.#relay.due(id);
        return true;
      case "gossip":
        this.#state.gossip.sendRound();
        return true;
      case "last_call":
        this.#state.lastCall(id);
        return true;
      case "suspicion_end":
        this.#state.declareDead(id);
        return true;
      case "redial": {
        const destination = this.#state.nextRedial(id);
        if (destination !== undefined) this.exchange(destination, { answer: true });
        return true;
      }
      case "leave":
        this.#announceLeave();
        return true;
      default:
        return this.peerViews.timer(kind, id);
    }
  }

  /** Returns this server's view of every other member. */
  views(): PeerView[] {
    const views: PeerView[] = [];
    for (const member of this.members.all()) {
      if (member.id !== this.self && member.state !== "left") views.push(this.#contacts.view(member));
    }
    return views;
  }

  /** Compensates for a pause of this process, during which no messages were received. */
  resumedAfterPause(pausedMs: number): void {
    this.#prober.resumedAfterPause();
    this.#contacts.resumedAfterPause();
    this.#state.suspicions.resumedAfterPause(pausedMs);
    this.health.recordFailure();
    this.env.log(pausedMs < LOGGED_PAUSE_MS_MIN ? "debug" : "info", "This process was paused", {
      asleepMs: Math.round(pausedMs),
    });
  }

  /**
   * Responds to a server of another cluster without naming any other member. It gets this server's entry, so that it can
   * report the contact too. Its pings are acknowledged, because knot 0.4 lists this server anyway, and would otherwise
   * spread suspicions about it through any 0.4 member of this cluster.
   */
  #respondToForeign(message: MembershipMessage, replyTo: Destination, channel: Channel): void {
    const status = this.observer.status();
    if (message.kind === "members" && message.answer) {
      this.#send(replyTo, "stream", { kind: "members", members: [asUpdate(this.own)], status, answer: false });
    } else if (message.kind === "ping" && message.target === this.self) {
      this.#send(replyTo, channel, { kind: "ack", sequence: message.sequence, status, updates: [] });
    }
  }

  #statusReceived(from: NodeId, status: Status, replyTo: Destination, channel: Channel): void {
    this.#state.observeIncarnation(from, status.incarnation);
    if (!this.#state.isLeaving) this.#corrections.correctSender(from, status, replyTo, channel);
    this.#contacts.recordClock(from, status);
    const member = this.members.get(from);
    if (member !== undefined && hasLeft(member.state)) return; // A delayed packet from before its departure.
    this.observer.statusReceived(from, status);
    const needsMetadata = member?.metadata !== undefined && isIncomplete(member.metadata);
    if ((status.membersDigest === this.members.digest && !needsMetadata) || this.#state.isLeaving) return;
    const nowMs = this.env.now.monotonicMs;
    const contact = this.contact(from);
    if (member?.metadata === undefined || nowMs - contact.exchangedMs < this.config.membersExchangeMs) return;
    if (this.#state.unchangedMs < QUIET_MS || !this.#state.gossip.isQuiet) return;
    contact.exchangedMs = nowMs;
    this.exchange({ id: from, address: member.metadata.address }, { answer: true });
  }

  /**
   * Opens or tests the stream to a member that responds but suspects this server. The member may be unable to reach
   * this server through NAT, and may have closed the stream without this server noticing.
   */
  #offerStream(from: NodeId, updates: readonly MemberUpdate[], channel: Channel): void {
    const isAccused = updates.some(({ id, state }) => id === this.self && (state === "suspect" || state === "dead"));
    if (isAccused && channel === "packet" && !this.#state.isLeaving) this.ping(from, "stream");
  }

  #announceLeave(): void {
    if (this.#leaveRoundsLeft-- <= 0) return;
    const recipients = this.members.sample(
      LEAVE_FANOUT_MAX,
      this.env.random,
      (member) => isOtherLive(member, this.self),
    );
    for (const member of recipients) this.introduce(member, "packet");
    this.env.after(LEAVE_INTERVAL_MS, "leave");
  }

  #ping(to: Destination & { id: NodeId }, sequence: number, channel: Channel): void {
    this.#send(to, channel, {
      kind: "ping",
      sequence,
      target: to.id,
      status: this.observer.status(),
      updates: this.#piggyback(to.id),
    });
  }

  /** Selects the updates for one packet. A suspect always receives its own suspicion (Lifeguard's buddy system). */
  #piggyback(to: NodeId): MemberUpdate[] {
    const { gossip } = this.#state;
    const member = this.members.get(to);
    const bytesMax = Math.max(0, this.limits.packetBytesMax - PING_BYTES);
    if (member === undefined || member.state === "alive" || member.state === "left") return gossip.take(bytesMax);
    const notice: MemberUpdate = { id: member.id, incarnation: member.incarnation, state: member.state, by: this.self };
    return [notice, ...gossip.take(bytesMax - measureUpdate(notice))];
  }

  /** Returns the time without a response after which a path is abandoned. */
  #pathSilentMs(): number {
    return PATH_SILENT_ROUNDS * this.config.probePeriodMs * Math.max(1, this.members.liveCount - 1);
  }

  #send(to: Destination, channel: Channel, message: MembershipMessage): void {
    this.env.emit({ kind: "send", to, channel, message });
  }
}
