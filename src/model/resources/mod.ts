/**
 * Managed resources: users, groups, roles, API tokens, templates and variables. Each kind is declared once in `kinds/`.
 * {@link Collection} provides authorization, validation, edit merging, auditing, listing and search for all of them.
 */
export { Collection, type CreateOptions } from "./collection.ts";
export {
  apiPath,
  BODY_BYTES_MAX,
  type Control,
  type Field,
  type FormSection,
  hasHistory,
  idName,
  type Kind,
  LONG_BODY_BYTES_MAX,
  longTextLength,
  type ResourceMetadata,
  valueOf,
} from "./definition.ts";
export type { Values } from "./change.ts";
export { changedFields, conflictingFields, type EditBase, hashed, isHashed, normalizeFormText } from "./edit_base.ts";
export { checkEgressSupport, Egress, EgressInput, StoredEgress } from "./egress_field.ts";
export { fieldsFor, inputSchema } from "./input_schema.ts";
export type { Group } from "./kinds/group.ts";
export type { Role } from "./kinds/role.ts";
export {
  deletionBlocker,
  isLegacyOversizedText,
  PORT_HOST_HEADERS,
  PORT_PROTOCOLS,
  type Template,
} from "./kinds/template.ts";
export type { Token } from "./kinds/token.ts";
export type { User } from "./kinds/user.ts";
export type { Variable } from "./kinds/variable.ts";
export type { Choice } from "./record_list.ts";
export { createResources, KINDS, type Resources } from "./resources.ts";
export { isRestriction, misspelledRestrictions, unknownKeys } from "./unknown_keys.ts";
export type { GitKeyOutcome, GitKeys } from "./git_keys.ts";
export {
  checkSetupSupport,
  maskRepositoryUrl,
  repositoryName,
  repositoryUrl,
  splitRepositoryUrl,
} from "./repository.ts";
export { PersonalSecretInput, SECRET_BYTES_MAX } from "./personal_secret_input.ts";
export {
  describeSecretScope,
  type OpenedSecret,
  type PersonalSecrets,
  PersonalSecretSummary,
} from "./personal_secrets.ts";
export { GitCredentialInput, type GitCredentials, GitCredentialSummary } from "./git_credentials.ts";
export { isPrebuildRecord, PREBUILD_PASSWORD, type PrebuildEntry, prebuildTarget } from "./template_prebuilds.ts";
