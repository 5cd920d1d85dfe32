/** Tracks which repositories have their password in a backup. Without one, losing all servers loses the snapshots. */

import type { Node } from "../../cluster/node/mod.ts";
import { listRepositories, type Repository, REPOSITORY_KIND } from "./repository.ts";

/** Lists the repositories whose password is in no backup. */
export function repositoriesWithoutBackup(node: Node): Repository[] {
  return listRepositories(node).filter(({ is_backed_up }) => !is_backed_up);
}

/** Streams a backup and, once all of it has been read, records that it holds the passwords that existed before it. */
export async function* trackPasswordBackup(
  node: Node,
  backUp: () => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const covered = repositoriesWithoutBackup(node).map(({ id }) => id);
  yield* backUp();
  await markBackedUp(node, covered);
}

/** Records that a backup holds the passwords of the repositories. A failed write only leaves the warning in place. */
export async function markBackedUp(node: Node, repositoryIds: readonly string[]): Promise<void> {
  for (const id of repositoryIds) {
    await node.write([{ op: "update", kind: REPOSITORY_KIND, id, fields: { is_backed_up: true } }]);
  }
}
