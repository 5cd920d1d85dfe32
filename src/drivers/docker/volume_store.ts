import { type DriverVolumes, type SpaceVolume, type VolumeAccess } from "../driver.ts";
import type { Engine } from "./engine.ts";
import { isManaged, LABELS, type Ownership, spaceLabels } from "./labels.ts";
import { containerJobOf, pullImage } from "./workload.ts";

const MOUNT_POINT = "/volume";

/** The volumes of one container engine. */
export class DockerVolumes implements DriverVolumes {
  readonly #engine: Engine;
  readonly #ownership: Ownership;

  constructor(engine: Engine, ownership: Ownership) {
    this.#engine = engine;
    this.#ownership = ownership;
  }

  async list(): Promise<SpaceVolume[]> {
    return (await this.#engine.volumes({}))
      .filter(({ labels }) => labels[LABELS.space] === undefined || isManaged(this.#ownership, labels))
      .map(({ name, labels }) => ({ name, spaceId: labels[LABELS.space], serverId: labels[LABELS.server] }));
  }

  remove(name: string): Promise<void> {
    return this.#engine.removeVolume(name);
  }

  sizes(): Promise<ReadonlyMap<string, number>> {
    return this.#engine.volumeSizes();
  }

  async read(volume: VolumeAccess): Promise<ReadableStream<Uint8Array>> {
    const helper = await this.#createHelper(volume);
    return await this.#engine.readFiles(helper, MOUNT_POINT);
  }

  async write(volume: VolumeAccess, archive: ReadableStream<Uint8Array>): Promise<void> {
    await this.#engine.createVolume({
      name: volume.name,
      labels: spaceLabels(this.#ownership, volume.workload.spaceId),
    });
    const helper = await this.#createHelper(volume);
    try {
      await this.#engine.writeFiles(helper, "/", archive);
    } finally {
      await this.#engine.remove(helper);
    }
  }

  async #createHelper({ name, workload, signal }: VolumeAccess): Promise<string> {
    const job = containerJobOf(workload);
    await pullImage(this.#engine, job, { signal, onProgress() {} });
    const mounts = [{ source: name, target: MOUNT_POINT, modes: ["nocopy"] }];
    return await this.#engine.create({ ...job.container, name: `knot-volume-${name}`, mounts, labels: {} });
  }
}
