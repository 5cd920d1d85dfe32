/** Changes which paths of a space its snapshots leave out. `host/exclusions.ts` applies them. */

import { z } from "zod";
import { mixedVersionError } from "../../../cluster/node/mod.ts";
import { type Principal, updated } from "../../../model/accounts/mod.ts";
import type { Space } from "../../../model/spaces/mod.ts";
import { isWithin } from "../history.ts";
import {
  auditSpace,
  authorized,
  type OperationDeps,
  rejectIf,
  rejectScopedToken,
  spacePath,
  validated,
} from "./operation.ts";

/** Each snapshot repeats its exclusions in the catalog, which must fit into one link message. */
const PATHS_LENGTH_MAX = 4096;

/** All paths that a space's snapshots leave out. */
export const Exclusions = z.strictObject({ paths: z.array(spacePath) });

/** Replaces a space's {@link Exclusions} and returns them. Throws what `SnapshotError.rejectionOf` understands. */
export async function setExclusions(
  deps: OperationDeps,
  principal: Principal,
  target: Space,
  input: unknown,
): Promise<string[]> {
  const space = authorized(deps, principal, target, "manage"), { space_id: id, snapshot_excludes = [] } = space;
  // Excluding everything would let retention replace the history with empty snapshots.
  rejectScopedToken(principal, "Excluding paths from snapshots");
  const paths = [...new Set(validated(Exclusions, input).paths)].sort();
  const added = paths.filter((path) => !snapshot_excludes.includes(path));
  const problem = paths.join("").length > PATHS_LENGTH_MAX
    ? `must have at most ${PATHS_LENGTH_MAX} characters in total`
    : added.map((path) => problemOf(space, path)).find(Boolean);
  rejectIf(problem !== undefined && { kind: "invalid", fields: { paths: problem } });
  // An older host would save the files anyway, and the undo of a restore would delete them there.
  const outdated = mixedVersionError(deps.node.status(), "snapshot_deletion", "Excluding paths from snapshots");
  rejectIf(added.length > 0 && outdated, "upgrade_required");
  const outcome = updated(
    await deps.node.write([{ op: "update", kind: "space", id, fields: { snapshot_excludes: paths } }]),
  );
  rejectIf(outcome.kind !== "updated" && outcome);
  const details = `Set the paths that the snapshots of space ${space.name} exclude: ${paths.join(", ") || "none"}`;
  auditSpace(deps, principal, id, { event: "Snapshot Exclusions", details });
  return paths;
}

/** Rejects a path that would exclude nothing although its owner relies on it, or everything. */
function problemOf({ details }: Space, path: string): string | undefined {
  const directories = details?.directories ?? [];
  if (path === "/") return 'must not include "/": name the directories to exclude';
  if (/[*?\p{Cc}]/u.test(path)) {
    return `must name files or directories, without wildcards or control characters: "${path}"`;
  }
  if (directories.length > 0 && !directories.some((mount) => isWithin(path, mount) || isWithin(mount, path))) {
    return `must be in the space's volumes (${directories.join(", ")}), but "${path}" is not`;
  }
}
