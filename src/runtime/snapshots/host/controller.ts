/** Takes the snapshots and executes the restores of the spaces that this server hosts. */

import { type CancelTimer, Mutex, printable, WorkQueue } from "../../../base/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import type { SnapshotConfig } from "../../../config/mod.ts";
import type { AuditService } from "../../../model/accounts/mod.ts";
import {
  findSpace,
  hasSwitched,
  hostStateOf,
  isInProgress,
  pendingSeedOf,
  restorePhaseOf,
  type RestoreState,
  type Space,
} from "../../../model/spaces/mod.ts";
import { updateSpace } from "../../volumes/mod.ts";
import { coverageOf } from "../coverage.ts";
import type { SnapshotProgress } from "../protocol.ts";
import { storageServers } from "../repository.ts";
import { restore } from "./restore.ts";
import { begin, finish } from "./restore_transitions.ts";
import { assertRestoreFits } from "./capacity.ts";
import { dueTrigger, type Trigger } from "./schedule.ts";
import { takeSnapshot } from "./take_snapshot.ts";
import type { HostDeps, Task } from "./task.ts";

const RESYNC_INTERVAL_MS = 30_000;
/** Lets the drivers and peers of a starting server become available. */
const START_DELAY_MS = 5_000;
const PREPARE_RETRY_MS = 3_600_000;
const CLOSE_TIMEOUT_MS = 2_000;
/** Concurrent tasks that a user waits for. Automatic snapshots run beside them, one at a time. */
const FOREGROUND_CONCURRENCY = 2;

/** Dependencies of {@link SnapshotController}. */
export interface SnapshotControllerDeps extends HostDeps {
  readonly config: Pick<SnapshotConfig, "intervalMs">;
  readonly audit: Pick<AuditService, "record">;
}

interface ActiveTask {
  readonly abort: AbortController;
  progress?: SnapshotProgress;
}

/** A control loop that runs one task per space at a time. All state in memory may be lost. */
export class SnapshotController {
  readonly #deps: SnapshotControllerDeps;
  readonly #foreground: WorkQueue;
  readonly #background: WorkQueue;
  readonly #active = new Map<string, ActiveTask>();
  /** Forks that wait for the snapshot of their source. */
  readonly #waiting = new Set<string>();
  /** Two recovered spaces must not both fill their owner's volume. */
  readonly #recoveries = new Mutex();
  #preparedMs = -Infinity;
  #cancelResync: CancelTimer = () => {};
  #unsubscribe: (() => void) | undefined;

  constructor(deps: SnapshotControllerDeps) {
    const { clock, log } = this.#deps = deps;
    const onError = (error: unknown, space: string) =>
      log.warn("Cannot record the outcome of a snapshot or restore", { space, error: String(error) });
    const options = { clock, onError, work: (spaceId: string) => this.#work(spaceId) };
    this.#foreground = new WorkQueue({ ...options, concurrency: FOREGROUND_CONCURRENCY });
    this.#background = new WorkQueue({ ...options, concurrency: 1 });
  }

  start(): void {
    const { node, clock } = this.#deps;
    this.#cancelResync = clock.after(START_DELAY_MS, () => {
      this.#unsubscribe = node.onChange(({ kind, id }) => {
        if (kind === "space") { for (const spaceId of [id, ...this.#waiting]) this.#enqueue(spaceId); }
      });
      this.#resync();
    });
  }

  async close(): Promise<void> {
    this.#unsubscribe?.();
    this.#cancelResync();
    for (const { abort } of this.#active.values()) abort.abort();
    await Promise.all([this.#foreground.close(CLOSE_TIMEOUT_MS), this.#background.close(CLOSE_TIMEOUT_MS)]);
  }

  /** Returns the progress of a space's task, if it has one. */
  progress(spaceId: string): SnapshotProgress | undefined {
    return this.#active.get(spaceId)?.progress;
  }

  #resync(): void {
    const { node, nodeId, clock, drivers, workers, log } = this.#deps;
    this.#cancelResync = clock.after(RESYNC_INTERVAL_MS, () => this.#resync());
    for (const { id, fields } of node.list("space")) if (fields.node_id === nodeId) this.#enqueue(id);
    const isEnabled = drivers.available.length > 0 && storageServers(node).length > 0;
    if (!isEnabled || clock.monotonicMs() - this.#preparedMs < PREPARE_RETRY_MS) return;
    this.#preparedMs = clock.monotonicMs();
    workers.prepare().catch((error) => log.error("Cannot prepare for snapshots", { error: String(error) }));
  }

  #enqueue(spaceId: string): void {
    this.#waiting.delete(spaceId);
    const space = this.#hosted(spaceId);
    if (space === undefined) return this.#active.get(spaceId)?.abort.abort();
    if (this.#awaitsSource(space)) this.#waiting.add(spaceId);
    if (this.#active.has(spaceId)) return;
    const due = this.#dueTask(space);
    if (due !== undefined) (due === "restore" || due === "request" ? this.#foreground : this.#background).add(spaceId);
  }

  #dueTask(space: Space): Trigger | undefined {
    const { node, config: { intervalMs } } = this.#deps;
    if (isUnfinished(space.restore_state)) return "restore";
    if (restorePhaseOf(space) === "pending") {
      return this.#awaitsSource(space) || isInProgress(space.move_state) ? undefined : "restore";
    }
    return dueTrigger(space, coverageOf(this.#deps, space), { nowMs: node.agreedWallMs(), intervalMs });
  }

  #awaitsSource(space: Space): boolean {
    const { node } = this.#deps, { seed, restore } = space;
    if (!seed || restore?.action.kind !== "fork" || restorePhaseOf(space) !== "pending") return false;
    const source = findSpace(node, seed.source_id);
    if (source === undefined) return !node.isKnown("space", seed.source_id);
    return (source.snapshot_state?.handled?.request ?? 0) < restore.action.request &&
      hostStateOf(node, source) === "reachable";
  }

  async #work(spaceId: string): Promise<void> {
    const space = this.#hosted(spaceId), due = space && this.#dueTask(space);
    if (!space || !due || this.#active.has(spaceId)) return;
    const active: ActiveTask = { abort: new AbortController() }, { signal } = active.abort;
    const task: Task = {
      space,
      signal,
      report: (step, progress) => active.progress = { step, done_bytes: 0, total_bytes: 0, ...progress },
    };
    task.report("preparing");
    this.#active.set(spaceId, active);
    try {
      await (due === "restore" ? this.#restore(task) : takeSnapshot(this.#deps, task, due));
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.#active.delete(spaceId);
    }
    this.#enqueue(spaceId);
  }

  async #restore(task: Task): Promise<void> {
    const { space } = task, seed = pendingSeedOf(space);
    // A new space has nothing to lose, so it starts over. Any other may have been used since the interruption.
    if (!space.restore || (isUnfinished(space.restore_state) && (seed === undefined || hasSwitched(space)))) {
      return await this.#finish(task, {
        phase: "failed",
        reason: "The space's host failed or restarted during the restore",
      });
    }
    const { id, action } = space.restore;
    const run = async (): Promise<string[]> => {
      await assertRestoreFits(this.#deps, task, action);
      return await restore(this.#deps, task, action);
    };
    await updateSpace(this.#deps.node, space.space_id, (current) => begin(current, id));
    const outcome = await (seed?.is_recovery ? this.#recoveries.run(run) : run()).then(
      (notes) => ({ phase: "done", reason: notes.join(". ") }) as const,
      (error) => ({ phase: "failed", reason: printable(StreamError.from(error).message) }) as const,
    );
    await this.#finish(task, outcome);
  }

  async #finish(
    { space: { space_id: id, name }, signal }: Task,
    outcome: Pick<RestoreState, "phase" | "reason">,
  ): Promise<void> {
    const { node, audit, log } = this.#deps;
    signal.throwIfAborted();
    await this.#deps.replacements.apply(id); // A crash may have interrupted it after the commit point.
    await updateSpace(node, id, (space) => finish(space, outcome, node.agreedWallMs()));
    const [event, details] = findSpace(node, id)?.restore_state?.phase === "done"
      ? ["Space Restore Completed", `Restored the files of space ${name}`]
      : ["Space Restore Failed", `Cannot restore space ${name}: ${outcome.reason}`];
    log.info("Space restore ended", { space: id, outcome: details });
    audit.record({ actor: "", actorType: "System", event, details, properties: { id } });
  }

  #hosted(spaceId: string): Space | undefined {
    const space = findSpace(this.#deps.node, spaceId);
    return space?.node_id === this.#deps.nodeId ? space : undefined;
  }
}

function isUnfinished(state: RestoreState | undefined): boolean {
  return state?.phase === "restoring" || state?.phase === "switching";
}
