/** Explains why a search may miss a path, so that an empty result is not mistaken for proof that a secret is gone. */

import type { Space } from "../../../model/spaces/mod.ts";
import { isWithin, storedPathOf } from "../history.ts";
import type { SavedVolume } from "../protocol.ts";
import { spaceIdOf } from "../repository.ts";
import { type Failure, type Survey, volumesOf } from "./survey.ts";

/** Warns of a path that matches nothing because it is probably mistyped. */
export function pathWarnings({ listed, failures }: Survey, path: string, matches: readonly string[]): string[] {
  if (matches.length > 0 || failures.length > 0) return [];
  if (/[*?]/.test(path)) return [`Wildcards are not expanded, so only the exact name "${path}" was searched for`];
  const volumes = listed.flatMap(volumesOf);
  if (volumes.length === 0 || volumes.some((volume) => storedPathOf(volume, path) !== undefined)) return [];
  return [`"${path}" is in none of the volumes that the snapshots hold: ${mountPointsOf(volumes).join(", ")}`];
}

/**
 * Lists the owner's volumes that may hold a path of a space, but to which the path cannot be translated.
 *
 * Only snapshots record which volume is mounted where. Suppose that a space mounts the home at `/home/ann`, but that all
 * remaining snapshots of the home were taken of a space that mounts it at `/root`. Nothing then links `/home/ann/.env`
 * to the home. Guessing is not safe, because a deletion would also select snapshots of unrelated volumes.
 */
export function untranslatedVolumes({ listed }: Survey, space: Space | undefined, path: string): Failure[] {
  if (space === undefined) return [];
  const directories = space.details?.directories ?? [], subjects = space.snapshot_state?.subjects;
  const recorded = mountPointsOf(listed.flatMap(volumesOf));
  const unknown = directories.find((directory) => isWithin(path, directory) && !recorded.includes(directory));
  if (unknown === undefined) return [];
  return listed.flatMap((one) => {
    const { repository } = one, mountPoints = mountPointsOf(volumesOf(one));
    const mayBeMounted = !spaceIdOf(repository.subject) && (subjects?.includes(repository.subject) ?? true);
    if (!mayBeMounted || mountPoints.length === 0 || mountPoints.some((at) => directories.includes(at))) return [];
    const reason = `No snapshot records which volume is mounted at ${unknown}. Take a snapshot of space ` +
      `"${space.name}" first, or specify the path below ${
        mountPoints.join(" or ")
      }, where other spaces mount this volume`;
    return [{ repository, reason }];
  });
}

function mountPointsOf(volumes: readonly SavedVolume[]): string[] {
  return [...new Set(volumes.map(({ directory }) => directory))].sort();
}
