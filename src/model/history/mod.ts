/**
 * History and undo for templates, variables, roles and groups. Each server keeps the versions that its own commits
 * replaced (see `cluster/records/past_version.ts`). This module combines those of all servers, restores them, and
 * enforces their retention.
 *
 * @module
 */
export { differences, FieldDifference } from "./differences.ts";
export { Dependents, dependentsOf, describeDependents } from "./dependents.ts";
export {
  History,
  type HistoryDeps,
  loadTimeline,
  type Outcome,
  RecordHistory,
  RevertPlan,
  RevertRequest,
  ReviewRequest,
  VersionContents,
} from "./history.ts";
export { HistoryPruner, RETENTION_DAYS } from "./retention.ts";
export { MissingHistory, serveHistory } from "./sources.ts";
export { HistoryEvent, Origin } from "./timeline.ts";
export { DeletedRecords, UndeletePlan, Undeleter, UndeleteRequest } from "./undelete.ts";
