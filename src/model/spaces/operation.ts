/** The shape that all long-running work on a space has in common. `operations.ts` derives it from the registers. */

import { z } from "zod";
import type { Space } from "./space.ts";

/**
 * A piece of work that a user requests on any server, and that the space's host then carries out.
 *
 * An operation is `pending` until the host accepts it, then `running`, and ends as `done`, `failed` or `cancelled`. Each
 * kind has a commit point, such as the write that gives a moved space its new host. Before that point a user can cancel
 * the operation, and the space is left as it was. After it, the operation can only run to its end.
 *
 * @example A move that is copying volumes
 * ```json
 * { "id": "9f2c41d07be3a856", "kind": "move", "phase": "running", "step": "copying", "reason": "",
 *   "can_cancel": true, "is_cancelling": false }
 * ```
 */
export const Operation = z.object({
  id: z.string(),
  kind: z.enum(["move", "snapshot", "restore", "fork", "recovery", "setup", "rebuild"]),
  phase: z.enum(["pending", "running", "done", "failed", "cancelled"]),
  step: z.string().describe('What the host is doing, such as "copying", or "". The values depend on the kind'),
  reason: z.string().describe("Why the operation failed, or what to know about its result"),
  can_cancel: z.boolean(),
  is_cancelling: z.boolean().describe("A user has cancelled the operation, and the host has yet to end it"),
});
/** A piece of long-running work on a space. */
export type Operation = Readonly<z.output<typeof Operation>>;

/** An {@link Operation} with what only its host knows. `Spaces.operations` asks the host for that. */
export const OperationReport = Operation.extend({
  progress: z.object({
    done_bytes: z.number(),
    total_bytes: z.number().describe("An estimate, or 0 if unknown"),
  }).nullable().describe("The progress of the step, if it has any"),
  is_latest: z.boolean().describe("No other operation, start or stop has been requested since"),
  message: z.string().describe("The phase, step and progress as a sentence"),
});
/** An operation with its live progress. */
export type OperationReport = Readonly<z.output<typeof OperationReport>>;

/** What the registers say about one operation, before any cancellation is taken into account. */
export interface RecordedOperation extends Pick<Operation, "id" | "kind" | "phase" | "step" | "reason"> {
  /** The operation has passed its commit point. */
  readonly isCommitted?: boolean;
}

/** Labels for a space during each kind of operation. */
export const OPERATION_LABELS: Readonly<Record<Operation["kind"], string>> = {
  move: "Moving",
  snapshot: "Saving a snapshot",
  restore: "Restoring",
  fork: "Forking",
  recovery: "Recovering",
  setup: "Setting up",
  rebuild: "Rebuilding",
};

/** The register to which any server writes an operation's ID to cancel it. The host watches that register. */
export const CANCEL_REGISTERS = {
  move: "move_cancelled",
  snapshot: "snapshot_cancelled",
  restore: "restore_cancelled",
  fork: "restore_cancelled",
  recovery: "restore_cancelled",
  setup: "setup_cancelled",
  rebuild: "setup_cancelled",
} as const satisfies Record<Operation["kind"], keyof Space>;

/** Returns the action that cancelling an operation needs, which is the one that requesting it needs. */
export function actionToCancel(kind: Operation["kind"]): "operate" | "manage" {
  return kind === "snapshot" || kind === "setup" ? "operate" : "manage";
}

/** Checks whether an operation has yet to end. */
export function isOngoing({ phase }: Pick<Operation, "phase">): boolean {
  return phase === "pending" || phase === "running";
}
