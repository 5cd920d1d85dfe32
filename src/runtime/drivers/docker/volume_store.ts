import type { DriverVolumes, LeftoverScope, SpaceVolume, VolumeAccess, VolumeWorker, WorkerSpec } from "../driver.ts";
import { type DiskUsage, parseDf } from "../disk_usage.ts";
import { runScript } from "../script.ts";
import { TOOLS_MOUNT } from "./tools.ts";
import type { Engine, HelperSpec } from "./engine.ts";
import { isManaged, LABELS, type Ownership, spaceLabels } from "./labels.ts";
import { protectOwners } from "./volume_owner.ts";
import { containerJobOf, pullImage } from "./workload.ts";
import { removeLeftovers, removeWorkers, startWorker, type WorkerDeps } from "./workers.ts";

/**
 * The labels of a volume cannot be changed, so a partial volume is marked by a second, empty one: `NAME.knot-partial`.
 * Callers never see these markers.
 */
const PARTIAL_SUFFIX = ".knot-partial";

/** The volumes of one container engine. */
export class DockerVolumes implements DriverVolumes {
  readonly #engine: Engine;
  readonly #ownership: Ownership;
  readonly #workers: WorkerDeps;

  constructor(engine: Engine, ownership: Ownership, networks: Omit<WorkerDeps, "engine">) {
    this.#workers = { ...networks, engine };
    this.#engine = engine;
    this.#ownership = ownership;
  }

  async list(): Promise<SpaceVolume[]> {
    const volumes = new Map<string, SpaceVolume>();
    for (const { name, labels } of await this.#engine.volumes({})) {
      if (labels[LABELS.space] !== undefined && !isManaged(this.#ownership, labels)) continue;
      const volume = { name, spaceId: labels[LABELS.space], serverId: labels[LABELS.server] };
      // A marker is listed in place of its volume, so that it is also removed if that volume was never created.
      const marked = labels[LABELS.partial];
      if (marked !== undefined) volumes.set(marked, { ...volume, name: marked, isPartial: true });
      else if (!volumes.has(name)) volumes.set(name, volume);
    }
    return [...volumes.values()];
  }

  async remove(name: string): Promise<void> {
    await removeWorkers(this.#workers, name);
    await this.#engine.removeVolume(name);
    await this.markComplete(name);
  }

  markPartial(name: string, spaceId: string): Promise<void> {
    const labels = { ...spaceLabels(this.#ownership, spaceId), [LABELS.partial]: name };
    return this.#engine.createVolume({ name: name + PARTIAL_SUFFIX, labels });
  }

  markComplete(name: string): Promise<void> {
    return this.#engine.removeVolume(name + PARTIAL_SUFFIX);
  }

  sizes(): Promise<ReadonlyMap<string, number>> {
    return this.#engine.volumeSizes();
  }

  async diskUsage({ workload, signal }: Omit<VolumeAccess, "name">): Promise<DiskUsage | undefined> {
    if ((await this.#engine.info()).storage === undefined) return undefined;
    // Every worker mounts the volume with knot's tools, which is on the same disk as the others.
    await using worker = await this.startWorker({ purpose: "measure", workload, volumes: {}, access: "read", signal });
    const { stdout } = await runScript((command) => this.#engine.run(worker.instance.id, command), 'df -Pk "$1"', {
      operation: "measure the free disk space",
      args: [TOOLS_MOUNT.target],
    });
    return parseDf(stdout.toString());
  }

  async read(volume: VolumeAccess): Promise<ReadableStream<Uint8Array>> {
    await protectOwners(this.#engine, [volume.name]);
    return await this.#engine.readVolume(await this.#helperSpecOf(volume));
  }

  async write(volume: VolumeAccess, archive: ReadableStream<Uint8Array>): Promise<void> {
    await this.#engine.createVolume({
      name: volume.name,
      labels: spaceLabels(this.#ownership, volume.workload.spaceId),
    }, { isCopy: true });
    await this.#engine.writeVolume(await this.#helperSpecOf(volume), archive);
  }

  startWorker(spec: WorkerSpec): Promise<VolumeWorker> {
    return startWorker(this.#workers, this.#ownership, spec);
  }

  removeLeftovers(spaceId: string, scope: LeftoverScope): Promise<Record<string, string[]>> {
    return removeLeftovers(this.#workers, spaceId, scope);
  }

  async #helperSpecOf({ name, workload, signal }: VolumeAccess): Promise<HelperSpec> {
    const job = containerJobOf(workload);
    // Any version of the image will do for the helper.
    await pullImage(this.#engine, { ...job, pull: job.pull === "never" ? "never" : "missing" }, {
      signal,
      onProgress() {},
    });
    return { name, image: job.container.image, signal };
  }
}
