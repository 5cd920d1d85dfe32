/**
 * Leaderless replication: the record table, group commit, pushes of new writes, and anti-entropy by range-based set
 * reconciliation. Pure.
 */
export type * from "./effect.ts";
export { REPLICATION_MESSAGES, type ReplicationMessage } from "./message.ts";
export { type RecordKey, RecordTable } from "./record_table.ts";
export { Replication, type ReplicationOptions } from "./replication.ts";
export { agreedWallMs } from "./sign_in_session_purger.ts";
export type { JoinCheck } from "./joining.ts";
