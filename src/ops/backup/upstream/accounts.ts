import { z } from "zod";
import { email, isBcryptHash, Permission, secretHash, UPSTREAM_SCOPES, username } from "../../../model/accounts/mod.ts";
import { proposeIdentifier } from "../../../base/mod.ts";
import { ADMIN_ROLE_ID, RECORD_ID_ENTROPY_BYTES, recordId, type Value } from "../../../cluster/records/mod.ts";
import { KINDS } from "../../../model/resources/mod.ts";
import { decryptField, type UpstreamEntry } from "./file.ts";
import type { Candidate, Importer } from "./importer.ts";
import { flag, parseTimeMs, proposeDisplayName, strings, text } from "./values.ts";

/** 0 means unlimited, so an oversized quota becomes the maximum, and an unreadable one the strictest limit. */
const quota = (max: number) => z.int().min(0).nullish().catch(1).transform((value) => Math.min(value ?? 0, max));
const Quotas = z.object({
  max_spaces: quota(10_000),
  compute_units: quota(2 ** 31 - 1),
  storage_units: quota(2 ** 31 - 1),
  max_tunnels: quota(2 ** 31 - 1),
});
const Role = z.object({ permissions: z.array(z.int()).nullish() });
const User = z.object({
  active: flag,
  roles: strings,
  groups: strings,
  password: text,
  totp_secret: text,
  service_password: text,
  ssh_public_key: text,
  ssh_private_key: text,
});
const Token = z.object({ user_id: text, name: text, scopes: strings });

/** Upstream accepts some addresses that are invalid here, such as `a..b@my_host.com`, and users sign in with them. */
const upstreamEmail = z.string().max(254).regex(/^[a-z\d][\w&'+=.-]*@(?:[\w-]+\.)+[a-z]{2,}$/i);

const DISPLAY_NAMES = { field: "name", propose: proposeDisplayName, ignoreCase: true };

/** Imports groups. */
export function importGroups(importer: Importer, entries: readonly UpstreamEntry[]): void {
  const groups = importer.select(entries, "group", "group_id", z.unknown());
  const schema = KINDS.groups.fields.name.rule as z.ZodType<string>;
  const names = importer.assignNames(groups, { ...DISPLAY_NAMES, kind: "group", schema });
  for (const group of groups) {
    importer.add("group", group, { ...readQuotas(importer, group), name: names.get(group.id)! });
  }
}

/** Imports roles, except the built-in admin role. Permission numbers mean the same in both products. */
export function importRoles(importer: Importer, entries: readonly UpstreamEntry[]): void {
  const roles = importer.select(entries.filter((role) => role.role_id !== ADMIN_ROLE_ID), "role", "role_id", Role);
  const schema = KINDS.roles.fields.name.rule as z.ZodType<string>;
  const names = importer.assignNames(roles, { ...DISPLAY_NAMES, kind: "role", schema });
  for (const role of roles) {
    if (role.data.permissions?.includes(Permission.ManageSpaces)) {
      importer.note(
        "warning",
        role.label,
        "here, Manage Spaces extends Run Commands, Copy Files and View Logs to all spaces; review who has it",
      );
    }
    importer.add("role", role, { name: names.get(role.id)!, permissions: role.data.permissions ?? [] });
  }
}

/** Imports users. Groups and roles must be imported first. */
export function importUsers(importer: Importer, entries: readonly UpstreamEntry[]): void {
  // Of two users with one name, an active one keeps it.
  const users = importer.select(entries, "user", "user_id", User).sort((a, b) => +b.data.active - +a.data.active);
  const usernames = importer.assignNames(users, {
    kind: "user",
    field: "username",
    schema: username,
    propose: (name, attempt) => proposeIdentifier(name, attempt, { fallback: "user" }),
  });
  const emails = importer.assignNames(users, {
    kind: "user",
    field: "email",
    schema: z.union([email, upstreamEmail]),
    propose: (address, attempt) =>
      attempt === 1
        ? address.trim()
        : `${proposeIdentifier(address.split("@")[0], attempt, { fallback: "user" })}@imported.invalid`,
  });
  for (const user of users) {
    const { id, label, data, entry } = user;
    const roles = importer.existing(label, "role", data.roles.filter((role) => role !== ADMIN_ROLE_ID));
    if (data.roles.includes(ADMIN_ROLE_ID)) roles.push(ADMIN_ROLE_ID);
    importer.add("user", user, {
      ...readQuotas(importer, user),
      ...importer.readFields(user, KINDS.users.fields, ["preferred_shell", "timezone", "github_username"]),
      ...readCredentials(importer, user),
      username: usernames.get(id)!,
      email: emails.get(id)!,
      active: data.active,
      last_login_at: parseTimeMs(entry.last_login_at),
    }, { roles, groups: importer.existing(label, "group", data.groups) });
  }
  if (!users.some(({ data }) => data.active && data.roles.includes(ADMIN_ROLE_ID))) {
    importer.note("warning", "No active admin", 'create one with "knot admin create-user NAME EMAIL --admin"');
  }
  if (!importer.target.server.totp.enabled && users.some(({ data }) => data.totp_secret !== "")) {
    importer.note(
      "warning",
      "Users have TOTP secrets",
      "set server.totp.enabled = true, or a password alone signs them in",
    );
  }
}

function readQuotas(importer: Importer, { label, entry }: Candidate<unknown>): z.output<typeof Quotas> {
  const quotas = Quotas.parse(entry);
  for (const [name, value] of Object.entries(quotas)) {
    if (value === (entry[name] ?? 0)) continue;
    importer.note("changed", label, `${name} ${JSON.stringify(entry[name])} is invalid or too large; now ${value}`);
  }
  return quotas;
}

function readCredentials(
  importer: Importer,
  { label, data, entry }: Candidate<z.output<typeof User>>,
): Record<string, Value> {
  const { sealer, server } = importer.target;
  const hasPassword = isBcryptHash(data.password);
  if (!hasPassword) importer.note("skipped", `password of ${label}`, 'no usable hash; run "knot admin set-password"');
  let privateKey = decryptField(data.ssh_private_key, server) ?? data.ssh_private_key;
  if (privateKey !== "" && !privateKey.includes("PRIVATE KEY")) {
    importer.note(
      "skipped",
      `SSH private key of ${label}`,
      "cannot be decrypted; set server.encrypt to upstream's key and restore again",
    );
    privateKey = "";
  }
  if (entry.github_username) {
    importer.note("skipped", `GitHub SSH keys of ${label}`, "add the public keys to the account");
  }
  if (Object.keys(entry.external_auth_providers ?? {}).length > 0) {
    importer.note("skipped", `external sign-in of ${label}`, "link the account to OpenID Connect instead");
  }
  return {
    password_hash: "",
    imported_password_hash: hasPassword ? data.password : "",
    totp_secret: sealer.seal(data.totp_secret),
    service_password: sealer.seal(data.service_password),
    ssh_public_key: data.ssh_public_key,
    ssh_private_key: sealer.seal(privateKey),
  };
}

/** Imports API tokens. Upstream's token ID is the bearer value, so only its hash is stored. */
export function importTokens(importer: Importer, entries: readonly UpstreamEntry[]): void {
  const { entropy, nowMs } = importer.target;
  for (const { id: bearer, label, data, entry } of importer.select(entries, "token", "token_id", Token)) {
    const hash = secretHash(bearer);
    if (hash === undefined || !importer.has("user", data.user_id)) {
      importer.note("skipped", label, hash === undefined ? "its value is invalid" : "its user is deleted or missing");
      continue;
    }
    const expiresAtMs = parseTimeMs(entry.expires_after);
    if (expiresAtMs <= nowMs) importer.note("warning", label, "has expired, and stays expired");
    else if (data.scopes.length > 0) {
      importer.note("warning", label, `its scopes (${data.scopes.join(", ")}) grant nothing here`);
    }
    importer.add("api_token", { id: recordId(nowMs, entropy(RECORD_ID_ENTROPY_BYTES)), label }, {
      name: data.name || "imported",
      user_id: data.user_id,
      token_hash: hash,
      // An unknown scope must neither match one of ours nor be dropped, which would leave the token unrestricted.
      scopes: data.scopes.map((scope) => UPSTREAM_SCOPES.includes(scope) ? scope : `upstream:${scope}`),
      expires_at: expiresAtMs,
    });
  }
}
