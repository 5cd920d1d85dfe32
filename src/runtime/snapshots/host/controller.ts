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
  isSnapshotRequested,
  pendingSeedOf,
  RESTORE_CANCELLED,
  restorePhaseOf,
  type RestoreState,
  type Space,
} from "../../../model/spaces/mod.ts";
import { updateSpace } from "../../volumes/mod.ts";
import { coverageOf } from "../coverage.ts";
import { type SnapshotProgress, UPLOAD_DISCARDED } from "../protocol.ts";
import { storageServers } from "../repository.ts";
import { restore } from "./restore.ts";
import { begin, finish, isUnfinished } from "./restore_transitions.ts";
import { assertRestoreFits } from "./capacity.ts";
import { dueTrigger, type Trigger } from "./schedule.ts";
import { takeSnapshot } from "./take_snapshot.ts";
import type { HostDeps, Task } from "./task.ts";
import { endCancelled, isPendingRestoreCancelled, isSnapshotCancelled, isTaskCancelled } from "./cancellation.ts";

const RESYNC_INTERVAL_MS = 30_000;
/** Lets the drivers and peers of a starting server become available. */
const START_DELAY_MS = 5_000;
const ENGINE_WAIT_MS = 2 * 60_000;
const PREPARE_RETRY_MS = 3_600_000;
const CLOSE_TIMEOUT_MS = 2_000;
/**
 * The number of concurrent short tasks that users have requested. Scheduled snapshots have their own queue, of one at a
 * time.
 */
const FOREGROUND_CONCURRENCY = 2;
/** A task that has run for this long gives up its place in the queue, so that it holds up no other space. */
const LONG_TASK_MS = 3_000;
/** Long tasks keep their places while this many tasks are running, because each has a worker with its own memory. */
const TASKS_MAX = 8;
const INTERRUPTED = "The space's host failed or restarted during the restore";

/** Dependencies of {@link SnapshotController}. */
export interface SnapshotControllerDeps extends HostDeps {
  readonly config: Pick<SnapshotConfig, "intervalMs">;
  readonly audit: Pick<AuditService, "record">;
}

interface ActiveTask {
  readonly trigger: Trigger;
  /** The space as it was when the task began. */
  readonly space: Space;
  /** The controllers of a task's `lifetime` and `signal`. */
  readonly abort: AbortController;
  readonly cancel: AbortController;
  progress?: SnapshotProgress;
}

/**
 * The control loop of a host's snapshots and restores. It runs one task per space at a time, and derives what is due
 * from the spaces' records alone, so that it continues correctly after a restart.
 */
export class SnapshotController {
  readonly #deps: SnapshotControllerDeps;
  readonly #foreground: WorkQueue;
  readonly #background: WorkQueue;
  /** Ends cancelled requests without waiting for the tasks of other spaces. */
  readonly #cancellations: WorkQueue;
  readonly #active = new Map<string, ActiveTask>();
  /** Forks that wait for the snapshot of their source. */
  readonly #waiting = new Set<string>();
  /** Serializes recoveries, because two spaces of one owner would otherwise both fill that owner's volume. */
  readonly #recoveries = new Mutex();
  #startedMs = 0;
  #preparedMs = -Infinity;
  #cancelResync: CancelTimer = () => {};
  #unsubscribe: (() => void) | undefined;

  constructor(deps: SnapshotControllerDeps) {
    const { clock, log } = this.#deps = deps;
    const onError = (error: unknown, space: string) =>
      log.warn("Cannot record the outcome of a snapshot or restore", { space, error: String(error) });
    const options = { clock, onError, work: (id: string, releaseSlot: () => void) => this.#work(id, releaseSlot) };
    this.#foreground = new WorkQueue({ ...options, concurrency: FOREGROUND_CONCURRENCY });
    this.#background = new WorkQueue({ ...options, concurrency: 1 });
    this.#cancellations = new WorkQueue({ ...options, concurrency: 1, work: (id) => this.#endCancelled(id) });
  }

  start(): void {
    const { node, clock } = this.#deps;
    this.#startedMs = clock.monotonicMs();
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
    const queues = [this.#foreground, this.#background, this.#cancellations];
    await Promise.all(queues.map((queue) => queue.close(CLOSE_TIMEOUT_MS)));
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
    const space = this.#hosted(spaceId), active = this.#active.get(spaceId);
    if (space === undefined) return active?.abort.abort();
    if (this.#awaitsSource(space)) this.#waiting.add(spaceId);
    if (endCancelled(space, active?.trigger)) this.#cancellations.add(spaceId);
    if (active !== undefined) {
      if (isTaskCancelled(active.trigger, active.space, space)) {
        active.cancel.abort(new StreamError(UPLOAD_DISCARDED, "A user has cancelled the operation"));
      }
      return;
    }
    const due = this.#dueTask(space);
    if (due !== undefined) (due === "restore" || due === "request" ? this.#foreground : this.#background).add(spaceId);
  }

  #dueTask(space: Space): Trigger | undefined {
    const { node, config: { intervalMs } } = this.#deps;
    if (this.#awaitsEngine(space)) return undefined;
    if (isUnfinished(space.restore_state)) return "restore";
    if (isSnapshotCancelled(space) || isPendingRestoreCancelled(space)) return undefined;
    if (restorePhaseOf(space) === "pending") {
      if (this.#awaitsSource(space) || isInProgress(space.move_state)) return undefined;
      return isSnapshotRequested(space) ? "request" : "restore"; // The snapshot is meant to have the earlier files.
    }
    return dueTrigger(space, coverageOf(this.#deps, space), { nowMs: node.agreedWallMs(), intervalMs });
  }

  /** After a reboot, the engine can start later than this server. Every task needs it, and so does every cleanup. */
  #awaitsEngine({ space_id }: Space): boolean {
    const { ledger, drivers, clock } = this.#deps, engine = ledger.get(space_id)?.engine;
    return engine !== undefined && !drivers.available.some(({ name }) => name === engine) &&
      clock.monotonicMs() - this.#startedMs < ENGINE_WAIT_MS;
  }

  #awaitsSource(space: Space): boolean {
    const { node } = this.#deps, { seed, restore } = space;
    if (!seed || restore?.action.kind !== "fork" || restorePhaseOf(space) !== "pending") return false;
    const source = findSpace(node, seed.source_id);
    if (source === undefined) return !node.isKnown("space", seed.source_id);
    return (source.snapshot_state?.handled?.request ?? 0) < restore.action.request &&
      hostStateOf(node, source) === "reachable";
  }

  async #work(spaceId: string, releaseSlot: () => void): Promise<void> {
    const space = this.#hosted(spaceId), due = space && this.#dueTask(space);
    if (!space || !due || this.#active.has(spaceId)) return;
    const active: ActiveTask = { trigger: due, space, abort: new AbortController(), cancel: new AbortController() };
    const lifetime = active.abort.signal, signal = AbortSignal.any([lifetime, active.cancel.signal]);
    const task: Task = {
      space,
      lifetime,
      signal,
      report: (step, progress) => active.progress = { step, done_bytes: 0, total_bytes: 0, ...progress },
    };
    task.report("preparing");
    this.#active.set(spaceId, active);
    const releaseLater = (): CancelTimer =>
      this.#deps.clock.after(LONG_TASK_MS, () => {
        if (this.#active.size < TASKS_MAX) releaseSlot();
        else cancelRelease = releaseLater();
      });
    let cancelRelease = releaseLater();
    try {
      await (due === "restore" ? this.#restore(task) : takeSnapshot(this.#deps, task, due));
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      cancelRelease();
      this.#active.delete(spaceId);
    }
    this.#enqueue(spaceId);
  }

  async #endCancelled(spaceId: string): Promise<void> {
    const space = this.#hosted(spaceId);
    if (space === undefined || this.#awaitsEngine(space)) return;
    // The snapshot may have been running when this server crashed.
    if (isSnapshotCancelled(space) && !this.#active.has(spaceId) && !isUnfinished(space.restore_state)) {
      await this.#deps.replacements.cleanUpAfterCrash(space);
    }
    await updateSpace(
      this.#deps.node,
      spaceId,
      (current) =>
        this.#hosted(spaceId) &&
        endCancelled(current, this.#active.get(spaceId)?.trigger, this.#deps.node.agreedWallMs()),
    );
  }

  async #restore(task: Task): Promise<void> {
    const { node, replacements } = this.#deps;
    const { space, signal } = task, { restore: request, restore_state: last } = space, seed = pendingSeedOf(space);
    if (isUnfinished(last)) {
      await replacements.cleanUpAfterCrash(space);
      const isCancelled = space.restore_cancelled === last!.id;
      // An interrupted fork or recovery starts over, because the new space has no files to lose. Any other restore
      // fails, because the user may have worked in the space since the interruption.
      if (!request || seed === undefined || hasSwitched(space) || isCancelled) {
        const reason = isCancelled && !last!.is_overwriting ? RESTORE_CANCELLED : INTERRUPTED;
        return await this.#finish(task, { phase: "failed", reason });
      }
    }
    const { id, action } = request!;
    const run = async (): Promise<string[]> => {
      using _lock = seed?.is_recovery ? await this.#recoveries.lock(signal) : undefined;
      await assertRestoreFits(this.#deps, task, action);
      return await restore(this.#deps, task, action);
    };
    await updateSpace(node, space.space_id, (current) => begin(current, id));
    const outcome = await run().then(
      (notes) => ({ phase: "done", reason: notes.join(". ") }) as const,
      (error) => {
        const reason = signal.aborted ? RESTORE_CANCELLED : printable(StreamError.from(error).message);
        return { phase: "failed", reason } as const;
      },
    );
    await this.#finish(task, outcome);
  }

  async #finish(
    { space: { space_id: id, name }, lifetime }: Task,
    outcome: Pick<RestoreState, "phase" | "reason">,
  ): Promise<void> {
    const { node, audit, log } = this.#deps;
    lifetime.throwIfAborted();
    await this.#deps.replacements.apply(id); // A crash may have interrupted it after the commit point.
    await updateSpace(node, id, (space) => finish(space, outcome, node.agreedWallMs()));
    const isDone = findSpace(node, id)?.restore_state?.phase === "done";
    if (!isDone && outcome.reason === RESTORE_CANCELLED) return; // The user's request has been audited.
    const [event, details] = isDone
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
