import { GRANTING_SCOPES } from "../../../cluster/records/mod.ts";
import { type PermissionInfo, type PermissionNumber, PERMISSIONS } from "./permission.ts";
import type { Principal } from "./principal.ts";

/** Upstream scopes for unimplemented features. They only allow a token to identify its user. */
export const UPSTREAM_SCOPES: readonly string[] = ["methods", "mcp", "tunnels"];

/** All valid token scopes. */
export const SCOPES: readonly string[] = [...GRANTING_SCOPES, ...UPSTREAM_SCOPES];

/** The properties of a request that determine its required scope. */
export interface ScopedRequest {
  /** The permission whose scope covers the route, if any. */
  readonly permission: PermissionNumber | undefined;
  /** The request is read-only and can be served with secrets omitted. */
  readonly reading: boolean;
  /** Any token may make the request, regardless of scopes. */
  readonly forEveryToken: boolean;
}

/**
 * Restricts a principal to its token's scopes. Returns undefined if no scope covers the request.
 *
 * A scoped token loses management permissions outside its scope: a `users` token can manage users but not admins.
 */
export function withinScopes(
  principal: Principal,
  { permission, reading, forEveryToken }: ScopedRequest,
): Principal | undefined {
  const { credential } = principal;
  if (credential.kind !== "token" || credential.scopes.length === 0) return principal;
  const scope = PERMISSIONS.find(({ id }) => id === permission)?.scope;
  if (scope !== undefined && credential.scopes.includes(scope)) return restrictToScope(principal, scope);
  if (reading && credential.scopes.includes("read")) return { ...principal, seesSecrets: false };
  return forEveryToken ? restrictToScope(principal, undefined) : undefined;
}

/** Checks for a scoped token, which gets no self-service privileges on its own user. */
export function hasScopedToken({ credential }: Principal): boolean {
  return credential.kind === "token" && credential.scopes.length > 0;
}

/** Explains why {@link withinScopes} rejected a request. */
export function missingScopeMessage({ credential }: Principal, { permission, reading }: ScopedRequest): string {
  const quote = (scope: string) => `"${scope}"`;
  const accepted = [PERMISSIONS.find(({ id }) => id === permission)?.scope ?? [], reading ? "read" : []].flat();
  const required = accepted.length === 0 ? "an unscoped token" : `the ${accepted.map(quote).join(" or ")} scope`;
  const held = credential.kind === "token" ? credential.scopes : [];
  return `This request requires ${required}, but the token only has ${held.map(quote).join(", ")}`;
}

function restrictToScope(principal: Principal, scope: string | undefined): Principal {
  const isOpen = (one: PermissionInfo) => one.isSelfService || (scope !== undefined && one.scope === scope);
  const open = new Set(PERMISSIONS.filter(isOpen).map(({ id }) => id));
  const can = (permission: PermissionNumber) => open.has(permission) && principal.can(permission);
  return { ...principal, admin: false, can };
}
