/** The writes to a space's record with which its host advances a restore. Pure. */

import type { Value } from "../../../cluster/node/mod.ts";
import {
  encodeState,
  hasSwitched,
  pendingSeedOf,
  type RestoreAction,
  type RestoreState,
  type Space,
  statusOf,
  stoppedWithFiles,
} from "../../../model/spaces/mod.ts";

type Fields = Record<string, Value>;
type Names = Readonly<Record<string, string>>;

/**
 * Marks a requested restore as begun. It keeps the undo of the previous restore, which stays valid until this one
 * changes a file.
 */
export function begin(
  { restore_state: last }: Space,
  id: string,
  status: Pick<RestoreState, "phase" | "reason"> = { phase: "restoring", reason: "" },
): Fields {
  return {
    restore_state: {
      id,
      ...status,
      ...last?.undo &&
        { undo: last.undo, is_undone: last.is_undone === true, is_undo_shared: last.is_undo_shared === true },
    },
  };
}

/** Checks whether the host has begun a restore, and not ended it. */
export function isUnfinished(state: RestoreState | undefined): boolean {
  return state?.phase === "restoring" || state?.phase === "switching";
}

/** Records the volumes that are about to be created, so that the host finds them after a crash. */
export function announceVolumes({ restore_state, state }: Space, volumes: string[]): Fields {
  return { restore_state: { ...restore_state, filling: { volumes, container_id: state?.container_id ?? "" } } };
}

/** Records how to revert the files that are about to be overwritten. This is the commit point of a path's restore. */
export function prepareUndo(space: Space, undo: RestoreAction): Fields {
  return { restore_state: { ...space.restore_state, ...undoFields(space, undo), is_overwriting: true } };
}

/**
 * Enters the phase `switching`, in which the reconciler stops the space and keeps it stopped while its volumes are
 * replaced.
 */
export function freeze(space: Space, volumes: { from: Names; to: Names }): Fields {
  const change = { ...volumes, run: ["running", "starting"].includes(statusOf(space)) };
  return { restore_state: { ...space.restore_state, phase: "switching", change } };
}

/**
 * Ends a restore, and restarts the space if the restore stopped it. A restore that has switched the volumes counts as
 * done even if a later step failed, because the space has the restored files.
 */
export function finish(space: Space, outcome: Pick<RestoreState, "phase" | "reason">, nowMs: number): Fields {
  const { wanted, snapshot_state, user_id } = space, { change, filling: _filling, ...state } = space.restore_state!;
  let result = outcome;
  if (outcome.phase === "failed" && hasSwitched(space)) result = { phase: "done", reason: "" };
  else if (outcome.phase === "failed" && state.is_overwriting) {
    result = {
      ...outcome,
      reason: `${outcome.reason}. Some files may have been overwritten: repeat the restore, or undo it`,
    };
  }
  if (pendingSeedOf(space) !== undefined) {
    const seeded = {
      is_seeded: true,
      state: encodeState({ ...stoppedWithFiles(space.node_id, nowMs), request: space.state?.request ?? "" }),
    };
    return { restore_state: { ...state, ...result }, ...result.phase === "done" && seeded };
  }
  const undo = hasSwitched(space) && undoFields(space, { kind: "volumes", volumes: change!.from, user_id });
  return {
    restore_state: { ...state, ...result, ...undo },
    // A recovery must not bring back the files from before the restore, so a snapshot is due immediately.
    ...hasSwitched(space) && snapshot_state &&
      { snapshot_state: { ...snapshot_state, at_ms: 0, saved_stop_ms: 0 } },
    // The space stays stopped if a user stopped it during the restore.
    ...change?.run && wanted.run && { wanted: { run: true, request: state.id, restart: false, renew: false } },
  };
}

function undoFields({ restore }: Space, undo: RestoreAction): Fields {
  return { undo, is_undone: restore?.reversal === "undo", is_undo_shared: restore?.is_shared === true };
}
