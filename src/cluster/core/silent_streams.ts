import { type Destination, isLive, type Membership, type NodeId } from "../membership/mod.ts";
import type { ClusterEnv } from "./effect.ts";

/** A stream that has not responded for this long is tested with a ping, because its last message may need no reply. */
const PING_AFTER_MS = 2_000;
/** Time that the ping gets: three retransmission timeouts of the member, and at least this. */
const PING_TIMEOUT_MS_MIN = 3_000;
/** The wait doubles with each redial, in case the link is only very slow, up to this factor. */
const BACKOFF_MAX = 4;
/** Redials are forgotten after this long without another, which exceeds the longest wait and the following attempt. */
const REDIALS_KEPT_MS = 60_000;
/** Redials after which a new connection is evidently no remedy. */
const FUTILE_REDIALS = 2;

interface Redials {
  readonly count: number;
  readonly lastMs: number;
}

/**
 * Replaces streams that have stopped delivering, and counts how often that was necessary.
 *
 * Probes use datagrams, so they do not notice a dead stream. For example, a server wakes up behind NAT with a new
 * address: its probes succeed immediately, but its open connections lead nowhere, and TCP retransmits for 15 minutes.
 * A new connection fixes that. If new connections fall silent too, the path passes handshakes but not data.
 */
export class SilentStreams {
  readonly #redials = new Map<NodeId, Redials>();
  /** When a silent stream to each member was last reported. */
  readonly #reportedMs = new Map<NodeId, number>();

  constructor(private readonly env: ClusterEnv, private readonly membership: Membership) {}

  /**
   * Handles a stream that has delivered nothing for `silentMs` although a response is due. Returns true if the stream
   * was closed.
   */
  silent(stream: Destination & { id: NodeId }, silentMs: number): boolean {
    const { id } = stream;
    const member = this.membership.members.get(id);
    const isLiveMember = member !== undefined && isLive(member.state);
    const pingTimeoutMs = Math.max(PING_TIMEOUT_MS_MIN, 3 * this.membership.contact(id).roundTrip.timeoutMs);
    if (silentMs < (PING_AFTER_MS + pingTimeoutMs) * Math.min(BACKOFF_MAX, 2 ** this.#countFor(id))) {
      if (isLiveMember) this.#reportedMs.set(id, this.env.now.monotonicMs);
      if (silentMs >= PING_AFTER_MS) this.membership.pingOver(stream);
      return false;
    }
    this.env.emit({ kind: "close_streams", id, silentMs });
    if (!isLiveMember) return true;
    this.#count(id);
    const fields = { member: id, address: member.metadata?.address, silentMs };
    this.env.log("info", "The connection to a live member is silent: redialing", fields);
    this.membership.ping(id, "stream");
    return true;
  }

  /**
   * Handles the end of the last stream to a member. If that stream was silent, this counts as a redial: the member has
   * given up on it first or, where probes share the stream, has been declared dead.
   */
  disconnected(id: NodeId): void {
    if (this.env.now.monotonicMs - (this.#reportedMs.get(id) ?? -Infinity) <= PING_AFTER_MS) this.#count(id);
  }

  /** Shows the sender of a slowly arriving message that the stream works. A ping would not count as a response. */
  confirm(stream: Destination): void {
    this.env.emit({ kind: "send", to: stream, channel: "stream", message: { kind: "gossip", updates: [] } });
  }

  /** Checks whether new connections to the member keep falling silent. */
  isRecurring(id: NodeId): boolean {
    return this.#countFor(id) >= FUTILE_REDIALS;
  }

  /** Forgets the redials to a member that is in sync again. */
  forget(id: NodeId): void {
    this.#redials.delete(id);
  }

  #count(id: NodeId): void {
    this.#reportedMs.delete(id);
    this.#redials.set(id, { count: this.#countFor(id) + 1, lastMs: this.env.now.monotonicMs });
  }

  #countFor(id: NodeId): number {
    const redials = this.#redials.get(id);
    return redials !== undefined && this.env.now.monotonicMs - redials.lastMs < REDIALS_KEPT_MS ? redials.count : 0;
  }
}
