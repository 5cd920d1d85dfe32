import assert from "node:assert/strict";
import { type Entropy, type Random, seededRandom } from "../../../src/base/mod.ts";
import { deriveKeys, ServerKeys } from "../../../src/cluster/wire/keys.ts";
import { type OpenedPacket, PACKET_BYTES_MAX, PacketEncryption } from "../../../src/cluster/wire/packets.ts";

/** The default cluster keys. */
export const KEYS = deriveKeys("NDJuIFxrRbWLp6tKhVzyqNs5H5fCK1Cl");
/** Keys of another cluster. */
export const OTHER_KEYS = deriveKeys("another key of thirty-two letters");

/** Decodes UTF-8. */
export const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
/** Encodes UTF-8. */
export const bytes = (payload: string) => new TextEncoder().encode(payload);

/** Creates a deterministic entropy source. */
export function entropyFrom(random: Random): Entropy {
  return (length) => Uint8Array.from({ length }, () => random.below(256));
}

/** The id of the server with this number. */
export function nodeIdOf(number: number): string {
  return `0190a000-0000-7000-8000-${number.toString(16).padStart(12, "0")}`;
}

/** One process at one address, with all that it received. */
export class Server {
  readonly received: string[] = [];
  readonly rejected: string[] = [];
  readonly nodeId: string;
  readonly keys: ServerKeys;
  /** Members that only this server does not know. */
  readonly unknownMembers = new Set<string>();
  sessions!: PacketEncryption;
  bootId!: string;

  constructor(readonly address: string, readonly net: Net, cluster = KEYS) {
    this.nodeId = nodeIdOf(net.servers.size + 1);
    this.keys = new ServerKeys({ secretKey: entropyFrom(net.random)(32), cluster });
    this.start();
  }

  /** Restarts the process, which loses all sessions. */
  start(): void {
    const entropy = entropyFrom(this.net.random);
    this.bootId = Array.from(entropy(8), (byte) => byte.toString(16).padStart(2, "0")).join("");
    this.sessions = new PacketEncryption({
      nodeId: this.nodeId,
      bootId: this.bootId,
      keys: this.keys,
      entropy,
      now: () => this.net.nowMs,
      publicKeyOf: (id) => this.unknownMembers.has(id) ? undefined : this.net.publicKeyOf(id),
    });
  }

  /** Returns the datagrams for a payload, or none while it is queued. */
  seal(to: Server, payload: string): Uint8Array[] {
    return this.sessions.seal(to.nodeId, bytes(payload)) ?? [];
  }

  send(to: Server, payload: string): void {
    for (const datagram of this.seal(to, payload)) this.net.send(this.address, to.address, datagram);
  }

  take(from: string, datagram: Uint8Array): OpenedPacket {
    const opened = this.sessions.open(from, datagram);
    if (opened.kind === "rejected") this.rejected.push(opened.reason);
    for (const reply of opened.datagrams) this.net.send(this.address, from, reply);
    if (opened.kind === "payload") this.received.push(text(opened.payload));
    return opened;
  }
}

/** A datagram in flight. */
export interface Flight {
  from: string;
  to: string;
  datagram: Uint8Array;
}

/** Datagrams between servers, in virtual time. */
export class Net {
  nowMs = 0;
  readonly random: Random;
  readonly servers = new Map<string, Server>();
  readonly recorded: Flight[] = [];
  inFlight: Flight[] = [];
  loss = 0;
  reorders = false;

  constructor(seed = 1) {
    this.random = seededRandom(seed);
  }

  add(address: string, cluster = KEYS): Server {
    const server = new Server(address, this, cluster);
    this.servers.set(address, server);
    return server;
  }

  publicKeyOf(id: string): Uint8Array | undefined {
    for (const { nodeId, keys } of this.servers.values()) if (nodeId === id) return keys.own.publicKey;
    return undefined;
  }

  send(from: string, to: string, datagram: Uint8Array): void {
    assert.ok(datagram.length <= PACKET_BYTES_MAX);
    const flight = { from, to, datagram: datagram.slice() };
    this.recorded.push(flight);
    if (this.random.float() >= this.loss) this.inFlight.push(flight);
  }

  /** Delivers datagrams until none is in flight. Fails on an endless exchange. */
  settle(stepsMax = 1000): void {
    for (let steps = 0; this.inFlight.length > 0; steps++) {
      assert.ok(steps < stepsMax, "the packet exchange does not terminate");
      this.deliverOne();
    }
  }

  deliverOne(): void {
    const next = this.reorders ? this.random.below(this.inFlight.length) : 0;
    const [{ from, to, datagram }] = this.inFlight.splice(next, 1);
    this.servers.get(to)?.take(from, datagram);
  }
}

/** Creates two servers with an established session. */
export function connectedPair(seed = 1) {
  const net = new Net(seed);
  const [a, b] = [net.add("a:1"), net.add("b:1")];
  a.send(b, "ping");
  net.settle();
  b.send(a, "ack");
  net.settle();
  assert.deepEqual([a.received.splice(0), b.received.splice(0)], [["ack"], ["ping"]]);
  net.recorded.length = 0;
  return { net, a, b };
}

/** Returns a datagram's rejection reason, or else its kind. */
export function rejectionOf(opened: OpenedPacket): string {
  return opened.kind === "rejected" ? opened.reason : opened.kind;
}
