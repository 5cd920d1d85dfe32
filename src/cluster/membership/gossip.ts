import type { MembershipEnv, PacketLimits } from "./env.ts";
import { isOtherLive, type MemberUpdate, type NodeId } from "./member.ts";
import type { MemberTable } from "./member_table.ts";
import { measureUpdate } from "./message.ts";
import type { MembershipConfig } from "./preset.ts";
import { UpdateQueue } from "./update_queue.ts";

/** Delay before the first gossip round, so that simultaneous updates share a packet. */
const FIRST_ROUND_DELAY_MS = 2;
/** Maximum size of a gossip message without its updates. */
const GOSSIP_BYTES = 40;

/** Disseminates updates on probes and acks (SWIM §4.1), and in dedicated rounds as memberlist does. */
export class Gossip {
  readonly #queue = new UpdateQueue();
  #scheduledMs = Infinity;

  constructor(
    private readonly self: NodeId,
    private readonly env: MembershipEnv,
    private readonly config: MembershipConfig,
    private readonly members: MemberTable,
    private readonly limits: PacketLimits,
  ) {}

  /** True if no updates are queued. */
  get isQuiet(): boolean {
    return this.#queue.isEmpty;
  }

  spread(update: MemberUpdate): void {
    this.#queue.add(update);
    this.#schedule(FIRST_ROUND_DELAY_MS);
  }

  /** Stops spreading the update about a member. */
  retract(id: NodeId): void {
    this.#queue.delete(id);
  }

  /** Returns the updates for one packet and counts them as sent. */
  take(bytesMax: number): MemberUpdate[] {
    const transmitsMax = Math.ceil(this.config.retransmitFactor * Math.log10(this.members.liveCount + 1));
    return this.#queue.take({ bytesMax, transmitsMax: Math.max(1, transmitsMax), measure: measureUpdate });
  }

  /** Handles the timer `gossip` by sending updates to a few random members. */
  sendRound(): void {
    this.#scheduledMs = Infinity;
    const recipients = this.members.sample(
      this.config.gossipFanout,
      this.env.random,
      (member) => isOtherLive(member, this.self),
    );
    for (const member of recipients) {
      const updates = this.take(Math.max(0, this.limits.packetBytesMax - GOSSIP_BYTES));
      if (updates.length === 0) return;
      this.env.emit({
        kind: "send",
        to: { id: member.id, address: member.metadata!.address },
        channel: "packet",
        message: { kind: "gossip", updates },
      });
    }
    // Without recipients, the updates wait for the next probe or member.
    if (recipients.length > 0 && !this.#queue.isEmpty) this.#schedule(this.config.gossipIntervalMs);
  }

  #schedule(delayMs: number): void {
    const atMs = this.env.now.monotonicMs + delayMs;
    if (atMs >= this.#scheduledMs) return;
    this.#scheduledMs = atMs;
    this.env.after(delayMs, "gossip");
  }
}
