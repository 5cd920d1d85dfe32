/** The host's side of a snapshot. */

import { printable } from "../../../base/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import { findSpace, type SnapshotState, volumeLossOf } from "../../../model/spaces/mod.ts";
import { updateSpace } from "../../volumes/mod.ts";
import type { SnapshotWorker } from "../backend.ts";
import { coverageOf, NO_VOLUMES } from "../coverage.ts";
import { excludedPaths } from "./exclusions.ts";
import { rankServers, stoppedSinceMs, type Trigger } from "./schedule.ts";
import type { HostDeps, Task } from "./task.ts";
import { runtimeOf, type VolumeGroup, volumeGroups, workerMounts } from "./volumes.ts";

const SNAPSHOT_ID_BYTES = 4;
/** A snapshot server opens an idle repository within this time, so a longer delay is shown as a wait. */
const WAIT_NOTICE_MS = 3_000;

/** The result of {@link takeSnapshot}. Without an error, all of the space's volumes were admitted. */
export interface SnapshotOutcome {
  readonly id: string;
  readonly error: string;
  readonly isComplete: boolean;
  /** Absent if the volumes could not be listed. */
  readonly subjects?: string[];
}

interface Run extends Task {
  readonly id: string;
  readonly trigger: Trigger;
}

/** Takes a snapshot and records the outcome on the space. Throws only if it is aborted or cannot record that. */
export async function takeSnapshot(deps: HostDeps, task: Task, trigger: Trigger): Promise<SnapshotOutcome> {
  const { node, entropy, log } = deps, { space } = task;
  const outcome = await saveVolumes(deps, { ...task, trigger, id: entropy(SNAPSHOT_ID_BYTES).toHex() });
  (outcome.error ? task.signal : task.lifetime).throwIfAborted(); // A snapshot that was admitted cannot be cancelled.
  const { id, error, subjects } = outcome, isSettled = error === "" || subjects?.length === 0;
  if (!isSettled) log.warn("Cannot take a snapshot", { space: space.space_id, error });
  await updateSpace(node, space.space_id, ({ snapshot_state: last }) => ({
    snapshot_state: {
      ...last,
      at_ms: node.agreedWallMs(),
      error: isSettled ? "" : error,
      first_error: isSettled ? "" : (last?.error && last.first_error) || error,
      failures: isSettled ? 0 : (last?.failures ?? 0) + 1,
      saved_stop_ms: isSettled ? stoppedSinceMs(space) ?? 0 : 0,
      ...subjects && { subjects },
      ...trigger === "request" &&
        { handled: { request: space.snapshot_request!, snapshot_id: error ? "" : id, error } },
    } satisfies SnapshotState,
  }));
  return outcome;
}

async function saveVolumes(deps: HostDeps, run: Run): Promise<SnapshotOutcome> {
  const { id, space, signal } = run, errors: unknown[] = [];
  let subjects: string[] | undefined, isComplete = true;
  try {
    const { disabled, servers } = coverageOf(deps, space);
    if (disabled !== undefined) throw new Error(disabled);
    if (!servers.some(({ isReachable }) => isReachable)) {
      throw new Error(`No snapshot server is reachable: ${servers.map(({ hostname }) => hostname).join(", ")}`);
    }
    await deps.copies.bindArrived(space);
    await deps.replacements.apply(space.space_id);
    const runtime = await runtimeOf(deps, space), { driver } = runtime;
    await deps.losses.check(driver);
    const groups = await volumeGroups(deps, space, runtime);
    subjects = groups.map(({ subjects: [current] }) => current);
    // A lost volume is no longer listed, but its subject must stay in the space's history so that its files can be
    // restored.
    if (volumeLossOf(findSpace(deps.node, space.space_id) ?? space)) {
      subjects = [...new Set([...subjects, ...space.snapshot_state?.subjects ?? []])];
    }
    if (groups.length === 0) throw new Error(NO_VOLUMES);
    const volumes = workerMounts(groups.flatMap((group) => group.volumes));
    await using worker = await deps.workers.start(driver, {
      purpose: "snapshot",
      access: "read",
      workload: runtime.workload(),
      volumes,
      signal,
    });
    // One volume that exceeds its limit must not leave the others unsaved.
    for (const group of groups) {
      signal.throwIfAborted();
      await saveGroup(deps, run, { worker, group }).then(
        (saved) => isComplete &&= saved.isComplete,
        (error) => errors.push(error),
      );
    }
  } catch (error) {
    errors.push(error);
  }
  return { id, subjects, isComplete, error: errors.length === 0 ? "" : printable(StreamError.from(errors[0]).message) };
}

async function saveGroup(
  deps: HostDeps,
  { id, trigger, space, signal, lifetime, report }: Run,
  { worker, group }: { worker: SnapshotWorker; group: VolumeGroup },
): Promise<{ isComplete: boolean }> {
  const { client, histories, clock } = deps, { subjects, name } = group;
  const [server] = rankServers(space, coverageOf(deps, space).servers, histories.repositories(space, subjects));
  if (server === undefined) throw new Error("The snapshot server has become unreachable");
  const request = { op: "upload", subjects, name, userId: space.user_id } as const;
  const cancelNotice = clock.after(WAIT_NOTICE_MS, () => report("preparing", { is_waiting: true }));
  return await client.withChannel(server.id, { request, signal }, async ({ repositoryId, parentId, ...channel }) => {
    cancelNotice();
    report("saving");
    const excluded = (await Array.fromAsync(group.volumes, (volume) => excludedPaths(deps, space, volume))).flat();
    const startedMs = clock.monotonicMs(), idleBefore = idleSinceMs(deps, group);
    const { uploadId, isComplete, ...totals } = await worker.backUp({
      ...channel,
      paths: group.volumes.map(({ path }) => path),
      excluded,
      onProgress: (progress) => report("saving", progress),
    }, parentId);
    const entry = {
      ...totals,
      id,
      trigger,
      taken_by: space.name,
      is_complete: isComplete,
      is_stopped: idleBefore !== Infinity && idleBefore === idleSinceMs(deps, group),
      volumes: group.volumes.map(({ binding, path, directory }) => ({ binding, path, directory })),
      ...excluded.length > 0 && { excluded },
    };
    signal.throwIfAborted();
    report("verifying");
    const ageMs = clock.monotonicMs() - startedMs;
    await client.admit(server.id, { op: "admit", repositoryId, uploadId, entry, name, ageMs }, { signal, lifetime });
    return { isComplete };
  }).finally(cancelNotice);
}

/** Returns when the last of the spaces that use a group's volumes stopped, or Infinity if one is running. */
function idleSinceMs({ node, ledger, drivers }: HostDeps, { volumes }: VolumeGroup): number {
  const entries = [...ledger.list(), ...drivers.available.flatMap(({ name }) => ledger.peerEntries(name))];
  const spaces = entries.filter(({ bindings }) => volumes.some(({ binding, name }) => bindings[binding] === name))
    .flatMap(({ space_id }) => findSpace(node, space_id) ?? []);
  return Math.max(...spaces.map((space) => stoppedSinceMs(space) ?? Infinity));
}
