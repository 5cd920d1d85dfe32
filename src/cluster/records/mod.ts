/**
 * The replicated data model: records of last-writer-wins registers and sets, their timestamps, merge and
 * serialization. Pure.
 */
export { hasGrantLists } from "./access_fields.ts";
export { NOBODY } from "./allowlist.ts";
export type { WriteBase } from "./edit.ts";
export { egressRegisters, restrictsEgress, wasEgressLifted } from "./egress_register.ts";
export { editorsOf, editTimestamp, isEditMetadata } from "./edit_trail.ts";
export { GRANTING_SCOPES, PORT_VISIBILITIES, URL_USER } from "./grant_lists.ts";
export { ADMIN_ROLE_ID, idsFrom, idTimeMs, RECORD_ID_ENTROPY_BYTES, recordId } from "./ids.ts";
export {
  appliesToNobody,
  emptiedAllowlistWarning,
  hasAllowlists,
  isAllowlist,
  isLocalKind,
  type KindDefinition,
  kindDefinition,
  type NameRule,
  normaliseName,
  RECORD_KINDS,
  SHARED_KINDS,
  type UniqueName,
  uniqueNames,
} from "./kinds.ts";
export { findLostEdit, LOST_EDIT_KIND, type LostEdit, lostEditFlag, readLostEdit } from "./lost_edit.ts";
export { mergeRecords } from "./merge.ts";
export { claimOf, claimsOf, NameIndex } from "./names.ts";
export { packByRegister, packRecord } from "./pack.ts";
export { linkEpoch, passwordChangeFields, passwordResetFields } from "./password_epoch.ts";
export {
  editsOf,
  type HistoryEntry,
  losingVersion,
  type PastVersion,
  replacedVersion,
  versionId,
  withoutPlaintext,
} from "./past_version.ts";
export { readFields } from "./read_fields.ts";
export type * from "./record.ts";
export { isSpent, repairRevocations, revocationWarnings, type WithheldGrant, withheldGrants } from "./revocations.ts";
export {
  type Author,
  formatTimestamp,
  isRepairTimestamp,
  newestTimestamp,
  parseTimestamp,
  timestampMs,
  timestampsOf,
} from "./timestamp.ts";
export { unpackRecord, unpackStored } from "./unpack.ts";
export { decodeValue, encodeValue } from "./value.ts";
export { recordVersion } from "./version.ts";
export { viewRecord } from "./view.ts";
export { applyWrite, type Write, type WriteResult } from "./write.ts";
