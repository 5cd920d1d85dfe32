/** Decides what may be done to a space while an operation is in progress. Entry servers and hosts use the same table. */

import type { Node } from "../../cluster/node/mod.ts";
import { SCHEDULERS } from "../templates/mod.ts";
import { isOngoing, type RecordedOperation } from "./operation.ts";
import { isCancelling, recordedOperations } from "./operations.ts";
import { rejectIfPrebuild } from "./prebuild_state.ts";
import { type Space, spaceOf } from "./space.ts";

/**
 * Something that a user does to a space. `start` includes restarts, and `relocate` is a change of its template or server.
 * `snapshot` includes a fork of its current files. `write_files` is `knot spaces cp`, imports and the file API. `shell`
 * is every way to run a program: commands, terminals, SSH and the browser editor. `sftp` is file access within SSH.
 */
export type Access =
  | "start"
  | "stop"
  | "update"
  | "relocate"
  | "transfer"
  | "delete"
  | "move"
  | "snapshot"
  | "restore"
  | "setup"
  | "rebuild"
  | "read_files"
  | "write_files"
  | "shell"
  | "sftp";

/** The accesses that no operation on a space's volumes can run beside. */
const VOLUME_ACCESSES = [
  "update",
  "relocate",
  "transfer",
  "move",
  "snapshot",
  "restore",
  "setup",
  "rebuild",
  "write_files",
] as const;

/**
 * The accesses that are rejected during each kind of work. Nothing rejects `stop`, `delete` or `read_files`.
 *
 * The last two rows apply to a space's siblings: the other spaces of its owner that mount the same volume.
 */
export const CONFLICTS = {
  /** Programs may run until the move stops the space, because the volumes are only copied after that. */
  move: [...VOLUME_ACCESSES, "start"],
  /** A restore that is requested during a snapshot waits for it. */
  snapshot: ["relocate", "transfer"],
  /** Whatever a program wrote now would stay behind in the volumes that are replaced. */
  restore: [...VOLUME_ACCESSES, "shell", "sftp"],
  /** Also a recovery. A start waits until the new space has its files, and so does a login. */
  fork: VOLUME_ACCESSES,
  /** The rest of the space is unaffected, so its programs keep running. */
  path_restore: [...VOLUME_ACCESSES, "sftp"],
  /** Also the rest of a rebuild that has replaced the container. A rebuild supersedes it. */
  setup: ["setup"],
  /** A file that is copied into the old dev container would be lost with it. */
  rebuild: ["setup", "rebuild", "write_files", "sftp"],
  /** A drain is copying the shared volume with another space. */
  sibling_move: ["start", "update", "restore", "write_files"],
  /** Another space is restoring a path in the shared volume. */
  sibling_restore: ["restore", "write_files", "sftp"],
} as const satisfies Record<string, readonly Access[]>;

/** A rejection that names the operation in the way. */
export interface Conflict {
  readonly kind: "wrong_state";
  readonly code: "operation_conflict";
  readonly reason: string;
}

/** The accesses that a prebuild allows. Any other could alter the files that new spaces get, or hand them to a user. */
const PREBUILD_ACCESSES: readonly Access[] = ["stop", "delete", "read_files"];

const PARTICIPLES = { move: "moved", restore: "restored", fork: "forked", recovery: "recovered", rebuild: "rebuilt" };

/**
 * Returns the rejection of an access that conflicts with an operation in progress.
 *
 * An operation that was cancelled before its commit point conflicts with nothing, even if its host has yet to end it.
 * Otherwise a lost host would block the space forever.
 *
 * @param ownId the ID of the operation that makes the access, which does not conflict with itself
 */
export function conflictOf(
  node: Pick<Node, "get" | "list" | "inConflict">,
  space: Space,
  access: Access,
  ownId?: string,
): Conflict | undefined {
  if (space.prebuild && !PREBUILD_ACCESSES.includes(access)) return rejectIfPrebuild(space);
  const rejects = (row: keyof typeof CONFLICTS): boolean => (CONFLICTS[row] as readonly Access[]).includes(access);
  const own = operationsInProgress(node, space).find((one) => one.id !== ownId && rejects(rowOf(space, one)));
  if (own !== undefined) return conflict(space, own, "");
  if (!rejects("sibling_move") && !rejects("sibling_restore")) return undefined;
  for (const sibling of siblingsOf(node, space)) {
    const other = operationsInProgress(node, sibling).find(({ kind }) =>
      kind === "move"
        ? rejects("sibling_move") && Object.keys(sibling.move?.user_volumes ?? {}).length > 0
        : kind === "restore" && rejects("sibling_restore") && sibling.restore?.is_shared
    );
    if (other !== undefined) return conflict(sibling, other, `, and shares a volume with space "${space.name}"`);
  }
}

function operationsInProgress(node: Pick<Node, "get">, space: Space): RecordedOperation[] {
  return recordedOperations(node, space).filter((operation) => isOngoing(operation) && !isCancelling(space, operation));
}

function rowOf({ restore, setup }: Space, { kind, phase }: RecordedOperation): keyof typeof CONFLICTS {
  if (kind === "rebuild" && phase === "running" && setup.rebuild === "replaced") return "setup";
  if (kind === "recovery") return "fork";
  return kind === "restore" && restore?.action.kind === "path" ? "path_restore" : kind;
}

/** Lists the owner's other spaces that use the same runtime, if this space mounts a volume of its owner. */
function siblingsOf(node: Pick<Node, "list" | "inConflict">, space: Space): Space[] {
  if (!space.details?.has_user_volumes) return [];
  const engine = space.state?.engine, isOnScheduler = SCHEDULERS.some((name) => name === engine);
  return node.list("space").filter(({ id, fields }) => fields.user_id === space.user_id && id !== space.space_id)
    .map((record) => spaceOf(node, record))
    .filter(({ state, zone, node_id }) =>
      state?.engine === engine && (isOnScheduler ? zone === space.zone : node_id === space.node_id)
    );
}

function conflict({ name }: Space, { kind }: RecordedOperation, relation: string): Conflict {
  const activity = kind === "setup"
    ? `The setup of space "${name}" is still running`
    : kind === "snapshot"
    ? `A snapshot of space "${name}" is being saved`
    : `Space "${name}" is being ${PARTICIPLES[kind]}`;
  return {
    kind: "wrong_state",
    code: "operation_conflict",
    reason: `${activity}${relation}. Wait for the ${kind} to finish, or cancel it`,
  };
}
