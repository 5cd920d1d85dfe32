import { MEMBERS_MAX } from "./member_table.ts";
import { isLive, type Member, type MemberState, type NodeId, type Path } from "./member.ts";
import type { PeerView, Status } from "./message.ts";
import type { Channel, MembershipEnv } from "./env.ts";
import { RoundTrip } from "./round_trip.ts";

/** Time after a process pause during which clock samples are ignored, because they may have been queued. */
const BACKLOG_MS = 1_000;

/** This server's measurements of one peer. */
export interface Contact {
  readonly roundTrip: RoundTrip;
  /** Wall clock, milliseconds since the Unix epoch. */
  lastContactMs: number | undefined;
  /** The route of its latest probe responses. */
  path: Path | undefined;
  /** Whether a stream to the member has delivered a message and is still open. */
  hasStream: boolean;
  /** Whether the stream that delivered its latest message is a WebSocket. */
  isWebsocket: boolean;
  /** The advertised address for which `path` was determined. */
  address: string | undefined;
  /**
   * The peer's wall clock at local monotonic time zero, in milliseconds. Unaffected by changes to the local wall
   * clock.
   */
  clockStartMs: number | undefined;
  /** The member's clock offset from this server, in milliseconds. */
  readonly clockOffsetMs: number | undefined;
  /** Monotonic time in milliseconds of the last member list exchange. */
  exchangedMs: number;
  /** Monotonic times of its last response by datagram, and of its last direct response. */
  packetMs: number;
  directMs: number;
}

/** Measurements of all peers. Bounded by {@link MEMBERS_MAX}, because senders need not be members. */
export class Contacts {
  readonly #contacts = new Map<NodeId, Contact>();
  /** Monotonic milliseconds. */
  #backlogUntilMs = -Infinity;

  constructor(private readonly env: MembershipEnv, private readonly usesDatagrams: (id: NodeId) => boolean) {}

  get(id: NodeId): Contact {
    let contact = this.#contacts.get(id);
    if (contact !== undefined) return contact;
    const { env } = this;
    contact = {
      roundTrip: new RoundTrip(),
      lastContactMs: undefined,
      path: undefined,
      hasStream: false,
      isWebsocket: false,
      address: undefined,
      clockStartMs: undefined,
      get clockOffsetMs() {
        return this.clockStartMs && this.clockStartMs + env.now.monotonicMs - env.now.wallMs;
      },
      exchangedMs: -Infinity,
      packetMs: -Infinity,
      directMs: -Infinity,
    };
    if (this.#contacts.size < MEMBERS_MAX) this.#contacts.set(id, contact);
    return contact;
  }

  /** Records a probe response. To tolerate packet loss, a path is abandoned only after `silentMs` without one. */
  recordResponse(id: NodeId, { by, roundTripMs, silentMs }: {
    by: Channel | "helper";
    roundTripMs: number;
    silentMs: number;
  }): void {
    const contact = this.get(id);
    const before = contact.path;
    const nowMs = this.env.now.monotonicMs;
    if (by === "packet" && this.usesDatagrams(id)) contact.packetMs = nowMs;
    if (by !== "helper") contact.directMs = nowMs;
    if (by === "packet" || (by === "stream" && before !== "packets")) contact.roundTrip.sample(roundTripMs);
    if (nowMs - contact.packetMs < silentMs) contact.path = "packets";
    else if (nowMs - contact.directMs < silentMs) contact.path = "stream";
    else contact.path = "relayed";
    if (contact.path === before || (before === undefined && contact.path !== "relayed")) return;
    this.env.log("info", "Path to a member changed", { member: id, path: contact.path, before });
  }

  /** Discards the path to a member whose address, and therefore possibly its transport, has changed. */
  followAddress({ id, metadata }: Member): void {
    const contact = this.get(id);
    if (contact.address === metadata?.address) return;
    contact.address = metadata?.address;
    contact.path = undefined;
    contact.packetMs = -Infinity;
  }

  /** Ignores the clock samples that queued up while this process was paused. */
  resumedAfterPause(): void {
    this.#backlogUntilMs = this.env.now.monotonicMs + BACKLOG_MS;
  }

  /** Records a peer's wall clock, adjusted by half a round trip. */
  recordClock(id: NodeId, { wallMs }: Status): void {
    if (this.env.now.monotonicMs < this.#backlogUntilMs) return;
    const contact = this.get(id);
    contact.clockStartMs = wallMs + (contact.roundTrip.smoothedMs ?? 0) / 2 - this.env.now.monotonicMs;
  }

  /** Returns this server's view of `member`, based on its own measurements. */
  view({ id, state }: Member): PeerView {
    const contact = this.get(id);
    const { path, lastContactMs } = contact;
    const silentMs = lastContactMs === undefined ? undefined : Math.max(0, this.env.now.wallMs - lastContactMs);
    return { id, state, path, roundTripMs: currentRoundTripMs(contact, state), silentMs };
  }
}

/** Returns the round-trip time to a member, unless it is down or has no direct path on which to measure it. */
export function currentRoundTripMs({ path, roundTrip }: Contact, state: MemberState): number | undefined {
  return isLive(state) && path !== "relayed" ? roundTrip.smoothedMs : undefined;
}
