import type { Clock } from "../../../base/mod.ts";
import { unsupportedKeys } from "../../../model/templates/mod.ts";
import {
  type ClaimStore,
  type CreateOptions,
  type Driver,
  DRIVER_TITLES,
  type DriverCapabilities,
  DriverError,
  type DriverFiles,
  type DriverVolumes,
  type Instance,
  type InstanceRef,
  type LogLine,
  type LogOptions,
  type Usage,
  type Workload,
} from "../driver.ts";
import type { Command, Process } from "../process.ts";
import { ReliableExec } from "./exec.ts";
import { pollInstance, type Scheduler } from "./scheduler.ts";
import { filesOverExec, usageOverExec } from "./scripts.ts";
import { isVolumeHelper, VolumeHelpers } from "./volume_helpers.ts";

/** How long one call waits for the scheduler to confirm a stop. The caller then retries. */
const STOP_TIMEOUT_MS = 60_000;
/** The same for a retry. Instances on a dead node would otherwise occupy all of the reconciler's workers. */
const STOP_RETRY_TIMEOUT_MS = 500;

/** The driver for Nomad and Kubernetes. Stopping an instance removes it, so only volumes persist. */
export class SchedulerDriver implements Driver, Disposable {
  readonly name: Scheduler["name"];
  readonly capabilities: DriverCapabilities;
  readonly claims: ClaimStore;
  readonly files: DriverFiles;
  readonly volumes: DriverVolumes;
  readonly #scheduler: Scheduler;
  readonly #clock: Clock;
  readonly #exec: ReliableExec;
  /** The IDs of instances whose stop has timed out, by space ID. */
  readonly #overdue = new Map<string, string>();

  constructor(scheduler: Scheduler, clock: Clock) {
    this.#scheduler = scheduler;
    this.#clock = clock;
    this.#exec = new ReliableExec(scheduler, clock);
    this.name = scheduler.name;
    const egress = scheduler.name === "nomad" ? "none_only" : "unsupported";
    this.capabilities = { keepsRootFilesystem: false, shared: true, egress };
    this.claims = scheduler.claims;
    this.files = filesOverExec(this.exec.bind(this));
    const helpers = new VolumeHelpers(scheduler, this, clock);
    this.volumes = {
      list: () => scheduler.listVolumes(),
      remove: (name) => scheduler.removeVolume(name),
      sizes: () => Promise.resolve(new Map()), // Neither scheduler reports how full a volume is.
      read: (volume) => helpers.read(volume),
      write: (volume, archive) => helpers.write(volume, archive),
      startWorker: (spec) => helpers.startWorker(spec),
    };
  }

  probe(): Promise<void> {
    return this.#scheduler.probe();
  }

  async instances(spaceId?: string): Promise<Instance[]> {
    const instances = await this.#scheduler.instances(spaceId);
    // A helper exits only if it outlived the server that started it.
    const abandoned = instances.filter(({ spaceId, state }) => isVolumeHelper(spaceId) && state === "stopped");
    await Promise.allSettled(abandoned.map((helper) => this.#scheduler.terminate(helper)));
    return instances.filter(({ spaceId }) => !isVolumeHelper(spaceId));
  }

  async *changes(signal: AbortSignal): AsyncIterable<string> {
    for await (const spaceId of this.#scheduler.changes(signal)) if (!isVolumeHelper(spaceId)) yield spaceId;
  }

  async create(workload: Workload, { replaces, beforeReplace, signal }: CreateOptions): Promise<void> {
    this.#rejectUnenforceableEgress(workload);
    const unsupported = workload.job.kind === "container" ? unsupportedKeys(this.name, workload.job) : [];
    if (unsupported.length > 0) {
      throw new DriverError(
        "rejected",
        `${DRIVER_TITLES[this.name]} does not support these keys of the template's job: ${
          unsupported.join(", ")
        }. Change them, or run the template on Docker or Podman`,
      );
    }
    const submission = await this.#scheduler.translate(workload);
    await submission.createVolumes(workload.volumes);
    signal.throwIfAborted();
    await beforeReplace?.();
    if (replaces !== undefined) await this.remove(replaces);
    await submission.submit(signal);
  }

  /** Does nothing: the scheduler starts what `create()` submitted. */
  start(): Promise<void> {
    return Promise.resolve();
  }

  /** Uses the grace period that the instance was created with. */
  stop(instance: InstanceRef): Promise<void> {
    return this.remove(instance);
  }

  async remove(instance: InstanceRef): Promise<void> {
    await this.#scheduler.terminate(instance);
    const isRetry = this.#overdue.get(instance.spaceId) === instance.id;
    this.#overdue.delete(instance.spaceId);
    const options = { clock: this.#clock, timeoutMs: isRetry ? STOP_RETRY_TIMEOUT_MS : STOP_TIMEOUT_MS };
    for await (const current of pollInstance(this.#scheduler, instance.spaceId, options)) {
      if (current?.id !== instance.id) return;
    }
    this.#overdue.set(instance.spaceId, instance.id);
    throw new DriverError(
      "transient",
      `Waiting for ${DRIVER_TITLES[this.name]} to confirm the stop. ${this.#scheduler.stopAdvice(instance)}`,
    );
  }

  exec(instance: InstanceRef, command: Command): Promise<Process> {
    return this.#exec.start(instance, command);
  }

  logs(instance: InstanceRef, options?: LogOptions): AsyncIterable<LogLine> {
    return this.#scheduler.logs(instance, options);
  }

  usage(instance: InstanceRef): Promise<Usage> {
    return usageOverExec(this.exec.bind(this), instance);
  }

  [Symbol.dispose](): void {
    this.#exec[Symbol.dispose]();
    this.#scheduler[Symbol.dispose]();
  }

  #rejectUnenforceableEgress({ egress, job }: Workload): void {
    const enforcesNone = this.capabilities.egress === "none_only" && job.kind === "container";
    if (egress === undefined || (enforcesNone && egress.length === 0)) return;
    throw new DriverError(
      "rejected",
      `${DRIVER_TITLES[this.name]} cannot enforce the space's egress restriction. ` +
        `Set egress to "open"${enforcesNone ? ' or "none"' : ""}, or run the template on Docker or Podman`,
    );
  }
}
