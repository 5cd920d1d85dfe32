/** Keeps a restore, fork or recovery from filling its host's disk. */

import { formatBytes } from "../../../base/mod.ts";
import { findSpace, pendingSeedOf, type RestoreAction, type Space } from "../../../model/spaces/mod.ts";
import { DRIVER_TITLES, usableBytes } from "../../drivers/mod.ts";
import { existingUserVolumes, measureVolumeDisk } from "../../volumes/mod.ts";
import { findWholeSnapshot, type Snapshot } from "../history.ts";
import type { HostDeps, Task } from "./task.ts";
import { runtimeOf, type SpaceRuntime } from "./volumes.ts";

/**
 * Throws if the new volumes of a restore exceed the free space on their disk. The check is skipped if the free space
 * cannot be measured, as on schedulers.
 */
export async function assertRestoreFits(deps: HostDeps, { space, signal }: Task, action: RestoreAction): Promise<void> {
  const snapshotId = snapshotToCheck(deps, space, action);
  if (!snapshotId) return;
  const runtime = await runtimeOf(deps, space), { driver } = runtime, { storageDirectory: directory } = driver;
  const usage = await measureVolumeDisk({ driver, workload: runtime.workload(), signal });
  if (usage === undefined) return;
  const snapshot = findWholeSnapshot(await deps.histories.of(space), snapshotId);
  const neededBytes = await restoredBytes(deps, space, { snapshot, runtime }), capacityBytes = usableBytes(usage);
  if (neededBytes <= capacityBytes) return;
  const hostname = deps.node.status().members.find(({ self }) => self)?.metadata?.hostname || deps.nodeId;
  throw new Error(
    `Snapshot ${snapshot[0].id} needs ${formatBytes(neededBytes)}, counting sparse files in full, but the disk that ` +
      `holds ${directory ?? `${DRIVER_TITLES[driver.name]}'s volumes`} on ${hostname} only has room for ` +
      `${formatBytes(capacityBytes)}. Delete files or unused volumes there. If the files are sparse, run ` +
      `knot spaces restore ${space.name} --snapshot ${snapshot[0].id} --force`,
  );
}

/** Returns the ID of the snapshot that an action fills new volumes from, unless the user has waived the check. */
function snapshotToCheck({ node }: HostDeps, { seed }: Space, action: RestoreAction): string | undefined {
  if (action.kind === "snapshot") return action.force ? undefined : action.snapshot_id;
  if (action.kind !== "fork" || action.is_local) return undefined;
  const handled = seed && findSpace(node, seed.source_id)?.snapshot_state?.handled;
  return handled && handled.request >= action.request ? handled.snapshot_id : undefined;
}

/** Adds up the space's own volumes and, for a recovery, those of its owner that this host lacks. */
async function restoredBytes(
  deps: HostDeps,
  space: Space,
  { snapshot, runtime: { driver, declared } }: { snapshot: Snapshot; runtime: SpaceRuntime },
): Promise<number> {
  const bindings = pendingSeedOf(space)?.is_recovery ? [...declared.keys()] : [];
  const existing = await existingUserVolumes(deps, driver, bindings);
  const isMissing = ({ binding }: { binding: string }) => bindings.includes(binding) && !existing.includes(binding);
  return snapshot.filter(({ isOwn, volumes }) => isOwn || volumes.some(isMissing))
    .reduce((sum, { bytes }) => sum + bytes, 0);
}
