import type { Env } from "../base/mod.ts";
import {
  type ChangingMetadata,
  type Channel,
  type Destination,
  MEMBERSHIP_MESSAGES,
  type MembershipEffect,
  type NodeId,
  type PeerView,
} from "../membership/mod.ts";
import type { Write } from "../records/mod.ts";
import {
  type DiskHealth,
  REPLICATION_MESSAGES,
  type ReplicationEffect,
  type WriteOptions,
} from "../replication/mod.ts";
import { message, type MessagesOf } from "../codec/mod.ts";

/** All that servers say to each other. Everything travels sealed. */
export const MESSAGES = {
  ...MEMBERSHIP_MESSAGES,
  ...REPLICATION_MESSAGES,
  /** Requests that the receiver open a link to the sender. Added in protocol 3. */
  link_request: message(40, {}),
};

/** Any of {@link MESSAGES}. */
export type Message = MessagesOf<typeof MESSAGES>;

/** What happened outside of the core. */
export type Event =
  | { readonly kind: "started" }
  /** A planned time has come, see {@link Core.nextTimerMs}. */
  | { readonly kind: "timer" }
  /** An authenticated message came in; `replyTo` is the socket address or the stream's peer. */
  | {
    readonly kind: "message";
    readonly from: NodeId;
    readonly message: Message;
    readonly replyTo: Destination;
    readonly channel: Channel;
  }
  /** No stream to this address could be opened, or it was refused; `reason` is for people. */
  | { readonly kind: "unreachable"; readonly to: Destination; readonly reason: string }
  /** A stream that we opened led back to this very process. */
  | { readonly kind: "own_address"; readonly address: string }
  /** Somebody at this address has the id of a member, and another key pair: it was refused. */
  | { readonly kind: "impostor"; readonly id: NodeId; readonly address: string }
  /** Part of a comparison's data has been transferred from or to this member. */
  | { readonly kind: "progress"; readonly id: NodeId; readonly direction: "received" | "sent" }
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
  /** The commit under way is on disk, or was refused: then nothing of it is. */
  | { readonly kind: "committed"; readonly refusal?: string }
  /** The server stops, for now or for good: announce it, take no more writes. */
  | { readonly kind: "leaving"; readonly forGood: boolean }
  /** This server has something new to say of itself. */
  | { readonly kind: "metadata_changed"; readonly metadata: Partial<ChangingMetadata> }
  /** Remove a member everywhere and for ever. */
  | { readonly kind: "forget"; readonly id: NodeId }
  /** This server's disk began, or ceased, to refuse writes. */
  | { readonly kind: "disk"; readonly health: DiskHealth }
  /** A new sample of the host's available memory. */
  | { readonly kind: "memory"; readonly freeMib: number }
  /** Ask every live member what it thinks of the others; answers come as `views` effects with this number. */
  | { readonly kind: "ask_views"; readonly request: number };

/** What the core wants done outside. */
export type Effect =
  | MembershipEffect
  | ReplicationEffect
  /** This member is gone: connections to it are of no use any more. */
  | { readonly kind: "disconnect"; readonly id: NodeId }
  /** An answer to `ask_views`. */
  | { readonly kind: "views"; readonly from: NodeId; readonly request: number; readonly views: readonly PeerView[] }
  | {
    readonly kind: "log";
    readonly level: "debug" | "info" | "warn" | "error";
    readonly message: string;
    readonly fields: Readonly<Record<string, unknown>>;
  };

/** The world of the core's own parts. */
export type ClusterEnv = Env<Effect>;
