/** The registers of a space that describe a move to another server. `src/runtime/moves` carries it out. */

import { z } from "zod";

const MoveRequest = z.object({
  id: z.string(),
  /** The host that the requester saw. If the space has another one by now, the request is void. */
  from: z.string(),
  to: z.string(),
  /** For a drain: the owner's volumes that the target lacks, as runtime names by binding. */
  user_volumes: z.record(z.string(), z.string()).optional(),
});

const MoveState = MoveRequest.extend({
  /** Counts the space's moves, failed ones included. Each host continues the previous host's count. */
  sequence: z.number(),
  /** The space keeps running while the target is `preparing`, and must not run during `stopping` and `copying`. */
  phase: z.enum(["preparing", "stopping", "copying", "done", "failed", "cancelled"]),
  /** Why the move failed. */
  reason: z.string(),
  /** The desired state to restore when the move ends. Set once the move stops the space. */
  resume: z.object({ request: z.string(), run: z.boolean() }).optional(),
});

/** The move registers. Any server writes the first two, and only the space's host the others. */
export const MoveFields = z.object({
  move: MoveRequest.optional().catch(undefined),
  /** The ID of the last request that a user cancelled. */
  move_cancelled: z.string().optional().catch(undefined),
  move_state: MoveState.optional().catch(undefined),
  /** The `sequence` of the last move after which the space has run at its target. */
  move_proven: z.number().optional().catch(undefined),
  /** The last attempts to copy the space that their source saw fail before the handover, so that their targets' copies are partial. */
  aborted_transfers: z.array(z.string()).optional().catch(undefined),
});

/** A space's move registers. */
export type MoveFields = Readonly<z.output<typeof MoveFields>>;
/** A user's request to move a space. */
export type MoveRequest = Readonly<z.output<typeof MoveRequest>>;
/** The host's report on a {@link MoveRequest}. */
export type MoveState = Readonly<z.output<typeof MoveState>>;

/** A move as users see it. `pending`: the host has not responded to the request yet. */
export interface MoveStatus extends MoveRequest {
  readonly phase: MoveState["phase"] | "pending";
  readonly reason: string;
}

/** Checks whether a move has yet to end. */
export function isInProgress(move: Pick<MoveStatus, "phase"> | undefined): boolean {
  return move !== undefined && !["done", "failed", "cancelled"].includes(move.phase);
}

/** Returns the status of a space's latest move, if it ever had one. */
export function moveStatusOf({ move, move_state, move_cancelled }: MoveFields): MoveStatus | undefined {
  if (move === undefined || move.id === move_state?.id) return move_state;
  return { ...move, phase: move.id === move_cancelled ? "cancelled" : "pending", reason: "" };
}

/** Checks whether a move needs the space's volumes to stay unchanged. */
export function isFrozenByMove({ move_state }: MoveFields): boolean {
  return move_state?.phase === "stopping" || move_state?.phase === "copying";
}
