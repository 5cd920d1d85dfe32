/**
 * The wire format between servers: Noise handshakes, encryption, compression, framing and pacing. Synchronous and free
 * of I/O.
 */
export { type BulkClass, BulkFlow } from "./bulk_flow.ts";
export { type AdmissionVerdict, CHALLENGE_MS_MAX, ClusterAdmission } from "./admission.ts";
export { TAG_BYTES } from "./cipher.ts";
export { MESSAGE_BYTES_MAX, messageBytes, readMessage } from "./codec.ts";
export { Handshakes, HELLO_BYTES, HELLO_RESPONSE_BYTES, type Peer } from "./handshake.ts";
export { HEADER_BYTES, startsLikeHeader } from "./header.ts";
export {
  greetIssuer,
  INVITATION_HELLO_BYTES,
  INVITATION_ID_BYTES,
  INVITATION_RESPONSE_BYTES,
  respondToJoiner,
} from "./invitation_handshake.ts";
export { type ClusterKeys, deriveKeys, publicKeyBytes, publicKeyText, ServerKeys } from "./keys.ts";
export { NOISE_MESSAGE_BYTES_MAX, type NoiseTransport, NonceExhaustedError } from "./noise.ts";
export {
  type OpenedPacket,
  PACKET_BYTES_MAX,
  PACKET_OVERHEAD_BYTES,
  PACKET_PAYLOAD_BYTES_MAX,
  PacketEncryption,
  type PacketRejection,
} from "./packets.ts";
export { PROTOCOL_MAX, PROTOCOL_MIN } from "./protocol.ts";
export type { StreamFailure, StreamFailureReason } from "./stream_handshake.ts";
export { type ReceivedChunk, StreamEncryption, type StreamLimits } from "./streams.ts";
