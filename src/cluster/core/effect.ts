import type { Env } from "../../base/mod.ts";
import {
  type Channel,
  type Destination,
  MEMBERSHIP_MESSAGES,
  type MembershipEffect,
  type MutableMetadata,
  type NodeId,
  type PeerView,
} from "../membership/mod.ts";
import type { Write } from "../records/mod.ts";
import {
  type DiskHealth,
  type MessageProgress,
  REPLICATION_MESSAGES,
  type ReplicationEffect,
  type WriteOptions,
} from "../replication/mod.ts";
import { message, type MessagesOf } from "../../codec/mod.ts";

/** All messages between servers. They are always encrypted. */
export const MESSAGES = {
  ...MEMBERSHIP_MESSAGES,
  ...REPLICATION_MESSAGES,
  /** Requests that the receiver open a link to the sender. Added in protocol 3. */
  link_request: message(40, {}),
};

/** Any of {@link MESSAGES}. */
export type Message = MessagesOf<typeof MESSAGES>;

/** An input to the core. */
export type Event =
  | { readonly kind: "started" }
  /** A timer is due; see {@link Core.nextTimerMs}. */
  | { readonly kind: "timer" }
  /** An authenticated message arrived. `replyTo` is the socket address or the stream's peer. */
  | {
    readonly kind: "message";
    readonly from: NodeId;
    readonly message: Message;
    readonly replyTo: Destination;
    readonly channel: Channel;
  }
  /** A connection attempt failed. `reason` is shown to operators. */
  | { readonly kind: "unreachable"; readonly to: Destination; readonly reason: string }
  /** An outgoing connection reached this process itself. */
  | { readonly kind: "own_address"; readonly address: string }
  /** A peer was rejected for using a member's ID with a different key pair. */
  | { readonly kind: "impostor"; readonly id: NodeId; readonly address: string }
  /** Part of a large message has been received from or sent to this member. */
  | { readonly kind: "progress"; readonly id: NodeId; readonly progress: MessageProgress }
  /** A stream has delivered nothing for `silentMs` although a response is due. Repeated every second. */
  | { readonly kind: "silent"; readonly stream: Destination & { id: NodeId }; readonly silentMs: number }
  /** A message has been arriving on a stream for a while, and its sender may be waiting for a sign of life. */
  | { readonly kind: "receiving"; readonly stream: Destination & { id: NodeId } }
  /** A stream to this member ended. */
  | { readonly kind: "disconnected"; readonly id: NodeId }
  | {
    readonly kind: "write";
    readonly token: number;
    readonly writes: readonly Write[];
    readonly options: WriteOptions;
    /** First-run setup: becomes the cluster's id together with the writes. */
    readonly newClusterId?: string;
  }
  /** The commit in flight has ended. With `failure`, nothing was stored. */
  | { readonly kind: "committed"; readonly failure?: string }
  /** The server is stopping, or leaving the cluster permanently. */
  | { readonly kind: "leaving"; readonly permanently: boolean }
  /** This server's metadata has changed. */
  | { readonly kind: "metadata_changed"; readonly metadata: Partial<MutableMetadata> }
  /** Remove a member permanently. */
  | { readonly kind: "forget"; readonly id: NodeId }
  /** The health of the local disk has changed. */
  | { readonly kind: "disk"; readonly health: DiskHealth }
  /** A new sample of the host's available memory. */
  | { readonly kind: "memory"; readonly freeMib: number }
  /** Request every live member's peer views. Responses become `views` effects with the same request number. */
  | { readonly kind: "ask_views"; readonly request: number };

/** A side effect requested by the core. */
export type Effect =
  | MembershipEffect
  | ReplicationEffect
  /** Close all connections to a member that is down or removed. */
  | { readonly kind: "disconnect"; readonly id: NodeId; readonly mayBeAlive: boolean }
  /** Close the streams to a member that have delivered nothing for `silentMs`. */
  | { readonly kind: "close_streams"; readonly id: NodeId; readonly silentMs: number }
  /** A response to `ask_views`. */
  | { readonly kind: "views"; readonly from: NodeId; readonly request: number; readonly views: readonly PeerView[] }
  | {
    readonly kind: "log";
    readonly level: "debug" | "info" | "warn" | "error";
    readonly message: string;
    readonly fields: Readonly<Record<string, unknown>>;
  };

/** Clock, randomness, timers and effects, as injected into the core's components. */
export type ClusterEnv = Env<Effect>;
