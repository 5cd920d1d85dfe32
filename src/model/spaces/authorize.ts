import {
  isActive,
  isPrincipalStale,
  Permission,
  permissionName,
  type PermissionNumber,
  permissionsOfUser,
  type Principal,
  STALE_ACCESS_MESSAGE,
} from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { isSharedWith, PORT_VISIBILITIES, type PortVisibility } from "./shares.ts";
import type { Space } from "./space.ts";
import type { ErrorCode } from "../../base/mod.ts";

/** The connect actions that take no argument. */
export const NAMED_CONNECT_ACTIONS = [
  "terminal",
  "ssh",
  "editor",
  "exec",
  "files",
  "logs",
  "usage",
  "export",
  "forward",
] as const;

/** An action that reaches into a space. `export` reads its volumes; `forward` is TCP forwarding. */
export type ConnectAction = typeof NAMED_CONNECT_ACTIONS[number] | { readonly webPort: number };

/** An action on a space. `operate` starts, stops and restarts; `manage` edits, updates, moves and deletes. */
export type SpaceAction =
  | ConnectAction
  | "view"
  | "operate"
  | "manage"
  | "share"
  | "transfer"
  | "history"
  | "history_files";

/** A caller's relation to a space. A `visitor` is admitted only by a web port's visibility. */
type Relation = "owner" | "shared" | "manager" | "visitor";

/** Result of {@link authorize}. `not_found` hides the space from callers who may not know that it exists. */
export type Authorization =
  | { readonly kind: "allowed"; readonly as: Relation }
  | { readonly kind: "not_found" }
  | { readonly kind: "forbidden"; readonly reason: string; readonly code?: ErrorCode }
  /** The decision depends on a record that this server failed to store. HTTP 503. */
  | { readonly kind: "unavailable"; readonly reason: string; readonly code?: ErrorCode };

type Records = Pick<Node, "get" | "isStale">;
type TemplateFields = Readonly<Record<string, unknown>>;

interface Rule {
  /** Subject of error messages. */
  readonly title: string;
  readonly allowed: readonly Relation[];
  readonly permission?: PermissionNumber;
  readonly templateSwitch?: string;
  /** Open to tokens with the `read` scope. */
  readonly isReadOnly?: true;
}

const MEMBERS = ["owner", "shared"] as const;
const ADMINISTRATORS = ["owner", "manager"] as const;
const ALL = ["owner", "shared", "manager"] as const;

const RULES: Readonly<Record<Extract<SpaceAction, string>, Rule>> = {
  view: { title: "Viewing a space", allowed: ALL, isReadOnly: true },
  operate: { title: "Starting or stopping a space", allowed: ALL },
  manage: { title: "Changing a space", allowed: ADMINISTRATORS },
  // A manager who could share a space would gain the shell that the rules below withhold.
  share: { title: "Sharing a space", allowed: ["owner"], permission: Permission.ShareSpaces },
  transfer: { title: "Transferring a space", allowed: ADMINISTRATORS, permission: Permission.TransferSpaces },
  history: { title: "Listing snapshots", allowed: ADMINISTRATORS, isReadOnly: true },
  history_files: {
    title: "Reading the files of a snapshot",
    allowed: ADMINISTRATORS,
    permission: Permission.CopyFiles,
  },
  terminal: {
    title: "The terminal",
    allowed: MEMBERS,
    permission: Permission.UseWebTerminal,
    templateSwitch: "with_terminal",
  },
  ssh: { title: "SSH", allowed: MEMBERS, permission: Permission.UseSSH, templateSwitch: "with_ssh" },
  editor: {
    title: "The browser editor",
    allowed: MEMBERS,
    permission: Permission.UseCodeServer,
    templateSwitch: "with_code_server",
  },
  exec: {
    title: "Running commands",
    allowed: ALL,
    permission: Permission.RunCommands,
    templateSwitch: "with_run_command",
  },
  files: { title: "Copying files", allowed: ALL, permission: Permission.CopyFiles, templateSwitch: "with_run_command" },
  logs: { title: "Reading logs", allowed: ALL, permission: Permission.ViewLogs, isReadOnly: true },
  usage: { title: "Reading usage", allowed: ALL, isReadOnly: true },
  export: { title: "Exporting volumes", allowed: ALL, permission: Permission.CopyFiles },
  forward: { title: "Port access", allowed: MEMBERS, permission: Permission.UseSpaces },
};

const SHELL_SWITCHES = ["with_terminal", "with_ssh", "with_code_server"];

const RELATION_NAMES: Readonly<Record<Relation, string>> = {
  owner: "the space's owner",
  shared: "users it is shared with",
  manager: "users with the Manage Spaces permission",
  visitor: "visitors",
};

/**
 * Decides whether a caller may perform an action on a space, from the current records. API, UI, SSH and proxy all use
 * this function. `principal` is undefined for an unauthenticated client.
 */
export function authorize(
  records: Records,
  principal: Principal | undefined,
  space: Space,
  action: SpaceAction,
): Authorization {
  const isStale = records.isStale("space", space.space_id) || records.isStale("template", space.template_id) ||
    (principal !== undefined && isPrincipalStale(records, principal));
  if (isStale) return { kind: "unavailable", code: "stale_access", reason: STALE_ACCESS_MESSAGE };
  if (typeof action !== "string") return authorizeWebPort(records, principal, space, action.webPort);
  const relations = principal === undefined ? [] : relationsOf(principal, space);
  if (principal === undefined || relations.length === 0) return { kind: "not_found" };
  const rule = RULES[action];
  const forbidden = (reason: string, code?: ErrorCode): Authorization => ({
    kind: "forbidden",
    ...code && { code },
    reason: `${rule.title} ${reason}`,
  });
  if (!isInScope(principal, rule)) return forbidden('requires a token with the "spaces" scope', "scope_missing");
  if (rule.permission !== undefined && !principal.can(rule.permission)) {
    return forbidden(`requires the ${permissionName(rule.permission)} permission`);
  }
  const relation = relations.find((relation) => rule.allowed.includes(relation));
  if (relation === undefined) {
    return forbidden(`is limited to ${rule.allowed.map((relation) => RELATION_NAMES[relation]).join(" and ")}`);
  }
  const { templateSwitch } = rule;
  if (templateSwitch !== undefined && !isEnabled(records.get("template", space.template_id)?.fields, templateSwitch)) {
    return forbidden(`is not enabled by the template of space "${space.name}" (${templateSwitch})`, "feature_disabled");
  }
  return { kind: "allowed", as: relation };
}

/** Applies the `manage` rule to what has an owner but no space record: deleted spaces and unused volumes. */
export function canManageFor(principal: Principal, ownerId: string): boolean {
  return relationsOf(principal, { user_id: ownerId, shares: [] }).length > 0;
}

/**
 * Returns the effective visibility of a web port: the owner's choice, capped by the template's maximum. The choice of
 * an owner who may no longer use spaces does not count.
 */
export function portVisibility(records: Records, space: Space, port: number): PortVisibility {
  const chosen = space.port_visibility[port];
  return chosen && mayUseSpaces(records, space.user_id) ? cappedVisibility(records, space, chosen) : "private";
}

/** Limits a visibility to the maximum of a space's template. */
export function cappedVisibility(records: Records, space: Space, visibility: PortVisibility): PortVisibility {
  const rank = (value: unknown) => Math.max(0, PORT_VISIBILITIES.findIndex((known) => known === value));
  const maximum = records.get("template", space.template_id)?.fields.max_port_visibility;
  return PORT_VISIBILITIES[Math.min(rank(visibility), rank(maximum))];
}

/** Checks whether a template's `with_run_command` applies. knot 0.2 stored the switch but ignored it. */
export function isRunCommandEnforced(template: TemplateFields): boolean {
  return template.run_command_enforced === true;
}

function authorizeWebPort(
  records: Records,
  principal: Principal | undefined,
  space: Space,
  port: number,
): Authorization {
  const asMember = authorize(records, principal, space, "forward");
  if (asMember.kind === "allowed") return asMember;
  const visibility = portVisibility(records, space, port);
  const isSignedIn = principal !== undefined && isInScope(principal, RULES.forward);
  return visibility === "public" || (visibility === "authenticated" && isSignedIn)
    ? { kind: "allowed", as: "visitor" }
    : asMember;
}

function mayUseSpaces(records: Records, userId: string): boolean {
  const user = records.get("user", userId);
  if (user === undefined || !isActive(user) || records.isStale("user", userId)) return false;
  if (user.sets.roles?.some((id) => records.isStale("role", id))) return false;
  const { admin, numbers } = permissionsOfUser(records, user);
  return admin || numbers.has(Permission.UseSpaces) || numbers.has(Permission.ManageSpaces);
}

function relationsOf(principal: Principal, space: Pick<Space, "user_id" | "shares">): Relation[] {
  const isManager = principal.can(Permission.ManageSpaces);
  if (!isManager && !principal.can(Permission.UseSpaces)) return [];
  const holds = {
    owner: space.user_id === principal.userId,
    shared: isSharedWith(space, principal),
    manager: isManager,
  };
  return ALL.filter((relation) => holds[relation]);
}

function isInScope({ credential }: Principal, { isReadOnly }: Rule): boolean {
  if (credential.kind !== "token" || credential.scopes.length === 0) return true;
  return credential.scopes.includes("spaces") || (isReadOnly === true && credential.scopes.includes("read"));
}

function isEnabled(template: TemplateFields | undefined, name: string): boolean {
  if (template === undefined) return false;
  if (name !== "with_run_command") return template[name] === true;
  return !isRunCommandEnforced(template) || [name, ...SHELL_SWITCHES].some((other) => template[other] === true);
}
