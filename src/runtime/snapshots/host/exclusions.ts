/**
 * Applies the paths that owners exclude from snapshots. Excluded files exist in no snapshot, so nothing could bring them
 * back: the restore of a path leaves them alone, and a whole restore says that they are missing.
 */

import { posix } from "node:path";
import { StreamError } from "../../../channels/mod.ts";
import { findSpace, type Space } from "../../../model/spaces/mod.ts";
import { parseBinding } from "../../volumes/mod.ts";
import type { FileListing } from "../backend.ts";
import { isWithin, type SnapshotPart, storedPathOf } from "../history.ts";
import type { HostDeps } from "./task.ts";
import { type HostedVolume, runtimeOf } from "./volumes.ts";

/**
 * Lists the excluded paths of a volume, as paths in the stored snapshot. A volume of the owner has one history for all
 * spaces that mount it, so the exclusions of each of them apply. Otherwise a sibling would go on saving a secret.
 */
export async function excludedPaths(deps: HostDeps, space: Space, volume: HostedVolume): Promise<string[]> {
  const { node, ledger, drivers } = deps, { binding, name } = volume;
  const current = findSpace(node, space.space_id) ?? space;
  const paths = (current.snapshot_excludes ?? []).flatMap((path) => storedPathOf(volume, path) ?? []);
  if (parseBinding(binding).owner !== "user") return paths;
  for (const entry of [...ledger.list(), ...drivers.available.flatMap(({ name }) => ledger.peerEntries(name))]) {
    const sibling = entry.bindings[binding] === name ? findSpace(node, entry.space_id) : undefined;
    if (!sibling?.snapshot_excludes?.length || sibling.space_id === space.space_id) continue;
    // The sibling may mount the volume elsewhere. If its template is gone, the usual mount point is the best guess.
    const mount = await runtimeOf(deps, sibling).then(({ declared }) => declared.get(binding), () => undefined);
    const mounted = { ...volume, directory: mount === undefined ? volume.directory : posix.resolve("/", mount) };
    paths.push(...sibling.snapshot_excludes.flatMap((path) => storedPathOf(mounted, path) ?? []));
  }
  return [...new Set(paths)];
}

/**
 * Checks whether a snapshot has the directory around each of the paths. A `mirror` restore deletes a directory that the
 * snapshot lacks as a whole, including the excluded files in it.
 */
export async function hasParents({ client }: HostDeps, part: SnapshotPart, paths: readonly string[]): Promise<boolean> {
  for (const path of new Set(paths.map((path) => posix.dirname(path)))) {
    const request = { op: "list", repositoryId: part.repository.id, resticId: part.restic_id, path } as const;
    const listing = await client.call(part.serverId, request).catch((error) => {
      if (StreamError.from(error).code !== "not_found") throw error;
    });
    if ((listing as FileListing | undefined)?.entry.type !== "directory") return false;
  }
  return true;
}

/** Lists the excluded paths below a path. Throws if the path itself is excluded, because its restore would have no undo. */
export function excludedBelow(excluded: readonly string[], { path, shown }: { path: string; shown: string }): string[] {
  if (excluded.some((other) => isWithin(path, other))) {
    throw new Error(
      `${shown} is excluded from snapshots, so its current files cannot be saved first. ` +
        "Remove the exclusion, or download the files instead",
    );
  }
  return [...new Set(excluded.filter((other) => isWithin(other, path)))];
}
