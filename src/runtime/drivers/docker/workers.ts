/** Runs volume workers as containers. */

import { DriverError, type LeftoverScope, type VolumeWorker, type WorkerSpec } from "../driver.ts";
import { workerJob } from "../worker.ts";
import type { Engine } from "./engine.ts";
import { type Ownership, spaceLabels } from "./labels.ts";
import { TOOLS_MOUNT } from "./tools.ts";
import { containerJobOf, pullImage } from "./workload.ts";
import { HELPER_LABEL } from "./volume_archives.ts";

const WORKER_LABELS = { "knot.worker": "true" };
/** A quarter of the default weight, so that reading in the background yields to the spaces. */
const READER_CPU_SHARES = 256;

/** Starts a worker. It has no space label, so the reconciler never sees it. */
export async function startWorker(engine: Engine, ownership: Ownership, spec: WorkerSpec): Promise<VolumeWorker> {
  const { workload, access, signal } = spec, { spaceId } = workload;
  const { container: { image }, pull, login } = containerJobOf(workload);
  const job = workerJob({ name: image, pull, login }, spec);
  await pullImage(engine, job, { signal, onProgress() {} });
  const existing = new Set((await engine.volumes({})).map(({ name }) => name));
  for (const name of Object.values(spec.volumes).filter((name) => !existing.has(name))) {
    // Mounting a missing volume would create it empty.
    if (access === "read") throw new DriverError("rejected", `Cannot read volume "${name}": it does not exist`);
    await engine.createVolume({ name, labels: spaceLabels(ownership, spaceId) });
  }
  const name = workerName(spec.purpose, spaceId);
  for (const other of await engine.containers(WORKER_LABELS)) if (other.name === name) await engine.remove(other.id);
  const id = await engine.create({
    ...job.container,
    name,
    labels: WORKER_LABELS,
    mounts: [...job.container.mounts, TOOLS_MOUNT],
    workingDir: "/",
    stopSignal: "SIGKILL",
    cpuShares: access === "read" ? READER_CPU_SHARES : undefined,
  });
  const remove = () => engine.remove(id).catch(() => {}); // A leftover goes with the next worker, or with its volume.
  try {
    await engine.start(id);
  } catch (error) {
    await remove();
    throw error;
  }
  return { instance: { spaceId, id }, [Symbol.asyncDispose]: remove };
}

/** Removes the workers that mount a volume. */
export async function removeWorkers(engine: Engine, volume: string): Promise<void> {
  for (const { id, volumes } of await engine.containers(WORKER_LABELS)) {
    if (volumes.some(({ name }) => name === volume)) await engine.remove(id);
  }
}

/** Implements `DriverVolumes.removeLeftovers`. */
export async function removeLeftovers(
  engine: Engine,
  spaceId: string,
  { purposes, volumes = [] }: LeftoverScope,
): Promise<Record<string, string[]>> {
  const mounted: Record<string, string[]> = {};
  for (const worker of await engine.containers(WORKER_LABELS)) {
    const purpose = purposes.find((purpose) => worker.name === workerName(purpose, spaceId));
    if (purpose === undefined) continue;
    mounted[purpose] = worker.volumes.map(({ name }) => name);
    await engine.remove(worker.id);
  }
  for (const name of volumes) {
    for (const { id } of await engine.containers({ [HELPER_LABEL]: name })) await engine.remove(id);
  }
  return mounted;
}

function workerName(purpose: string, spaceId: string): string {
  return `knot-${purpose}-${spaceId}`;
}
