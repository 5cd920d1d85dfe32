import type { Entropy } from "../base/mod.ts";
import type { Node } from "../node/mod.ts";
import { readFields, type RecordView } from "../records/mod.ts";
import { type AuditService, eventOf } from "./audit_log.ts";
import { type Refusal, updated, type UpdateOutcome } from "./outcome.ts";
import type { OwnPassword } from "./own_password.ts";
import { BUSY, type Passwords } from "./password.ts";
import { Permission, type PermissionNumber } from "./permission.ts";
import type { Principal } from "./principal.ts";
import { recoveryCodes } from "./recovery_codes.ts";
import { covers, listedPermissions, rightsOf } from "./rights.ts";
import { isNarrowed } from "./scopes.ts";
import { newSecret } from "./secret.ts";
import type { Sealer } from "./sealer.ts";
import type { SessionStore } from "./session_store.ts";
import type { TokenStore } from "./token_store.ts";
import { passwordHashOf } from "./imported_password.ts";

const NO_PERMISSION = { kind: "forbidden", reason: "This action requires the Manage Users permission" } as const;
const OUTRANKED = { kind: "forbidden", reason: "You cannot manage a user who has a permission that you lack" } as const;

/** What only the owner may read. */
export interface UserSecrets {
  readonly service_password: string;
  readonly ssh_private_key: string;
}

/** What is stored for a password. */
export interface NewPassword {
  readonly kind: "hashed";
  readonly fields: Readonly<Record<string, string>>;
}

/** What {@link UserAccess} is built of. */
export interface UserAccessParts {
  readonly node: Node;
  readonly entropy: Entropy;
  readonly hasher: Passwords;
  readonly sealer: Sealer;
  readonly sessions: SessionStore;
  readonly tokens: TokenStore;
  readonly ownPassword: OwnPassword;
  readonly audit: AuditService;
}

/** What lets a user in: password, one-time codes, sessions and tokens. Nobody touches those of a user who holds a permission they lack. */
export class UserAccess {
  readonly #parts: UserAccessParts;

  constructor(parts: UserAccessParts) {
    this.#parts = parts;
  }

  /** What the user's roles carry now, ascending; an admin's are the listed ones. */
  permissions(userId: string): readonly PermissionNumber[] {
    const user = this.#parts.node.get("user", userId);
    return user ? listedPermissions(rightsOf(this.#parts.node, user)) : [];
  }

  /** Why somebody may not manage a user; undefined where they may, or where there is none. */
  refusal(principal: Principal, user: RecordView | undefined): Refusal | undefined {
    if (!principal.can(Permission.ManageUsers)) return NO_PERMISSION; // Whether or not there is one: who exists is nobody else's business.
    return user === undefined || covers(principal, rightsOf(this.#parts.node, user)) ? undefined : OUTRANKED;
  }

  /** Whether somebody sees and ends the sessions and tokens of a user: their own, and those of whom they may manage. */
  mayChange(principal: Principal, userId: string): boolean {
    if (principal.userId === userId) return true;
    const user = this.#parts.node.get("user", userId);
    return user !== undefined && this.refusal(principal, user) === undefined;
  }

  /** The caller's own, opened; undefined for the operator. */
  secrets(principal: Principal): UserSecrets | undefined {
    const { node, sealer } = this.#parts;
    const user = node.get("user", principal.userId);
    if (!user) return undefined;
    const sealed = readFields(user, { service_password: "", ssh_private_key: "" });
    const opened = (text: string) => isNarrowed(principal) ? "" : sealer.open(text) ?? "";
    return { service_password: opened(sealed.service_password), ssh_private_key: opened(sealed.ssh_private_key) };
  }

  /** The caller's own that are still good, for the present password. */
  async recoveryCodes(
    principal: Principal,
    currentPassword: string,
  ): Promise<Refusal | { readonly kind: "codes"; readonly codes: readonly string[] }> {
    const { node, sealer, audit } = this.#parts;
    const user = node.get("user", principal.userId);
    if (!user) return { kind: "not_found" };
    const unproved = await this.proofRefusal(user, currentPassword);
    if (unproved) return unproved;
    const { username } = readFields(user, { username: "" });
    const details = `Viewed the recovery codes of ${username}`;
    audit.record(eventOf(principal, { event: "User Recovery Codes", details, properties: { id: user.id } }));
    const secret = sealer.open(readFields(user, { totp_secret: "" }).totp_secret) ?? "";
    return { kind: "codes", codes: secret === "" ? [] : [...recoveryCodes(secret, user).values()] };
  }

  /** Returns the fields to store for a password. A reset by another user revokes all sessions, tokens and SSH keys. */
  async newPassword(
    password: string,
    { isOwn }: { isOwn: boolean },
  ): Promise<NewPassword | Refusal> {
    const hash = await this.#parts.hasher.hash(password);
    if (hash === "busy") return BUSY;
    const fields = { password_hash: hash };
    if (isOwn) return { kind: "hashed", fields };
    const epoch = newSecret(this.#parts.entropy);
    return { kind: "hashed", fields: { ...fields, access_epoch: epoch, ssh_key_epoch: epoch } };
  }

  /** Whether a password is the user's; one that cannot be checked now counts as theirs. */
  async hasPassword(user: RecordView, password: string): Promise<boolean> {
    return await this.#parts.hasher.verify(password, passwordHashOf(user)) !== false;
  }

  /** Why a present password does not prove that the user is asking; undefined where it does. */
  async proofRefusal(user: RecordView, password: string): Promise<Refusal | undefined> {
    return await this.#parts.ownPassword.refusal(user, password);
  }

  /** Ends a user's sessions but the one in which they were changed. `withTokens`: the tokens, too, where somebody else did it. */
  async endAfterChange(principal: Principal, userId: string, { withTokens }: { withTokens: boolean }): Promise<void> {
    const { node, sessions, tokens } = this.#parts;
    const user = node.get("user", userId);
    const stays = principal.userId === userId && principal.credential.kind === "session" && user !== undefined;
    if (stays) await sessions.rebind(principal.credential.id, user);
    await sessions.endAllOf(userId, { but: stays ? principal.credential.id : undefined });
    if (withTokens && principal.userId !== userId) await tokens.deleteAllOf(userId);
  }

  /** Ends all that a user is signed in with. */
  async endAll(userId: string): Promise<void> {
    const { sessions, tokens } = this.#parts;
    await Promise.all([sessions.endAllOf(userId), tokens.deleteAllOf(userId)]);
  }

  /**
   * Takes the one-time-code secret away: the next sign-in enrols anew. One's own wants the present password; that of somebody else ends all
   * their sessions and tokens.
   */
  async resetTotp(principal: Principal, userId: string, currentPassword = ""): Promise<UpdateOutcome> {
    const { node, entropy, audit } = this.#parts;
    const user = node.get("user", userId);
    const isOwn = principal.userId !== "" && principal.userId === userId;
    const refused = isOwn && !isNarrowed(principal) ? undefined : this.refusal(principal, user);
    if (refused) return refused;
    if (!user) return { kind: "not_found" };
    const unproved = isOwn ? await this.proofRefusal(user, currentPassword) : undefined;
    if (unproved) return unproved;
    const fields = { totp_secret: "", ...(isOwn ? {} : { access_epoch: newSecret(entropy) }) };
    const outcome = updated(await node.write([{ op: "update", kind: "user", id: userId, fields }]));
    if (outcome.kind !== "updated") return outcome;
    if (!isOwn) await this.endAll(userId); // Void already, by their epoch; deleting them takes them off the lists.
    const { username } = readFields(user, { username: "" });
    const details = `Reset two-factor authentication for ${username}`;
    audit.record(
      eventOf(principal, { event: "User Update", details, properties: { id: userId, changed: "totp_secret" } }),
    );
    return outcome;
  }
}
