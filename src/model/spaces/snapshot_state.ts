/** The registers of a space that describe snapshots and restores. `src/runtime/snapshots` carries them out. */

import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import type { Node } from "../../cluster/node/mod.ts";
import type { VolumeFields } from "./volume_state.ts";

const Names = z.record(z.string(), z.string());

const SnapshotState = z.object({
  /** The end of the last attempt, and why it failed. */
  at_ms: z.number(),
  error: z.string(),
  /** Consecutive failed attempts. */
  failures: z.number(),
  /** The error of the first of those, which may have caused the others. */
  first_error: z.string().optional(),
  /** The `since_ms` of the stop whose files are saved, or 0. */
  saved_stop_ms: z.number(),
  /** The subjects of the repositories that the space's volumes belong in. Absent until the host has listed them. */
  subjects: z.array(z.string()).optional(),
  /** The outcome of the last `snapshot_request`, which also responds to all earlier ones. */
  handled: z.object({ request: z.number(), snapshot_id: z.string(), error: z.string() }).optional(),
});

const RestoreAction = z.discriminatedUnion("kind", [
  /** Replaces the space's own volumes. `force` skips the check of the host's free space. */
  z.object({ kind: z.literal("snapshot"), snapshot_id: z.string(), force: z.boolean().optional() }),
  /**
   * The same with the snapshot that the seed's source takes for this `snapshot_request`. With `is_local`, the host copies
   * the source's volumes instead, and `request` is 0. Only a host with the capability `local_forks` may be sent that.
   */
  z.object({ kind: z.literal("fork"), request: z.number(), is_local: z.boolean().optional() }),
  /** Overwrites one file or directory. `mirror` also deletes the files that the snapshot lacks. */
  z.object({
    kind: z.literal("path"),
    snapshot_id: z.string(),
    path: z.string(),
    mode: z.enum(["merge", "mirror"]),
    force: z.boolean().optional(),
  }),
  /** Returns to the volumes that a restore superseded, given as runtime names by binding. */
  z.object({ kind: z.literal("volumes"), volumes: Names, user_id: z.string() }),
]);

const RestoreState = z.object({
  id: z.string(),
  /** The space keeps running while `restoring`, and must not run while `switching` to other volumes. */
  phase: z.enum(["restoring", "switching", "done", "failed"]),
  reason: z.string(),
  /** The runtime names of the new volumes, and the space's container from before their creation. */
  filling: z.object({ volumes: z.array(z.string()), container_id: z.string() }).optional(),
  /** Set while `switching`: the volumes before and after, and whether the space was running. */
  change: z.object({ from: Names, to: Names, run: z.boolean() }).optional(),
  /** Reverts the last restore that changed anything. */
  undo: RestoreAction.optional(),
  /** That restore was itself an undo, so `undo` redoes the one before it. */
  is_undone: z.boolean().optional(),
  /** `undo` overwrites files in a volume of the owner. */
  is_undo_shared: z.boolean().optional(),
  /** The restore of a path has begun to overwrite files, so it can no longer be cancelled. */
  is_overwriting: z.boolean().optional(),
});

const RestoreRequest = z.object({
  id: z.string(),
  action: RestoreAction,
  /** Set if the action reverts the previous one: `undo` a restore or a redo, and `redo` an undo. */
  reversal: z.enum(["undo", "redo"]).optional(),
  /** The path is in a volume of the owner, which the owner's other spaces may mount too. */
  is_shared: z.boolean().optional(),
});

/** The snapshot registers. The host writes `snapshot_state`, `restore_state` and `is_seeded`; any server the others. */
export const SnapshotFields = z.object({
  /** Increases with each request. */
  snapshot_request: z.number().optional().catch(undefined),
  snapshot_state: SnapshotState.optional().catch(undefined),
  /** The operation IDs of the last snapshot and the last restore that a user cancelled. */
  snapshot_cancelled: z.string().optional().catch(undefined),
  restore_cancelled: z.string().optional().catch(undefined),
  restore: RestoreRequest.optional().catch(undefined),
  restore_state: RestoreState.optional().catch(undefined),
  /** Set at the creation of a fork or recovered space, which cannot start until a restore has filled its volumes. */
  seed: z.object({ source_id: z.string(), subjects: z.array(z.string()), is_recovery: z.boolean() })
    .optional().catch(undefined),
  is_seeded: z.boolean().optional().catch(undefined),
  /** The ID of the space that took over this one's name when its host was lost. */
  recovered_as: z.string().optional().catch(undefined),
});

/** A space's snapshot registers. */
export type SnapshotFields = Readonly<z.output<typeof SnapshotFields>>;
/** The host's report on a space's snapshots. */
export type SnapshotState = Readonly<z.output<typeof SnapshotState>>;
/** What a restore does. */
export type RestoreAction = Readonly<z.output<typeof RestoreAction>>;
/** The host's report on a restore. */
export type RestoreState = Readonly<z.output<typeof RestoreState>>;
/** The stage of a restore. `pending`: the host has not responded to the request yet. */
export type RestorePhase = RestoreState["phase"] | "pending";

/** Checks whether the host has yet to respond to a request for a snapshot. */
export function isSnapshotRequested({ snapshot_request = 0, snapshot_state }: SnapshotFields): boolean {
  return snapshot_request > (snapshot_state?.handled?.request ?? 0);
}

/**
 * Returns the `snapshot_request` that asks for a new snapshot. It comes from the clock rather than a counter, so that it
 * also exceeds the requests that other servers have written and this one has not received yet.
 */
export function nextSnapshotRequest({ snapshot_request = 0, snapshot_state }: SnapshotFields, nowMs: number): number {
  return Math.max(Math.round(nowMs), snapshot_request + 1, (snapshot_state?.handled?.request ?? 0) + 1);
}

/** Checks whether a space's latest restore is a fork that copies its source's volumes on their host. */
export function isLocalFork({ restore }: SnapshotFields): boolean {
  return restore?.action.kind === "fork" && restore.action.is_local === true;
}

/** Returns the phase of a space's latest restore, if it ever had one. */
export function restorePhaseOf({ restore, restore_state }: SnapshotFields): RestorePhase | undefined {
  return restore && (restore.id === restore_state?.id ? restore_state.phase : "pending");
}

/** Checks whether a restore has yet to end. */
export function isRestoring(space: SnapshotFields): boolean {
  return ![undefined, "done", "failed"].includes(restorePhaseOf(space));
}

/** Checks whether the space has received the volumes of the restore in progress, which is its commit point. */
export function hasSwitched({ restore_state: state, volume_replacement }: SnapshotFields & VolumeFields): boolean {
  return state?.change !== undefined && isDeepStrictEqual(state.change.to, volume_replacement?.volumes);
}

/** Checks whether the restore that the host began last has passed its commit point. */
export function isRestoreCommitted(space: SnapshotFields & VolumeFields): boolean {
  return hasSwitched(space) || space.restore_state?.is_overwriting === true;
}

/** Returns the seed of a fork or recovered space that does not have its files yet. */
export function pendingSeedOf({ seed, is_seeded }: Pick<SnapshotFields, "seed" | "is_seeded">): SnapshotFields["seed"] {
  return is_seeded ? undefined : seed;
}

/** Checks whether a space's first volumes are being filled. A start waits for that. */
export function isSeeding(space: SnapshotFields): boolean {
  return pendingSeedOf(space) !== undefined && isRestoring(space);
}

/** Returns why a restore keeps a space from running, if it does. */
export function blockedByRestore(space: SnapshotFields): string | undefined {
  const seed = pendingSeedOf(space);
  if (seed === undefined) {
    return space.restore_state?.phase === "switching" ? "The space is being restored from a snapshot." : undefined;
  }
  if (isRestoring(space)) return undefined;
  const cause = space.restore_cancelled === space.restore?.id
    ? `The ${seed.is_recovery ? "recovery" : "fork"} was cancelled`
    : space.restore_state?.reason;
  const remedy = isLocalFork(space) ? "Delete it and fork again" : "Restore one of its snapshots to retry";
  return `The space has no files yet. ${cause}. ${remedy}.`;
}

/** Checks whether a space that still exists has taken this one's place. */
export function isRecovered(node: Pick<Node, "get">, { recovered_as }: SnapshotFields): boolean {
  return recovered_as !== undefined && node.get("space", recovered_as) !== undefined;
}
