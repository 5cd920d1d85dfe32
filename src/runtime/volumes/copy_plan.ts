/**
 * The pure rules that decide when a space starts using the volumes that a move has copied. `plan.ts` decides when
 * copies are deleted.
 */

import { z } from "zod";
import { DRIVER_NAMES } from "../drivers/mod.ts";
import { type MoveFields, RestorableFields } from "../../model/spaces/mod.ts";

/** The fields of a local `volume_copy` record. */
export const CopyFields = z.object({
  space_id: z.string(),
  move_id: z.string(),
  sequence: z.number(),
  driver: z.enum(DRIVER_NAMES),
  /** Runtime names by binding. */
  volumes: z.record(z.string(), z.string()),
  /**
   * - `receiving`: at the target, the files are being written.
   * - `stored`: at the target, the files are complete and flushed, so the source may hand the space over.
   * - `bound`: at the target, the ledger uses the volumes. The record remains until the space has run on them.
   * - `retained`: at the source, the original volumes after the handover.
   */
  stage: z.enum(["receiving", "stored", "bound", "retained"]),
  /**
   * The space's fields at the time of the move. They allow an undelete if it is deleted before the handover arrives.
   */
  space: RestorableFields.optional(),
  /**
   * At the target: the random ID of this attempt. A source whose database was restored from a backup can repeat a move
   * with the same `move_id`, but never with the same attempt ID.
   */
  transfer_id: z.string().optional(),
  /** At the target: the lineage of each volume, by binding. */
  lineage: z.record(z.string(), z.array(z.string())).optional(),
  /** At the target: the bindings of the owner's volumes that the space takes along without mounting them. */
  unmounted: z.array(z.string()).optional(),
  /** At the target: one of the two servers has seen this attempt fail. */
  is_aborted: z.boolean().optional(),
  /** At the source: the ID of the attempt, if the target has compared its copy with the original path by path. */
  verified_as: z.string().optional(),
  /** At the source: for how long a live host has used a copy of each volume, by name. */
  used_ms: z.record(z.string(), z.number()).catch(() => ({})),
  /** How long this server has been running since the space was deleted. */
  deleted_ms: z.number().catch(0),
});

/**
 * A server's local record of the volumes that one move has left on it. The target writes it before it creates the
 * volumes, and the source writes its own at the handover. The ledger alone would not do, because the target has no
 * ledger entry for the space until the move has succeeded.
 */
export type VolumeCopy = Readonly<z.output<typeof CopyFields>> & { readonly id: string };

/** The inputs of {@link planCopy}. */
export interface CopyFacts {
  /** `undefined` if the record is missing, which unlike a tombstone proves nothing. */
  readonly space: (MoveFields & { readonly isHosted: boolean; readonly isRunning: boolean }) | "deleted" | undefined;
  /** A space that this server hosts is bound to one of the volumes. */
  readonly isInUse: boolean;
  /** A more recent copy of the space's files exists. */
  readonly isSuperseded: boolean;
  /**
   * A server has seen this very attempt fail. A failed move in the space's record is no proof of that, because a
   * database that was restored from a backup can report a move as failed that had succeeded.
   */
  readonly isAborted: boolean;
}

/**
 * The next step for a copy.
 *
 * - `wait`: nothing to do yet.
 * - `bind`: make its volumes the space's current ones in the ledger.
 * - `prove`: report in the space's record that it has run on these volumes, and drop the copy's record.
 * - `forget`: drop the copy's record, and keep the volumes.
 */
export type CopyStep = "wait" | "bind" | "prove" | "forget";

/** Plans the next step for a copy that is not being written. */
export function planCopy(copy: VolumeCopy, { space, isInUse, isSuperseded, isAborted }: CopyFacts): CopyStep {
  if (isAborted || space === undefined) return "wait";
  if (copy.stage === "bound") {
    if (space === "deleted" || !isInUse) return "forget";
    return space.isRunning ? "prove" : "wait";
  }
  if (space === "deleted") {
    // The tombstone does not say whether the handover happened. If it did, the source has given up the space, and only
    // this copy can undelete it.
    if (copy.stage === "stored" && !isSuperseded) return "bind";
  } else if (copy.stage !== "retained" && space.move_state?.id === copy.move_id && space.isHosted) {
    // A source that was restored from a backup can report a failure after its handover.
    if (space.move_state.phase === "done" || copy.stage === "stored") return "bind";
  }
  return isInUse ? "forget" : "wait"; // The space was reassigned to this server, or undeleted here.
}
