/** Whether a space's container differs from its template, and what follows from that. Works on any server. */
import { OPERATOR, type Rejection } from "../accounts/mod.ts";
import { mixedVersionError } from "../../cluster/node/mod.ts";
import { SCHEDULERS } from "../templates/mod.ts";
import { isContainerTooOpen } from "./egress.ts";
import type { QuotaDeps } from "./quota.ts";
import { hasNewTemplate, type LifecycleAction, type Space, statusOf } from "./space.ts";
import { isUpdateAvailable } from "./spec_hash.ts";
import { checkTemplateAccess, receivesTemplateValues } from "./template_access.ts";
import { conflictOf } from "./conflicts.ts";

type UpdateDeps = Pick<QuotaDeps, "node" | "resources">;

/** Checks whether an update would change a space's container. A space without one starts from the current template. */
export function isOutdated({ resources }: UpdateDeps, space: Space): boolean {
  return isUpdateAvailable(space, resources.templates.get(OPERATOR, space.template_id));
}

/** Checks whether a space's template or egress policy forbids starting its container again. */
export function isUpdateRequired(deps: UpdateDeps, space: Space): boolean {
  const { node } = deps;
  if (hasNewTemplate(space) || isOnScheduler(space)) return false; // The next start creates a container anyway.
  if (isContainerTooOpen(node, space)) return true;
  if (node.get("template", space.template_id)?.fields.require_update !== true) return false;
  return isOutdated(deps, space) && receivesTemplateValues(node, space); // Otherwise the space could never start.
}

/** Checks whether an update was requested, and has neither finished nor failed. */
export function isUpdating({ wanted, state }: Pick<Space, "wanted" | "state">): boolean {
  if (!wanted.renew) return false;
  return wanted.request !== state?.request || (state.phase === "starting" && state.update_failed === "");
}

/** Returns the rejection if an action needs template values that the owner may not have, or skips a required update. */
export function checkStartAgainstTemplate(
  deps: UpdateDeps,
  space: Space,
  action: Exclude<LifecycleAction, "stop">,
): Rejection | undefined {
  const { node } = deps;
  if (action === "update") return checkTemplateAccess(node, space, "cannot be updated");
  if (isUpdateRequired(deps, space)) {
    const cause = isContainerTooOpen(node, space) ? "Restricting outbound access" : "The template";
    return {
      kind: "wrong_state",
      code: "update_required",
      reason: `${cause} requires an update of space "${space.name}" before its next start, which discards files ` +
        `outside volumes. Its owner can confirm that in the web UI, or run: knot spaces update ${space.name}`,
    };
  }
  // Only the host knows whether other starts need new values. A restart would find that out after the stop.
  const hasNeverRun = !space.state?.has_started && !space.state?.container_id;
  const needsValues = hasNeverRun || (isOnScheduler(space) && isOutdated(deps, space));
  return needsValues ? checkTemplateAccess(node, space, "cannot get a new container") : undefined;
}

/** Returns the rejection if a space that is not running cannot be updated without starting it. */
export function checkStoppedUpdate({ node }: UpdateDeps, space: Space): Rejection | undefined {
  const status = statusOf(space);
  if (status !== "stopped" && status !== "failed") {
    return {
      kind: "wrong_state",
      code: "space_running",
      reason: `The space is ${status}. Try again when it has stopped`,
    };
  }
  if (!space.state?.container_id) return { kind: "wrong_state", reason: "The space has no container to update" };
  const members = node.status().members.filter(({ id }) => id === space.node_id);
  const reason = mixedVersionError({ members }, "rollouts", "Updating a space without starting it");
  if (reason !== undefined) return { kind: "wrong_state", code: "upgrade_required", reason };
  return conflictOf(node, space, "update") ??
    checkTemplateAccess(node, space, "cannot be updated");
}

function isOnScheduler({ state }: Space): boolean {
  return SCHEDULERS.some((name) => name === state?.engine);
}
