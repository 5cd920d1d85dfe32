import { equalBytes } from "@noble/ciphers/utils.js";
import { bytesToHex, concatBytes, hexToBytes } from "@noble/hashes/utils.js";
import { assert, type Entropy } from "../../base/mod.ts";
import type { BootId, NodeId } from "../core/mod.ts";
import { id } from "../../codec/mod.ts";
import { type Carrier, HEADER_BYTES, headerOf, readHeader } from "./header.ts";
import { KEY_BYTES, KEY_ID_BYTES, MAC_BYTES, macOf, memberAdmission, type ServerKeys } from "./keys.ts";
import {
  HELLO_OVERHEAD_BYTES,
  NoiseInitiator,
  type NoiseTransport,
  readHello,
  RESPONSE_OVERHEAD_BYTES,
} from "./noise.ts";

/** The authenticated identity of a peer. */
export interface Peer {
  readonly nodeId: NodeId;
  readonly bootId: BootId;
}

/** The identity that a server sends in its encrypted handshake payload. */
interface Introduction extends Peer {
  /** The association number that datagrams to the sender must carry. 0 on streams. */
  readonly number: number;
  /** ID of the sender's cluster key. */
  readonly keyId: Uint8Array;
}

/**
 * The reason for a failed handshake.
 *
 * - `not_us`: the peer does not know this server's public key, or expects a previous server at this address.
 * - `other_pair`: the peer's ID belongs to a server with a different key pair.
 * - `own`: the peer is this process.
 */
export type HandshakeRejection = "not_us" | "forged" | "other_key" | "other_pair" | "own";

/** The result of a handshake. */
export type HandshakeOutcome =
  | { readonly kind: "established"; readonly peer: Peer; readonly number: number; readonly transport: NoiseTransport }
  | {
    readonly kind: "refused";
    readonly reason: HandshakeRejection;
    readonly keyId?: Uint8Array;
    readonly nodeId?: NodeId;
  };

/** An outgoing handshake that awaits its response. */
export interface PendingHandshake {
  readonly hello: Uint8Array;
  /** Processes a response. A forged one changes nothing, so this may be called again. */
  read(response: Uint8Array): HandshakeOutcome;
}

const NODE_ID_BYTES = 16;
const BOOT_ID_BYTES = 8;
const NUMBER_BYTES = 4;
const INTRODUCTION_BYTES = NODE_ID_BYTES + BOOT_ID_BYTES + NUMBER_BYTES + KEY_ID_BYTES;
/** Bytes of a first message: header, Noise message, MAC. */
export const HELLO_BYTES = HEADER_BYTES + HELLO_OVERHEAD_BYTES + INTRODUCTION_BYTES + MAC_BYTES;
/** A response starts with the header and the association number, which are repeated in its encrypted payload. */
const RESPONSE_PREFIX_BYTES = HEADER_BYTES + NUMBER_BYTES;
/** Size of a handshake response. It is smaller than the hello, which prevents amplification attacks. */
export const HELLO_RESPONSE_BYTES = 2 * RESPONSE_PREFIX_BYTES + RESPONSE_OVERHEAD_BYTES + INTRODUCTION_BYTES;
/** The all-zero pre-shared key used between known members, as in WireGuard. */
const NO_KEY = new Uint8Array(KEY_BYTES);

/** Options and dependencies of {@link Handshakes}. */
export interface HandshakeOptions extends Peer {
  readonly keys: ServerKeys;
  /** Returns a member's public key, or undefined for unknown and removed members. */
  readonly publicKeyOf: (id: NodeId) => Uint8Array | undefined;
  readonly entropy: Entropy;
}

/**
 * Mutual authentication of two servers by their key pairs, over datagrams or streams.
 *
 * | Message | Contents |
 * |---|---|
 * | hello | header, Noise message with the initiator's identity, MAC under the responder's public key |
 * | response | header, association number, Noise message with both again and the responder's identity |
 *
 * The MAC rejects unknown peers before any elliptic curve operation. Unless both sides know each other's ID and key
 * pair, the response also mixes in the cluster key.
 *
 * @example
 * const pending = ours.initiate(theirPublicKey);
 * const { response } = theirs.respond(pending.hello);
 * const { peer, transport } = pending.read(response); // Both sides have the same transport keys now.
 */
export class Handshakes {
  readonly #options: HandshakeOptions;
  readonly #carrier: Carrier;

  constructor(carrier: Carrier, options: HandshakeOptions) {
    assert(
      /^[0-9a-f]{16}$/.test(options.bootId),
      `Cannot start a handshake: boot ID "${options.bootId}" is not 16 hex digits`,
    );
    this.#options = options;
    this.#carrier = carrier;
  }

  /** Starts a handshake with the holder of `theirKey`. `number` is the local association number, or 0 on streams. */
  initiate(theirKey: Uint8Array, number = 0): PendingHandshake {
    const { keys, entropy } = this.#options;
    const prologue = headerOf(this.#carrier, "hello");
    const noise = new NoiseInitiator({ own: keys.own, prologue, entropy, theirKey });
    // A low-order key yields no shared secret. Send zeros, which the peer rejects as a forgery.
    const message = noise.write(this.#introduction(number)) ??
      new Uint8Array(HELLO_OVERHEAD_BYTES + INTRODUCTION_BYTES);
    const start = concatBytes(prologue, message);
    return {
      hello: concatBytes(start, macOf(memberAdmission(theirKey), start)),
      read: (response) => this.#readResponse(noise, theirKey, response),
    };
  }

  /** Checks cheaply that the sender of a hello knows this server's public key. */
  isForUs(hello: Uint8Array): boolean {
    const start = hello.subarray(0, -MAC_BYTES);
    return equalBytes(hello.subarray(start.length), macOf(this.#options.keys.ownAdmission, start));
  }

  /**
   * Responds to a hello that passed {@link isForUs}. The hello may be a replay until a message arrives under the new
   * keys.
   *
   * @param isNew the sender does not know this server, which must therefore prove the cluster key too
   */
  respond(
    hello: Uint8Array,
    { number = 0, isNew = false } = {},
  ): HandshakeOutcome & { readonly response?: Uint8Array } {
    const { keys, entropy, bootId } = this.#options;
    const [prologue, message] = [hello.subarray(0, HEADER_BYTES), hello.subarray(HEADER_BYTES, -MAC_BYTES)];
    const noise = readHello(message, { own: keys.own, prologue, entropy });
    if (noise === undefined) return { kind: "refused", reason: "forged" };
    const { number: theirNumber, keyId, ...peer } = readIntroduction(noise.payload);
    if (peer.bootId === bootId) return { kind: "refused", reason: "own" };
    const status = this.#classifyPeer(peer.nodeId, noise.theirKey);
    if (status === "other_pair") return { kind: "refused", reason: "other_pair", nodeId: peer.nodeId };
    const needsKey = isNew || status === "unknown";
    if (needsKey && !equalBytes(keyId, keys.cluster.id)) return { kind: "refused", reason: "other_key", keyId };
    const start = concatBytes(
      headerOf(this.#carrier, needsKey ? "response_to_new" : "response"),
      encodeAssociationNumber(theirNumber),
    );
    const payload = concatBytes(start, this.#introduction(number));
    const reply = noise.respond(payload, needsKey ? keys.cluster.handshake : NO_KEY);
    if (reply === undefined) return { kind: "refused", reason: "forged" };
    const response = concatBytes(start, reply.message);
    return { kind: "established", peer, number: theirNumber, transport: reply.transport, response };
  }

  #readResponse(noise: NoiseInitiator, theirKey: Uint8Array, response: Uint8Array): HandshakeOutcome {
    const { keys, bootId } = this.#options;
    const isKeyed = readHeader(this.#carrier, response)?.type === "response_to_new";
    const psk = isKeyed ? keys.cluster.handshake : NO_KEY;
    const read = noise.read(response.subarray(RESPONSE_PREFIX_BYTES), psk);
    const start = response.subarray(0, RESPONSE_PREFIX_BYTES);
    if (read === undefined || !equalBytes(start, read.payload.subarray(0, RESPONSE_PREFIX_BYTES))) {
      return { kind: "refused", reason: "forged" };
    }
    const { number, keyId: _, ...peer } = readIntroduction(read.payload.subarray(RESPONSE_PREFIX_BYTES));
    if (peer.bootId === bootId) return { kind: "refused", reason: "own" };
    const status = this.#classifyPeer(peer.nodeId, theirKey);
    if (status === "other_pair") return { kind: "refused", reason: "other_pair", nodeId: peer.nodeId };
    if (status === "unknown" && !isKeyed) return { kind: "refused", reason: "forged" };
    return { kind: "established", peer, number, transport: read.transport };
  }

  #classifyPeer(nodeId: NodeId, publicKey: Uint8Array): "member" | "unknown" | "other_pair" {
    const { keys, publicKeyOf } = this.#options;
    const known = publicKeyOf(nodeId);
    if (known === undefined) return "unknown";
    if (!equalBytes(known, publicKey)) return "other_pair";
    // Any other peer may have been admitted with the old key, by a server that had missed the rotation.
    return keys.members?.has(nodeId) === false ? "unknown" : "member";
  }

  #introduction(number: number): Uint8Array {
    const { nodeId, bootId, keys } = this.#options;
    return concatBytes(
      id.encode(nodeId) as Uint8Array,
      hexToBytes(bootId),
      encodeAssociationNumber(number),
      keys.cluster.id,
    );
  }
}

/** Decodes a handshake payload. It is already authenticated, so its length is not checked. */
function readIntroduction(bytes: Uint8Array): Introduction {
  const bootAt = NODE_ID_BYTES, numberAt = bootAt + BOOT_ID_BYTES, keyAt = numberAt + NUMBER_BYTES;
  return {
    nodeId: id.decode(bytes.subarray(0, bootAt)),
    bootId: bytesToHex(bytes.subarray(bootAt, numberAt)),
    number: readAssociationNumber(bytes, numberAt),
    keyId: bytes.slice(keyAt),
  };
}

/** Reads the association number that follows the header of a response, a `sealed` datagram or a `lost` datagram. */
export function readAssociationNumber(bytes: Uint8Array, at = HEADER_BYTES): number {
  return (bytes[at] << 24 | bytes[at + 1] << 16 | bytes[at + 2] << 8 | bytes[at + 3]) >>> 0;
}

/** Encodes an association number as four big-endian bytes. */
export function encodeAssociationNumber(number: number): Uint8Array {
  return Uint8Array.of(number >>> 24, number >>> 16, number >>> 8, number);
}
