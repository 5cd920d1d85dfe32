/** The link services of drains. Reports use the names of the REST API. */

import { z } from "zod";
import { OperationReport } from "../../model/spaces/mod.ts";

/** Starts a drain of the called server, unless one is running. Takes a {@link DrainInput}, and returns its report. */
export const START_SERVICE = "drain.start";
/** Returns the called server's latest {@link DrainReport}, or null. Takes a {@link StatusRequest}. */
export const STATUS_SERVICE = "drain.status";
/** Asks a possible target about a space. Takes a {@link TargetQuery}, and returns {@link TargetFacts}. */
export const TARGET_SERVICE = "drain.target";

/** Limits a drain's targets. By default, each space prefers its own zone. */
export const DrainInput = z.object({
  zone: z.string().max(256).optional().describe("Move spaces only to this zone"),
  node_id: z.string().max(256).optional().describe("Move spaces only to this server, by hostname or ID"),
});
/** Limits a drain's targets. */
export type DrainInput = z.output<typeof DrainInput>;

/** The request of {@link STATUS_SERVICE}. */
export const StatusRequest = z.object({ cancel: z.boolean() });

/** A space or a user's volume in a drain. */
export const DrainItem = z.object({
  kind: z.enum(["space", "volume"]),
  name: z.string(),
  username: z.string(),
  status: z.enum(["waiting", "moving", "moved", "left"]),
  message: z.string().describe("The progress, the target, or why the item was left"),
});
/** A space or a user's volume in a drain. */
export type DrainItem = z.output<typeof DrainItem>;

/**
 * The status of a drain, in the shape of a space's operations. The drained server stores it, and never replicates it. The
 * defaults are for a server that runs knot 0.4.
 */
export const DrainReport = z.object({
  id: z.string().default(""),
  kind: z.literal("drain").default("drain"),
  phase: z.enum(["running", "done", "cancelled", "failed"]),
  step: z.string().default("").describe('"moving", or "resuming" after a restart of the server, or ""'),
  reason: z.string().default("").describe("Why the drain failed"),
  can_cancel: z.boolean().default(false),
  is_cancelling: z.boolean().default(false),
  progress: OperationReport.shape.progress.default(null).describe("The progress of one of the current moves"),
  message: z.string(),
  moved: z.int().describe("The number of spaces and volumes that have moved"),
  left: z.int().describe("The number that could not move"),
  total: z.int(),
  items: z.array(DrainItem).describe("At most 1,000, starting with those that were left"),
  notes: z.array(z.string()).describe("What a drain never moves"),
});
/** The status of a drain. */
export type DrainReport = z.output<typeof DrainReport>;

/** The request of {@link TARGET_SERVICE}. `bindings` are those of the owner's volumes. */
export const TargetQuery = z.object({ spaceId: z.string(), platform: z.string(), bindings: z.array(z.string()) });
/** The request of {@link TARGET_SERVICE}. */
export type TargetQuery = z.output<typeof TargetQuery>;

/** The response of {@link TARGET_SERVICE}. */
export const TargetFacts = z.object({
  /** The target uses the scheduler that runs the space, so nothing has to be copied. */
  sharesScheduler: z.boolean(),
  /** The queried bindings for which the target has a volume of its own. */
  existing: z.array(z.string()),
  /** The target can store a volume that the space does not mount. A scheduler creates volumes from the space's job. */
  takesUnmounted: z.boolean().default(false),
});
/** The response of {@link TARGET_SERVICE}. */
export type TargetFacts = z.output<typeof TargetFacts>;
