import { Mutex } from "../../base/mod.ts";
import { type DriverInstance, type PrepareOptions, STOP_GRACE_PERIOD_MS } from "../drivers/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { findSpace, RESTART_NOTICE, type Space } from "../../model/spaces/mod.ts";
import { identityFor } from "./egress.ts";
import type { Observer } from "./observer.ts";
import { type Action, isActive, rankInstances, type Snapshot } from "./plan.ts";
import type { StatusWriter } from "./status_writer.ts";
import type { VolumeLedger, VolumeLosses } from "../volumes/mod.ts";
import type { Workloads } from "./workloads.ts";

/** Dependencies of {@link Executor}. */
export interface ExecutorDeps {
  readonly node: Node;
  readonly observer: Observer;
  readonly status: StatusWriter;
  readonly workloads: Workloads;
  readonly ledger: VolumeLedger;
  readonly losses: VolumeLosses;
  /** Lets the shells and commands in a running instance exit cleanly. Never rejects. */
  readonly beforeStop: (instance: DriverInstance) => Promise<void>;
  /** Runs before a space's volumes are assigned and its instance is created, and may give it volumes with files. */
  readonly beforeCreate: (space: Space, context: CreateContext) => Promise<void>;
}

/** What {@link ExecutorDeps.beforeCreate} gets from the step that it is part of. */
export interface CreateContext extends PrepareOptions {
  /** Shows users what the start is waiting for, and lets the reconciler turn to other spaces meanwhile. */
  readonly reportWait: (reason: string) => Promise<void>;
}

/** The input that an action was planned from. */
export interface ActionContext extends PrepareOptions {
  readonly space: Space;
  readonly snapshot: Snapshot<DriverInstance>;
  /** Lets another space be reconciled while this step waits for something slow. */
  readonly releaseSlot: () => void;
}

/** Carries out the planner's actions. Failures are thrown, and the reconciler decides whether to retry. */
export class Executor {
  readonly #deps: ExecutorDeps;
  /** A schedule opens for all spaces simultaneously, and each must see the quota that the others have taken. */
  readonly #autoStarts = new Mutex();

  constructor(deps: ExecutorDeps) {
    this.#deps = deps;
  }

  async execute(action: Action<DriverInstance>, context: ActionContext): Promise<void> {
    const { observer, status } = this.#deps;
    const { space, snapshot } = context;
    const [primary] = rankInstances(snapshot);
    switch (action.kind) {
      case "report": {
        // A scheduler's volumes only have storage once the space runs.
        const hasStarted = action.phase === "running" && snapshot.state?.phase !== "running";
        if (hasStarted && primary !== undefined) await this.#deps.losses.check(primary.driver);
        await status.report(space, action, primary);
        const isLaunching = snapshot.isLaunching && action.phase === "starting" && isActive(primary);
        return observer.recordAttempt(space.space_id, { crashes: snapshot.crashes, isLaunching });
      }
      case "auto_start":
        return await this.#autoStarts.run(async () => {
          if (snapshot.canAutoStart()) await this.execute({ kind: "report", phase: "starting" }, context);
        });
      case "roll_back":
        observer.forget(space.space_id);
        return await status.report(space, { phase: "starting", updateFailed: action.reason }, primary);
      case "create":
        return await this.#create(action.replaces, context);
      case "discard":
        return await this.#discard(action.instance, context);
      case "start":
        return await this.#start(space, action.instance);
      case "stop":
        return await this.#stop(action.instance);
      case "remove":
        return await this.#remove(action.instance);
    }
  }

  /** Removes the instances of a space that was deleted or has another host. Keeps its volumes. */
  async release(spaceId: string, instances: readonly DriverInstance[]): Promise<void> {
    const { node, ledger, observer, workloads } = this.#deps;
    const space = findSpace(node, spaceId), exists = space !== undefined;
    if (!exists && !node.isKnown("space", spaceId)) return; // The record may not have been replicated here yet.
    if (exists) await ledger.trackDeparture(space);
    for (const instance of instances) {
      if (instance.driver.capabilities.shared && (exists || ledger.get(spaceId) === undefined)) continue;
      await ledger.recordImageVolumes(instance);
      await this.#stop(instance);
      await instance.driver.remove(instance);
    }
    observer.forget(spaceId);
    workloads.jobHashes.forget(spaceId);
  }

  async #create(previous: DriverInstance | undefined, context: ActionContext): Promise<void> {
    const { observer, status, workloads, ledger, beforeStop, beforeCreate } = this.#deps;
    const { space, snapshot, signal, onProgress, releaseSlot } = context;
    const reportWait = (reason: string) => {
      releaseSlot();
      return status.report(space, { phase: "starting", reason }, previous);
    };
    await beforeCreate(space, { signal, onProgress, reportWait });
    const { driver, workload } = await workloads.build(space, observer.driverOf(space));
    await this.#deps.losses.check(driver); // The driver would replace a missing volume with an empty one.
    const replaces = previous?.driver === driver ? previous : undefined;
    if (previous !== undefined && replaces === undefined) await this.#stop(previous); // The platform has changed.
    await driver.create(workload, {
      signal,
      onProgress,
      replaces,
      beforeReplace: replaces?.state === "running" ? () => beforeStop(replaces) : undefined,
      reserveImageVolume: (target) => ledger.reserveImageVolume(space.space_id, target),
    });
    observer.recordAttempt(space.space_id, {
      crashes: snapshot.crashes,
      isLaunching: !driver.capabilities.keepsRootFilesystem,
    });
  }

  /** An invalid job or a missing image fails the update, and the space keeps its container. */
  async #discard(instance: DriverInstance, { space, signal, onProgress }: ActionContext): Promise<void> {
    const { observer, workloads } = this.#deps;
    await workloads.prepare(space, observer.driverOf(space), { signal, onProgress });
    signal.throwIfAborted();
    await instance.driver.remove(instance);
  }

  async #start(space: Space, instance: DriverInstance): Promise<void> {
    const { observer, status } = this.#deps;
    const reload = async () => (await observer.instances(space.space_id)).find(({ id }) => id === instance.id);
    await this.#deps.losses.check(instance.driver);
    try {
      await instance.driver.start(instance, identityFor(this.#deps.node, space, instance));
    } catch (error) {
      if (await reload() === undefined) return; // It was just removed, and the next step recreates it.
      throw error;
    }
    const hasCrashed = instance.reason !== undefined && space.state?.reason.includes(instance.reason);
    const reason = hasCrashed ? `${RESTART_NOTICE}${instance.reason}.` : undefined;
    // Reported even if it has already exited, so that the exit counts as a crash.
    await status.report(space, { phase: "running", reason }, await reload().catch(() => undefined) ?? instance);
  }

  async #stop(instance: DriverInstance): Promise<void> {
    if (instance.state === "running") await this.#deps.beforeStop(instance);
    await instance.driver.stop(instance, { gracePeriodMs: STOP_GRACE_PERIOD_MS });
  }

  async #remove(instance: DriverInstance): Promise<void> {
    try {
      await instance.driver.remove(instance);
    } catch (error) {
      if (!isActive(instance) && instance.driver.capabilities.keepsRootFilesystem) this.#deps.observer.ignore(instance);
      throw error;
    }
  }
}
