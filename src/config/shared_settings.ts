import type { KnotConfig } from "./config.ts";
import { DEFAULTS } from "./defaults.ts";
import type { Key, Values } from "./keys.ts";

const SECONDS_PER_UNIT = [["d", 86_400], ["h", 3_600], ["m", 60], ["s", 1]] as const;

/** Settings that a joining server copies only if it has no value of its own, because they may differ by server. */
export const OVERRIDABLE_SETTINGS: readonly Key[] = [
  "server.cluster.peers",
  "server.totp.window",
  "server.totp.issuer",
  "server.oidc.client_id",
  "server.oidc.client_secret",
  "server.oidc.name",
  "server.oidc.scopes",
];

/**
 * Lists the settings that a joining server copies from this one, except those at their default: the ones that members
 * compare, and what single sign-on needs besides.
 */
export function sharedSettings({ server: { encrypt, encryptPrevious, totp, oidc } }: KnotConfig): Partial<Values> {
  const seconds = oidc.maxSignInAgeMs / 1_000;
  const [unit, perUnit] = SECONDS_PER_UNIT.find(([, perUnit]) => seconds % perUnit === 0)!;
  const values: Partial<Values> = {
    "server.encrypt": encrypt,
    "server.encrypt_previous": [...encryptPrevious],
    "server.totp.enabled": totp.enabled,
    "server.totp.window": totp.window,
    "server.totp.issuer": totp.issuer,
    "server.oidc.issuer": oidc.issuer,
    "server.oidc.client_id": oidc.clientId,
    "server.oidc.client_secret": oidc.clientSecret,
    "server.oidc.name": oidc.name,
    "server.oidc.scopes": [...oidc.scopes],
    "server.oidc.groups_claim": oidc.groupsClaim,
    "server.oidc.allowed_groups": [...oidc.allowedGroups],
    "server.oidc.group_map": [...oidc.groupMap],
    "server.oidc.role_map": [...oidc.roleMap],
    "server.oidc.default_roles": [...oidc.defaultRoles],
    "server.oidc.sso_only": oidc.ssoOnly,
    "server.oidc.max_sign_in_age": seconds === 0 ? "" : `${seconds / perUnit}${unit}`,
  };
  return Object.fromEntries(
    Object.entries(values).filter(([key, value]) => JSON.stringify(value) !== JSON.stringify(DEFAULTS[key as Key])),
  );
}
