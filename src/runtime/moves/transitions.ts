/** The writes to a space's record with which its host advances a move. Pure. */

import type { DriverName } from "../drivers/mod.ts";
import type { Node, Value } from "../../cluster/node/mod.ts";
import {
  conflictOf,
  encodeState,
  type MoveRequest,
  type MoveState,
  type Space,
  statusOf,
} from "../../model/spaces/mod.ts";

/** A target that is down for more failed moves than this keeps its partial copy. */
const ABORTED_MAX = 8;

type Fields = Record<string, Value>;

/** Returns why the host must not begin or continue a move, if anything stands in its way. */
export function obstacleTo(node: Node, move: MoveRequest, space: Space | undefined): string | undefined {
  if (!space) return "The space was deleted";
  if (space.move_cancelled === move.id) return "The move was cancelled";
  if (space.node_id !== move.from) return "The space had already moved to another server";
  if (space.move?.id !== move.id) return "A later request replaced the move";
  // Another server may have accepted a restore before it learned of the move.
  return conflictOf(node, space, "move", move.id)?.reason;
}

/** Accepts a request. */
export function begin(space: Space, request: MoveRequest): Fields {
  return {
    move_state: { ...request, sequence: (space.move_state?.sequence ?? 0) + 1, phase: "preparing", reason: "" },
  };
}

/** Makes the reconciler stop the space and keep it stopped. */
export function freeze(space: Space, move: MoveState): Fields {
  const resume = { request: space.wanted.request, run: ["running", "starting"].includes(statusOf(space)) };
  return { move_state: { ...move, phase: "stopping", resume } };
}

/**
 * Ends a move without a change of host, and restarts the space if the move stopped it.
 *
 * @param attemptId the attempt that this process saw fail, if it did
 */
export function abandon(space: Space, move: MoveState, reason: string, attemptId?: string): Fields {
  const outcome = space.move_cancelled === move.id ? { phase: "cancelled", reason: "" } : { phase: "failed", reason };
  return {
    move_state: { ...move, ...outcome },
    ...move.resume && { wanted: resumedState(space, move) },
    ...attemptId && { aborted_transfers: [attemptId, ...space.aborted_transfers ?? []].slice(0, ABORTED_MAX) },
  };
}

/** Makes the target the space's host. This is the commit point of a move. */
export function handOver(space: Space, move: MoveState, target: { zone: string; driver: DriverName }): Fields {
  const noInstance = {
    phase: "stopped",
    reason: "",
    container_id: "",
    made_from: "",
    template_id: "",
    update_failed: "",
  } as const;
  return {
    node_id: move.to,
    zone: target.zone,
    move_state: { ...move, phase: "done" },
    volume_data: {},
    upstream_paths: {},
    wanted: resumedState(space, move),
    ...space.state && { state: encodeState({ ...space.state, ...noInstance, server: move.to, engine: target.driver }) },
  };
}

/** A start or stop that arrived during the move wins over the state from before it. */
function resumedState({ wanted }: Space, { id, resume }: MoveState): Value {
  if (wanted.request === "") return { ...wanted }; // Never started, so no schedule may start it.
  return {
    run: wanted.request === resume?.request ? resume.run : wanted.run,
    request: id,
    restart: false,
    renew: false,
  };
}
