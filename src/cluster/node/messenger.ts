import type { Channel, Destination, Message, MessageProgress, NodeId } from "../core/mod.ts";

/** Callbacks from a messenger into the node. */
export interface MessengerEvents {
  /** Returns a member's public key, or undefined for unknown and removed members. */
  publicKeyOf(id: NodeId): Uint8Array | undefined;
  /** Maps a configured or advertised address to the one that this server dials. */
  dialAddress(address: string): string;
  /** A peer was rejected for using a member's ID with a different key pair. */
  impostor(id: NodeId, address: string): void;
  /** An authenticated, well-formed message arrived. */
  received(from: NodeId, message: Message, replyTo: Destination, channel: Channel): void;
  /** Checks whether the member supports paced fragments. */
  supportsPacing(id: NodeId): boolean;
  /** Part of a large message has been received from or sent to the member. */
  progress(id: NodeId, progress: MessageProgress): void;
  /** A connection attempt failed. `reason` is shown to operators. */
  unreachable(to: Destination, reason: string): void;
  /** An outgoing connection reached this process itself. */
  reachedSelf(address: string): void;
  /** A stream has delivered nothing for `silentMs` although a response is due. Called every second. */
  silent(stream: Destination & { id: NodeId }, silentMs: number): void;
  /** A message has been arriving on a stream for a while, and its sender may be waiting for a sign of life. */
  receiving(stream: Destination & { id: NodeId }): void;
  /** The last stream to this member ended. */
  disconnected(id: NodeId): void;
}

/** The message layer between servers: encoding, encryption and connection management. */
export interface Messenger {
  /** Starts to listen. @throws when the address cannot be bound */
  start(): Promise<void>;
  /** Sends a message on a best-effort basis. */
  send(to: Destination, channel: Channel, message: Message): void;
  /**
   * Closes all connections and associations with a member. The next message starts a new handshake. `mayBeAlive` marks
   * a verdict of the failure detector, which links outlast.
   */
  disconnect(id: NodeId, options?: { readonly mayBeAlive: boolean }): void;
  /** Closes the streams to a member that have delivered nothing for `silentMs`. The next message dials again. */
  closeStreams(id: NodeId, silentMs: number): void;
  /** Closes all connections, associations and handshakes except those with `members`. */
  disconnectOthers(members: ReadonlySet<NodeId>): void;
  close(): Promise<void>;
}
