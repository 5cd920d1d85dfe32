/** The pure rules by which a space gets the copies of a move. `plan.ts` decides when those are deleted. */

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
   * At the target, a copy is `receiving`, then `stored` once the source may rely on it, then `bound` to the space until
   * that has run. The source's copy is `retained`.
   */
  stage: z.enum(["receiving", "stored", "bound", "retained"]),
  /** Snapshot of the space's fields, for an undelete if the space is deleted before the handover arrives. */
  space: RestorableFields.optional(),
  /** At the target: the ID of the transfer. A source whose database was rolled back can repeat a move, but not this. */
  transfer_id: z.string().optional(),
  /** At the target: the transfers that each volume descends from, by binding, the latest first. */
  lineage: z.record(z.string(), z.array(z.string())).optional(),
  /** At the target: the bindings of the owner's volumes that the space takes along without mounting them. */
  unmounted: z.array(z.string()).optional(),
  /** At the target: a server has seen the transfer fail. */
  is_aborted: z.boolean().optional(),
  /** At the source: the ID of the transfer, if the target has verified its copy by path. */
  verified_as: z.string().optional(),
  /** At the source: for how long a live host has used a copy of each volume, by name. */
  used_ms: z.record(z.string(), z.number()).catch(() => ({})),
  /** Running time of this server since the space was deleted. */
  deleted_ms: z.number().catch(0),
});

/** One server's copy of a space's volumes. */
export type VolumeCopy = Readonly<z.output<typeof CopyFields>> & { readonly id: string };

/** The inputs of {@link planCopy}. */
export interface CopyFacts {
  /** `undefined` if the record is missing, which unlike a tombstone proves nothing. */
  readonly space: (MoveFields & { readonly isHosted: boolean; readonly isRunning: boolean }) | "deleted" | undefined;
  /** A space that this server hosts is bound to one of the volumes. */
  readonly isInUse: boolean;
  /** A more recent copy of the space's files exists. */
  readonly isSuperseded: boolean;
  /** A server has seen the transfer fail. A failed move is no proof: a restored database can be outdated. */
  readonly isAborted: boolean;
}

/** `prove` reports that the space has run on the copy. `forget` drops the record and keeps the volumes. */
export type CopyStep = "wait" | "bind" | "prove" | "forget";

/** Plans the next step for a copy that no transfer is writing. */
export function planCopy(copy: VolumeCopy, { space, isInUse, isSuperseded, isAborted }: CopyFacts): CopyStep {
  if (isAborted || space === undefined) return "wait";
  if (copy.stage === "bound") {
    if (space === "deleted" || !isInUse) return "forget";
    return space.isRunning ? "prove" : "wait";
  }
  if (space === "deleted") {
    // A tombstone hides the move's outcome. After a handover, only this copy can undelete the space.
    if (copy.stage === "stored" && !isSuperseded) return "bind";
  } else if (copy.stage !== "retained" && space.move_state?.id === copy.move_id && space.isHosted) {
    // A source that was restored from a backup can report a failure after its handover.
    if (space.move_state.phase === "done" || copy.stage === "stored") return "bind";
  }
  return isInUse ? "forget" : "wait"; // The space was reassigned to this server, or undeleted here.
}
