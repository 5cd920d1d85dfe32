/** One view of all long-running work on a space. It is derived from the space's registers, and never stored. */

import { mixedVersionError, type Node } from "../../cluster/node/mod.ts";
import { isInProgress, moveStatusOf } from "./move.ts";
import { CANCEL_REGISTERS, isOngoing, type Operation, type RecordedOperation } from "./operation.ts";
import { setupOperationOf } from "./setup_operation.ts";
import { isRestoreCommitted, isSnapshotRequested, restorePhaseOf } from "./snapshot_state.ts";
import type { Space } from "./space.ts";
import type { Rejection } from "../accounts/mod.ts";

/**
 * The reasons with which a host records a cancelled restore or snapshot. Its phase is `failed`, because knot 0.4 could not
 * read another one. Any other reason is a real failure, even if a cancellation arrived afterwards.
 */
export const RESTORE_CANCELLED = "The restore was cancelled", SNAPSHOT_CANCELLED = "The snapshot was cancelled";

/**
 * Lists a space's operations, the ongoing ones first. The registers hold only the latest of each of these: move; restore,
 * fork or recovery; requested snapshot; setup or rebuild. Automatic snapshots are not operations.
 */
export function operationsOf(node: Pick<Node, "get" | "status">, space: Space): Operation[] {
  return recordedOperations(node, space).map((recorded) => {
    const { id, kind, phase, step, reason } = recorded, is_cancelling = isCancelling(space, recorded);
    const can_cancel = !is_cancelling && checkCancellation(node, space, recorded) === undefined;
    return { id, kind, phase, step, reason, can_cancel, is_cancelling };
  }).sort((a, b) => Number(isOngoing(b)) - Number(isOngoing(a)));
}

/** Reads a space's operations from its registers. */
export function recordedOperations(node: Pick<Node, "get">, space: Space): RecordedOperation[] {
  return [moveOperationOf(space), restoreOperationOf(space), snapshotOperationOf(space), setupOperationOf(node, space)]
    .filter((operation) => operation !== undefined);
}

/** Checks whether an operation has been cancelled in time, and its host has yet to end it. */
export function isCancelling(space: Space, operation: RecordedOperation): boolean {
  return isOngoing(operation) && !operation.isCommitted && space[CANCEL_REGISTERS[operation.kind]] === operation.id;
}

/** Returns the rejection of a request to cancel an operation, or undefined if it can be cancelled. */
export function checkCancellation(
  node: Pick<Node, "status">,
  { name, node_id }: Space,
  operation: RecordedOperation,
): Rejection | undefined {
  const { kind, phase, isCommitted } = operation;
  const tooLate = (cause: string): Rejection => ({
    kind: "wrong_state",
    code: "not_cancellable",
    reason: `The ${kind} of space "${name}" has ${cause}`,
  });
  if (phase === "cancelled") return tooLate("already been cancelled");
  if (!isOngoing(operation)) return tooLate(`already ${phase === "done" ? "finished" : "failed"}`);
  if (isCommitted) {
    const remedy = kind === "restore" ? ", and then undo it" : "";
    return tooLate(`passed the point at which it can be cancelled. Wait for it to finish${remedy}`);
  }
  if (kind === "move") return undefined; // Every release that moves spaces also cancels moves.
  const members = node.status().members.filter(({ id }) => id === node_id);
  const reason = mixedVersionError({ members }, "cancellation", `Cancelling a ${kind}`);
  if (reason === undefined) return undefined;
  return { kind: "wrong_state", code: "upgrade_required", reason: reason.replace("every server", "the space's host") };
}

/** Returns the operation ID of a `snapshot_request`. */
export function snapshotOperationId(request: number | undefined): string {
  return `snapshot-${request}`;
}

function moveOperationOf(space: Space): RecordedOperation | undefined {
  const move = moveStatusOf(space);
  if (move === undefined) return undefined;
  const { id, phase, reason } = move;
  return phase !== "pending" && isInProgress(move)
    ? { id, kind: "move", phase: "running", step: phase, reason }
    : { id, kind: "move", phase: phase as Operation["phase"], step: "", reason };
}

function restoreOperationOf(space: Space): RecordedOperation | undefined {
  const { restore, restore_state: state, seed } = space, phase = restorePhaseOf(space);
  if (restore === undefined || phase === undefined) return undefined;
  const isFirst = seed !== undefined && (!space.is_seeded || (state?.id === restore.id && state.undo === undefined &&
    restore.action.kind !== "path" && phase === "done"));
  const base = { id: restore.id, kind: !isFirst ? "restore" : seed.is_recovery ? "recovery" : "fork" } as const;
  if (phase === "pending") return { ...base, phase, step: "", reason: "" };
  const isCommitted = isRestoreCommitted(space);
  if (phase === "restoring" || phase === "switching") {
    return { ...base, phase: "running", step: phase, reason: "", isCommitted };
  }
  const isCancelled = phase === "failed" && !isCommitted && state!.reason === RESTORE_CANCELLED;
  return { ...base, step: "", ...isCancelled ? { phase: "cancelled", reason: "" } : { phase, reason: state!.reason } };
}

/** The host does not record that it has begun a snapshot, so only an `OperationReport` shows one as running. */
function snapshotOperationOf(space: Space): RecordedOperation | undefined {
  const handled = space.snapshot_state?.handled;
  if (isSnapshotRequested(space)) {
    return {
      id: snapshotOperationId(space.snapshot_request),
      kind: "snapshot",
      phase: "pending",
      step: "",
      reason: "",
    };
  }
  if (handled === undefined) return undefined;
  const base = { id: snapshotOperationId(handled.request), kind: "snapshot", step: "", reason: "" } as const;
  if (handled.error === "") return { ...base, phase: "done" };
  return handled.error === SNAPSHOT_CANCELLED
    ? { ...base, phase: "cancelled" }
    : { ...base, phase: "failed", reason: handled.error };
}
