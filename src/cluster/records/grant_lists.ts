/** The formats of the registers that hold several grants in one value. `revocations.ts` explains why they matter. */
import { Buffer } from "node:buffer";
import { hash } from "node:crypto";
import type { Value } from "./record.ts";

/**
 * The format of a register whose value holds several grants, each of which can be revoked on its own.
 *
 * A grant is a short string that names one piece of access. For example, a role's `permissions` value `[1, 7]` has the
 * grants "1" and "7", and removing "1" from it gives `[7]`. Both methods accept a value of any type, because another
 * release may have written it.
 */
export interface GrantList {
  /** Lists the grants in a value. */
  grants(value: Value): string[];
  /** Returns a value without the `revoked` grants, of which it has at least one. */
  without(value: Value, revoked: ReadonlySet<string>): Value;
  /** Lists the narrower grants that are part of `grant`. Giving it gives them too, even if they were revoked. */
  includes?(grant: string): readonly string[];
  /** The value that allows everything. It names no grant, yet writing it revokes none. */
  readonly unlimited?: Value;
  /** The grants belong to the record's owner. A transfer revokes all of them, including concurrent ones. */
  readonly isPerOwner?: true;
  /** The values are the owner's credentials. Only a transfer revokes them; other removals are ordinary edits. */
  readonly isPersonal?: true;
}

/** A role's permission numbers. */
export const PERMISSION_LIST: GrantList = {
  grants: (value) => arrayOf(value).filter(Number.isInteger).map(String),
  without: (value, revoked) => arrayOf(value).filter((number) => !revoked.has(String(number))),
};

/** A line of `authorized_keys`: options, if any, then the key's type and the key. A comment may follow. */
const KEY_LINE = /^(?:(?!#)(\S.*?)[ \t])??(?:ssh|ecdsa|sk)-[\w@.-]+[ \t]+(AAAA[A-Za-z0-9+/]+)/;

/** The text of an `authorized_keys` file. Its grants are the keys' fingerprints, so a new comment changes nothing. */
export const SSH_KEY_LIST: GrantList = {
  grants: (value) => typeof value === "string" ? value.split("\n").flatMap((line) => keyGrant(line) ?? []) : [],
  without: (value, revoked) =>
    String(value).split("\n").filter((line) => !revoked.has(keyGrant(line) ?? "")).join("\n"),
};

/** A key with options cannot sign in, so adding options revokes the plain key. */
function keyGrant(line: string): string | undefined {
  const [, options, key] = KEY_LINE.exec(line.trim()) ?? [];
  if (key === undefined) return undefined;
  const fingerprint = `SHA256:${hash("sha256", Buffer.from(key, "base64"), "base64").replace(/=+$/, "")}`;
  return options === undefined ? fingerprint : `${fingerprint} with options`;
}

/** The token scopes that grant something. `read` allows every GET, without secrets. */
export const GRANTING_SCOPES = [
  "read",
  "users",
  "templates",
  "groups",
  "roles",
  "variables",
  "spaces",
  "metrics",
] as const;

/** The grant of what no scope covers, such as creating tokens. */
const UNSCOPED = "unscoped";
/** One of upstream's scopes, which only lets a token identify its user. */
const SCOPE_WITHOUT_ACCESS = "methods";

/** A token's scopes. An empty list means full access, so revoking the last scope must leave one that grants nothing. */
export const SCOPE_LIST: GrantList = {
  grants(value) {
    const scopes = [value ?? []].flat();
    return scopes.length === 0 ? [UNSCOPED, ...GRANTING_SCOPES] : GRANTING_SCOPES.filter((one) => scopes.includes(one));
  },
  without(value, revoked) {
    const scopes = [value ?? []].flat();
    const kept = (scopes.length === 0 ? [...GRANTING_SCOPES] : scopes).filter((scope) => !revoked.has(String(scope)));
    return kept.length === 0 ? [SCOPE_WITHOUT_ACCESS] : kept;
  },
  includes: (grant) => grant === UNSCOPED ? GRANTING_SCOPES : [],
};

/** The audiences of a web port, narrowest first. `authenticated` means every signed-in user. */
export const PORT_VISIBILITIES = ["private", "authenticated", "public"] as const;

/** One of {@link PORT_VISIBILITIES}. Each audience beyond `private` is a grant, so `public` has two. */
export const VISIBILITY: GrantList = {
  grants: (value) => PORT_VISIBILITIES.slice(1, PORT_VISIBILITIES.findIndex((known) => known === value) + 1),
  without: (_value, revoked) => revoked.has("authenticated") ? "private" : "authenticated",
  includes: (grant) => VISIBILITY.grants(grant),
};

/** The visibility of a space's open ports, such as `{ "8080": "public" }`. One of its grants is "8080 public". */
export const PORT_VISIBILITY_MAP: GrantList = {
  grants: (value) => entriesOf(value).flatMap(([port, visibility]) => portGrants(port, visibility)),
  without: (value, revoked) =>
    Object.fromEntries(
      entriesOf(value).filter(([port]) => !revoked.has(`${port} authenticated`))
        .map(([port, visibility]) => [port, revoked.has(`${port} public`) ? "authenticated" : visibility]),
    ),
  includes: (grant) => portGrants(grant.split(" ")[0], grant.split(" ")[1]),
  isPerOwner: true,
};

function portGrants(port: string, visibility: Value): string[] {
  return VISIBILITY.grants(visibility).map((audience) => `${port} ${audience}`);
}

/** The destinations that a template or space may reach. See `egress_register.ts` for its other values. */
export const EGRESS_LIST: GrantList = {
  unlimited: "open",
  grants: (value) => arrayOf(value).map(String),
  without: (value, revoked) => arrayOf(value).filter((entry) => !revoked.has(String(entry))),
};

/** A Git credential. Replacing its token rewrites `all_spaces`, which gives the token to all of the user's spaces. */
export const GIT_CREDENTIAL: GrantList = {
  grants: (value) => Object(value).all_spaces === true ? ["all_spaces"] : [],
  without: (value) => ({ ...Object(value), all_spaces: false }),
};

/** A space's custom fields. A transfer empties those that hold the former owner's credentials. */
export const CUSTOM_FIELD_LIST: GrantList = {
  grants: (value) => arrayOf(value).map(Object).filter((field) => field.value).map(({ name }) => String(name)),
  without: (value, revoked) =>
    arrayOf(value).map(Object).map((field) => revoked.has(String(field.name)) ? { ...field, value: "" } : field),
  isPersonal: true,
};

/** The user part of an HTTP URL. Git hosts accept a token there, which is indistinguishable from a username. */
export const URL_USER = /(?<=https?:\/\/)[^\s/]+@/gi;

/** A space's repository URL. A transfer removes the former owner's token from it. */
export const REPOSITORY_URL: GrantList = {
  grants: (value) => typeof value === "string" && value.search(URL_USER) >= 0 ? ["token"] : [],
  without: (value) => String(value).replace(URL_USER, ""),
  isPersonal: true,
};

function arrayOf(value: Value): Value[] {
  return Array.isArray(value) ? value : [];
}

function entriesOf(value: Value): Array<[string, Value]> {
  return typeof value === "object" && value !== null ? Object.entries(value) : [];
}
