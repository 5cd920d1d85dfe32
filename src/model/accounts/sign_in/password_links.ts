import { createHash } from "node:crypto";
import { check, type Clock, type Entropy } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { readFields, type RecordView } from "../../../cluster/records/mod.ts";
import { isActive } from "../access/permission_set.ts";
import type { Principal } from "../access/principal.ts";
import { STALE_ACCESS_MESSAGE } from "../access/stale_access.ts";
import type { UserAccess } from "../access/user_access.ts";
import { auditEventOf, type AuditService } from "../audit/audit_log.ts";
import type { Caller } from "../contract.ts";
import { newSecret, secretsEqual } from "../credentials/secret.ts";
import { type Rejection, updated, type UpdateOutcome } from "../outcome.ts";
import { FirstUser } from "./first_user.ts";
import type { SignInSessionStore } from "./session_store.ts";

/** The page on which the holder of a link chooses a password. */
export const PASSWORD_LINK_PATH = "/auth/welcome";

/** Long enough for a link that is sent on a Friday. */
const LINK_TTL_MS = 72 * 3_600_000;
/** How long a write waits for replication, so that the other servers know about a new or used link. */
const REPLICATION = { copies: "all", waitMs: 250 } as const;
/** A write to any of these registers of a user invalidates the user's link. */
const BOUND_REGISTERS = ["password_hash", "access_epoch", "email", "active"];

const SSO_ONLY = {
  kind: "wrong_state",
  reason: "Sign-in links are disabled, because this server only allows single sign-on (server.oidc.sso_only)",
} as const;

/** A new link. Its URL cannot be retrieved again. */
export interface PasswordLink {
  readonly kind: "created";
  readonly url: string;
  readonly expiresAtMs: number;
}

/** Dependencies of {@link PasswordLinks}. */
export interface PasswordLinksDeps {
  readonly node: Node;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly audit: AuditService;
  readonly access: UserAccess;
  readonly sessions: SignInSessionStore;
  readonly url: string;
  readonly ssoOnly: boolean;
}

/**
 * The sign-in links that an admin sends to a user instead of a password.
 *
 * A link lets its holder choose the user's password, and nothing else. The holder then signs in with that password, so
 * two-factor authentication and the rules of single sign-on apply as they always do. The token is `USER_ID.SECRET`. The
 * user's register `sign_in_link` holds the expiry, and a hash of the secret together with the timestamps of
 * {@link BOUND_REGISTERS}. Setting the password changes one of them, which makes the link single-use. It also lets a
 * knot 0.4 member, which knows nothing of links, revoke one by resetting the password or deactivating the user.
 */
export class PasswordLinks {
  constructor(private readonly deps: PasswordLinksDeps) {}

  /** Creates a link, which replaces the user's previous one. The principal must be allowed to set their password. */
  async create(principal: Principal, userId: string): Promise<PasswordLink | Rejection> {
    const { node, clock, entropy, access, audit, url, ssoOnly } = this.deps;
    const user = node.get("user", userId);
    const rejected = access.authorize(principal, user);
    if (rejected) return rejected;
    if (!user) return { kind: "not_found" };
    if (ssoOnly) return SSO_ONLY;
    // A link for oneself would change the password without the current one.
    if (principal.userId === userId) {
      return { kind: "forbidden", reason: "You cannot create a sign-in link for yourself. Ask another administrator" };
    }
    const { username } = readFields(user, { username: "" });
    if (!isActive(user)) return { kind: "wrong_state", reason: `The user ${username} is inactive. Activate it first` };
    const secret = newSecret(entropy), expiresAtMs = clock.wallMs() + LINK_TTL_MS;
    const fields = { sign_in_link: { hash: linkHash(user, secret), expires_at: expiresAtMs } };
    const outcome = updated(await node.write([{ op: "update", kind: "user", id: userId, fields }], REPLICATION));
    if (outcome.kind !== "updated") return outcome;
    const details = `Created a sign-in link for ${username}`;
    audit.record(auditEventOf(principal, { event: "Sign-in Link", details, properties: { id: userId } }));
    return {
      kind: "created",
      url: `${url.replace(/\/$/, "")}${PASSWORD_LINK_PATH}?token=${userId}.${secret}`,
      expiresAtMs,
    };
  }

  /** Returns the user of a valid link without using it up. Unknown, used and expired links are all `not_found`. */
  inspect(token: string): { readonly kind: "valid"; readonly user: RecordView } | Rejection {
    const { node, clock, ssoOnly } = this.deps;
    if (ssoOnly) return SSO_ONLY;
    const [, userId = "", secret = ""] = /^([\w-]{1,64})\.([\w-]{1,64})$/.exec(token) ?? [];
    const user = node.get("user", userId);
    const { hash, expires_at } = Object(user?.fields.sign_in_link);
    const isValid = user !== undefined && isActive(user) && clock.wallMs() < expires_at &&
      secretsEqual(String(hash), linkHash(user, secret));
    if (!isValid) return { kind: "not_found" };
    return node.isStale("user", userId)
      ? { kind: "unavailable", code: "stale_access", reason: STALE_ACCESS_MESSAGE }
      : { kind: "valid", user };
  }

  /** Uses up a link to set its user's password, and ends their sessions. A rejected password leaves the link valid. */
  async redeem(token: string, password: string, { ip, userAgent }: Caller): Promise<UpdateOutcome> {
    const { node, access, sessions, audit } = this.deps;
    const link = this.inspect(token);
    if (link.kind !== "valid") return link;
    const checked = check(FirstUser.pick({ password: true }), { password });
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const prepared = await access.newPassword(password, { user: link.user, isOwn: true });
    if (prepared.kind !== "hashed") return prepared;
    const current = this.inspect(token); // Another request may have used the link during hashing.
    if (current.kind !== "valid") return current;
    const { id, version } = current.user, fields = { ...prepared.fields, sign_in_link: null };
    const outcome = updated(await node.write([{ op: "update", kind: "user", id, fields, version }], REPLICATION));
    if (outcome.kind !== "updated") return outcome;
    await sessions.endAllOf(id);
    const { username: actor } = readFields(current.user, { username: "" });
    const properties = { id, changed: "password", ip, user_agent: userAgent };
    const details = `${actor} chose a password with a sign-in link`;
    audit.record({ actor, actorType: "User", event: "User Update", details, properties });
    return outcome;
  }
}

function linkHash(user: RecordView, secret: string): string {
  const timestamps = BOUND_REGISTERS.map((name) => user.timestampOf(name));
  return createHash("sha256").update([secret, ...timestamps].join(" ")).digest("hex");
}
