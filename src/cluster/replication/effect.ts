import type { Env } from "../../base/mod.ts";
import type { Channel, Destination, MemberUpdate, NodeId } from "../membership/mod.ts";
import type { PastVersion, RecordKind, Version } from "../records/mod.ts";
import type { ReplicationMessage } from "./message.ts";

/** Result of a write. Anything but `committed` changed nothing, unless `mayBeSaved` is set. */
export type WriteOutcome =
  /**
   * Durable on `copies` servers, including this one, out of `members` (live or not). `version` is that of the first
   * record after the write.
   */
  | { readonly kind: "committed"; readonly copies: number; readonly members: number; readonly version?: Version }
  /** Another record has this unique name (pending writes included). */
  | { readonly kind: "name_taken"; readonly recordKind: RecordKind; readonly field: string; readonly value: string }
  /** The record to update or delete does not exist. */
  | { readonly kind: "not_found"; readonly id: string }
  /** The record's version differs from the one that the write requires. */
  | { readonly kind: "changed"; readonly id: string }
  /** The ID has been used before. IDs are never reused. */
  | { readonly kind: "id_used"; readonly id: string }
  /** The store could not commit (disk full, …). HTTP 507. */
  | { readonly kind: "storage_failed"; readonly reason: string }
  /**
   * The queue is full, a limit is exceeded, the disk hangs or the server is stopping. `mayBeSaved` marks an unknown
   * outcome. HTTP 503.
   */
  | { readonly kind: "unavailable"; readonly reason: string; readonly mayBeSaved?: true };

/** The replication that a write waits for. */
export interface WriteOptions {
  /** Number of replicas to wait for, up to `waitMs`. Falling short is not an error. */
  readonly copies?: "all" | "majority" | number;
  readonly waitMs?: number;
}

/** State of the local disk: `failing` rejects commits, `stalled` does not complete them. */
export type DiskHealth = "healthy" | "failing" | "stalled";

/** A committed change, local or from another server. */
export interface RecordChange {
  readonly kind: RecordKind;
  readonly id: string;
  readonly change: "changed" | "deleted";
}

/** Progress of a large message, which belongs to a push or else to a comparison. */
export interface MessageProgress {
  readonly direction: "received" | "sent";
  readonly isPush: boolean;
}

/** A row to commit. */
export type StoredRow =
  /** `packed` undefined removes the row. */
  | {
    readonly table: "record";
    readonly kind: RecordKind;
    readonly id: string;
    readonly packed: Uint8Array | undefined;
  }
  | { readonly table: "history"; readonly version: PastVersion }
  /** Marks the database as one that holds an egress restriction, so that no earlier release opens it. */
  | { readonly table: "restriction" }
  | { readonly table: "member"; readonly member: MemberUpdate }
  /** Removes a member's row. */
  | { readonly table: "dropped_member"; readonly id: NodeId }
  /** The cluster's ID, and whether the initial sync is still running. */
  | { readonly table: "cluster"; readonly clusterId: string; readonly isJoining: boolean };

/** A side effect requested by replication. */
export type ReplicationEffect =
  | {
    readonly kind: "send";
    readonly to: Destination;
    readonly channel: Channel;
    readonly message: ReplicationMessage;
  }
  /** Commit the rows atomically and report back. At most one commit is in flight. */
  | { readonly kind: "commit"; readonly rows: readonly StoredRow[] }
  | { readonly kind: "written"; readonly token: number; readonly outcome: WriteOutcome }
  | { readonly kind: "changed"; readonly changes: readonly RecordChange[] }
  /** The node's status has changed. */
  | { readonly kind: "status" };

/** Clock, randomness, timers and effects, as injected into replication. */
export type ReplicationEnv = Env<ReplicationEffect>;
