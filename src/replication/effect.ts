import type { Env } from "../base/mod.ts";
import type { Channel, Destination, MemberUpdate } from "../membership/mod.ts";
import type { RecordKind, Version } from "../records/mod.ts";
import type { ReplicationMessage } from "./message.ts";

/** How a write ended. Everything but `committed` changed nothing. */
export type WriteOutcome =
  /**
   * On this server's disk; `copies` servers hold it, this one included, of `members` in the cluster, live or not. `version`: of the first
   * record, as this write left it.
   */
  | { readonly kind: "committed"; readonly copies: number; readonly members: number; readonly version?: Version }
  /** Another record has this unique name (pending writes included). */
  | { readonly kind: "name_taken"; readonly recordKind: RecordKind; readonly field: string; readonly value: string }
  /** The record to update or delete does not exist. */
  | { readonly kind: "not_found"; readonly id: string }
  /** The record to update is at another version than the one that the write names. */
  | { readonly kind: "changed"; readonly id: string }
  /** The id to create was used before; ids are never used again. */
  | { readonly kind: "id_used"; readonly id: string }
  /** The store could not commit (disk full, …). HTTP 507. */
  | { readonly kind: "storage_failed"; readonly reason: string }
  /** Too many writes pending, the record is past a limit, or the server is stopping: `mayBeSaved` where its disk had not answered yet. HTTP 503. */
  | { readonly kind: "unavailable"; readonly reason: string; readonly mayBeSaved?: true };

/** How long a write also waits for other servers. */
export interface WriteOptions {
  /** Wait, `waitMs` at most, until so many servers hold it; falling short is not a failure. */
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

/** One row as it goes to disk. */
export type StoredRow =
  /** `packed` undefined removes the row. */
  | {
    readonly table: "record";
    readonly kind: RecordKind;
    readonly id: string;
    readonly packed: Uint8Array | undefined;
  }
  | { readonly table: "member"; readonly member: MemberUpdate }
  /** Whose records these are; `isJoining` while most have yet to come. */
  | { readonly table: "cluster"; readonly clusterId: string; readonly isJoining: boolean };

/** What replication wants done. */
export type ReplicationEffect =
  | {
    readonly kind: "send";
    readonly to: Destination;
    readonly channel: Channel;
    readonly message: ReplicationMessage;
  }
  /** Put all of it on disk or nothing, then say so: there is never another commit under way. */
  | { readonly kind: "commit"; readonly rows: readonly StoredRow[] }
  | { readonly kind: "written"; readonly token: number; readonly outcome: WriteOutcome }
  | { readonly kind: "changed"; readonly changes: readonly RecordChange[] }
  /** What the server says of itself has changed. */
  | { readonly kind: "status" };

/** The world of replication. */
export type ReplicationEnv = Env<ReplicationEffect>;
