/**
 * Authentication and authorization: sign-in, sessions, passwords, TOTP, permissions, initial setup and the audit log.
 * CRUD operations on users, roles and tokens are in `resources`.
 */
export type * from "./contract.ts";
export * from "./outcome.ts";
export { type Accounts, type AccountsConfig, createAccounts } from "./accounts.ts";
export { addressKey, AttemptLimiter } from "./sign_in/attempt_limiter.ts";
export type { AuditItem, AuditQuery } from "./audit/audit_entry.ts";
export { auditEventOf, type AuditService } from "./audit/audit_log.ts";
export {
  type AuditValue,
  changeProperties,
  describeChanges,
  type FieldChange,
  isChangeProperty,
} from "./audit/audit_changes.ts";
export { servicePasswordField } from "./credentials/service_password.ts";
export {
  authorizedKeysProblem,
  parseAuthorizedKeys,
  sshFingerprint,
  type SshKey,
} from "./credentials/authorized_keys.ts";
export { ClusterKey } from "./secrets/cluster_key.ts";
export { ClusterSecret } from "./secrets/cluster_secret.ts";
export { email, password, PASSWORD_CHARACTERS_MAX, username } from "./sign_in/first_user.ts";
export { OwnerIndex } from "./owner_index.ts";
export { type Passwords } from "./credentials/password.ts";
export {
  Permission,
  PERMISSION_NUMBER_MAX,
  permissionName,
  type PermissionNumber,
  PERMISSIONS,
} from "./access/permission.ts";
export { OPERATOR, type Principal } from "./access/principal.ts";
export {
  activeAdmins,
  groupsOf,
  holdsAll,
  isActive,
  parsePermissions,
  permissionsOfRoles,
  permissionsOfUser,
  principalOf,
  roleOrGroupName,
} from "./access/permission_set.ts";
export { hasScopedToken, missingScopeMessage, SCOPES, UPSTREAM_SCOPES, withinScopes } from "./access/scopes.ts";
export { createSealer, type EncryptionSettings, isSealed, Keyring, type Sealer } from "./secrets/sealer.ts";
export { ClusterSealer } from "./secrets/cluster_sealer.ts";
export { rejectOnSecretError, reveal, SecretError } from "./secrets/secret_error.ts";
export { ENCRYPTION_RECORD, type SecretState, secretStatesOf } from "./secrets/census.ts";
export { SEALED_KINDS } from "./secrets/sealed_fields.ts";
export { joinObstacle } from "./settings/members.ts";
export { SettingsWatch } from "./settings/settings_watch.ts";
export { sshKeyFields } from "./credentials/ssh_keys.ts";
export { isPrincipalStale, STALE_ACCESS_MESSAGE } from "./access/stale_access.ts";
export { exposureOf, revokeAllCredentials } from "./secrets/stolen_server.ts";
export { isBcryptHash, passwordHashOf } from "./credentials/imported_password.ts";
export { newClusterSecrets } from "./secrets/new_cluster_secrets.ts";
export { newSecret, secretHash } from "./credentials/secret.ts";
export { oidcIdentityFields } from "./sign_in/oidc_identity.ts";
export { PASSWORD_LINK_PATH } from "./sign_in/password_links.ts";
export { SignInDeduplicator } from "./sign_in/sign_in_deduplicator.ts";
export { DEVELOPER } from "./sign_in/setup_service.ts";
