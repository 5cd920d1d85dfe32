import { bytesToHex, concatBytes } from "@noble/hashes/utils.js";
import { allocPooled, assert, BoundedMap } from "../../base/mod.ts";
import type { NodeId } from "../core/mod.ts";
import { TAG_BYTES } from "./cipher.ts";
import { COUNTER_BYTES, readCounter, writeCounter } from "./counter.ts";
import {
  encodeAssociationNumber,
  type HandshakeOptions,
  type HandshakeOutcome,
  type HandshakeRejection,
  Handshakes,
  HELLO_BYTES,
  HELLO_RESPONSE_BYTES,
  type Peer,
  type PendingHandshake,
  readAssociationNumber,
} from "./handshake.ts";
import { HEADER_BYTES, headerOf, readHeader } from "./header.ts";
import { describeOtherKey, MAC_BYTES } from "./keys.ts";
import type { NoiseTransport } from "./noise.ts";
import { describeOtherProtocol, isCompatibleProtocol } from "./protocol.ts";
import { ReplayWindow } from "./replay_window.ts";
import { ReplyLimits } from "./reply_limits.ts";

/**
 * Maximum datagram size. IPv6 guarantees an MTU of 1,280 (RFC 8200 §5), also in mesh networks. The IPv6 and UDP headers
 * take 48 bytes, and the rest allows for one more encapsulation.
 */
export const PACKET_BYTES_MAX = 1200;
const NUMBER_BYTES = 4;
const COUNTER_AT = HEADER_BYTES + NUMBER_BYTES;
const BOX_AT = COUNTER_AT + COUNTER_BYTES;
/** Bytes that a sealed packet adds to its payload. */
export const PACKET_OVERHEAD_BYTES = BOX_AT + TAG_BYTES;
/** Largest payload of a packet. */
export const PACKET_PAYLOAD_BYTES_MAX = PACKET_BYTES_MAX - PACKET_OVERHEAD_BYTES;

/** The age or packet count at which an association is rekeyed. */
const RENEW_MS = 5 * 60_000;
const RENEW_PACKETS = 2 ** 20;
/** Extra delay for the previous responder, so that only one side starts the rekey. */
const RENEW_GRACE_MS = 30_000;
/** The ages at which an association stops encrypting, and at which it is dropped. */
const SEAL_MS_MAX = 10 * 60_000;
const OPEN_MS_MAX = 11 * 60_000;
/** The ages at which a hello is retransmitted with the next packet, and at which it is replaced. */
const HELLO_RETRY_MS = 100;
const HANDSHAKE_TIMEOUT_MS = 5_000;
/** Maximum payloads queued per peer during a handshake: a ping and the messages sent with it. */
const WAITING_MAX = 8;
/** Limits of associations (1,000 servers and their recent restarts), unconfirmed associations and cached responses. */
const ASSOCIATIONS_MAX = 8192;
const UNCONFIRMED_MAX = 1024;
const CACHED_RESPONSES_MAX = 4096;

/** Why a packet was rejected. `lost` means an unknown association, and `busy` too many handshakes. */
export type PacketRejection = HandshakeRejection | "garbage" | "other_protocol" | "replayed" | "lost" | "busy";

/** Result of opening a datagram. Any `datagrams` must be sent back to its source. */
export type OpenedPacket =
  | {
    readonly kind: "payload";
    readonly peer: Peer;
    readonly payload: Uint8Array;
    readonly datagrams: readonly Uint8Array[];
  }
  | { readonly kind: "reply"; readonly datagrams: readonly Uint8Array[] }
  | {
    readonly kind: "rejected";
    readonly reason: PacketRejection;
    readonly detail?: string;
    /** The member whose ID was used with a different key pair. */
    readonly nodeId?: NodeId;
    readonly datagrams: readonly Uint8Array[];
  };

/**
 * The keys and state that one handshake with a peer establishes, like a security association in IPsec. Each side gives
 * it a number, which the other side puts in its datagrams so that the receiver finds the keys.
 */
interface Association {
  readonly peer: Peer;
  /** The association's number on the peer and on this server. */
  readonly theirNumber: number;
  readonly ourNumber: number;
  readonly transport: NoiseTransport;
  readonly window: ReplayWindow;
  readonly sinceMs: number;
  readonly renewMs: number;
}

/** An outgoing handshake and the payloads that wait for it. */
interface OutgoingHandshake extends PendingHandshake {
  readonly ourNumber: number;
  readonly sinceMs: number;
  helloMs: number;
  readonly payloads: Uint8Array[];
}

const EMPTY = new Uint8Array();

/**
 * Datagram encryption for one process. The first packet to a member waits for a handshake, and keys are rotated every
 * few minutes. Associations do not depend on the source address. Incoming data never causes an exception.
 */
export class PacketEncryption {
  readonly #options: HandshakeOptions & { readonly now: () => number };
  readonly #handshakes: Handshakes;
  readonly #limits: ReplyLimits;
  /** Keyed by local association number. */
  readonly #associations = new BoundedMap<number, Association>(ASSOCIATIONS_MAX);
  /** Associations whose hello may have been a replay. They are not used for sending. */
  readonly #unconfirmed = new BoundedMap<number, Association>(UNCONFIRMED_MAX);
  /** Each peer's newest association, which is used for sending. */
  readonly #latest = new Map<NodeId, Association>();
  readonly #waiting = new Map<NodeId, OutgoingHandshake>();
  /** Responses cached by the hello's MAC, which makes replays cheap. */
  readonly #responses = new BoundedMap<string, Uint8Array>(CACHED_RESPONSES_MAX);

  /** @param options `now`: monotonic milliseconds */
  constructor(options: HandshakeOptions & { readonly now: () => number }) {
    this.#options = options;
    this.#handshakes = new Handshakes("datagram", options);
    this.#limits = new ReplyLimits(options.now());
  }

  /**
   * Returns the datagrams to send for a payload: none while a handshake is pending, and undefined if the recipient's
   * public key is unknown.
   *
   * @param payload of 1 to {@link PACKET_PAYLOAD_BYTES_MAX} bytes
   */
  seal(to: NodeId, payload: Uint8Array): Uint8Array[] | undefined {
    assert(
      payload.length > 0 && payload.length <= PACKET_PAYLOAD_BYTES_MAX,
      `Cannot seal packet: ${payload.length} bytes, 1 to ${PACKET_PAYLOAD_BYTES_MAX} fit`,
    );
    const association = this.#latest.get(to);
    const ageMs = association === undefined ? Infinity : this.#options.now() - association.sinceMs;
    if (association !== undefined && ageMs < SEAL_MS_MAX) {
      const isOld = ageMs >= association.renewMs || association.transport.send.counter >= RENEW_PACKETS;
      return [sealPacket(association, payload), ...(isOld ? this.#initiate(to)?.datagrams ?? [] : [])];
    }
    const initiated = this.#initiate(to);
    if (initiated !== undefined && initiated.waiting.payloads.length < WAITING_MAX) {
      initiated.waiting.payloads.push(payload.slice());
    }
    return initiated?.datagrams;
  }

  /** Processes a datagram from the socket address `from`. */
  open(from: string, datagram: Uint8Array): OpenedPacket {
    const header = datagram.length <= PACKET_BYTES_MAX ? readHeader("datagram", datagram) : undefined;
    if (header === undefined) return rejected("garbage");
    if (!isCompatibleProtocol(header)) return rejected("other_protocol", { detail: describeOtherProtocol(header) });
    switch (header.type) {
      case "hello":
        return datagram.length === HELLO_BYTES ? this.#openHello(from, datagram) : rejected("garbage");
      case "response":
      case "response_to_new":
        return datagram.length === HELLO_RESPONSE_BYTES ? this.#openResponse(datagram) : rejected("garbage");
      case "sealed":
        return datagram.length >= PACKET_OVERHEAD_BYTES ? this.#openSealed(from, datagram) : rejected("garbage");
      case "lost":
        return datagram.length === COUNTER_AT ? this.#handleLost(from, datagram) : rejected("garbage");
      case undefined:
        return rejected("other_protocol", { detail: "the packet type is from a newer version" });
      default:
        return rejected("garbage");
    }
  }

  /** Lists the peers that have an association, confirmed or not. */
  peerIds(): Set<NodeId> {
    return new Set([...this.#associations.values(), ...this.#unconfirmed.values()].map(({ peer }) => peer.nodeId));
  }

  /** Drops a member's associations. */
  forget(id: NodeId): void {
    this.#latest.delete(id);
    this.#waiting.delete(id);
    for (const associations of [this.#associations, this.#unconfirmed]) {
      for (const { peer, ourNumber } of associations.values()) if (peer.nodeId === id) associations.delete(ourNumber);
    }
  }

  /** Drops expired associations. Must be called periodically. */
  prune(): void {
    const cutoffMs = this.#options.now() - OPEN_MS_MAX;
    for (const associations of [this.#associations, this.#unconfirmed]) {
      for (const { sinceMs, ourNumber } of associations.values()) {
        if (sinceMs < cutoffMs) associations.delete(ourNumber);
      }
    }
    for (const [id, { sinceMs }] of this.#latest) if (sinceMs < cutoffMs) this.#latest.delete(id);
    for (const [id, { sinceMs }] of this.#waiting) if (sinceMs < cutoffMs) this.#waiting.delete(id);
  }

  /** Starts a handshake, or continues the pending one. */
  #initiate(to: NodeId): { waiting: OutgoingHandshake; datagrams: Uint8Array[] } | undefined {
    const nowMs = this.#options.now();
    let waiting = this.#waiting.get(to);
    if (waiting === undefined || nowMs - waiting.sinceMs >= HANDSHAKE_TIMEOUT_MS) {
      const theirKey = this.#options.publicKeyOf(to);
      if (theirKey === undefined) return undefined;
      const ourNumber = this.#freeNumber();
      const handshake = this.#handshakes.initiate(theirKey, ourNumber);
      waiting = { ...handshake, ourNumber, sinceMs: nowMs, helloMs: -Infinity, payloads: [] };
      this.#waiting.set(to, waiting);
    }
    if (nowMs - waiting.helloMs < HELLO_RETRY_MS) return { waiting, datagrams: [] };
    waiting.helloMs = nowMs;
    return { waiting, datagrams: [waiting.hello] };
  }

  #openHello(from: string, hello: Uint8Array): OpenedPacket {
    if (!this.#handshakes.isForUs(hello)) return rejected("not_us");
    const mac = bytesToHex(hello.subarray(-MAC_BYTES));
    const cached = this.#responses.get(mac);
    if (cached !== undefined) return { kind: "reply", datagrams: [cached] };
    if (!this.#limits.take("response", from, this.#options.now())) return rejected("busy");
    const ourNumber = this.#freeNumber();
    const outcome = this.#handshakes.respond(hello, { number: ourNumber });
    if (outcome.kind === "refused") return this.#reject(outcome);
    this.#unconfirmed.set(ourNumber, this.#association(outcome, { ourNumber, graceMs: RENEW_GRACE_MS }));
    this.#responses.set(mac, outcome.response!);
    return { kind: "reply", datagrams: [outcome.response!] };
  }

  #openResponse(response: Uint8Array): OpenedPacket {
    const ourNumber = readAssociationNumber(response);
    for (const [id, waiting] of this.#waiting) {
      if (waiting.ourNumber !== ourNumber) continue;
      const outcome = waiting.read(response);
      if (outcome.kind === "refused") return this.#reject(outcome);
      if (outcome.peer.nodeId !== id) return rejected("forged");
      const association = this.#association(outcome, { ourNumber, graceMs: 0 });
      // Always send a packet, to prove to the peer that the hello was not a replay.
      const datagrams = this.#establish(association);
      return { kind: "reply", datagrams: datagrams.length > 0 ? datagrams : [sealPacket(association, EMPTY)] };
    }
    return rejected("replayed");
  }

  #openSealed(from: string, datagram: Uint8Array): OpenedPacket {
    const ourNumber = readAssociationNumber(datagram);
    const unconfirmed = this.#unconfirmed.peek(ourNumber);
    const association = unconfirmed ?? this.#associations.get(ourNumber);
    if (association === undefined) return this.#replyLost(from, datagram);
    const counter = readCounter(datagram, COUNTER_AT);
    if (association.window.seen(counter)) return rejected("replayed");
    const payload = association.transport.receive.openAt(
      counter,
      datagram.subarray(BOX_AT),
      datagram.subarray(0, BOX_AT),
    );
    if (payload === undefined) return rejected("forged");
    association.window.mark(counter);
    const datagrams = unconfirmed === undefined ? [] : this.#establish(association);
    if (payload.length === 0) return { kind: "reply", datagrams };
    return { kind: "payload", peer: association.peer, payload, datagrams };
  }

  /** Confirms an association, and returns the datagrams of the queued payloads. */
  #establish(association: Association): Uint8Array[] {
    const { peer: { nodeId }, ourNumber } = association;
    this.#unconfirmed.delete(ourNumber);
    this.#associations.set(ourNumber, association);
    this.#latest.set(nodeId, association);
    const payloads = this.#waiting.get(nodeId)?.payloads ?? [];
    this.#waiting.delete(nodeId);
    return payloads.map((payload) => sealPacket(association, payload));
  }

  /** Requests a new handshake, for example after a restart. The reply is shorter than the packet that caused it. */
  #replyLost(from: string, datagram: Uint8Array): OpenedPacket {
    if (!this.#limits.take("lost", from, this.#options.now())) return rejected("lost");
    const reply = concatBytes(headerOf("datagram", "lost"), datagram.subarray(HEADER_BYTES, COUNTER_AT));
    return rejected("lost", { datagrams: [reply] });
  }

  /** Handles a `lost` reply. An eavesdropper can forge one, but that only causes an extra handshake. */
  #handleLost(from: string, datagram: Uint8Array): OpenedPacket {
    if (!this.#limits.take("lost", from, this.#options.now())) return rejected("busy");
    const theirNumber = readAssociationNumber(datagram);
    for (const [id, association] of this.#latest) {
      if (association.theirNumber !== theirNumber) continue;
      this.#latest.delete(id);
      return { kind: "reply", datagrams: this.#initiate(id)?.datagrams ?? [] };
    }
    return rejected("replayed");
  }

  #reject({ reason, keyId, nodeId }: HandshakeOutcome & { kind: "refused" }): OpenedPacket {
    return rejected(reason, { nodeId, detail: keyId && describeOtherKey(this.#options.keys.cluster, keyId) });
  }

  #association(
    { peer, number, transport }: HandshakeOutcome & { kind: "established" },
    { ourNumber, graceMs }: { ourNumber: number; graceMs: number },
  ): Association {
    const sinceMs = this.#options.now();
    const renewMs = RENEW_MS + graceMs;
    return { peer, theirNumber: number, ourNumber, transport, window: new ReplayWindow(), sinceMs, renewMs };
  }

  /** Allocates a random association number, which an off-path attacker cannot guess. */
  #freeNumber(): number {
    for (;;) {
      const number = readAssociationNumber(this.#options.entropy(NUMBER_BYTES), 0);
      if (this.#associations.peek(number) === undefined && this.#unconfirmed.peek(number) === undefined) return number;
    }
  }
}

function sealPacket({ theirNumber, transport: { send } }: Association, payload: Uint8Array): Uint8Array {
  const packet = allocPooled(payload.length + PACKET_OVERHEAD_BYTES);
  packet.set(SEALED_HEADER);
  packet.set(encodeAssociationNumber(theirNumber), HEADER_BYTES);
  writeCounter(packet, COUNTER_AT, send.counter);
  send.seal(payload, packet.subarray(BOX_AT), packet.subarray(0, BOX_AT));
  return packet;
}

const SEALED_HEADER = headerOf("datagram", "sealed");

function rejected(
  reason: PacketRejection,
  { datagrams = [], detail, nodeId }: { datagrams?: Uint8Array[]; detail?: string; nodeId?: NodeId } = {},
): OpenedPacket {
  return { kind: "rejected", reason, datagrams, ...(detail && { detail }), ...(nodeId && { nodeId }) };
}
