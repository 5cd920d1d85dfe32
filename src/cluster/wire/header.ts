import { FRAMING_VERSION, type ProtocolRange } from "./protocol.ts";

/** The channel that carries a message. */
export type Carrier = "datagram" | "stream" | "link" | "invitation";

/** The type of a message. `sealed` and `lost` occur only in datagrams, because stream frames have no header. */
export type MessageType =
  /** Starts a handshake with a peer whose public key is known. */
  | "hello"
  /** Completes a handshake between known members. */
  | "response"
  /** Completes a handshake with a new server, mixing in the cluster key. */
  | "response_to_new"
  | "sealed"
  /** Reports that a datagram's association is unknown. */
  | "lost"
  /** Requests the receiver's public key, with proof of the cluster key. */
  | "key_request"
  | "key_response"
  /** Reports why a stream is being closed. */
  | "rejection";

/**
 * The plaintext prefix of every datagram and stream handshake message. Its layout is fixed across versions.
 *
 * | Bytes | Contents |
 * |---|---|
 * | 0, 1 | `kn` |
 * | 2 | 1 in datagrams, 2 in gossip streams, 3 in links, 4 in joins; no common UDP protocol starts like this |
 * | 3, 4 | the sender's minimum and maximum protocol version |
 * | 5 | message type |
 */
export interface Header extends ProtocolRange {
  /** Undefined for a type from a newer version. */
  readonly type: MessageType | undefined;
}

/** Bytes of a header. */
export const HEADER_BYTES = 6;

const MESSAGE_TYPES: readonly MessageType[] = [
  "hello",
  "response",
  "response_to_new",
  "sealed",
  "lost",
  "key_request",
  "key_response",
  "rejection",
];
/** The first message type code. knot 0.1 used the lower ones. */
const FIRST_CODE = 16;
const MAGIC: Readonly<Record<Carrier, readonly number[]>> = {
  datagram: [0x6b, 0x6e, 1],
  stream: [0x6b, 0x6e, 2],
  link: [0x6b, 0x6e, 3],
  invitation: [0x6b, 0x6e, 4],
};

/** Encodes a header. */
export function headerOf(carrier: Carrier, type: MessageType): Uint8Array {
  return Uint8Array.of(...MAGIC[carrier], FRAMING_VERSION, FRAMING_VERSION, FIRST_CODE + MESSAGE_TYPES.indexOf(type));
}

/** Checks whether `bytes` can be the start of a header. */
export function startsLikeHeader(carrier: Carrier, bytes: Uint8Array): boolean {
  return MAGIC[carrier].every((byte, at) => at >= bytes.length || bytes[at] === byte);
}

/** Decodes a header. Returns undefined if the bytes are not a knot message of any version. */
export function readHeader(carrier: Carrier, bytes: Uint8Array): Header | undefined {
  if (bytes.length < HEADER_BYTES || !startsLikeHeader(carrier, bytes)) return undefined;
  const [protocolMin, protocolMax, code] = bytes.subarray(3);
  if (protocolMin === 0 || protocolMax < protocolMin) return undefined;
  return { protocolMin, protocolMax, type: MESSAGE_TYPES[code - FIRST_CODE] };
}
