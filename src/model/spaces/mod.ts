/** The model of spaces and the rules around it: authorization, quotas, placement and schedules. Runs on any server. */
export { placementAdvice } from "./admission.ts";
export {
  type Authorization,
  authorize,
  canManageFor,
  type ConnectAction,
  NAMED_CONNECT_ACTIONS,
  portVisibility,
  type SpaceAction,
} from "./authorize.ts";
export {
  CONTAINER_TOO_OPEN,
  effectivePolicyOf,
  egressOf,
  hasGateway,
  offlineReasonOf,
  templateEgressOf,
  whyHostCannotEnforce,
} from "./egress.ts";
export { allowEgress, AllowRequest, Denial, explainDenial } from "./egress_denials.ts";
export { type DeletedSpace, type DeletedSpaces, RestorableFields, RETENTION_MS } from "./deleted_spaces.ts";
export {
  isFrozenByMove,
  isInProgress,
  type MoveFields,
  type MoveRequest,
  type MoveState,
  type MoveStatus,
  moveStatusOf,
} from "./move.ts";
export {
  cordonedServers,
  cordonWrite,
  formerHostnameOf,
  isCordoned,
  rememberHostname,
  whyClosed,
} from "./server_record.ts";
export { describeClosedHosts, type Host, hostsFor, type OtherServer, otherServers, schedulerFor } from "./placement.ts";
export { nextStopOf, RunPolicies, type RunPolicy } from "./policy.ts";
export { fullDiskWarning, HOST_STATES, hostStateOf } from "./host_state.ts";
export { describeVolumeLoss, VolumeLoss, volumeLossOf } from "./volume_state.ts";
export { limitsOf, usesCompute } from "./quota.ts";
export { minutesOf } from "./schedule.ts";
export { secretAudienceWarnings } from "./secret_audience.ts";
export { type NamedShare, PortRequest, secretsWarning, SHARE_WARNINGS, ShareRequest, SpaceSharing } from "./sharing.ts";
export { TransferRequest } from "./transfer.ts";
export { probeOrigins, type ZoneChoice, zoneChoices } from "./zones.ts";
export * from "./space.ts";
export { NewSpace, SpaceChange } from "./space_input.ts";
export { SpaceService } from "./space_service.ts";
export { shortHash, sourceHash, specHash } from "./spec_hash.ts";
export { type TemplateUsage, templateUsage } from "./template_usage.ts";
export { isSharedWith, PORT_VISIBILITIES, type PortVisibility, type Share, shareElement } from "./shares.ts";
export { extendSpace, IdleExtension, idleStatusOf, idleWarningText } from "./idle.ts";
export { editableFields, mergeSpaceEdit } from "./conditional_update.ts";
export * from "./setup.ts";
export { rebuildDevContainer, retrySetup } from "./setup_requests.ts";
export {
  encodeSetup,
  SETUP_STEP_TITLES,
  SETUP_STEPS,
  type SetupState,
  type SetupStep,
  type SetupSummary,
} from "./setup_state.ts";
export { type DevContainer, DevContainerRegister, RebuildRequest } from "./devcontainer.ts";
export { describeForkPlacement, hostForCopy, lostNameOf, recoverSpace } from "./fork.ts";
export * from "./snapshot_state.ts";
export { newRequestId } from "./change.ts";
export { type Access, type Conflict, conflictOf, CONFLICTS } from "./conflicts.ts";
export { cancelOperation } from "./cancel.ts";
export { waitForChange, waitUntil } from "./wait.ts";
export * from "./operation.ts";
export * from "./operations.ts";
export { setupRunId } from "./setup_operation.ts";
export { servicesOf, ServiceStatus } from "./services.ts";
export { mayHaveFiles, removedHostAdvice } from "./stranded.ts";
export { BulkRequest, BulkResult } from "./bulk.ts";
export { FILTER_NAMES } from "./filter.ts";
export { lastUseOf, LastUseRecorder } from "./last_use.ts";
export { ShareIndex } from "./share_index.ts";
export { checkTemplateAccess, describeLostAccess, receivesTemplateValues } from "./template_access.ts";
export { currentReasonOf, reasonOf, RESTART_NOTICE, SCHEDULE_CLOSED } from "./reason.ts";
export * from "./status.ts";
export { isUpdating } from "./updates.ts";
export { awaitsHandover } from "./handover.ts";
export { type PrebuildState, rejectIfPrebuild } from "./prebuild_state.ts";
export * from "./prebuild_report.ts";
export * from "./prebuilds.ts";
export { hostsSupportingVolumes, whyVolumesUnsupported } from "./volume_support.ts";
export { findOwnerless, qualifiedName } from "./lookup.ts";
export { type PendingChange, pendingChanges } from "./pending_changes.ts";
