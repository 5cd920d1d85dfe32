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

/** Accepts a request. The previous restore can be undone until this one changes something. */
export function begin({ restore_state: last }: Space, id: string): Fields {
  return {
    restore_state: {
      id,
      phase: "restoring",
      reason: "",
      ...last?.undo && { undo: last.undo, is_undone: last.is_undone === true },
    },
  };
}

/** Records how to revert the files that are about to be overwritten. */
export function prepareUndo(space: Space, undo: RestoreAction): Fields {
  return { restore_state: { ...space.restore_state, ...undoFields(space, undo) } };
}

/** Makes the reconciler stop the space and keep it stopped. */
export function freeze(space: Space, volumes: { from: Names; to: Names }): Fields {
  const change = { ...volumes, run: ["running", "starting"].includes(statusOf(space)) };
  return { restore_state: { ...space.restore_state, phase: "switching", change } };
}

/** Ends a restore, and restarts the space if the restore stopped it. After the commit point, it cannot fail. */
export function finish(space: Space, outcome: Pick<RestoreState, "phase" | "reason">, nowMs: number): Fields {
  const { wanted, snapshot_state, user_id } = space, { change, ...state } = space.restore_state!;
  const result = outcome.phase === "failed" && hasSwitched(space) ? { phase: "done", reason: "" } : outcome;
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
    // A stop that arrived meanwhile wins.
    ...change?.run && wanted.run && { wanted: { run: true, request: state.id, restart: false, renew: false } },
  };
}

function undoFields({ restore }: Space, undo: RestoreAction): Fields {
  return { undo, is_undone: restore?.reversal === "undo" };
}
