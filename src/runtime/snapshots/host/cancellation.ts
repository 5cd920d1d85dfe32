/** How a host notices and records that a user has cancelled a snapshot or restore. Pure. */

import type { Value } from "../../../cluster/node/mod.ts";
import {
  isRestoreCommitted,
  isSnapshotRequested,
  RESTORE_CANCELLED,
  restorePhaseOf,
  SNAPSHOT_CANCELLED,
  snapshotOperationId,
  type Space,
} from "../../../model/spaces/mod.ts";
import { begin, isUnfinished } from "./restore_transitions.ts";
import type { Trigger } from "./schedule.ts";

/** Checks whether the host has to stop the task that it began for `started`, the space as it was then. */
export function isTaskCancelled(trigger: Trigger, started: Space, space: Space): boolean {
  if (trigger === "request") return isSnapshotCancelled(space);
  const id = started.restore?.id;
  if (trigger !== "restore" || (space.restore_state?.id === id && isRestoreCommitted(space))) return false;
  // The host may not see this cancellation, if the user has requested another restore since and cancelled that too.
  return space.restore_cancelled === id || (space.restore?.id !== id && space.restore_cancelled === space.restore?.id);
}

/** Returns the write that ends the cancelled requests on which no task is working, if there are any. */
export function endCancelled(
  space: Space,
  activeTrigger: Trigger | undefined,
  nowMs = 0,
): Record<string, Value> | undefined {
  const { restore, restore_state, snapshot_state, snapshot_request: request } = space;
  if (isSnapshotCancelled(space) && activeTrigger !== "request") {
    const handled = { request: request!, snapshot_id: "", error: SNAPSHOT_CANCELLED };
    return { snapshot_state: { at_ms: nowMs, error: "", failures: 0, saved_stop_ms: 0, ...snapshot_state, handled } };
  }
  if (!isPendingRestoreCancelled(space) || isUnfinished(restore_state) || activeTrigger === "restore") return undefined;
  return begin(space, restore!.id, { phase: "failed", reason: RESTORE_CANCELLED });
}

/** Checks whether the latest request for a snapshot is cancelled, and the host has yet to respond to it. */
export function isSnapshotCancelled(space: Space): boolean {
  return isSnapshotRequested(space) && space.snapshot_cancelled === snapshotOperationId(space.snapshot_request);
}

/** Checks whether a restore was cancelled before the host began it. */
export function isPendingRestoreCancelled(space: Space): boolean {
  return restorePhaseOf(space) === "pending" && space.restore_cancelled === space.restore!.id;
}
