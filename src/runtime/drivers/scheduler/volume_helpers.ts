import { type Clock, shellScript } from "../../../base/mod.ts";
import {
  type Driver,
  DriverError,
  type Instance,
  type VolumeAccess,
  type VolumeWorker,
  type WorkerSpec,
  type Workload,
} from "../driver.ts";
import { pollInstance, type Scheduler, type Submission } from "./scheduler.ts";
import { download, extractCommand, upload } from "./scripts.ts";
import { idleJob, workerJob } from "../worker.ts";
import writeVolumeScript from "./scripts/write_volume.sh" with { type: "text" };

const HELPER_PREFIX = "volume-";
/** Includes waiting for capacity and pulling the image. */
const START_TIMEOUT_MS = 10 * 60_000;
const MEMORY_BYTES = 256 * 1024 * 1024;
const WRITE_SCRIPT = shellScript(writeVolumeScript);

/** Checks whether an instance's "space ID" is that of a helper. */
export function isVolumeHelper(spaceId: string): boolean {
  return spaceId.startsWith(HELPER_PREFIX);
}

/** Reaches the volumes of stopped spaces through temporary workloads, which run the space's image as root if allowed. */
export class VolumeHelpers {
  readonly #scheduler: Scheduler;
  readonly #driver: Pick<Driver, "exec" | "remove">;
  readonly #clock: Clock;

  constructor(scheduler: Scheduler, driver: Pick<Driver, "exec" | "remove">, clock: Clock) {
    this.#scheduler = scheduler;
    this.#driver = driver;
    this.#clock = clock;
  }

  async read(volume: VolumeAccess): Promise<ReadableStream<Uint8Array>> {
    if (!(await this.#scheduler.listVolumes()).some(({ name }) => name === volume.name)) {
      throw new DriverError("rejected", `Cannot read volume "${volume.name}": it does not exist`);
    }
    await using resources = new AsyncDisposableStack();
    const helper = await this.#start(volume, await this.#scheduler.translate(volume.workload), resources);
    const process = await this.#driver.exec(helper, { command: ["tar", "-cf", "-", "-C", "/", "volume"] });
    const owned = resources.move();
    return await download(process, `read volume "${volume.name}"`, () => owned.disposeAsync());
  }

  async write(volume: VolumeAccess, archive: ReadableStream<Uint8Array>): Promise<void> {
    const submission = await this.#scheduler.translate(volume.workload);
    await submission.createVolumes([volume.name]);
    await using resources = new AsyncDisposableStack();
    const helper = await this.#start(volume, submission, resources);
    const process = await this.#driver.exec(
      helper,
      { command: ["sh", "-ec", WRITE_SCRIPT, "sh", ...extractCommand("/").command] },
    );
    const input = archive.pipeThrough(new TransformStream<Uint8Array, Uint8Array>(), { signal: volume.signal });
    await upload(process, input, `write volume "${volume.name}"`);
  }

  async startWorker(spec: WorkerSpec): Promise<VolumeWorker> {
    const { workload, access, signal } = spec, volumes = Object.values(spec.volumes);
    const { image, createVolumes } = await this.#scheduler.translate(workload);
    if (image === undefined) throw new DriverError("rejected", "Cannot access the volumes: the job has no image");
    if (access === "write") await createVolumes(volumes);
    const spaceId = `${HELPER_PREFIX}${spec.purpose}-${workload.spaceId}`;
    await this.#remove(spaceId);
    const isRunning = (await this.#scheduler.instances(workload.spaceId)).some(({ state }) => state === "running");
    const temporaryFor = { job: workload.job, runningSpaceId: isRunning ? workload.spaceId : undefined };
    await using resources = new AsyncDisposableStack();
    const job = workerJob(image, spec);
    const instance = await this.#launch({ ...workload, spaceId, volumes, job, temporaryFor }, signal, resources);
    const owned = resources.move();
    return { instance, [Symbol.asyncDispose]: () => owned.disposeAsync() };
  }

  /** Starts a helper with the volume at `/volume`, and adds its removal to `resources`. */
  async #start(
    { name, workload, signal }: VolumeAccess,
    { image }: Submission,
    resources: AsyncDisposableStack,
  ): Promise<Instance> {
    if (image === undefined) throw new DriverError("rejected", `Cannot access volume "${name}": the job has no image`);
    const spaceId = HELPER_PREFIX + crypto.randomUUID();
    const job = idleJob(image, { mounts: [{ source: name, target: "/volume", modes: [] }], memoryBytes: MEMORY_BYTES });
    return await this.#launch(
      { ...workload, spaceId, volumes: [name], job, temporaryFor: { job: workload.job } },
      signal,
      resources,
    );
  }

  async #launch(workload: Workload, signal: AbortSignal, resources: AsyncDisposableStack): Promise<Instance> {
    const { spaceId, volumes: [name] } = workload;
    const helper = await this.#scheduler.translate(workload);
    resources.defer(() => this.#remove(spaceId).catch(() => {})); // A leftover exits after its lifetime.
    await helper.submit(signal);
    let reason: string | undefined;
    for await (
      const instance of pollInstance(this.#scheduler, spaceId, { clock: this.#clock, timeoutMs: START_TIMEOUT_MS })
    ) {
      signal.throwIfAborted();
      if (instance?.state === "running") return instance;
      reason = instance?.reason;
      if (instance?.state !== "pending") break;
    }
    throw new DriverError(
      "rejected",
      `Cannot start a temporary workload for volume "${name}": ${reason ?? "it exited"}`,
    );
  }

  async #remove(spaceId: string): Promise<void> {
    for (const instance of await this.#scheduler.instances(spaceId)) await this.#driver.remove(instance);
  }
}
