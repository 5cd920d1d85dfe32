import { z } from "zod";
import {
  auditEventOf,
  type AuditService,
  changeProperties,
  type Principal,
  type Rejection,
  updated,
  type UpdateOutcome,
} from "../accounts/mod.ts";
import { check } from "../../base/mod.ts";
import type { Node, WriteOptions } from "../../cluster/node/mod.ts";
import { invalid } from "./admission.ts";
import { authorize, cappedVisibility } from "./authorize.ts";
import { findUser } from "./lookup.ts";
import { PortSettingsChange, withPortSettings } from "./port_settings.ts";
import { rejectIfPrebuild } from "./prebuild_state.ts";
import { PORT_VISIBILITIES, type PortVisibility, type Share, shareElement } from "./shares.ts";
import type { Space } from "./space.ts";
import { findExcludedShare } from "./template_access.ts";

/** Both lists are part of the space's record. Groups cover larger audiences. */
const SHARES_MAX = 100;
const OPEN_PORTS_MAX = 100;

/** Warnings about the access that a share grants beyond the space itself. */
export const SHARE_WARNINGS: readonly string[] = [
  "Everyone this space is shared with can read all of its files and credentials, including your generated Git SSH key.",
  "From inside this space they can also reach the ports of your other spaces, including those that you have not shared.",
];

/** Keeps a warning short enough for a response header. */
const NAMED_SECRETS_MAX = 10;

/** Warns that a share exposes the personal secrets with these names, and any that the space receives later. */
export function secretsWarning(names: readonly string[]): string {
  const more = names.length > NAMED_SECRETS_MAX ? ` and ${names.length - NAMED_SECRETS_MAX} more` : "";
  const current = names.length === 0
    ? "It has none now"
    : `It has ${names.slice(0, NAMED_SECRETS_MAX).join(", ")}${more}`;
  return `Guests can read every personal secret that this space receives. ${current}.`;
}

const names = z.array(z.string()).max(SHARES_MAX).nullish();

/** Users by ID, username or email, and groups by ID or name. Older upstream clients send a single `user_id`. */
export const ShareRequest = z.object({ shares: names, user_id: z.string().nullish(), groups: names });

/** A change of a web port's visibility or settings. */
export const PortRequest = PortSettingsChange.extend({ visibility: z.enum(PORT_VISIBILITIES).optional() });

/** A share with the current name of its user or group. */
export interface NamedShare extends Share {
  readonly name: string;
}

/** Controls who besides the owner can use a space: shares, and the visibility of web ports. */
export class SpaceSharing {
  readonly #node: Node;
  readonly #audit: AuditService;

  constructor({ node, audit }: { readonly node: Node; readonly audit: AuditService }) {
    this.#node = node;
    this.#audit = audit;
  }

  /** Lists a space's shares by name, omitting deleted users and groups. */
  list({ shares }: Pick<Space, "shares">): NamedShare[] {
    return shares.flatMap(({ kind, id }) => {
      const fields = this.#node.get(kind, id)?.fields;
      return fields === undefined ? [] : [{ kind, id, name: String(kind === "user" ? fields.username : fields.name) }];
    }).sort((a, b) => a.name.localeCompare(b.name));
  }

  /** Adds the users and groups of a {@link ShareRequest}, all or none. Idempotent. */
  async share(principal: Principal, space: Space, input: unknown, write?: WriteOptions): Promise<UpdateOutcome> {
    const access = authorize(this.#node, principal, space, "share");
    if (access.kind !== "allowed") return access;
    const added = rejectIfPrebuild(space) ?? this.#resolve(input);
    if (!Array.isArray(added)) return added;
    if (added.length === 0) return invalid("shares", "must name a user or a group");
    if (added.some(({ id }) => id === space.user_id)) return invalid("shares", "must not include the space's owner");
    const excluded = findExcludedShare(this.#node, space.template_id, without(added, space.shares));
    if (excluded !== undefined) {
      const template = this.#node.get("template", space.template_id)?.fields.name;
      return {
        kind: "forbidden",
        code: "template_restricted",
        reason: `Template "${template}" is restricted to groups that exclude ${excluded}. ` +
          "Share the space with one of the template's groups, or with their members",
      };
    }
    if (without(this.list(space), added).length + added.length > SHARES_MAX) {
      return invalid("shares", `would exceed the limit of ${SHARES_MAX} shares: share with a group instead`);
    }
    const outcome = await this.#writeShares(space, { added, removed: [] }, write);
    const details = `Shared space ${space.name} with ${this.#describe(added)}`;
    return this.#audited(outcome, principal, space, { event: "Space Shared", details });
  }

  /**
   * Removes the shares that a {@link ShareRequest} names. If it names none, the owner or a manager removes all shares,
   * and a user the space is shared with leaves it. Removing access never requires Share Spaces.
   */
  async unshare(principal: Principal, space: Space, input: unknown, write?: WriteOptions): Promise<UpdateOutcome> {
    const access = authorize(this.#node, principal, space, "operate");
    if (access.kind !== "allowed") return access;
    const named = this.#resolve(input);
    if (!Array.isArray(named)) return named;
    const own = space.shares.filter(({ id }) => id === principal.userId);
    const removed = named.length > 0 ? named : access.as === "shared" ? own : space.shares;
    if (access.as === "shared" && removed.length === 0) {
      return {
        kind: "forbidden",
        reason: `Space "${space.name}" is shared with your group: ask its owner to end that`,
      };
    }
    if (without(removed, own).length > 0 && authorize(this.#node, principal, space, "manage").kind !== "allowed") {
      return { kind: "forbidden", reason: `Only the owner of space "${space.name}" can remove other users' shares` };
    }
    const outcome = await this.#writeShares(space, { added: [], removed }, write);
    const details = `Stopped sharing space ${space.name} with ${this.#describe(removed)}`;
    return this.#audited(outcome, principal, space, { event: "Space Stop Share", details });
  }

  /** Lists the visibilities that a space's template allows, narrowest first. */
  allowedVisibilities(space: Space): PortVisibility[] {
    const maximum = cappedVisibility(this.#node, space, "public");
    return PORT_VISIBILITIES.slice(0, PORT_VISIBILITIES.indexOf(maximum) + 1);
  }

  /** Applies a {@link PortRequest} to a port. A manager can only make it private, and so gains no access. */
  async configurePort(
    principal: Principal,
    space: Space,
    { port, input, write }: { readonly port: string; readonly input: unknown; readonly write?: WriteOptions },
  ): Promise<UpdateOutcome> {
    const access = authorize(this.#node, principal, space, "manage");
    if (access.kind !== "allowed") return access;
    const rejection = rejectIfPrebuild(space);
    if (rejection !== undefined) return rejection;
    if (!/^[1-9]\d*$/.test(port) || Number(port) > 65_535) return invalid("port", "must be a number from 1 to 65535");
    const checked = check(PortRequest, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const { visibility, ...settings } = checked.value, hasSettings = Object.keys(settings).length > 0;
    if (visibility === undefined && !hasSettings) return invalid("visibility", "is required");
    if ((visibility !== "private" || hasSettings) && access.as !== "owner") {
      const action = hasSettings ? "configure its ports" : "open its ports to others";
      return { kind: "forbidden", reason: `Only the owner of space "${space.name}" can ${action}` };
    }
    const allowed = this.allowedVisibilities(space);
    if (visibility !== undefined && !allowed.includes(visibility)) {
      const reason = `The template of space "${space.name}" limits ports to "${allowed.at(-1)}" (max_port_visibility)`;
      return { kind: "forbidden", code: "feature_disabled", reason };
    }
    const { [port]: _before, ...open } = space.port_visibility;
    const fields = {
      ...visibility && { port_visibility: visibility === "private" ? open : { ...open, [port]: visibility } },
      ...hasSettings && { port_settings: withPortSettings(space.port_settings, port, settings) },
    };
    if (Object.values(fields).some((byPort) => Object.keys(byPort).length > OPEN_PORTS_MAX)) {
      return invalid(
        "port",
        `would exceed the limit of ${OPEN_PORTS_MAX} ${hasSettings ? "configured" : "open"} ports`,
      );
    }
    const change = { op: "update", kind: "space", id: space.space_id, fields, version: space.version } as const;
    const outcome = updated(await this.#node.write([change], write));
    const values = [visibility ?? [], Object.entries(settings).map((entry) => entry.join("="))].flat();
    const details = `Set port ${port} of space ${space.name} to ${values.join(", ")}`;
    const event = visibility === undefined ? "Space Port Settings" : "Space Port Visibility";
    const before: Record<string, string> = {
      visibility: space.port_visibility[port] ?? "private",
      ...space.port_settings[port],
    };
    const changes = Object.entries(checked.value).map(([name, after]) => ({
      name,
      before: before[name] ?? "default",
      after,
    }));
    return this.#audited(outcome, principal, space, { event, details, properties: changeProperties(changes) });
  }

  #resolve(input: unknown): Share[] | Rejection {
    const checked = check(ShareRequest, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const { shares: users, user_id, groups } = checked.value;
    const shares: Share[] = [];
    for (const name of [...users ?? [], ...user_id ? [user_id] : []]) {
      const user = findUser(this.#node, name);
      if (user === undefined) return invalid("shares", `includes "${name}", which is not a username or email`);
      shares.push({ kind: "user", id: user.id });
    }
    for (const name of groups ?? []) {
      const group = this.#node.get("group", name) ?? this.#node.findByName("group", "name", name);
      if (group === undefined) return invalid("groups", `includes "${name}", which is not a group`);
      shares.push({ kind: "group", id: group.id });
    }
    return shares;
  }

  /** Writes only the named elements, so that concurrent changes to other shares survive. */
  async #writeShares(
    { space_id: id, user_id: ownerId }: Space,
    { added, removed }: Record<"added" | "removed", readonly Share[]>,
    write?: WriteOptions,
  ): Promise<UpdateOutcome> {
    const setsOf = (shares: readonly Share[]) => ({ shares: shares.map((share) => shareElement(ownerId, share)) });
    const base = { fields: {}, sets: setsOf(removed) };
    return updated(await this.#node.write([{ op: "update", kind: "space", id, sets: setsOf(added), base }], write));
  }

  #describe(shares: readonly Share[]): string {
    return this.list({ shares }).map(({ kind, name }) => kind === "group" ? `group ${name}` : name).join(", ");
  }

  #audited(
    outcome: UpdateOutcome,
    principal: Principal,
    space: Space,
    entry: { event: string; details: string; properties?: object },
  ) {
    if (outcome.kind === "updated" && outcome.version !== space.version) {
      this.#audit.record(
        auditEventOf(principal, { ...entry, properties: { id: space.space_id, ...entry.properties } }),
      );
    }
    return outcome;
  }
}

function without(shares: readonly Share[], others: readonly Share[]): Share[] {
  return shares.filter(({ id }) => !others.some((other) => other.id === id));
}
