/**
 * Authentication and authorization: sign-in, sessions, passwords, TOTP, permissions, initial setup and the audit log.
 * CRUD operations on users, roles and tokens are in `resources`.
 */
export type * from "./contract.ts";
export * from "./outcome.ts";
export { type Accounts, type AccountsConfig, createAccounts } from "./accounts.ts";
export { addressKey, AttemptLimiter } from "./attempt_limiter.ts";
export { auditEventOf, type AuditItem, type AuditQuery, type AuditService } from "./audit_log.ts";
export { authorizedKeysProblem, parseAuthorizedKeys, sshFingerprint, type SshKey } from "./authorized_keys.ts";
export { ClusterKey } from "./cluster_key.ts";
export { ClusterSecret } from "./cluster_secret.ts";
export { email, password, PASSWORD_CHARACTERS_MAX, username } from "./first_user.ts";
export { OwnerIndex } from "./owner_index.ts";
export { type Passwords } from "./password.ts";
export { Permission, PERMISSION_NUMBER_MAX, permissionName, type PermissionNumber, PERMISSIONS } from "./permission.ts";
export { OPERATOR, type Principal } from "./principal.ts";
export { activeAdmins, groupsOf, holdsAll, parsePermissions, permissionsOfRoles } from "./permission_set.ts";
export { hasScopedToken, missingScopeMessage, SCOPES, UPSTREAM_SCOPES, withinScopes } from "./scopes.ts";
export { createSealer, isSealed, type Sealer } from "./sealer.ts";
export { sshKeyFields } from "./ssh_keys.ts";
export { isPrincipalStale, STALE_ACCESS_MESSAGE } from "./stale_access.ts";
export { exposureOf, revokeAllCredentials } from "./stolen_server.ts";
export { isBcryptHash, passwordHashOf } from "./imported_password.ts";
export { newClusterSecrets } from "./new_cluster_secrets.ts";
export { newSecret, secretHash } from "./secret.ts";
export { oidcIdentityFields } from "./oidc_identity.ts";
