import type { Entropy } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import {
  passwordChangeFields,
  passwordResetFields,
  readFields,
  type RecordView,
  type Value,
} from "../../../cluster/records/mod.ts";
import { auditEventOf, type AuditService } from "../audit/audit_log.ts";
import { type Rejection, updated, type UpdateOutcome } from "../outcome.ts";
import type { CurrentPasswordCheck } from "../credentials/current_password.ts";
import { BUSY, type Passwords } from "../credentials/password.ts";
import { Permission, type PermissionNumber } from "./permission.ts";
import type { Principal } from "./principal.ts";
import { recoveryCodes } from "../credentials/recovery_codes.ts";
import { holdsAll, listedPermissions, permissionsOfUser } from "./permission_set.ts";
import { hasScopedToken } from "./scopes.ts";
import { newSecret } from "../credentials/secret.ts";
import { servicePasswordField } from "../credentials/service_password.ts";
import type { Sealer } from "../secrets/sealer.ts";
import { rejectOnSecretError, SecretError } from "../secrets/secret_error.ts";
import type { SignInSessionStore } from "../sign_in/session_store.ts";
import type { TokenStore } from "../credentials/token_store.ts";
import { passwordHashOf } from "../credentials/imported_password.ts";

const NO_PERMISSION = { kind: "forbidden", reason: "This action requires the Manage Users permission" } as const;
const OUTRANKED = { kind: "forbidden", reason: "You cannot manage a user who has a permission that you lack" } as const;

/** Secrets that only their owner may read. One that this server cannot decrypt is absent, never empty. */
export interface UserSecrets {
  readonly service_password?: string;
  readonly ssh_private_key?: string;
  /** Explains why a secret is absent. */
  readonly secrets_error?: string;
}

/** The stored fields for a new password. */
export interface NewPassword {
  readonly kind: "hashed";
  readonly fields: Readonly<Record<string, Value>>;
}

/** Dependencies of {@link UserAccess}. */
export interface UserAccessDeps {
  readonly node: Node;
  readonly entropy: Entropy;
  readonly hasher: Passwords;
  readonly sealer: Sealer;
  readonly sessions: SignInSessionStore;
  readonly tokens: TokenStore;
  readonly ownPassword: CurrentPasswordCheck;
  readonly audit: AuditService;
}

/** Manages passwords, TOTP secrets, sessions and tokens. A caller must hold every permission of the target user. */
export class UserAccess {
  readonly #deps: UserAccessDeps;

  constructor(deps: UserAccessDeps) {
    this.#deps = deps;
  }

  /** Returns the user's effective permissions in ascending order. */
  permissions(userId: string): readonly PermissionNumber[] {
    const user = this.#deps.node.get("user", userId);
    return user ? listedPermissions(permissionsOfUser(this.#deps.node, user)) : [];
  }

  /** Returns a rejection if the principal may not manage the user. */
  authorize(principal: Principal, user: RecordView | undefined): Rejection | undefined {
    // Checked first to avoid revealing whether the user exists.
    if (!principal.can(Permission.ManageUsers)) return NO_PERMISSION;
    return user === undefined || holdsAll(principal, permissionsOfUser(this.#deps.node, user)) ? undefined : OUTRANKED;
  }

  /** Checks whether the principal may list and revoke the user's sessions and tokens. */
  mayChange(principal: Principal, userId: string): boolean {
    if (principal.userId === userId) return true;
    const user = this.#deps.node.get("user", userId);
    return user !== undefined && this.authorize(principal, user) === undefined;
  }

  /** Returns the caller's decrypted secrets, or undefined for the operator. */
  secrets(principal: Principal): UserSecrets | undefined {
    const { node, sealer } = this.#deps;
    const user = node.get("user", principal.userId);
    if (!user) return undefined;
    const sealed = readFields(user, { service_password: "", ssh_private_key: "" });
    const opened = (text: string) => hasScopedToken(principal) ? "" : sealer.open(text);
    const secrets = {
      service_password: opened(sealed.service_password),
      ssh_private_key: opened(sealed.ssh_private_key),
    };
    if (secrets.service_password !== undefined && secrets.ssh_private_key !== undefined) return secrets;
    const subject = secrets.service_password === undefined ? "your service password" : "your Git key";
    return { ...secrets, secrets_error: SecretError.unreadable(subject).message };
  }

  /** Replaces the caller's service password with a random one, which {@link secrets} then returns. */
  async generateServicePassword(principal: Principal): Promise<UpdateOutcome> {
    const { node, sealer, entropy, audit } = this.#deps, { userId: id, username } = principal;
    const outcome = await rejectOnSecretError(async () =>
      updated(await node.write([{ op: "update", kind: "user", id, fields: servicePasswordField(sealer, entropy) }]))
    );
    if (outcome.kind !== "updated") return outcome;
    const details = `Generated a service password for ${username}`, properties = { id, changed: "service_password" };
    audit.record(auditEventOf(principal, { event: "User Update", details, properties }));
    return outcome;
  }

  /** Returns the caller's unused recovery codes. Requires the current password. */
  async recoveryCodes(
    principal: Principal,
    currentPassword: string,
  ): Promise<Rejection | { readonly kind: "codes"; readonly codes: readonly string[] }> {
    const { node, sealer, audit } = this.#deps;
    const user = node.get("user", principal.userId);
    if (!user) return { kind: "not_found" };
    const unproved = await this.checkCurrentPassword(user, currentPassword);
    if (unproved) return unproved;
    const { username, totp_secret } = readFields(user, { username: "", totp_secret: "" });
    const secret = sealer.open(totp_secret);
    if (secret === undefined) return SecretError.unreadable("your two-factor secret").rejection;
    const details = `Viewed the recovery codes of ${username}`;
    audit.record(auditEventOf(principal, { event: "User Recovery Codes", details, properties: { id: user.id } }));
    return { kind: "codes", codes: secret === "" ? [] : [...recoveryCodes(secret, user).values()] };
  }

  /**
   * Returns the fields to store for a password. A reset by another user revokes all sessions, tokens and SSH keys.
   *
   * @param change omitted for a new user
   */
  async newPassword(
    password: string,
    change?: { readonly user: RecordView; readonly isOwn: boolean },
  ): Promise<NewPassword | Rejection> {
    const hash = await this.#deps.hasher.hash(password);
    if (hash === "busy") return BUSY;
    if (change === undefined) return { kind: "hashed", fields: { password_hash: hash } };
    if (change.isOwn) return { kind: "hashed", fields: passwordChangeFields(change.user, hash) };
    const epoch = newSecret(this.#deps.entropy);
    return { kind: "hashed", fields: { ...passwordResetFields(change.user, hash, epoch), access_epoch: epoch } };
  }

  /** Compares a password with the user's. Returns true if the hasher is busy, so never use it to authenticate. */
  async hasPassword(user: RecordView, password: string): Promise<boolean> {
    return await this.#deps.hasher.verify(password, passwordHashOf(user)) !== false;
  }

  /** Returns a rejection unless `password` is the user's current password. */
  async checkCurrentPassword(user: RecordView, password: string): Promise<Rejection | undefined> {
    return await this.#deps.ownPassword.verify(user, password);
  }

  /** Revokes the user's other sessions and, with `withTokens`, their tokens if another user made the change. */
  async revokeAfterChange(
    principal: Principal,
    userId: string,
    { withTokens }: { withTokens: boolean },
  ): Promise<void> {
    const { node, sessions, tokens } = this.#deps;
    const user = node.get("user", userId);
    const keepsSession = principal.userId === userId && principal.credential.kind === "session" && user !== undefined;
    if (keepsSession) await sessions.rebind(principal.credential.id, user);
    await sessions.endAllOf(userId, { but: keepsSession ? principal.credential.id : undefined });
    if (withTokens && principal.userId !== userId) await tokens.deleteAllOf(userId);
  }

  /** Revokes all of a user's sessions and tokens. */
  async endAll(userId: string): Promise<void> {
    const { sessions, tokens } = this.#deps;
    await Promise.all([sessions.endAllOf(userId), tokens.deleteAllOf(userId)]);
  }

  /**
   * Clears the TOTP secret so the next sign-in enrolls again. A self-reset requires the current password; resetting
   * another user revokes their sessions and tokens.
   */
  async resetTotp(principal: Principal, userId: string, currentPassword = ""): Promise<UpdateOutcome> {
    const { node, entropy, audit } = this.#deps;
    const user = node.get("user", userId);
    const isOwn = principal.userId !== "" && principal.userId === userId;
    const rejected = isOwn && !hasScopedToken(principal) ? undefined : this.authorize(principal, user);
    if (rejected) return rejected;
    if (!user) return { kind: "not_found" };
    const unproved = isOwn ? await this.checkCurrentPassword(user, currentPassword) : undefined;
    if (unproved) return unproved;
    const fields = { totp_secret: "", ...(isOwn ? {} : { access_epoch: newSecret(entropy) }) };
    const outcome = updated(await node.write([{ op: "update", kind: "user", id: userId, fields }]));
    if (outcome.kind !== "updated") return outcome;
    if (!isOwn) await this.endAll(userId); // Already invalidated by the epoch; this removes them from lists.
    const { username } = readFields(user, { username: "" });
    const details = `Reset two-factor authentication for ${username}`;
    audit.record(
      auditEventOf(principal, { event: "User Update", details, properties: { id: userId, changed: "totp_secret" } }),
    );
    return outcome;
  }
}
