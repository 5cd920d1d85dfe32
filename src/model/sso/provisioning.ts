import { v5 as uuidv5 } from "uuid";
import {
  type AuditService,
  changeProperties,
  email,
  type FieldChange,
  oidcIdentityFields,
  passwordHashOf,
  roleOrGroupName,
  type Sealer,
  SecretError,
  servicePasswordField,
  username,
} from "../accounts/mod.ts";
import { type Entropy, type Logger, proposeIdentifier } from "../../base/mod.ts";
import type { OidcConfig } from "../../config/mod.ts";
import type { Node, WriteOutcome } from "../../cluster/node/mod.ts";
import { ADMIN_ROLE_ID, linkEpoch, type RecordView } from "../../cluster/records/mod.ts";
import type { Identity } from "./claims.ts";
import { SsoError } from "./sso_error.ts";

/** Bound on the IDs tried for one identity. Each deletion of its user consumes one. */
const CREATE_ATTEMPTS_MAX = 1_000;

/** Dependencies of {@link Provisioning}. */
export interface ProvisioningDeps {
  readonly config: OidcConfig;
  readonly node: Node;
  readonly audit: AuditService;
  readonly sealer: Sealer;
  readonly entropy: Entropy;
  /** Time zone of new users. */
  readonly timezone: string;
  readonly log: Logger;
}

/** Mapping of provider identities to users. An identity is matched by issuer and subject, never by email. */
export class Provisioning {
  constructor(private readonly deps: ProvisioningDeps) {}

  /** Finds or creates the identity's user, updates its email, groups and roles, and returns its ID. @throws {SsoError} */
  async provision(identity: Identity): Promise<string> {
    const user = await this.#findOrCreate(identity).catch((cause) => {
      throw cause instanceof SecretError ? new SsoError("unavailable", cause.message, { cause }) : cause;
    });
    await this.#applyMappings(user, identity);
    await this.#followEmail(user, identity);
    return user.id;
  }

  /** Links an identity to an existing user. @throws {SsoError} if another user has it */
  async link(userId: string, { subject }: Identity): Promise<void> {
    const user = this.deps.node.get("user", userId), link = oidcIdentityFields(this.deps.config.issuer, subject);
    const fields = { ...link, oidc_epoch: linkEpoch(user, link.oidc_key) };
    const before = String(user?.fields.oidc_subject ?? "");
    const outcome = await this.deps.node.write([{ op: "update", kind: "user", id: userId, fields }]);
    if (outcome.kind === "name_taken") {
      throw new SsoError(
        "rejected",
        "This identity is already linked to another account. Ask an administrator to unlink it",
      );
    }
    assertCommitted(outcome);
    const values = changeProperties([{ name: "oidc_subject", before, after: subject }]);
    this.#audit("User Update", userId, "Linked single sign-on for", { changed: "oidc_subject", ...values });
  }

  /**
   * Two servers that cannot reach each other derive the same ID, so their users merge into one. The creation carries
   * the lowest timestamp, so it cannot undo what an admin changed in the other copy, such as a deactivation.
   */
  async #findOrCreate(identity: Identity): Promise<RecordView> {
    const { config, node, timezone, sealer, entropy } = this.deps;
    const link = oidcIdentityFields(config.issuer, identity.subject);
    for (let attempt = 0, counter = 0; attempt < CREATE_ATTEMPTS_MAX; attempt++) {
      const existing = node.findByName("user", "oidc_key", link.oidc_key);
      if (existing !== undefined) return existing;
      const id = uuidv5(`knot:oidc:${link.oidc_key}:${counter}`, uuidv5.URL);
      const fields = {
        ...link,
        ...this.#chooseNames(identity, id),
        ...servicePasswordField(sealer, entropy),
        oidc_email: identity.email ?? "",
        active: true,
        password_hash: "",
        preferred_shell: "bash",
        timezone,
      };
      const roles = config.defaultRoles.flatMap((name) => this.#resolve("role", name) ?? []);
      const outcome = await node.write([
        { op: "create", kind: "user", id, fields, sets: { roles }, lowestTimestamp: true },
        { op: "update", kind: "user", id, fields: { oidc_created: true } }, // Gives the record a real creation time.
      ]);
      if (outcome.kind === "id_used") counter++;
      else if (outcome.kind !== "name_taken") {
        assertCommitted(outcome);
        this.#audit(
          "User Create",
          id,
          "Created user",
          changeProperties([
            { name: "email", after: fields.email },
            { name: "roles", after: roles.map((role) => roleOrGroupName(node, "role", role)) },
            { name: "oidc_subject", after: identity.subject },
          ]),
        );
      }
    }
    throw new SsoError(
      "unavailable",
      "Cannot create your account: no unused ID was found. Ask an administrator to create it",
    );
  }

  #chooseNames(identity: Identity, id: string): { username: string; email: string } {
    const { config, node } = this.deps;
    const address = email.safeParse(identity.email).data ?? `${id}@sso.invalid`;
    if (node.findByName("user", "email", address) !== undefined) {
      const alternative = config.ssoOnly ? "" : ", or sign in to it and link single sign-on under My account";
      throw new SsoError(
        "rejected",
        `An account with the email ${address} already exists. ` +
          `Ask an administrator to set its SSO subject to "${identity.subject}"${alternative}`,
      );
    }
    let name = identity.username;
    for (
      let attempt = 1;
      username.safeParse(name).data !== name || node.findByName("user", "username", name);
      attempt++
    ) {
      name = proposeIdentifier(identity.username, attempt, { fallback: "user" });
    }
    return { username: name, email: address };
  }

  /**
   * Makes the mapped groups and roles follow the claim, and leaves all others alone. The set `oidc_granted` remembers
   * the grants, so they also end if their mapping is removed or its target renamed.
   */
  async #applyMappings(user: RecordView, identity: Identity): Promise<void> {
    const { config, node } = this.deps;
    const granted: string[] = [];
    const follow = (kind: "group" | "role", mappings: readonly string[], current: readonly string[]): string[] => {
      const targets = mappings.flatMap((mapping) => {
        const split = mapping.lastIndexOf("="); // LDAP group names contain "=" themselves.
        const id = this.#resolve(kind, mapping.slice(split + 1).trim());
        return id === undefined ? [] : [{ id, applies: identity.groups.includes(mapping.slice(0, split).trim()) }];
      });
      const managed = new Set([...targets.map(({ id }) => id), ...user.sets.oidc_granted ?? []]);
      const ids = targets.filter(({ applies }) => applies).map(({ id }) => id);
      granted.push(...ids);
      return [...current.filter((id) => !managed.has(id)), ...ids];
    };
    const sets = {
      groups: follow("group", config.groupMap, user.sets.groups),
      roles: follow("role", config.roleMap, user.sets.roles),
      oidc_granted: granted,
    };
    const changed = Object.entries(sets)
      .filter(([name, ids]) => new Set(ids).symmetricDifference(new Set(user.sets[name])).size > 0).map(([name]) =>
        name
      );
    if (changed.length === 0) return;
    const fields = changed.includes("groups") ? { quota_groups: [...new Set(sets.groups)] } : undefined;
    assertCommitted(await node.write([{ op: "update", kind: "user", id: user.id, fields, sets, base: user }]));
    const changes = (["role", "group"] as const).flatMap((kind): FieldChange[] => {
      const name = `${kind}s` as const;
      const namesOf = (ids: readonly string[]) => [...new Set(ids)].map((id) => roleOrGroupName(node, kind, id));
      return changed.includes(name) ? [{ name, before: namesOf(user.sets[name]), after: namesOf(sets[name]) }] : [];
    });
    const properties = { changed: changed.join(", "), ...changeProperties(changes) };
    this.#audit("User Update", user.id, "Applied the group claim to", properties);
  }

  /**
   * Adopts an email that has changed at the provider since the last sign-in, so one that was set in knot lasts until
   * then. A user with a password signs in with their email, and keeps it when the provider is first seen to differ.
   * A failure does not prevent the sign-in, and is retried at the next one.
   */
  async #followEmail(user: RecordView, identity: Identity): Promise<void> {
    const { node, log } = this.deps, { email: before, oidc_email: lastSeen } = user.fields;
    const after = email.safeParse(identity.email).data;
    if (after === undefined || identity.email === lastSeen) return;
    const isChange = after !== before && (lastSeen !== undefined || passwordHashOf(user) === "");
    const fields = { oidc_email: identity.email!, ...(isChange && { email: after }) };
    const outcome = await node.write([{ op: "update", kind: "user", id: user.id, fields }]);
    if (outcome.kind === "name_taken") {
      log.warn("Cannot adopt a user's new email from the identity provider, because another account has it", {
        username: user.fields.username,
        email: after,
      });
    } else if (outcome.kind === "committed" && isChange) {
      const values = changeProperties([{ name: "email", before: String(before), after }]);
      this.#audit("User Update", user.id, "Applied the email claim to", { changed: "email", ...values });
    }
  }

  #resolve(kind: "group" | "role", name: string): string | undefined {
    const { node, log } = this.deps;
    if (kind === "role" && (name.toLowerCase() === "admin" || name === ADMIN_ROLE_ID)) return ADMIN_ROLE_ID;
    const record = node.get(kind, name) ?? node.findByName(kind, "name", name);
    if (record === undefined) log.warn("server.oidc names a group or role that does not exist", { kind, name });
    return record?.id;
  }

  #audit(event: string, id: string, action: string, properties: Readonly<Record<string, string>>): void {
    const actor = String(this.deps.node.get("user", id)?.fields.username ?? id);
    this.deps.audit.record({
      actor,
      actorType: "User",
      event,
      details: `${action} ${actor}`,
      properties: { ...properties, id, via: "SSO" },
    });
  }
}

function assertCommitted(outcome: WriteOutcome): void {
  if (outcome.kind === "committed") return;
  const cause = new Error("reason" in outcome ? outcome.reason : outcome.kind);
  throw new SsoError(
    "unavailable",
    "This server cannot save your account right now. Try again, or use another server",
    { cause },
  );
}
