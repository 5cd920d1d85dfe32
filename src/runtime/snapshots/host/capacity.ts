/** Keeps a restore, fork or recovery from filling its host's disk. */

import { formatBytes } from "../../../base/mod.ts";
import { findSpace, pendingSeedOf, type RestoreAction, type Space } from "../../../model/spaces/mod.ts";
import { measureDisk } from "../../disks/mod.ts";
import { DRIVER_TITLES, usableBytes } from "../../drivers/mod.ts";
import { existingUserVolumes, measureVolumeDisk } from "../../volumes/mod.ts";
import { findWholeSnapshot, type Snapshot, type SnapshotPart } from "../history.ts";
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

/**
 * Throws if one file or directory of a snapshot exceeds the free space. A path is first restored into the worker's own
 * filesystem as a check, and then into the volume, so it has to fit on each of those disks.
 */
export async function assertPathFits(
  deps: HostDeps,
  { space, signal }: Task,
  { runtime, part, shown, ...files }: {
    runtime: SpaceRuntime;
    part: SnapshotPart;
    shown: string;
    paths: string[];
    excluded: string[];
  },
): Promise<void> {
  const { driver } = runtime, { layerDirectory } = driver, workload = runtime.workload();
  const [disk] = [
    { directory: driver.storageDirectory, usage: await measureVolumeDisk({ driver, workload, signal }) },
    { directory: layerDirectory, usage: layerDirectory ? await measureDisk(layerDirectory) : undefined },
  ].flatMap(({ directory, usage }) => usage ? [{ directory, bytes: usableBytes(usage) }] : []).sort((a, b) =>
    a.bytes - b.bytes
  );
  // Measuring the path takes a worker, which is unnecessary if the whole snapshot fits.
  if (disk === undefined || part.bytes <= disk.bytes) return;
  let neededBytes = 0;
  await using worker = await deps.workers.start(driver, {
    purpose: "measure",
    access: "read",
    workload,
    volumes: {},
    signal,
  });
  await deps.client.withChannel(
    part.serverId,
    { request: { op: "read", repositoryId: part.repository.id }, signal },
    (channel) =>
      worker.restore(
        { ...channel, ...files, onProgress: ({ total_bytes }) => neededBytes = total_bytes },
        part.restic_id,
        "measure",
      ),
  );
  if (neededBytes <= disk.bytes) return;
  throw new Error(
    `${shown} needs ${formatBytes(neededBytes)}, counting sparse files in full, but the host's disk that holds ` +
      `${disk.directory ?? `${DRIVER_TITLES[driver.name]}'s volumes`} only has room for ${formatBytes(disk.bytes)}. ` +
      "Delete files or unused volumes there, or download the files instead. If they are sparse, run " +
      `knot spaces restore ${space.name} --snapshot ${part.id} --path PATH --force`,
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
