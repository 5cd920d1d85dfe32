/** The host's side of a local fork: one that is on its source's host, and copies the volumes instead of a snapshot. */

import { OPERATOR } from "../../../model/accounts/mod.ts";
import {
  awaitsHandover,
  findSpace,
  hostStateOf,
  isSnapshotRequested,
  nextSnapshotRequest,
  waitUntil,
} from "../../../model/spaces/mod.ts";
import { LocalCopyError, updateSpace } from "../../volumes/mod.ts";
import { coverageOf } from "../coverage.ts";
import { assertRestoreFits } from "./capacity.ts";
import type { HostDeps, Task } from "./task.ts";
import { runtimeOf } from "./volumes.ts";

/** The interval at which a fork that waits for its source's snapshot checks that the source's host is still reachable. */
const HOST_CHECK_INTERVAL_MS = 30_000;
/** Matches the errors of a disk that filled up during the copy, which a snapshot would run into as well. */
const DISK_FULL = /No space left on device|Disk quota exceeded/i;

/** The two ways in which a fork can receive its files. Both pass the fork's commit point. */
export interface ForkSteps {
  /** Gives the fork these new volumes, by binding. */
  switchTo(names: Readonly<Record<string, string>>): Promise<void>;
  /** Restores the snapshot that the source has taken for a request, and returns notes for the user. */
  restoreSnapshot(request: number): Promise<string[]>;
}

/** The note on a fork whose source has nothing to copy. */
export const NOTHING_COPIED = "Nothing was copied, because the source has no volumes of its own";

/**
 * Copies the volumes of a fork's source, and returns what the user should know about the result. That also works if the
 * source has been deleted since. If the volumes cannot be copied, for example because the image has no GNU `cp` or the
 * source has moved away, the fork gets its files from a new snapshot of the source instead.
 */
export async function forkLocally(deps: HostDeps, task: Task, steps: ForkSteps): Promise<string[]> {
  const { space, signal, report } = task, sourceId = space.seed!.source_id;
  const notes: string[] = [];
  let isCopied = false;
  assertSameOwner(deps, task);
  try {
    await adoptSourceEngine(deps, task);
    const { driver, workload } = await runtimeOf(deps, space);
    await deps.localCopies.copy({
      sourceId,
      driver,
      workload: workload(),
      signal,
      verify: () => assertSameOwner(deps, task),
      onProgress({ step, doneBytes, totalBytes }) {
        if (step === "copying") report("restoring", { done_bytes: doneBytes, total_bytes: totalBytes });
      },
    }, async (names) => {
      isCopied = true;
      if (Object.keys(names).length === 0) notes.push(NOTHING_COPIED);
      else await steps.switchTo(names);
    });
    return notes;
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    const isFull = (error instanceof LocalCopyError && error.kind === "no_room") || DISK_FULL.test(cause);
    if (isCopied || isFull || signal.aborted) throw error;
    assertSameOwner(deps, task);
    const request = await snapshotSource(deps, task, cause);
    await assertRestoreFits(deps, task, { kind: "fork", request });
    return await steps.restoreSnapshot(request);
  }
}

/** Throws if the source was transferred after the request, because its volumes may now have another user's files. */
function assertSameOwner({ node, ledger }: HostDeps, { space: { seed, user_id } }: Task): void {
  const source = findSpace(node, seed!.source_id), ownerId = (source ?? ledger.get(seed!.source_id)?.space)?.user_id;
  if ((ownerId ?? user_id) !== user_id || (source && awaitsHandover(source))) {
    throw new Error("The source was transferred to another user");
  }
}

/** Puts the fork into its source's engine, unless the template now demands another. A host can have two engines. */
async function adoptSourceEngine({ ledger, resources, drivers }: HostDeps, { space }: Task): Promise<void> {
  const template = resources.templates.get(OPERATOR, space.template_id);
  if (template === undefined) return;
  const driver = drivers.forPlatform(template.platform, ledger.get(space.seed!.source_id)?.engine);
  await ledger.adopt(space, driver.name, []);
}

/**
 * Requests a snapshot of the source, and returns the request once it is answered, or once it can no longer be.
 *
 * @param cause why the volumes cannot be copied
 */
async function snapshotSource(deps: HostDeps, { space, signal, report }: Task, cause: string): Promise<number> {
  const { node, clock, log } = deps, sourceId = space.seed!.source_id, source = findSpace(node, sourceId);
  const obstacle = source ? coverageOf(deps, source).disabled : "The source was deleted";
  if (obstacle !== undefined) throw new Error(`${cause}. A snapshot cannot be used instead: ${obstacle}`);
  log.info("Forking through a snapshot", { space: space.space_id, cause });
  report("saving");
  let request = 0;
  await updateSpace(node, sourceId, (current) => {
    request = nextSnapshotRequest(current, node.agreedWallMs());
    return { snapshot_request: request };
  });
  const hasEnded = (): boolean => {
    const current = findSpace(node, sourceId);
    return !current || !isSnapshotRequested({ ...current, snapshot_request: request }) ||
      hostStateOf(node, current) !== "reachable";
  };
  while (!hasEnded()) await waitUntil(node, [sourceId], hasEnded, { clock, signal, timeoutMs: HOST_CHECK_INTERVAL_MS });
  return request;
}
