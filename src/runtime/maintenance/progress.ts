/** The local record in which a drain saves its progress, so that it continues after a restart of its server. */

import { z } from "zod";
import type { Node, Value } from "../../cluster/node/mod.ts";
import { DrainInput, DrainItem, DrainReport } from "./protocol.ts";

const KIND = "drain", RECORD_ID = "latest";

const Destination = z.object({ node_id: z.string(), hostname: z.string(), zone: z.string() });
/** A server to which a drain moves a space. */
export type Destination = z.output<typeof Destination>;

/** A move that a drain has requested, or is about to. */
const DrainMove = z.object({
  id: z.string(),
  spaceId: z.string(),
  to: Destination,
  /** The owner's volumes that the space mounts or could take along. Those that the target lacks are `isCarried`. */
  volumes: z.array(z.object({ name: z.string(), binding: z.string(), isMounted: z.boolean(), isCarried: z.boolean() })),
});
/** A move that a drain has requested, or is about to. */
export type DrainMove = z.output<typeof DrainMove>;

/** What an `Evacuation` has to remember. */
export const EvacuationState = z.object({
  /**
   * The spaces that stay stopped from the copy of their owner's volumes until their own move, by ID. `request` is the one
   * that keeps a space stopped, so any other means that a user has intervened. It is absent until the stop is written.
   */
  held: z.record(z.string(), z.object({ request: z.string().optional(), wasRunning: z.boolean() })).default(() => ({})),
  /** The volumes that have been copied, by binding. `isDiverged`: the original may have changed since. */
  copied: z.record(z.string(), z.object({ name: z.string(), to: Destination, isDiverged: z.boolean() }))
    .default(() => ({})),
  /** The names of the volumes that were left because their target has one of its own. */
  rejected: z.array(z.string()).default(() => []),
  move: DrainMove.optional(),
});
/** What an `Evacuation` has to remember. */
export type EvacuationState = z.output<typeof EvacuationState>;

const DrainProgress = z.object({
  id: z.string(),
  limits: DrainInput,
  phase: DrainReport.shape.phase,
  failure: z.string(),
  isCancelled: z.boolean(),
  /** By space ID or volume name. */
  items: z.record(z.string(), DrainItem),
  /** The numbers of the items that did not fit into the record. */
  omitted: z.object({ moved: z.int(), left: z.int() }),
  /** The unfinished evacuations, by the ID of their user or their only space. */
  evacuations: z.record(z.string(), EvacuationState),
});
/** The saved state of a drain. */
export type DrainProgress = z.output<typeof DrainProgress>;

/** Returns the progress of this server's latest drain, if it ever had one. */
export function loadProgress(node: Pick<Node, "get">): DrainProgress | undefined {
  return DrainProgress.safeParse(node.get(KIND, RECORD_ID)?.fields.progress).data;
}

/** Replaces the saved progress, or throws. */
export async function saveProgress(node: Node, progress: DrainProgress): Promise<void> {
  const fields = { progress: JSON.parse(JSON.stringify(progress)) as Value }; // A register cannot hold `undefined`.
  const op = node.get(KIND, RECORD_ID) ? "update" : "create";
  const outcome = await node.write([{ op, kind: KIND, id: RECORD_ID, fields }]);
  if (outcome.kind === "committed") return;
  throw new Error(`Cannot save the drain's progress: ${"reason" in outcome ? outcome.reason : outcome.kind}`);
}
