import { type PermissionInfo, type PermissionNumber, PERMISSIONS } from "./permission.ts";
import type { Principal } from "./principal.ts";

/** Known to the original's clients. What they name does not exist here, so that such a token can do nothing but say whose it is. */
export const FOREIGN_SCOPES: readonly string[] = ["methods", "mcp", "tunnels"];

/** All that a token may be narrowed to. `read`: every GET, without secrets. None: everything its user may do. */
export const SCOPES: readonly string[] = [
  "read",
  ...new Set(PERMISSIONS.flatMap(({ scope }) => scope ?? [])),
  ...FOREIGN_SCOPES,
];

/** What of the API a request asks for. */
export interface Asked {
  /** The permission that is used in this part of the API; undefined where no scope opens it. */
  readonly permission: PermissionNumber | undefined;
  /** A request that changes nothing, and whose answer may be read without what is secret in it. */
  readonly reading: boolean;
  /** Open to every token, whatever its scopes. */
  readonly forEveryToken: boolean;
}

/**
 * The principal as far as its token's scopes let it: itself where there are none; undefined where none of them reaches what is asked for.
 *
 * A token that is narrowed to a part has no other managing permissions than those of this part. So a token for `users` makes and changes
 * users, and no admins.
 */
export function withinScopes(
  principal: Principal,
  { permission, reading, forEveryToken }: Asked,
): Principal | undefined {
  const { credential } = principal;
  if (credential.kind !== "token" || credential.scopes.length === 0) return principal;
  const scope = PERMISSIONS.find(({ id }) => id === permission)?.scope;
  if (scope !== undefined && credential.scopes.includes(scope)) return narrowed(principal, scope);
  if (reading && credential.scopes.includes("read")) return { ...principal, seesSecrets: false };
  return forEveryToken ? narrowed(principal, undefined) : undefined;
}

/** Proved with a token that has scopes: it may do to its own user only what it may do to others. */
export function isNarrowed({ credential }: Principal): boolean {
  return credential.kind === "token" && credential.scopes.length > 0;
}

/** Explains why {@link withinScopes} rejected a request. */
export function missingScopeMessage({ credential }: Principal, { permission, reading }: Asked): string {
  const quote = (scope: string) => `"${scope}"`;
  const accepted = [PERMISSIONS.find(({ id }) => id === permission)?.scope ?? [], reading ? "read" : []].flat();
  const required = accepted.length === 0 ? "an unscoped token" : `the ${accepted.map(quote).join(" or ")} scope`;
  const held = credential.kind === "token" ? credential.scopes : [];
  return `This request requires ${required}, but the token only has ${held.map(quote).join(", ")}`;
}

function narrowed(principal: Principal, scope: string | undefined): Principal {
  const isOpen = (one: PermissionInfo) => one.isForOwn || (scope !== undefined && one.scope === scope);
  const open = new Set(PERMISSIONS.filter(isOpen).map(({ id }) => id));
  const can = (permission: PermissionNumber) => open.has(permission) && principal.can(permission);
  return { ...principal, admin: false, can };
}
