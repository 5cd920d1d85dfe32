/** The pure rules for the extra copies of volumes that moves create and leave behind. */

import { z } from "zod";
import { DRIVER_NAMES } from "../drivers/mod.ts";
import { isInProgress, type MoveFields } from "../spaces/mod.ts";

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
  /** Running time of this server since the retention period began. */
  retained_ms: z.number().catch(0),
});

/** One server's copy of a space's volumes. */
export type VolumeCopy = Readonly<z.output<typeof CopyFields>> & { readonly id: string };

/** The inputs of {@link planCopy}. */
export interface CopyFacts {
  /** `undefined` if the record is missing, which unlike a tombstone proves nothing. */
  readonly space: (MoveFields & { readonly isHosted: boolean; readonly isRunning: boolean }) | "deleted" | undefined;
  /** A space that this server hosts is bound to one of the volumes. */
  readonly isInUse: boolean;
}

/** `prove` reports that the space has run on the copy, `age` counts retention time, and `forget` keeps the volumes. */
export type CopyStep = "wait" | "delete" | "bind" | "prove" | "age" | "forget";

/** Plans the next step for a copy that no transfer is writing. A complete copy is only deleted on positive evidence. */
export function planCopy(copy: VolumeCopy, { space, isInUse }: CopyFacts): CopyStep {
  if (copy.stage === "receiving") return "delete";
  if (space === undefined) return "wait";
  if (copy.stage === "bound") {
    if (space === "deleted" || !isInUse) return "forget";
    return space.isRunning ? "prove" : "wait";
  }
  const move = space === "deleted" ? undefined : space.move_state;
  if (copy.stage === "stored" && space !== "deleted" && move?.id === copy.move_id) {
    if (isInProgress(move)) return "wait";
    if (move.phase !== "done") return "delete";
    return space.isHosted ? "bind" : "wait";
  }
  if (isInUse) return "forget"; // The space was reassigned to this server, or restored here.
  return space === "deleted" || (space.move_proven ?? 0) >= copy.sequence ? "age" : "wait";
}
