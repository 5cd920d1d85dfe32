import type { Channel, Destination, MembershipEnv } from "./env.ts";
import { isLive, type Member, type NodeId, type Path } from "./member.ts";
import type { LocalHealth } from "./local_health.ts";
import type { MemberTable } from "./member_table.ts";
import type { MembershipConfig } from "./preset.ts";
import type { RoundTrip } from "./round_trip.ts";

/** Maximum direct pings per round, however far poor local health extends the deadline. */
const DIRECT_TRIES_MAX = 12;

interface Round {
  /** The ID of the round's timer. */
  readonly number: string;
  readonly target: NodeId;
  readonly startedMs: number;
  readonly retryMs: number;
  deadlineMs: number;
  tries: number;
  /** The round has succeeded. Further acks only update the path. */
  isDone: boolean;
  /** Helpers that have sent neither an ack nor a nack, with the time at which the nack is due. */
  readonly silentHelpers: Map<NodeId, number>;
  readonly sequences: number[];
}

/** A ping in flight. */
interface SentPing {
  readonly round: Round;
  readonly sentMs: number;
  readonly channel: Channel | "helper";
}

/** Callbacks from the prober into membership. */
export interface ProbeObserver {
  /** Reports the first ack of a round. */
  acked(target: NodeId): void;
  /** Reports every ack that arrives before the round ends. */
  responded(target: NodeId, by: Channel | "helper", roundTripMs: number): void;
  /** No direct or indirect ack arrived in time. */
  failed(target: NodeId): void;
  /** Sends a ping with the local status and piggybacked updates. */
  ping(to: Destination & { id: NodeId }, sequence: number, channel: Channel): void;
  roundTrip(id: NodeId): RoundTrip;
  path(id: NodeId): Path | undefined;
}

/**
 * SWIM's failure detector (Das et al. 2002, §3.1, §4.3). Probes one member per period: directly at first, then also
 * through helpers and the stream. The deadline scales with the target's round-trip time and the local health.
 */
export class Prober {
  #nextSequence: number;
  readonly #sent = new Map<number, SentPing>();
  readonly #rounds = new Map<string, Round>();
  /** The running round of each member. */
  readonly #probing = new Map<NodeId, Round>();

  constructor(
    private readonly self: NodeId,
    private readonly members: MemberTable,
    private readonly health: LocalHealth,
    private readonly env: MembershipEnv,
    private readonly config: MembershipConfig,
    private readonly observer: ProbeObserver,
  ) {
    this.#nextSequence = env.random.uint32() >>> 1;
  }

  /** Starts probing at a random phase, so that servers that start together do not probe in lockstep. */
  start(): void {
    this.env.after(this.env.random.float() * this.config.probePeriodMs, "probe");
  }

  /** Handles the timer `probe` by probing the next member. */
  period(): void {
    this.env.after(this.config.probePeriodMs, "probe");
    const target = this.#nextTarget();
    if (target !== undefined) this.probe(target);
  }

  /** Returns a sequence number that is unique among this node's pings in flight. */
  sequence(): number {
    this.#nextSequence = (this.#nextSequence + 1) >>> 0;
    return this.#nextSequence;
  }

  /** Starts a round for `target` unless one is running. */
  probe(target: Member): void {
    if (this.#probing.has(target.id) || target.metadata === undefined) return;
    const roundTrip = this.observer.roundTrip(target.id);
    const round: Round = {
      number: String(this.sequence()),
      target: target.id,
      startedMs: this.env.now.monotonicMs,
      retryMs: roundTrip.retryMs(this.config.directRetryMs),
      deadlineMs: Math.max(this.config.probeDeadlineMs, this.config.farPeerFactor * roundTrip.timeoutMs) *
        this.health.multiplier,
      tries: 0,
      isDone: false,
      silentHelpers: new Map(),
      sequences: [],
    };
    this.#probing.set(target.id, round);
    this.#rounds.set(round.number, round);
    this.#step(round);
  }

  /** Handles an ack. Stale and unsolicited acks are ignored. */
  acked(sequence: number, from: NodeId): void {
    const sent = this.#sent.get(sequence);
    if (sent === undefined || (sent.channel !== "helper" && sent.round.target !== from)) return;
    const { round, channel, sentMs } = sent;
    this.#sent.delete(sequence);
    this.observer.responded(round.target, channel, this.env.now.monotonicMs - sentMs);
    if (round.isDone) return;
    this.observer.acked(round.target);
    round.isDone = true;
    this.#probing.delete(round.target);
    if (channel === "packet") return this.#end(round);
    // Only a helper or the stream has responded. Keep the round open to learn whether datagrams work too.
    const leftMs = round.startedMs + round.deadlineMs - this.env.now.monotonicMs;
    this.env.after(Math.max(leftMs, round.retryMs), "probe_round", round.number);
  }

  /** Abandons the running rounds after a process pause, because their missing acks prove nothing. */
  resumedAfterPause(): void {
    for (const round of [...this.#probing.values()]) this.#end(round);
  }

  /** Handles a nack, which shows that the path to the helper works. */
  nacked(sequence: number, helper: NodeId): void {
    this.#sent.get(sequence)?.round.silentHelpers.delete(helper);
  }

  /** Handles the timer `probe_round` by retrying or ending the round. */
  roundDue(number: string): void {
    const round = this.#rounds.get(number);
    if (round?.isDone) this.#end(round);
    else if (round !== undefined) this.#step(round);
  }

  #step(round: Round): void {
    const target = this.members.get(round.target);
    if (target === undefined || !isLive(target.state)) return this.#end(round);
    const leftMs = round.startedMs + round.deadlineMs - this.env.now.monotonicMs;
    if (leftMs <= 0) return this.#fail(round);
    if (round.tries < DIRECT_TRIES_MAX) {
      this.#ping(round, target, "packet");
      round.tries++;
      // Probe indirectly after two and after four unanswered pings. The first wave also tries the stream.
      if (round.tries === 3) this.#ping(round, target, "stream");
      if (round.tries === 3 || round.tries === 5) this.#probeIndirectly(round, target);
    }
    this.env.after(Math.min(leftMs, round.retryMs), "probe_round", round.number);
  }

  #ping(round: Round, { id, metadata }: Member, channel: Channel): void {
    this.observer.ping({ id, address: metadata!.address }, this.#register(round, channel), channel);
  }

  #register(round: Round, channel: SentPing["channel"]): number {
    const sequence = this.sequence();
    round.sequences.push(sequence);
    this.#sent.set(sequence, { round, sentMs: this.env.now.monotonicMs, channel });
    return sequence;
  }

  #probeIndirectly(round: Round, target: Member): void {
    const pending = round.silentHelpers;
    const helpers = this.members.sample(
      this.config.indirectHelpers,
      this.env.random,
      ({ id, state, metadata }) =>
        state === "alive" && metadata !== undefined && id !== this.self && id !== target.id && !pending.has(id) &&
        this.observer.path(id) !== "relayed",
    );
    if (helpers.length === 0) return;
    const sequence = this.#register(round, "helper");
    for (const helper of helpers) {
      this.#extendForRelay(round, helper.id);
      // A helper tries twice before it gives up.
      const nackMs = 2 * round.retryMs + this.observer.roundTrip(helper.id).timeoutMs;
      round.silentHelpers.set(helper.id, this.env.now.monotonicMs + nackMs);
      this.env.emit({
        kind: "send",
        to: { id: helper.id, address: helper.metadata!.address },
        channel: this.observer.path(helper.id) === "stream" ? "stream" : "packet",
        message: { kind: "ping_req", sequence, target: target.id, address: target.metadata!.address, updates: [] },
      });
    }
  }

  /** Extends the deadline for a target without a direct path, whose ack needs a round trip to the helper and one beyond. */
  #extendForRelay(round: Round, helper: NodeId): void {
    const { smoothedMs } = this.observer.roundTrip(helper);
    if (smoothedMs === undefined || (this.observer.path(round.target) ?? "relayed") !== "relayed") return;
    const elapsedMs = this.env.now.monotonicMs - round.startedMs;
    round.deadlineMs = Math.max(round.deadlineMs, elapsedMs + this.config.farPeerFactor * smoothedMs);
  }

  #fail(round: Round): void {
    this.#end(round);
    // A missing nack suggests a local problem (Lifeguard §IV-A).
    for (const dueMs of round.silentHelpers.values()) {
      if (dueMs <= this.env.now.monotonicMs) this.health.recordFailure();
    }
    this.observer.failed(round.target);
  }

  #end(round: Round): void {
    this.env.cancel("probe_round", round.number);
    this.#rounds.delete(round.number);
    for (const sequence of round.sequences) this.#sent.delete(sequence);
    if (this.#probing.get(round.target) === round) this.#probing.delete(round.target);
  }

  /**
   * Picks the next target. All servers form one ring, and each probes one position further ahead in each period of
   * wall-clock time. If they agree on members and time, every member is probed exactly once per period, whereas SWIM's
   * random order (§4.3) skips a third. A server with a different clock or list still cycles through all members.
   */
  #nextTarget(): Member | undefined {
    const { ring } = this.members;
    const own = ring.findIndex(({ id }) => id === this.self);
    const others = ring.length - 1;
    if (own < 0 || others === 0) return undefined;
    const period = Math.floor(this.env.now.wallMs / this.config.probePeriodMs);
    return ring[(own + 1 + Math.abs(period % others)) % ring.length];
  }
}
