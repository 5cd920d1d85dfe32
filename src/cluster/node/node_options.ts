import type { Clock, Entropy, Logger, Random } from "../../base/mod.ts";
import type { JoinCheck, MembershipConfig, NodeMetadata } from "../core/mod.ts";
import type { RecordStore } from "../storage/mod.ts";
import type { Messenger, MessengerEvents } from "./messenger.ts";

/** Options and dependencies of a node. */
export interface NodeOptions {
  readonly nodeId: string;
  /** 16 hex digits, fresh for this start. */
  readonly bootId: string;
  readonly metadata: Omit<NodeMetadata, "clusterId" | "isJoining" | "saidAt" | "bootId" | "startedAtMs">;
  readonly store: RecordStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly entropy: Entropy;
  readonly log: Logger;
  /** Commits a no-op while idle, so that a hanging disk is detected before the next write. */
  readonly probeIdleStore?: boolean;
  /** Samples the available memory of the host, for Cluster Info. */
  readonly freeMemoryBytes?: () => number;
  /** Called once if the server was removed or its ID is in use elsewhere. The server must then stop. */
  readonly onExpelled?: (reason: string) => void;
  readonly checkJoin?: JoinCheck;
  /** The server has redeemed an invitation, and therefore never offers setup. */
  readonly wasInvited?: boolean;
  /** Absent: cluster mode is off. */
  readonly cluster?: {
    readonly peers: readonly string[];
    /** Maximum plaintext bytes per datagram. */
    readonly packetBytesMax: number;
    /** False where packets share the stream: websockets, and `tcp_only`. */
    readonly hasDatagrams: boolean;
    readonly messenger: (events: MessengerEvents) => Messenger;
    readonly config?: MembershipConfig;
  };
}
