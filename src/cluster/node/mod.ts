/**
 * Runs the pure cluster core on a real clock, store and transport, and exposes the replicated records to the
 * application.
 */
export type * from "./contract.ts";
export { auditRow, AuditRows } from "./audit_log.ts";
export { checkDatabase, type DatabaseCheck } from "./check_database.ts";
export { type ClusterProblem, diagnose, problemJson } from "./cluster_problems.ts";
export {
  type ArchivedDatabase,
  archiveLocalData,
  forgetFormerId,
  type FreshStart,
  FreshStartError,
  rememberForeignContact,
} from "./fresh_start.ts";
export { decodePastVersion, historyRow, HistoryTable, purgedVersion, type SizedEntry } from "./history_table.ts";
export { openServerIdentity } from "./identity.ts";
export { isGone, keyFingerprints, memberPath, serverName } from "./member_path.ts";
export type { Messenger, MessengerEvents } from "./messenger.ts";
export { mixedVersionError, outdatedMembers } from "./mixed_versions.ts";
export { ClusterNode, type ForgetOutcome } from "./node.ts";
export type { NodeOptions } from "./node_options.ts";
export { otherPeers } from "./other_peers.ts";
export { EncryptedMessenger, type EncryptedMessengerOptions } from "./encrypted_messenger.ts";
export { CLUSTER_ID as CLUSTER_ID_KEY, commitRows, readStoredIdentity } from "./rows.ts";
export { schedulerScope, withSchedulerScope } from "./scheduler_scope.ts";
export { ANNOUNCED_CAPABILITIES, type Capability, hasCapability, PROBLEM_KINDS, shareUdp } from "../core/mod.ts";
export { SETTINGS_PROBLEMS, settingsOf, settingsSummary } from "./member_settings.ts";
export { membersNamed } from "./member_lookup.ts";
