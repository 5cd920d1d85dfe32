import { type Clock, copyPooled, isUrlAddress, type Random, silentLogger } from "../../../src/base/mod.ts";
import { isHostPort } from "../../../src/cluster/transport/address.ts";
import { MemoryTransport } from "./transport.ts";
import { UDP_PACKET_BYTES_MAX } from "../../../src/cluster/transport/udp.ts";
import type { Address, Transport } from "../../../src/cluster/transport/transport.ts";

/** The outcome of a transmission: one delay per delivered copy, or none if it is lost. */
export interface Delivery {
  readonly delaysMs: readonly number[];
}

/** Decides the delays or loss of one packet or stream segment. A dial is a segment of 0 bytes in each direction. */
export type DeliveryHook = (from: Address, to: Address, channel: "packet" | "stream", bytes: number) => Delivery;

/** One node's payload bytes and packet counts, including duplicates and retransmissions. */
export interface Traffic {
  sentBytes: number;
  receivedBytes: number;
  sent: number;
  received: number;
}

/** Initial retransmission timeout, doubled on each attempt (RFC 6298 §5). */
const RETRANSMIT_FIRST_MS = 200;
/** Linux waits up to 120 s. A lower cap lets streams recover quickly in tests. */
const RETRANSMIT_LAST_MS = 5_000;

/** Consecutive losses after which a segment is delivered anyway. Use a partition for a lasting outage. */
const CONSECUTIVE_LOSSES_MAX = 16;

const ONE_MILLISECOND: Delivery = { delaysMs: [1] };

/**
 * An in-memory network for tests and the simulator. It is deterministic given a virtual clock and a seeded generator.
 *
 * Packets may be lost, duplicated and reordered. Streams stay ordered: loss delays them, and a partition stalls them.
 */
export class MemoryNetwork {
  /** Decides each transmission's outcome. Defaults to one copy after 1 ms. */
  delivery: DeliveryHook = () => ONE_MILLISECOND;
  readonly clock: Clock;
  readonly #random: Random;
  readonly #hosts = new Map<Address, MemoryTransport>();
  /** Powered-off machines, which do not even refuse connections. */
  readonly #silent = new Set<Address>();
  readonly #severed = new Set<string>();
  readonly #traffic = new Map<Address, { packet: Traffic; stream: Traffic }>();
  #lastEphemeralPort = 49_151;

  constructor(options: { readonly clock: Clock; readonly random: Random }) {
    this.clock = options.clock;
    this.#random = options.random;
  }

  /**
   * Creates a node's transport, which listens once started. `clock` is the node's own, for authentication timeouts.
   *
   * @throws if `address` is neither `host:port` nor a URL
   */
  transport(
    address: Address,
    { packetBytesMax = UDP_PACKET_BYTES_MAX, log = silentLogger, clock = this.clock } = {},
  ): Transport {
    if (!isHostPort(address) && !isUrlAddress(address)) {
      throw new Error(`Cannot place a node at "${address}": not host:port`);
    }
    return new MemoryTransport(this, { address, packetBytesMax, log, clock });
  }

  /** Cuts the link between two nodes, or with `oneWay` only from `a`. Streams stall but stay open. */
  sever(a: Address, b: Address, { oneWay = false } = {}): void {
    this.#severed.add(linkKey(a, b));
    if (!oneWay) this.#severed.add(linkKey(b, a));
  }

  /** Restores the link between two nodes in both directions. */
  restore(a: Address, b: Address): void {
    this.#severed.delete(linkKey(a, b));
    this.#severed.delete(linkKey(b, a));
  }

  /** Cuts every link between nodes of different groups. Nodes in no group keep all theirs. */
  partition(...groups: ReadonlyArray<readonly Address[]>): void {
    groups.forEach((group, index) => {
      const others = groups.slice(index + 1).flat();
      for (const a of group) for (const b of others) this.sever(a, b);
    });
  }

  /** Restores all links. */
  heal(): void {
    this.#severed.clear();
  }

  /**
   * Crashes a node without calling its handlers. `machine` is a power loss: peers notice nothing until the address
   * returns and resets their streams. `process` is kill -9: the OS closes its streams.
   */
  crash(address: Address, what: "machine" | "process"): void {
    const host = this.#hosts.get(address);
    if (what === "machine") this.#silent.add(address);
    this.#hosts.delete(address);
    host?.crash(what);
  }

  /** Returns the live traffic counters of the node at `address`. */
  traffic(address: Address): { readonly packet: Readonly<Traffic>; readonly stream: Readonly<Traffic> } {
    return this.#trafficOf(address);
  }

  /** Puts a transport on the network. @throws when another one listens at its address */
  attach(transport: MemoryTransport): void {
    const { address } = transport;
    if (this.#hosts.has(address)) throw new Error(`Cannot listen on "${address}": the port is already in use`);
    this.#hosts.set(address, transport);
    this.#silent.delete(address);
  }

  /** Removes a transport, unless another has taken its address. */
  detach(transport: MemoryTransport): void {
    if (this.#hosts.get(transport.address) === transport) this.#hosts.delete(transport.address);
  }

  /** Returns the listener at `address`, or `off` if the machine is down. */
  at(address: Address): MemoryTransport | "off" | undefined {
    return this.#silent.has(address) ? "off" : this.#hosts.get(address);
  }

  /** False while the link is cut. */
  reaches(from: Address, to: Address): boolean {
    return this.#severed.size === 0 || !this.#severed.has(linkKey(from, to));
  }

  /** Sends one datagram, subject to {@link delivery}. */
  sendPacket(from: Address, to: Address, payload: Uint8Array): void {
    const copy = copyPooled(payload);
    this.count(from, "packet", "sent", copy.length);
    const { delaysMs } = this.delivery(from, to, "packet", copy.length);
    if (!this.reaches(from, to)) return;
    for (const delayMs of delaysMs) {
      this.clock.after(delayMs, () => {
        const host = this.#hosts.get(to);
        if (!host) return;
        this.count(to, "packet", "received", copy.length);
        host.receivePacket(from, copy);
      });
    }
  }

  /** Returns a segment's total delay, including retransmissions. */
  segmentDelayMs(from: Address, to: Address, bytes: number): number {
    let waitedMs = 0;
    for (let attempt = 0;; attempt++) {
      this.count(from, "stream", "sent", bytes);
      const { delaysMs } = this.delivery(from, to, "stream", bytes);
      if (delaysMs.length > 0) return waitedMs + delaysMs[0];
      waitedMs += this.retransmitMs(attempt);
      if (attempt === CONSECUTIVE_LOSSES_MAX) return waitedMs;
    }
  }

  /** Returns the backoff after `attempt`, with up to 10 % jitter. */
  retransmitMs(attempt: number): number {
    const backoffMs = Math.min(RETRANSMIT_LAST_MS, RETRANSMIT_FIRST_MS * 2 ** Math.min(attempt, 10));
    return backoffMs * (1 + this.#random.float() / 10);
  }

  /** A client's socket address on the host of `of`. */
  ephemeralAddress(of: Address): Address {
    this.#lastEphemeralPort = this.#lastEphemeralPort === 65_535 ? 49_152 : this.#lastEphemeralPort + 1;
    return of.replace("wss://", "").replace(/:\d+$/, `:${this.#lastEphemeralPort}`);
  }

  /** Counts one packet or segment. */
  count(address: Address, channel: "packet" | "stream", direction: "sent" | "received", bytes: number): void {
    const traffic = this.#trafficOf(address)[channel];
    traffic[direction]++;
    if (direction === "sent") traffic.sentBytes += bytes;
    else traffic.receivedBytes += bytes;
  }

  #trafficOf(address: Address): { packet: Traffic; stream: Traffic } {
    let traffic = this.#traffic.get(address);
    if (!traffic) {
      const none = () => ({ sentBytes: 0, receivedBytes: 0, sent: 0, received: 0 });
      this.#traffic.set(address, traffic = { packet: none(), stream: none() });
    }
    return traffic;
  }
}

function linkKey(from: Address, to: Address): string {
  return `${from} ${to}`;
}
