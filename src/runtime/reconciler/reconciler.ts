import { type Clock, type Logger, WorkQueue } from "../../base/mod.ts";
import { DriverError, type DriverInstance, type PullProgress } from "../drivers/mod.ts";
import type { Node, RecordChange } from "../../cluster/node/mod.ts";
import { egressOf, isSeeding, type Space } from "../../model/spaces/mod.ts";
import type { Adoption } from "./adoption.ts";
import type { Claims } from "./claims/claims.ts";
import { identityFor, syncGateway } from "./egress.ts";
import type { ActionContext, Executor } from "./executor.ts";
import type { Observer } from "./observer.ts";
import { planStep, rankInstances, type Step } from "./plan.ts";
import type { StatusWriter } from "./status_writer.ts";
import type { VolumeLedger } from "../volumes/mod.ts";
import { InvalidJobError } from "./rendering.ts";
import type { Workloads } from "./workloads.ts";
import type { ServiceSupervisor } from "./services.ts";

/** Interval between full resyncs, which catch missed driver events. */
const RESYNC_INTERVAL_MS = 60_000;
/** Delay of the resync after a template, variable or user changed, which batches bursts of changes. */
const RESYNC_DELAY_MS = 500;
/** Interval between checks of a pending instance, whose reason can change without a driver event. */
const PENDING_POLL_MS = 5_000;
/** Spaces reconciled concurrently. Those waiting for an image do not count, because a pull can take an hour. */
const CONCURRENCY = 16;
/** Converging takes at most ten steps. Many more indicate a bug, or something that undoes each step. */
const STEPS_MAX = 40;
/** How long a failing start is retried. */
const START_TIMEOUT_MS = 5 * 60_000;
const RETRY_MS_MIN = 1_000, RETRY_MS_MAX = 60_000;
/** How long shutdown waits for active steps. Any step may be interrupted. */
const CLOSE_TIMEOUT_MS = 2_000;

/** Record kinds that affect the rendered job or the run policy of spaces. */
const INPUT_KINDS = ["template", "template_variable", "local_variable", "user"];
const ALL_SPACES = "all";

/** Dependencies of {@link Reconciler}. */
export interface ReconcilerDeps {
  readonly node: Node;
  readonly observer: Observer;
  readonly executor: Executor;
  readonly status: StatusWriter;
  readonly supervisor: ServiceSupervisor;
  readonly adoption: Adoption;
  readonly workloads: Workloads;
  readonly ledger: VolumeLedger;
  readonly claims: Claims;
  /** Gives a space that has just moved here its volumes, before anything is planned for it. */
  readonly copies: { bindArrived(space: Space, instances: readonly DriverInstance[]): Promise<void> };
  readonly clock: Clock;
  readonly log: Logger;
}

/** A notable outcome of reconciliation. */
export type ReconcilerEvent =
  | { readonly kind: "started"; readonly spaceId: string; readonly driver: string; readonly durationMs: number }
  | { readonly kind: "driver_error"; readonly driver: string; readonly error: DriverError };

/** The step in progress for one space. */
interface ActiveStep {
  /** The request and the egress policy that the step serves. */
  readonly goal: string;
  readonly abort: AbortController;
  progress?: PullProgress;
}

/** Consecutive failed steps of one request. */
interface Failures {
  readonly requestId: string;
  readonly sinceMs: number;
  readonly count: number;
  readonly firstError: string | undefined;
}

/**
 * The control loop: observes, plans and executes until a space has converged, and retries failures with backoff. A space
 * is enqueued when its record or instance changes, and by the periodic resync. All state in memory may be lost.
 */
export class Reconciler {
  readonly #deps: ReconcilerDeps;
  readonly #queue: WorkQueue;
  readonly #resyncs: WorkQueue;
  readonly #active = new Map<string, ActiveStep>();
  readonly #failures = new Map<string, Failures>();
  readonly #listeners = new Set<(event: ReconcilerEvent) => void>();
  #isResyncDue = false;
  #isClosed = false;
  #unsubscribe = () => {};

  constructor(deps: ReconcilerDeps) {
    this.#deps = deps;
    const { clock, log } = deps;
    const onError = (error: unknown, space: string) =>
      log.warn("Space reconciliation failed", { space, error: String(error) });
    this.#queue = new WorkQueue({
      clock,
      onError,
      concurrency: CONCURRENCY,
      work: (spaceId, releaseSlot) => this.#reconcile(spaceId, releaseSlot),
    });
    this.#resyncs = new WorkQueue({ clock, onError, concurrency: 1, work: () => this.#resync() });
  }

  /** Subscribes to record changes. The first resync follows when a driver becomes available. */
  start(): void {
    this.#unsubscribe = this.#deps.node.onChange((change) => this.#onRecordChange(change));
    this.#resyncs.addAfter(ALL_SPACES, RESYNC_INTERVAL_MS);
  }

  /** Stops reconciling. Workloads keep running. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#unsubscribe();
    for (const { abort } of this.#active.values()) abort.abort();
    await Promise.all([this.#queue.close(CLOSE_TIMEOUT_MS), this.#resyncs.close(CLOSE_TIMEOUT_MS)]);
  }

  /** Registers a listener for the lifetime of the reconciler. Listeners must not throw. */
  subscribe(listener: (event: ReconcilerEvent) => void): void {
    this.#listeners.add(listener);
  }

  /** Returns undefined unless the space is waiting for its image. */
  pullProgress(spaceId: string): PullProgress | undefined {
    return this.#active.get(spaceId)?.progress;
  }

  /** Queues a space, and cancels a step that serves a superseded request or egress policy. */
  enqueue(spaceId: string): void {
    const step = this.#active.get(spaceId);
    if (step !== undefined && step.goal !== this.#goalOf(spaceId)) step.abort.abort();
    this.#queue.add(spaceId);
  }

  /** Checks all spaces, with one request per driver. */
  resync(): void {
    this.#resyncs.add(ALL_SPACES);
  }

  #onRecordChange({ kind, id }: RecordChange): void {
    const { node, observer, ledger, workloads } = this.#deps;
    if (kind === "space" && (observer.hostedSpace(id) ?? ledger.get(id)) !== undefined) this.enqueue(id);
    if (["space", "kept_volume"].includes(kind) && this.#deps.claims.schedulerOf(id)) this.enqueue(id);
    if (!INPUT_KINDS.includes(kind)) return;
    if (kind.endsWith("_variable")) workloads.jobHashes.invalidate();
    if (this.#isResyncDue || node.count("kept_volume") === 0) return;
    this.#isResyncDue = true;
    this.#resyncs.addAfter(ALL_SPACES, RESYNC_DELAY_MS);
  }

  async #resync(): Promise<void> {
    const { node, observer, status, workloads, adoption } = this.#deps;
    this.#isResyncDue = false;
    this.#resyncs.addAfter(ALL_SPACES, RESYNC_INTERVAL_MS);
    await status.reportZone();
    const bySpace = Map.groupBy(await observer.instances(), ({ spaceId }) => spaceId);
    if (this.#isClosed) return;
    for (const space of observer.hostedSpaces()) {
      const instances = bySpace.get(space.space_id) ?? [];
      bySpace.delete(space.space_id);
      const snapshot = observer.snapshot(space, instances), isConverged = planStep(snapshot).kind === "converged";
      const needsPolling = instances.some(({ state, services, isRestricted }) =>
        state === "pending" || ((services || isRestricted) && state === "running")
      );
      const hasNewPolicy = snapshot.isRestricted !== (space.details?.needs_restriction ?? false);
      if (
        !isConverged || needsPolling ||
        (instances.length > 0 && (hasNewPolicy || workloads.jobHashes.hasNewInputs(space)))
      ) {
        this.enqueue(space.space_id);
      }
    }
    const known = new Set(bySpace.size > 0 ? node.ids("space") : []);
    for (const [spaceId, instances] of bySpace) {
      const isPeers = node.get("space", spaceId) !== undefined &&
        instances.every(({ driver }) => driver.capabilities.shared);
      if (known.has(spaceId) && !isPeers) this.enqueue(spaceId);
    }
    await adoption.byVolumes();
    await adoption.byZone();
    await workloads.identifyVolumes();
  }

  async #reconcile(spaceId: string, releaseSlot: () => void): Promise<void> {
    for (let count = 0; count < STEPS_MAX; count++) {
      const step: ActiveStep = { goal: this.#goalOf(spaceId), abort: new AbortController() };
      const { signal } = step.abort;
      const onProgress = (progress: PullProgress) => {
        if (step.progress === undefined) releaseSlot();
        step.progress = progress;
      };
      this.#active.set(spaceId, step);
      this.#queue.cancel(spaceId); // The step sees every change up to now.
      try {
        const outcome = await this.#step(spaceId, { signal, onProgress, releaseSlot });
        this.#failures.delete(spaceId);
        if (outcome === "done") return;
      } catch (error) {
        if (this.#isClosed) return;
        if (!signal.aborted) return await this.#handleFailure(spaceId, error);
      } finally {
        this.#active.delete(spaceId);
      }
    }
    this.#deps.log.warn("Space reconciliation did not converge", { space: spaceId });
    this.#queue.addAfter(spaceId, RETRY_MS_MAX);
  }

  async #step(spaceId: string, options: Omit<ActionContext, "space" | "snapshot">): Promise<"continue" | "done"> {
    const { observer, executor, adoption, ledger, log } = this.#deps;
    const instances = await observer.instances(spaceId);
    if (this.#isClosed || !await this.#deps.claims.fence(spaceId)) return "done";
    const space = observer.hostedSpace(spaceId);
    if (space === undefined) {
      if (await adoption.byInstances(spaceId, instances)) return "continue";
      await executor.release(spaceId, instances);
      return "done";
    }
    if (isSeeding(space)) return "done"; // A start would give the space empty volumes.
    await this.#deps.copies.bindArrived(space, instances);
    await ledger.track(space, instances);
    const snapshot = observer.snapshot(space, instances);
    const step = planStep(snapshot);
    await this.#connect(step, { space, snapshot, ...options });
    if (step.kind === "converged") {
      const isPending = instances.some(({ state }) => state === "pending");
      const delayMs = isPending ? PENDING_POLL_MS : Math.max(0, step.untilMs - snapshot.nowMs);
      if (delayMs < RESYNC_INTERVAL_MS) this.#queue.addAfter(spaceId, delayMs); // A resync catches later deadlines.
      await this.#settle(space, rankInstances(snapshot));
      return "done";
    }
    log.debug("Reconciling space", { space: spaceId, phase: space.state?.phase, step: step.kind });
    await executor.execute(step, { space, snapshot, ...options });
    const state = observer.hostedSpace(spaceId)?.state;
    if (snapshot.state?.phase === "starting" && state?.phase === "running") {
      const durationMs = Math.max(0, state.since_ms - snapshot.state.since_ms);
      this.#emit({ kind: "started", spaceId, driver: state.engine, durationMs });
    }
    return "continue";
  }

  /**
   * Brings the gateway of a running, restricted instance up to date, unless the next step stops that instance. A space is
   * only reported as started once it is connected, because its setup begins then.
   */
  async #connect(step: Step, { space, snapshot, signal, onProgress }: ActionContext): Promise<void> {
    const instance = snapshot.instances.find(({ state, isRestricted }) => isRestricted && state === "running");
    const isStarting = step.kind === "report" && step.phase === "running" && snapshot.state?.phase !== "running";
    if (instance === undefined || !(isStarting || step.kind === "converged" || step.kind === "create")) return;
    try {
      await syncGateway(this.#deps, { space, instance }, { signal, onProgress });
    } catch (error) {
      if (step.kind !== "create" || signal.aborted) throw error; // An update replaces the instance that is offline.
    }
  }

  /** Does the bookkeeping for a converged space. */
  async #settle(space: Space, [primary, ...others]: readonly DriverInstance[]): Promise<void> {
    if (primary === undefined) return;
    await this.#deps.status.reportDetails(space, primary);
    await this.#deps.supervisor.restartStopped(primary, identityFor(this.#deps.node, space, primary));
    if (others.length === 0) await this.#deps.ledger.retainOnly(primary);
  }

  async #handleFailure(spaceId: string, error: unknown): Promise<void> {
    const { clock, log, observer, status } = this.#deps;
    const space = observer.hostedSpace(spaceId);
    const requestId = this.#requestOf(spaceId);
    const known = this.#failures.get(spaceId);
    const previous = known?.requestId === requestId ? known : undefined;
    const { sinceMs, count } = previous ?? { sinceMs: clock.monotonicMs(), count: 0 };
    const message = error instanceof Error ? error.message : String(error);
    // A retry can fail only because of what the first attempt left behind. An outage of the runtime explains nothing.
    const isOutage = error instanceof DriverError && error.kind === "unavailable";
    const firstError = previous?.firstError ?? (isOutage ? undefined : message);
    const reason = (firstError ?? message) === message ? message : `${firstError} (a retry failed too: ${message})`;
    this.#failures.set(spaceId, { requestId, sinceMs, count: count + 1, firstError });
    log[count === 0 ? "warn" : "debug"]("Space reconciliation step failed", { space: spaceId, error: message });
    if (error instanceof DriverError) {
      this.#emit({ kind: "driver_error", driver: (space && observer.driverOf(space)) ?? "unknown", error });
    }
    const isPermanent = error instanceof InvalidJobError || (error instanceof DriverError && error.kind === "rejected");
    // Failing the start would stop a workload that an unreachable scheduler may be running.
    const isSchedulerDown = isOutage && this.#deps.claims.schedulerOf(spaceId) !== undefined;
    const isFinal = isPermanent || (!isSchedulerDown && clock.monotonicMs() - sinceMs >= START_TIMEOUT_MS);
    try {
      // A first transient failure is not shown, because the retry usually succeeds.
      const rollsBack = space !== undefined && (isFinal || count > 0) &&
        await status.reportFailure(space, reason, { isFinal });
      if (rollsBack) this.#failures.delete(spaceId);
    } finally {
      if (this.#requestOf(spaceId) === requestId) this.#queue.cancel(spaceId); // Our own write must not skip the backoff.
      this.#queue.addAfter(spaceId, Math.min(RETRY_MS_MAX, RETRY_MS_MIN * 2 ** count));
    }
  }

  #goalOf(spaceId: string): string {
    const space = this.#deps.observer.hostedSpace(spaceId);
    return JSON.stringify([space?.wanted.request ?? "", space && egressOf(this.#deps.node, space)]);
  }

  #requestOf(spaceId: string): string {
    return this.#deps.observer.hostedSpace(spaceId)?.wanted.request ?? "";
  }

  #emit(event: ReconcilerEvent): void {
    for (const listener of this.#listeners) listener(event);
  }
}
