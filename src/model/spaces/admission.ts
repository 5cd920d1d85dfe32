import { groupsOf, OPERATOR, type Rejection } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { RecordView } from "../../cluster/records/mod.ts";
import type { Template } from "../resources/mod.ts";
import { SCHEDULERS } from "../templates/mod.ts";
import type { RunPolicies } from "./policy.ts";
import { fitsComputeQuota, type Quota, type QuotaDeps, quotaOf, usesCompute } from "./quota.ts";
import { canHost, describeClosedHosts, hostsFor } from "./placement.ts";
import { type LifecycleAction, type Space, type SpaceStatus, statusOf } from "./space.ts";
import { isStranded } from "./stranded.ts";
import { findExcludedShare } from "./template_access.ts";
import { checkStartAgainstTemplate } from "./updates.ts";
import { conflictOf } from "./conflicts.ts";
import type { ErrorCode } from "../../base/mod.ts";

/** The remedy if a single space exceeds the limit. */
const ASK_ADMIN = "ask an admin for more";

interface AdmissionDeps extends QuotaDeps {
  readonly policies: RunPolicies;
}

/** Returns the rejection if a space's status, policy or quota does not allow an action. */
export function checkAction(deps: AdmissionDeps, space: Space, action: LifecycleAction): Rejection | undefined {
  const { policies, node, resources } = deps;
  const status: SpaceStatus = statusOf(space);
  const isActive = status === "running" || status === "starting";
  if (action === "stop") {
    return status === "stopped"
      ? { kind: "wrong_state", code: "space_not_running", reason: "The space is not running" }
      : undefined;
  }
  const conflict = conflictOf(node, space, action === "update" ? "update" : "start");
  if (conflict !== undefined) return conflict;
  if (action === "restart" && !isActive) {
    return { kind: "wrong_state", code: "space_not_running", reason: "The space is not running. Start it instead" };
  }
  if (action === "start" && isActive && !isStranded(node, space)) {
    return { kind: "wrong_state", code: "space_running", reason: "The space is already running" };
  }
  const { blocked, schedule } = policies.of(space);
  if (blocked !== undefined) return { kind: "wrong_state", code: "start_blocked", reason: blocked };
  if (!schedule.isOpen && space.node_id === node.status().nodeId) { // Another host may be in another time zone.
    return {
      kind: "unavailable",
      code: "outside_schedule",
      reason: "The template's schedule does not allow a start now",
    };
  }
  const rejection = checkStartAgainstTemplate(deps, space, action);
  if (rejection !== undefined) return rejection;
  const template = resources.templates.get(OPERATOR, space.template_id);
  const quota = quotaOf(deps, space.user_id);
  const more = usesCompute(space) ? 0 : template?.compute_units ?? 0;
  if (fitsComputeQuota(quota, more)) return undefined;
  const { limits: { compute_units }, used } = quota;
  const remedy = more > compute_units ? ASK_ADMIN : "stop another one";
  return {
    kind: "over_limit",
    reason:
      `This space needs ${more} compute units, and ${used.computeUnits} of ${compute_units} are in use: ${remedy}`,
  };
}

/** Returns the rejection if another space of a template would exceed a user's quota. */
export function checkCapacity(
  deps: QuotaDeps,
  userId: string,
  template: Template,
): Rejection | undefined {
  const { limits, used } = quotaOf(deps, userId);
  if (limits.max_spaces > 0 && used.spaces >= limits.max_spaces) {
    return invalid(
      "user_id",
      `has reached the limit of ${limits.max_spaces} spaces: delete one first`,
      "quota_exceeded",
    );
  }
  return checkStorage({ limits, used }, template.storage_units);
}

/** Returns the rejection if a space cannot switch templates. The units of its current template count as free. */
export function checkTemplateChange(deps: AdmissionDeps, space: Space, template: Template): Rejection | undefined {
  const { node, resources } = deps;
  if (!canHost(node, space.node_id, template)) {
    return invalid(
      "template_id",
      "cannot run now on the server of this space: choose another server, too",
      "no_host_available",
    );
  }
  const excluded = findExcludedShare(node, template.id, space.shares);
  if (excluded !== undefined) {
    return invalid(
      "template_id",
      `is restricted to groups that exclude ${excluded}: remove that share first`,
      "template_restricted",
    );
  }
  const before = resources.templates.get(OPERATOR, space.template_id);
  const quota = quotaOf(deps, space.user_id);
  const more = template.compute_units - (before?.compute_units ?? 0);
  if (usesCompute(space) && more > 0 && !fitsComputeQuota(quota, more)) {
    return invalid(
      "template_id",
      `needs ${more} more compute units than its owner has: stop a space`,
      "quota_exceeded",
    );
  }
  return checkStorage(quota, template.storage_units - (before?.storage_units ?? 0));
}

function checkStorage(quota: Quota, more: number): Rejection | undefined {
  const { limits: { storage_units }, used } = quota;
  if (storage_units === 0 || more <= 0 || used.storageUnits + more <= storage_units) return undefined;
  const remedy = more > storage_units ? ASK_ADMIN : "delete a space";
  return invalid(
    "template_id",
    `needs ${more} storage units, and ${used.storageUnits} of ${storage_units} are in use: ${remedy}`,
    "quota_exceeded",
  );
}

/** Returns a validation error for one field. */
export function invalid(field: string, reason: string, code?: ErrorCode): Rejection {
  return { kind: "invalid", ...code && { code }, fields: { [field]: reason } };
}

/** Returns the rejection if the owner may not use a template. */
export function checkTemplate(
  node: Node,
  template: Template | undefined,
  owner: RecordView | undefined,
): Rejection | undefined {
  if (template === undefined) return invalid("template_id", "is not a template that you may use");
  if (!template.active) return invalid("template_id", "is a template that is not active");
  const groups = groupsOf(node, owner);
  if (template.groups.length === 0 || template.groups.some((group) => groups.includes(group))) return undefined;
  return invalid("template_id", "is restricted to groups that the owner is not in", "template_restricted");
}

/** Returns the rejection if a custom field is not declared by the template. */
export function checkCustomFields(
  template: Template,
  given: readonly { readonly name: string }[],
): Rejection | undefined {
  const unknown = given.find(({ name }) => !template.custom_fields.some((field) => field.name === name));
  return unknown && invalid("custom_fields", `holds "${unknown.name}", which the template does not declare`);
}

/** Explains why none of the hosts that can run a template matches the request. */
export function placementError(
  node: Node,
  template: Template,
  { nodeId, zone }: { nodeId?: string; zone?: string },
): Rejection {
  const hosts = hostsFor(node, template);
  if (hosts.length === 0) {
    return invalid(
      "template_id",
      `refers to "${template.name}", which no server can run now. ${placementAdvice(node, template)}`,
      "no_host_available",
    );
  }
  const closed = describeClosedHosts(node, template, nodeId === undefined ? { zone } : { server: nodeId });
  const cause = closed && `: ${closed}`;
  if (nodeId !== undefined) {
    return invalid("selected_node_id", `is not a server that can run this template now${cause}`, "no_host_available");
  }
  const zones = [...new Set(hosts.map(({ zone }) => zone))].join(", ");
  return invalid(
    "zone",
    `has no server that can run this template now${cause}. Choose one of these: ${zones}`,
    "no_host_available",
  );
}

/** The runtime that each platform needs. */
const ENGINES: Readonly<Record<string, string>> = {
  container: "Docker or Podman",
  docker: "Docker",
  podman: "Podman",
};

/** Explains what to do when no server can run a template. */
export function placementAdvice(node: Node, template: Pick<Template, "platform" | "zones">): string {
  const closed = describeClosedHosts(node, template);
  return closed === "" ? platformAdvice(template) : `No server takes new spaces: ${closed}.`;
}

/** Explains what a server needs to run a platform. */
export function platformAdvice({ platform }: Pick<Template, "platform">): string {
  if (SCHEDULERS.some((name) => name === platform)) {
    return `A server of its zones needs [server.${platform}] in its configuration. ` +
      "If it has that, the server's log shows why knot cannot use the scheduler.";
  }
  const engine = ENGINES[platform];
  if (engine === undefined) return `knot does not run the platform "${platform}". Choose "container" in the template.`;
  return `A server of its zones needs ${engine}. Install it there: knot detects it automatically. ` +
    "If it is installed, the server's log shows why knot cannot use it.";
}
