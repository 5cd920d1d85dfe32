import { Mutex } from "../../../base/mod.ts";
import {
  activeAdmins,
  hasScopedToken,
  holdsAll,
  oidcIdentityFields,
  Permission,
  permissionsOfRoles,
  type Principal,
  type Rejection,
  rejectOnSecretError,
  reveal,
  servicePasswordField,
  sshKeyFields,
} from "../../accounts/mod.ts";
import { ADMIN_ROLE_ID, linkEpoch, readFields, type RecordView, type Value } from "../../../cluster/records/mod.ts";
import { added, type Change, isUnchangedSinceCreation, removed, type Stored } from "../change.ts";
import type { Rules } from "../definition.ts";
import type { ResourceDeps } from "../deps.ts";
import { checkSetupSupport } from "../repository.ts";

/** Fields that users may change on their own account. */
const OWN_FIELDS = new Set([
  "email",
  "ssh_public_key",
  "github_username",
  "git_name",
  "git_email",
  "dotfiles_repo",
  "preferred_shell",
  "timezone",
  "starred",
  "password",
  "current_password",
  "service_password",
  "ssh_private_key",
]);

const SEALED = ["service_password", "ssh_private_key"] as const;

/** No password matches an empty hash. The register is still written, because sessions are bound to its timestamp. */
const WITHOUT_PASSWORD = { kind: "hashed", fields: { password_hash: "" } } as const;

const NOT_YOUR_KEY = { kind: "forbidden", reason: "Only its owner can set an SSH private key" } as const;
const NOT_YOURSELF = { kind: "forbidden", reason: "You cannot delete yourself" } as const;
const OUTRANKED = { kind: "forbidden", reason: "You cannot assign a role that has a permission you lack" } as const;

/** The user inputs that these rules inspect. */
type UserInput = {
  active: boolean;
  email: string;
  timezone: string;
  oidc_subject: string;
  password: string;
  no_password: boolean;
  current_password: string;
  service_password: string;
  ssh_private_key: string;
  [name: string]: Value;
};

/** Creates the authorization, validation and storage hooks for users. */
export function userRules(
  { node, entropy, timezone, accounts: { access, members, oidcIssuer, sealer } }: ResourceDeps,
) {
  const mutex = new Mutex();

  /** Rejects removal of the last active admin. */
  const lastAdmin = (change: Change<UserInput>): Rejection | undefined => {
    if (!removesAdmin(change)) return undefined;
    const admins = activeAdmins(node, members);
    if (admins.length !== 1 || admins[0] !== change.id) return undefined;
    if (change.task === "delete") {
      return { kind: "forbidden", code: "last_admin", reason: "The last active admin cannot be deleted" };
    }
    const reason = "cannot be removed from the last active admin";
    return { kind: "invalid", fields: change.given.active === false ? { active: reason } : { roles: reason } };
  };

  /**
   * Encrypts changed secrets. Empty values from a caller who cannot read secrets mean "unchanged".
   *
   * @throws {SecretError} for an empty value over one that cannot be decrypted, which the caller cannot have seen
   */
  const sealed = (record: RecordView, given: Partial<UserInput>, { seesSecrets }: { seesSecrets: boolean }) => {
    const stored = readFields(record, { service_password: "", ssh_private_key: "" });
    const changed = SEALED.filter((name) => {
      const text = given[name];
      if (text === "") return seesSecrets && reveal(sealer, stored[name], `the stored ${name}`) !== "";
      // Encryption uses a random nonce, so re-encrypting the same value would look like a change.
      return text !== undefined && text !== sealer.open(stored[name]);
    });
    return Object.fromEntries(changed.map((name) => [name, sealer.seal(given[name] ?? "")]));
  };

  const linkFields = (subject: string, { user, isOwn }: { user: RecordView; isOwn: boolean }) => {
    const link = oidcIdentityFields(oidcIssuer ?? "", subject);
    return { ...link, oidc_epoch: isOwn ? linkEpoch(user, link.oidc_key) : null };
  };

  const linkProblem = (subject: string): string | undefined => {
    if (oidcIssuer === undefined) return "requires server.oidc.issuer on this server";
    const owner = node.findByName("user", "oidc_key", oidcIdentityFields(oidcIssuer, subject).oidc_key);
    return owner && `is already linked to the user "${owner.fields.username}"`;
  };

  return {
    access: (principal, task, record) =>
      task === "update" && isOwn(principal, record) && !hasScopedToken(principal)
        ? undefined
        : access.authorize(principal, record),
    validate(change) {
      const { task, principal, record, given } = change;
      if (task === "delete") return isOwn(principal, record) ? NOT_YOURSELF : undefined;
      const foreign = Object.keys(given).filter((name) => !OWN_FIELDS.has(name));
      if (!principal.can(Permission.ManageUsers) && foreign.length > 0) {
        return { kind: "forbidden", reason: `Changing ${foreign.join(", ")} requires the Manage Users permission` };
      }
      if (task === "create" && (given.password === undefined) !== (given.no_password === true)) {
        const problem = given.no_password ? "cannot be combined with no_password" : "is required";
        return { kind: "invalid", fields: { password: problem } };
      }
      const unlinkable = given.oidc_subject ? linkProblem(given.oidc_subject) : undefined;
      if (unlinkable !== undefined) return { kind: "invalid", fields: { oidc_subject: unlinkable } };
      const unsupported = checkSetupSupport(node, given.dotfiles_repo);
      if (unsupported) return unsupported;
      if (given.ssh_private_key && !seesSecrets(change)) return NOT_YOUR_KEY;
      if (isOwn(principal, record) && given.active === false) {
        return { kind: "invalid", fields: { active: "cannot be removed from your own account" } };
      }
      return holdsAll(principal, permissionsOfRoles(node, added(change, "roles"))) ? lastAdmin(change) : OUTRANKED;
    },
    store: (change) =>
      rejectOnSecretError(async (): Promise<Stored | Rejection> => {
        const { principal, record, given } = change;
        const {
          password,
          no_password: _none,
          current_password = "",
          service_password: _service,
          ssh_private_key: _key,
          ...open
        } = given;
        if (record === undefined) {
          const prepared = password === undefined ? WITHOUT_PASSWORD : await access.newPassword(password);
          if (prepared.kind !== "hashed") return prepared;
          const secrets = { ...prepared.fields, ...servicePasswordField(sealer, entropy) };
          return { values: { ...open, timezone: open.timezone || timezone, ...secrets } };
        }
        const own = isOwn(principal, record);
        const isGuarded = own &&
          (password !== undefined || given.email !== undefined || given.oidc_subject !== undefined);
        const unproved = isGuarded ? await access.checkCurrentPassword(record, current_password) : undefined;
        if (unproved) return unproved;
        const changed = password === undefined
          ? undefined
          : await access.newPassword(password, { user: record, isOwn: own });
        if (changed !== undefined && changed.kind !== "hashed") return changed;
        const secrets = sealed(record, given, { seesSecrets: seesSecrets(change) });
        const link = given.oidc_subject !== undefined && linkFields(given.oidc_subject, { user: record, isOwn: own });
        const quota = given.groups !== undefined && { quota_groups: given.groups }; // See `limitsOf()`.
        const values = { ...open, ...quota, ...link, ...secrets, ...changed?.fields };
        return { values: { ...values, ...sshKeyFields(record, values) } };
      }),
    /** Serialize and recheck changes that remove an admin, so two admins cannot demote each other concurrently. */
    commit: (change, write) =>
      removesAdmin(change) ? mutex.run(async () => lastAdmin(change) ?? await write()) : write(),
    async committed({ task, principal, id, given }) {
      if (task === "delete") await access.endAll(id); // Cleanup only: a deleted user's credentials are already invalid.
      if (task === "update" && (given.password !== undefined || given.active === false)) {
        await access.revokeAfterChange(principal, id, { withTokens: given.password !== undefined });
      }
    },
    matchesRequest: async (record, input) =>
      // Do not act as an oracle for a password that has since changed.
      !isUnchangedSinceCreation(record, "password_hash") || Object(input).no_password === true ||
      await access.hasPassword(record, String(Object(input).password)),
  } satisfies Rules<UserInput, UserInput>;
}

function isOwn({ userId }: Principal, record: RecordView | undefined): boolean {
  return userId !== "" && record?.id === userId;
}

function seesSecrets({ principal, record }: Pick<Change, "principal" | "record">): boolean {
  return isOwn(principal, record) && !hasScopedToken(principal);
}

/** Checks whether a change demotes, deactivates or deletes an admin. */
function removesAdmin(change: Change<UserInput>): boolean {
  if (change.record?.sets.roles?.includes(ADMIN_ROLE_ID) !== true) return false;
  return change.task === "delete" || change.given.active === false || removed(change, "roles").includes(ADMIN_ROLE_ID);
}
