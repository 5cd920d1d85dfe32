/**
 * The messages of a move. One channel carries a whole attempt, which is one run of the copying:
 *
 * 1. The source opens it with a {@link MoveOffer}.
 * 2. The target pulls the image, sending `progress`, and then sends `ready`.
 * 3. For each volume, the source sends a tar archive as binary messages, followed by a {@link VolumeSummary}. The target
 *    extracts the archive, lists the copy, and sends `verified` or `differs`. If either server runs knot 0.3, the target
 *    compares the archive's totals instead.
 * 4. The target records the copy on disk and sends `stored`. Only then may the source hand the space over.
 *
 * Either side aborts by resetting the channel with the reason.
 */

import { z } from "zod";
import type { DriverName } from "../drivers/mod.ts";
import type { Links } from "../../cluster/links/mod.ts";
import type { ArchiveSummary } from "./archive_digest.ts";
import type { BucketRecords } from "./listing.ts";

/** The link service of a move's target. */
export const RECEIVE_SERVICE = "move.receive";
/** The link services through which other servers query the source by space ID. */
export const INVENTORY_SERVICE = "move.inventory";
export const PROGRESS_SERVICE = "move.progress";

/** The part of the links that moves use. */
export type MoveLinks = Pick<Links, "open" | "serve" | "call" | "serveCall">;

/** The request that opens an attempt. */
export interface MoveOffer {
  readonly spaceId: string;
  readonly moveId: string;
  readonly sequence: number;
  /** The volumes' bindings, in the order of their archives. */
  readonly bindings: readonly string[];
  /** The attempt's ID, which is unique even if a rollback makes the source repeat a move. Absent if the source runs knot 0.3. */
  readonly transferId?: string;
  /** The earlier attempts that the volumes descend from, by binding. */
  readonly lineage?: Readonly<Record<string, readonly string[]>>;
}

/** The schema of {@link RECEIVE_SERVICE}. */
export const moveOffer: z.ZodType<MoveOffer> = z.object({
  spaceId: z.string(),
  moveId: z.string(),
  sequence: z.int(),
  bindings: z.array(z.string()),
  transferId: z.string().optional(),
  lineage: z.record(z.string(), z.array(z.string())).optional(),
});

/** The source's summary of a volume that it has sent. */
export interface VolumeSummary extends ArchiveSummary {
  /** The checksums of its listing. Absent if the source runs knot 0.3. */
  readonly buckets?: readonly number[];
}

/** The progress of the current step, which is streamed and never replicated. */
export interface MoveProgress {
  readonly step: "pulling" | "copying" | "verifying";
  readonly done_bytes: number;
  /** An estimate, or 0 if unknown. */
  readonly total_bytes: number;
}

/** A message from the target to the source. */
export type TargetMessage =
  | { readonly kind: "progress"; readonly progress: MoveProgress }
  /** `capacityBytes`: what the target's disk can take, if it knows. */
  | { readonly kind: "ready"; readonly capacityBytes?: number }
  /** `isByPath`: the copy has the source's listing. */
  | { readonly kind: "verified"; readonly isByPath?: boolean }
  | { readonly kind: "differs"; readonly bucket: number; readonly records: BucketRecords }
  | { readonly kind: "stored"; readonly driver: DriverName };
