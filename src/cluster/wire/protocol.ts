/** Oldest cluster protocol that this build supports. Protocol 1 (knot 0.1) expired tombstones. */
export const PROTOCOL_MIN = 2;
/** Newest cluster protocol that this build supports, announced in member metadata. */
export const PROTOCOL_MAX = 5;
/**
 * Version in packet and handshake headers. Later protocols keep the framing of protocol 2, and the header must not change:
 * knot 0.2 compares the header of a handshake response byte for byte.
 */
export const FRAMING_VERSION = 2;

/** An inclusive range of protocol versions, each from 1 to 255. */
export interface ProtocolRange {
  readonly protocolMin: number;
  readonly protocolMax: number;
}

/** Checks whether the range in a peer's header includes this build's framing. */
export function isCompatibleProtocol({ protocolMin, protocolMax }: ProtocolRange): boolean {
  return protocolMin <= FRAMING_VERSION && protocolMax >= FRAMING_VERSION;
}

/** Describes a version mismatch for a log message. */
export function describeOtherProtocol({ protocolMin, protocolMax }: ProtocolRange): string {
  return `the peer supports protocol ${protocolMin} to ${protocolMax}, this server ${PROTOCOL_MIN} to ${PROTOCOL_MAX}: ` +
    "upgrade the older server";
}
