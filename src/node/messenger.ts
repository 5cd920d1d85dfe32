import type { Channel, Destination, Message, NodeId } from "../cluster/mod.ts";

/** What a messenger reports, and what it asks. */
export interface MessengerEvents {
  /** The public key of a member; undefined for strangers and for members that were removed. */
  publicKeyOf(id: NodeId): Uint8Array | undefined;
  /** Somebody at this address has the id of a member, and another key pair: it was refused. */
  impostor(id: NodeId, address: string): void;
  /** An authenticated, well-formed message arrived. */
  received(from: NodeId, message: Message, replyTo: Destination, channel: Channel): void;
  /** Checks whether the member understands the paced fragments of protocol 3. */
  supportsPacing(id: NodeId): boolean;
  /** Part of a comparison's data has been transferred from or to the member. */
  progress(id: NodeId, direction: "received" | "sent"): void;
  /** No stream to this destination could be opened; the reason is for people. */
  unreachable(to: Destination, reason: string): void;
  /** A stream to this address led back to this very process. */
  metOurselves(address: string): void;
  /** The last stream to this member ended. */
  disconnected(id: NodeId): void;
}

/** Carries messages between servers: encodes, seals, and keeps the connections. */
export interface Messenger {
  /** Starts to listen. @throws when the address cannot be bound */
  start(): Promise<void>;
  /** Sends when it can; loss is silent. */
  send(to: Destination, channel: Channel, message: Message): void;
  /** Ends all talk with a member: the next message begins with a new handshake. */
  disconnect(id: NodeId): void;
  close(): Promise<void>;
}
