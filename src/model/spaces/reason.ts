/** The message that explains a space's state. The host stores it once, so readers check that it still applies. */
import { z } from "zod";
import { normalizeTimezone } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { CONTAINER_TOO_OPEN, egressOf } from "./egress.ts";
import { isFrozenByMove } from "./move.ts";
import { scheduleAt } from "./schedule.ts";
import { blockedByRestore } from "./snapshot_state.ts";
import type { Space } from "./space.ts";

/** Prefix of the message that a running space keeps after a crash with a known cause. */
export const RESTART_NOTICE = "Restarted automatically: ";
/** The reason for rejecting a start outside the template's schedule. */
export const SCHEDULE_CLOSED = "The template's schedule does not allow a start now.";

const Schedule = z.array(z.object({ enabled: z.boolean(), from: z.string(), to: z.string() }));

/** Matches what {@link whyBlocked} returns, in this and earlier releases. */
const BLOCKED = /^(The owner's account |The space is being (moved|restored) |The space has no files yet\.)/;

/** Explains why a space must not run at all, if so. An owner whose record has not been replicated blocks nothing. */
export function whyBlocked(node: Pick<Node, "get" | "isKnown">, space: Space): string | undefined {
  if (isFrozenByMove(space)) return "The space is being moved to another server.";
  if (space.prebuild && space.prebuild.phase !== "building") return "The build of this prebuild has ended.";
  const owner = node.get("user", space.user_id), isDeleted = owner === undefined && node.isKnown("user", space.user_id);
  const ownerProblem = owner?.fields.active === false ? "is deactivated" : isDeleted ? "was deleted" : undefined;
  return blockedByRestore(space) ?? (ownerProblem && `The owner's account ${ownerProblem}.`);
}

/** Returns the message with which the host explained a space's state when it reported it, or "". */
export function reasonOf({ state }: Pick<Space, "state">): string {
  if (state === undefined || state.reason !== "" || state.update_failed === "") return state?.reason ?? "";
  return `The update failed, so the space uses its previous container: ${state.update_failed}`;
}

/**
 * Like {@link reasonOf}, but omits a message that has become false.
 * For example, a space that
 * was stopped because its owner was deactivated has no reason after it has been transferred to an active user.
 */
export function currentReasonOf(node: Pick<Node, "get" | "isKnown" | "agreedWallMs">, space: Space): string {
  const { state, wanted, details } = space;
  if (state === undefined || state.request !== wanted.request) return ""; // It would explain an earlier request.
  if (BLOCKED.test(state.reason)) return whyBlocked(node, space) ?? "";
  if (state.reason === CONTAINER_TOO_OPEN && egressOf(node, space) === undefined) return "";
  if (state.reason === SCHEDULE_CLOSED) {
    const { schedule_enabled, schedule } = node.get("template", space.template_id)?.fields ?? {};
    const timezone = normalizeTimezone(details?.timezone ?? ""), nowMs = node.agreedWallMs();
    const days = Schedule.safeParse(schedule).data;
    if (!schedule_enabled || (timezone && days && scheduleAt(days, { nowMs, timezone }).isOpen)) return "";
  }
  return reasonOf(space);
}
