/** Decides which repositories a user's search or deletion reaches. */

import { Permission, type Principal } from "../../../model/accounts/mod.ts";
import { canManageFor, type Space } from "../../../model/spaces/mod.ts";
import { listRepositories, type Repository, spaceIdOf, spaceSubjects, storageServers } from "../repository.ts";
import { authorized, type OperationDeps, rejectIf, SnapshotError } from "./operation.ts";

const OTHER_OWNERS = "The space was transferred, and the snapshots of its other owners are not included. " +
  "Ask those owners, or a user with Manage Spaces, to run the same command";

/**
 * The space that a request names, which may be deleted, and the repositories that the request reaches.
 *
 * Those are all repositories of the space's owner. For a manager, they also include what the space left with its former
 * owners. For example, Ann has transferred "web" to Bob. Each of its earlier snapshots has one part in Ann's repository
 * of "web" and one in that of her home. Her home also holds snapshots of her other spaces, which must stay.
 */
export interface Scope {
  readonly spaceId: string;
  readonly name: string;
  /** Undefined if the space is deleted, or the caller has transferred it. */
  readonly live: Space | undefined;
  readonly repositories: Repository[];
  /** Checks whether the request may select any snapshot of a repository. False for a former owner's volume. */
  isSelectable(repository: Repository): boolean;
  readonly warnings: string[];
}

/** Authorizes the caller for actions on the space with a name or ID, and returns the request's scope. */
export function scopeOf(
  deps: OperationDeps,
  principal: Principal,
  { idOrName, actions }: { idOrName: string; actions: readonly ("manage" | "history_files")[] },
): Scope {
  const { node, service } = deps, live = service.get(principal, idOrName);
  const existing = listRepositories(node).filter(({ is_discarded }) => !is_discarded);
  const space = live ?? formerSpace(existing, principal, idOrName);
  if (live) {
    for (const action of actions) authorized(deps, principal, live, action);
  } else if (actions.includes("history_files") && !principal.can(Permission.CopyFiles)) {
    rejectIf({ kind: "forbidden", reason: "Searching snapshots requires the Copy Files permission" });
  }
  const subjects = spaceSubjects(space);
  const isSelectable = ({ user_id, subject }: Repository) => user_id === space.user_id || subjects.includes(subject);
  const owners = [...new Set(existing.filter(isSelectable).map(({ user_id }) => user_id))];
  const permitted = owners.filter((userId) => canManageFor(principal, userId));
  const unreachable = storageServers(node).filter(({ isReachable }) => !isReachable);
  return {
    spaceId: space.space_id,
    name: space.name,
    live,
    repositories: existing.filter((one) =>
      permitted.includes(one.user_id) && (isSelectable(one) || !spaceIdOf(one.subject))
    ),
    isSelectable,
    warnings: [
      ...permitted.length < owners.length ? [OTHER_OWNERS] : [],
      ...unreachable.map(({ hostname }) =>
        `The snapshot server ${hostname} is unreachable, and may have repositories that this server does not know of`
      ),
    ],
  };
}

/** Identifies a deleted or transferred space by the repository that it has left with its owner. */
function formerSpace(
  repositories: readonly Repository[],
  principal: Principal,
  idOrName: string,
): Pick<Space, "space_id" | "former_ids" | "name" | "user_id"> {
  const found = repositories.findLast(({ subject, name, user_id }) =>
    canManageFor(principal, user_id) && spaceIdOf(subject) !== undefined &&
    (spaceIdOf(subject) === idOrName || (name === idOrName && user_id === principal.userId))
  );
  if (found === undefined) throw new SnapshotError({ kind: "not_found" });
  return { space_id: spaceIdOf(found.subject)!, former_ids: [], name: found.name, user_id: found.user_id };
}
