import type { Env } from "../../base/mod.ts";
import type { BootId, Member, MemberState, NodeId, NodeMetadata } from "./member.ts";
import type { MembershipMessage, Status } from "./message.ts";

/** The recipient of a message. `id` is absent while only an address is known. */
export interface Destination {
  readonly id?: NodeId;
  readonly address: string;
  /** The connection on which to respond, if it is still open. */
  readonly via?: number;
  /** Whether that connection is a WebSocket. */
  readonly isWebsocket?: boolean;
  /** Boot ID of the process that sent the request. */
  readonly bootId?: BootId;
}

/** `packet` may get lost, `stream` is reliable and costs a connection. */
export type Channel = "packet" | "stream";

/** A side effect requested by membership. */
export type MembershipEffect =
  | { readonly kind: "send"; readonly to: Destination; readonly channel: Channel; readonly message: MembershipMessage }
  /** This server must stop, because it was removed or another server owns its ID. */
  | { readonly kind: "expelled"; readonly reason: string };

/** Clock, randomness, timers and effects, as injected into membership. */
export type MembershipEnv = Env<MembershipEffect>;

/** Callbacks from membership into the cluster core. */
export interface MembershipObserver {
  /** Returns the local status to attach to a probe or ack. */
  status(): Status;
  /** A member is new, or its state or metadata changed. */
  memberChanged(member: Member, before: MemberState | undefined): void;
  /** A member has turned out to belong to another cluster, and is no longer listed. */
  memberDropped(id: NodeId): void;
  /** `member`, which may be this server, is in contact with a server of another cluster. */
  foreignContact(member: NodeId, foreign: NodeMetadata): void;
  /** A member reported its status. */
  statusReceived(id: NodeId, status: Status): void;
}

/** Packet capabilities of the transport. */
export interface PacketLimits {
  /** False if this server sends no UDP at all. For one peer, use `Membership.usesDatagrams()`. */
  readonly hasDatagrams: boolean;
  /** Maximum plaintext bytes per packet. */
  readonly packetBytesMax: number;
}
