/** The host's side of restores, forks and recoveries. */

import { findSpace, pendingSeedOf, type RestoreAction, waitUntil } from "../../../model/spaces/mod.ts";
import { parseBinding, updateSpace } from "../../volumes/mod.ts";
import type { Omission, RestoreMode, SnapshotWorker } from "../backend.ts";
import { exclusionsOf, findSnapshot, findWholeSnapshot, type History, locate, type SnapshotPart } from "../history.ts";
import { spaceIdOf } from "../repository.ts";
import { assertPathFits } from "./capacity.ts";
import { excludedBelow, excludedPaths, hasParents } from "./exclusions.ts";
import { forkLocally, NOTHING_COPIED } from "./local_fork.ts";
import { Omissions } from "./omissions.ts";
import { freeze, prepareUndo } from "./restore_transitions.ts";
import { stoppedSinceMs } from "./schedule.ts";
import { takeSnapshot } from "./take_snapshot.ts";
import type { HostDeps, Task } from "./task.ts";
import { runtimeOf, type SpaceRuntime, volumeGroups, workerMounts } from "./volumes.ts";

const STOP_TIMEOUT_MS = 10 * 60_000;

/** Carries out an action, and returns what the user should know about its result. */
export async function restore(deps: HostDeps, task: Task, action: RestoreAction): Promise<string[]> {
  const { space } = task;
  await deps.copies.bindArrived(space);
  await deps.replacements.apply(space.space_id);
  switch (action.kind) {
    case "snapshot":
      return await restoreVolumes(deps, task, action.snapshot_id);
    case "fork":
      if (!action.is_local) return await copySource(deps, task, action.request);
      return await forkLocally(deps, task, {
        switchTo: (names) => switchVolumes(deps, task, names),
        restoreSnapshot: (request) => copySource(deps, task, request),
      });
    case "path":
      return await restorePath(deps, task, action);
    case "volumes":
      await switchVolumes(deps, task, action.volumes);
      return [];
  }
}

async function copySource(deps: HostDeps, task: Task, request: number): Promise<string[]> {
  const { handled, subjects } = findSpace(deps.node, task.space.seed?.source_id ?? "")?.snapshot_state ?? {};
  if (!handled || handled.request < request) throw new Error("The source was deleted, or its host is unreachable");
  if (handled.error) throw new Error(`The snapshot of the source failed. ${handled.error}`);
  if (!subjects?.some(spaceIdOf)) return [NOTHING_COPIED];
  return await restoreVolumes(deps, task, handled.snapshot_id);
}

/** Fills new volumes while the space keeps running, and then switches to them. A failure changes no volume. */
async function restoreVolumes(deps: HostDeps, task: Task, snapshotId: string): Promise<string[]> {
  const { space, signal } = task;
  const history = await deps.histories.of(space), snapshot = findWholeSnapshot(history, snapshotId);
  const runtime = await runtimeOf(deps, space), { driver } = runtime;
  await deps.claims.acquire(space.space_id, driver);
  await deps.claims.refresh(driver);
  const ofUser = pendingSeedOf(space)?.is_recovery
    ? userVolumesToRecover(deps, history, runtime)
    : { parts: [], notes: [] };
  const parts = [...snapshot.filter(({ isOwn }) => isOwn), ...ofUser.parts],
    volumes = parts.flatMap((part) => part.volumes);
  if (volumes.length === 0) return ofUser.notes;

  const bindings = volumes.map(({ binding }) => binding), omissions = new Omissions();
  await deps.replacements.replace(space, { driver, bindings, signal }, async (names) => {
    const mounts = workerMounts(volumes.map((volume) => ({ ...volume, name: names[volume.binding] })));
    {
      await using worker = await deps.workers.start(driver, {
        purpose: "restore",
        access: "write",
        workload: runtime.workload(names),
        volumes: mounts,
        signal,
      });
      for (const part of parts) {
        await download(deps, task, {
          worker,
          part,
          paths: part.volumes.map(({ path }) => path),
          mode: "merge",
          omissions,
        });
      }
    }
    await stopForSwitch(deps, task, names);
  });
  const missing = exclusionsOf(parts).join(", ");
  const whereKept = pendingSeedOf(space)
    ? ""
    : ". The previous volumes still have them: undo the restore to get them back";
  const isMounted = (binding: string) =>
    parseBinding(binding).owner === "image" ? !driver.capabilities.shared : runtime.declared.has(binding);
  return [
    ...ofUser.notes,
    ...volumes.filter(({ binding }) => !isMounted(binding))
      .map(({ directory }) => `The space no longer mounts ${directory}, so those files are in an unused volume`),
    ...missing === "" ? [] : [`The snapshot excludes ${missing}, so those files are missing${whereKept}`],
    ...omissions.notes(driver.idRange),
    ...parts.every(({ is_complete }) => is_complete) ? [] : ["The snapshot lacks files that could not be read"],
  ];
}

/**
 * Selects the parts from which a recovery fills the owner's volumes: the newest snapshot of each. A volume that this
 * host already has is skipped, because the owner's other spaces use it and its files may be newer.
 */
function userVolumesToRecover(
  { ledger }: HostDeps,
  { snapshots, warnings }: History,
  { driver, declared }: SpaceRuntime,
): { parts: SnapshotPart[]; notes: string[] } {
  const parts: SnapshotPart[] = [], notes: string[] = [];
  for (const [binding, directory = parseBinding(binding).key] of declared) {
    if (parseBinding(binding).owner !== "user") continue;
    const saved = snapshots.flat().filter(({ volumes }) => volumes[0]?.binding === binding);
    const newest = saved.find(({ is_complete }) => is_complete) ?? saved.at(0);
    if (
      [...ledger.list(), ...ledger.peerEntries(driver.name)].some((entry) =>
        entry.engine === driver.name && binding in entry.bindings
      )
    ) {
      notes.push(`${directory} is the owner's volume on this server, and was left as it is`);
    } else if (newest !== undefined) parts.push(newest);
    else notes.push(`${directory} has no readable snapshot, and starts empty`, ...warnings);
  }
  return { parts, notes };
}

/**
 * Restores one file or directory in place. Before it overwrites anything, it takes a snapshot of the current files for
 * the undo, and downloads the old files once to prove that they are readable. Excluded files are not in that snapshot, so it leaves them alone.
 */
async function restorePath(
  deps: HostDeps,
  task: Task,
  action: Extract<RestoreAction, { kind: "path" }>,
): Promise<string[]> {
  const { space, signal } = task;
  const { part, volume, path } = locate(findSnapshot(await deps.histories.of(space), action.snapshot_id), action.path);
  const runtime = await runtimeOf(deps, space);
  const current = (await volumeGroups(deps, space, runtime)).flatMap(({ volumes }) => volumes)
    .find(({ binding }) => binding === volume.binding);
  if (current === undefined) {
    throw new Error(
      `The space does not have the volume of ${volume.directory}. Start the space, or download the files instead`,
    );
  }
  const unsaved = [...await excludedPaths(deps, space, current), ...part.excluded ?? []];
  const excluded = excludedBelow(unsaved, { path, shown: action.path });
  const mode = action.mode === "mirror" && await hasParents(deps, part, excluded) ? "mirror" : "merge";
  if (!action.force) await assertPathFits(deps, task, { runtime, part, shown: action.path, paths: [path], excluded });
  const { id, error, isComplete } = await takeSnapshot(deps, task, "restore");
  if (error || !isComplete) {
    throw new Error(
      `The current files cannot be saved first. ${error || "Some are unreadable"}. Download the files instead`,
    );
  }
  const volumes = { [volume.path]: current.name };
  await using worker = await deps.workers.start(runtime.driver, {
    purpose: "restore",
    access: "write",
    workload: runtime.workload(),
    volumes,
    signal,
  });
  await download(deps, task, { worker, part, paths: [path], excluded, mode: "rehearse" });
  const undo = {
    kind: "path",
    snapshot_id: id,
    path: current.directory + path.slice(volume.path.length),
    mode: "mirror",
  } as const;
  await updateSpace(deps.node, space.space_id, (current) => {
    signal.throwIfAborted();
    return prepareUndo(current, undo);
  });
  task.report("restoring");
  const omissions = new Omissions();
  await download(deps, task, { worker, part, paths: [path], excluded, mode, omissions });
  return [
    ...omissions.notes(runtime.driver.idRange),
    ...exclusionsOf([{ volumes: [current], excluded }]).map((path) =>
      `${path} is excluded from snapshots, and was left as it is`
    ),
    ...mode === action.mode ? [] : ["Files that were added since stay, because a new directory holds excluded ones"],
  ];
}

async function download(
  { client }: HostDeps,
  { signal, report }: Task,
  { worker, part, mode, omissions, ...files }: {
    worker: SnapshotWorker;
    part: SnapshotPart;
    paths: string[];
    excluded?: string[];
    mode: RestoreMode;
    omissions?: Omissions;
  },
): Promise<void> {
  const request = { op: "read", repositoryId: part.repository.id } as const;
  const step = mode === "rehearse" ? "verifying" : "restoring";
  let lacksAttributes = false;
  const onOmission = (omission: Omission) => {
    omissions?.add(omission, part.volumes);
    lacksAttributes ||= omission.kind === "attribute";
  };
  const run = (isAttributePass: boolean) =>
    client.withChannel(
      part.serverId,
      { request, signal },
      (channel) =>
        worker.restore(
          {
            ...channel,
            ...files,
            isAttributePass,
            onOmission,
            onProgress: (progress) => report(step, progress),
          },
          part.restic_id,
          mode,
        ),
    );
  await run(false);
  // restic skips a file's remaining attributes once one has failed, so a second pass sets those that it can.
  if (lacksAttributes && mode !== "rehearse") await run(true);
}

/** Stops the space, and gives it volumes that already have their files. */
async function switchVolumes(deps: HostDeps, task: Task, names: Readonly<Record<string, string>>): Promise<void> {
  await stopForSwitch(deps, task, names);
  await deps.replacements.rebind(task.space, names, task.signal);
}

async function stopForSwitch(
  { node, ledger, clock }: HostDeps,
  { space, signal }: Task,
  to: Readonly<Record<string, string>>,
): Promise<void> {
  const spaceId = space.space_id;
  const from = Object.fromEntries(
    Object.entries(ledger.get(spaceId)?.bindings ?? {}).filter(([binding]) => binding in to),
  );
  await updateSpace(node, spaceId, (current) => {
    signal.throwIfAborted();
    return freeze(current, { from, to });
  });
  if (pendingSeedOf(space) !== undefined) return;
  const hasStopped = () => stoppedSinceMs(findSpace(node, spaceId) ?? space) !== undefined;
  if (!await waitUntil(node, [spaceId], hasStopped, { clock, signal, timeoutMs: STOP_TIMEOUT_MS })) {
    throw new Error("The space did not stop");
  }
}
