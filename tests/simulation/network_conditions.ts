import type { Random } from "../../src/base/mod.ts";
import type { Delivery, MemoryNetwork } from "../fakes/memory_network/network.ts";
import type { VirtualClock } from "./virtual_clock.ts";

/** The behavior of one direction of a link. */
export interface LinkCondition {
  /** Share of packets and segments lost, 0 to 1. */
  readonly loss: number;
  /** Minimum one-way delay. */
  readonly delayMs: number;
  /** Maximum additional random delay. Jitter above the packet interval causes reordering. */
  readonly jitterMs: number;
  /** Share of packets that arrive twice. */
  readonly duplicates: number;
  /** Bandwidth, or undefined for no limit. */
  readonly bytesPerSecond?: number;
}

/** A link without faults. */
export const HEALTHY_LINK: LinkCondition = { loss: 0, delayMs: 10, jitterMs: 0, duplicates: 0 };

/** Maximum one-way delay of a perfect link. A slower one may miss the deadlines of a newly started server. */
const PERFECT_MS_MAX = 50;

/** Queue size of a bandwidth-limited link. Excess packets are dropped. */
const ROUTER_QUEUE_BYTES_MAX = 64 * 1024;

/** Maximum extra delay of a duplicate. */
const COPY_LATER_MS_MAX = 50;

interface Link {
  condition: LinkCondition;
  /** Number of active faults that cut the link. */
  cuts: number;
  /** Delivery is suspended until this time. */
  congestedUntilMs: number;
  /** Time at which a bandwidth-limited link has drained its queue. */
  freeAtMs: number;
  perfectSinceMs: number;
}

/** The condition of each direction of every link. Servers are identified by index, because addresses may change. */
export class NetworkConditions {
  readonly #links = new Map<number, Link>();
  readonly #indexes = new Map<string, number>();
  readonly #addresses: string[] = [];
  readonly #network: MemoryNetwork;
  readonly #clock: VirtualClock;
  readonly #random: Random;
  #baseline: LinkCondition;
  /** Blocks all streams, to measure datagrams alone. */
  streamsBlocked = false;

  constructor(
    { network, clock, random, baseline }: {
      network: MemoryNetwork;
      clock: VirtualClock;
      random: Random;
      baseline: LinkCondition;
    },
  ) {
    this.#network = network;
    this.#clock = clock;
    this.#random = random;
    this.#baseline = baseline;
    network.delivery = (from, to, channel, bytes) => this.#delivery(from, to, channel, bytes);
  }

  /** Assigns an address to the server `index`. */
  setAddress(index: number, address: string): void {
    this.#indexes.set(address, index);
    this.#addresses[index] = address;
    this.#cutAgain();
  }

  /** The default link condition. */
  get baseline(): LinkCondition {
    return this.#baseline;
  }

  /** Changes every link, now and later. */
  setBaseline(condition: LinkCondition): void {
    this.#baseline = condition;
    for (const link of this.#links.values()) this.#change(link, () => link.condition = condition);
  }

  /** Changes one direction of a link. `undefined` restores the baseline. */
  set(from: number, to: number, condition: LinkCondition | undefined): void {
    const link = this.#link(from, to);
    this.#change(link, () => link.condition = condition ?? this.#baseline);
  }

  /** Degrades several directed links. Returns a function that restores them. */
  degrade(links: ReadonlyArray<readonly [number, number]>, condition: LinkCondition): () => void {
    for (const [from, to] of links) this.set(from, to, condition);
    return () => {
      for (const [from, to] of links) this.set(from, to, undefined);
    };
  }

  /** Holds back all traffic in one direction for `durationMs`, then delivers it. */
  congest(from: number, to: number, durationMs: number): void {
    const link = this.#link(from, to);
    this.#change(link, () => link.congestedUntilMs = this.#clock.monotonicMs() + durationMs);
  }

  /** Cuts one direction. Streams stall but stay open. */
  cut(from: number, to: number): void {
    this.#link(from, to).cuts++;
    this.#cutAgain();
  }

  /** Undoes one {@link cut}. The direction works again once all its cuts are undone. */
  restore(from: number, to: number): void {
    const link = this.#link(from, to);
    this.#change(link, () => link.cuts = Math.max(0, link.cuts - 1));
    this.#cutAgain();
  }

  /** Removes all faults from all links. */
  heal(): void {
    for (const link of this.#links.values()) {
      this.#change(link, () => {
        link.cuts = 0;
        link.congestedUntilMs = -Infinity;
      });
    }
    this.setBaseline(HEALTHY_LINK);
    this.#cutAgain();
  }

  /** Returns the virtual time since which both directions have been free of faults, or Infinity if they are not. */
  perfectSinceMs(a: number, b: number): number {
    return Math.max(this.#perfectSinceMs(a, b), this.#perfectSinceMs(b, a));
  }

  #perfectSinceMs(from: number, to: number): number {
    const link = this.#link(from, to);
    // Congestion ends automatically.
    return isPerfect(link) ? Math.max(link.perfectSinceMs, link.congestedUntilMs) : Infinity;
  }

  #link(from: number, to: number): Link {
    const key = from * SERVERS_MAX + to;
    let link = this.#links.get(key);
    if (link === undefined) {
      link = {
        condition: this.#baseline,
        cuts: 0,
        congestedUntilMs: -Infinity,
        freeAtMs: 0,
        perfectSinceMs: -Infinity,
      };
      this.#links.set(key, link);
    }
    return link;
  }

  #change(link: Link, change: () => void): void {
    const before = isPerfect(link);
    change();
    if (!before && isPerfect(link)) link.perfectSinceMs = this.#clock.monotonicMs();
  }

  #cutAgain(): void {
    this.#network.heal();
    for (const [key, { cuts }] of this.#links) {
      if (cuts === 0) continue;
      const from = this.#addresses[Math.floor(key / SERVERS_MAX)], to = this.#addresses[key % SERVERS_MAX];
      if (from !== undefined && to !== undefined) this.#network.sever(from, to, { oneWay: true });
    }
  }

  #delivery(fromAddress: string, toAddress: string, channel: "packet" | "stream", bytes: number): Delivery {
    const from = this.#indexes.get(fromAddress), to = this.#indexes.get(toAddress);
    if (channel === "stream" && this.streamsBlocked) return { delaysMs: [BLOCKED_MS] };
    if (from === undefined || to === undefined) return { delaysMs: [this.#baseline.delayMs] };
    const link = this.#link(from, to);
    const { loss, duplicates } = link.condition;
    if (loss > 0 && this.#random.float() < loss) return LOST;
    const nowMs = this.#clock.monotonicMs();
    const waitMs = Math.max(0, link.congestedUntilMs - nowMs) + this.#queueMs(link, bytes, channel);
    if (waitMs === Infinity) return LOST;
    const delayMs = waitMs + this.#delayMs(link.condition);
    if (channel === "stream" || duplicates === 0 || this.#random.float() >= duplicates) return { delaysMs: [delayMs] };
    return { delaysMs: [delayMs, delayMs + this.#random.float() * COPY_LATER_MS_MAX] };
  }

  #delayMs({ delayMs, jitterMs }: LinkCondition): number {
    return jitterMs === 0 ? delayMs : delayMs + this.#random.float() * jitterMs;
  }

  /** Returns the queueing delay of a bandwidth-limited link, or Infinity if its queue is full. */
  #queueMs(link: Link, bytes: number, channel: "packet" | "stream"): number {
    const { bytesPerSecond } = link.condition;
    if (bytesPerSecond === undefined) return 0;
    const nowMs = this.#clock.monotonicMs();
    const queuedMs = Math.max(0, link.freeAtMs - nowMs);
    if (channel === "packet" && queuedMs * bytesPerSecond / 1_000 > ROUTER_QUEUE_BYTES_MAX) return Infinity;
    link.freeAtMs = nowMs + queuedMs + bytes / bytesPerSecond * 1_000;
    return link.freeAtMs - nowMs;
  }
}

const LOST: Delivery = { delaysMs: [] };

/** A delay that amounts to blocking, because dials time out after 10 s. */
const BLOCKED_MS = 60_000;

/** Maximum servers per simulation, used to combine two indexes into one key. */
const SERVERS_MAX = 4_096;

function isPerfect({ condition, cuts }: Link): boolean {
  const { loss, delayMs, jitterMs, bytesPerSecond } = condition;
  return cuts === 0 && loss === 0 && delayMs + jitterMs <= PERFECT_MS_MAX && bytesPerSecond === undefined;
}
