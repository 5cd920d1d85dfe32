/** Runs volume workers as containers. */

import type { JobContainer } from "../../../model/templates/mod.ts";
import { DriverError, type LeftoverScope, type VolumeWorker, type WorkerSpec } from "../driver.ts";
import { workerJob } from "../worker.ts";
import type { Engine } from "./engine.ts";
import { type Ownership, spaceLabels } from "./labels.ts";
import type { NetworkAnchor } from "./network_anchor.ts";
import { resolveHostGateway } from "./podman_job.ts";
import { TOOLS_MOUNT } from "./tools.ts";
import type { UserNetworks } from "./user_networks.ts";
import { containerJobOf, pullImage } from "./workload.ts";
import { HELPER_LABEL } from "./volume_archives.ts";
import { protectOwners } from "./volume_owner.ts";

const WORKER_LABELS = { "knot.worker": "true" };
/** A quarter of the default weight, so that reading in the background yields to the spaces. */
const READER_CPU_SHARES = 256;

/** The private networks of an engine's users, which a worker joins if it is `online`. Both are absent if disabled. */
export interface WorkerNetworks {
  readonly networks?: UserNetworks;
  readonly anchor?: NetworkAnchor;
}

/** Starts a worker. It has no space label, so the reconciler never sees it. */
export async function startWorker(
  { engine, ownership, networks, anchor }: WorkerNetworks & { readonly engine: Engine; readonly ownership: Ownership },
  spec: WorkerSpec,
): Promise<VolumeWorker> {
  const { workload, access, sources = {}, online, signal } = spec, { spaceId } = workload;
  const { container, pull, login } = containerJobOf(workload), { image } = container;
  const job = workerJob({ name: image, pull, login }, spec);
  await pullImage(engine, job, { signal, onProgress() {} });
  const existing = new Set((await engine.volumes({})).map(({ name }) => name));
  // Mounting a missing volume would create it empty.
  const missing = Object.values({ ...sources, ...access === "read" && spec.volumes }).find((name) =>
    !existing.has(name)
  );
  if (missing) throw new DriverError("rejected", `Cannot read volume "${missing}": it does not exist`);
  for (const name of Object.values(spec.volumes).filter((name) => !existing.has(name))) {
    await engine.createVolume({ name, labels: spaceLabels(ownership, spaceId) }, { isCopy: true });
  }
  await protectOwners(engine, job.container.mounts.map(({ source }) => source).filter((name) => existing.has(name)));
  const name = workerName(spec.purpose, spaceId);
  for (const other of await engine.containers(WORKER_LABELS)) if (other.name === name) await engine.remove(other.id);
  using lease = online && container.network === "" ? await networks?.acquire(workload.userId) : undefined;
  const hostPaths = container.mounts.filter(({ source }) => online && source.startsWith("/"))
    .map((mount) => ({ ...mount, modes: [...mount.modes.filter((mode) => mode !== "rw" && mode !== "ro"), "ro"] }));
  const id = await engine.create({
    ...job.container,
    ...online && await onlineSettings(engine, { ...container, network: lease?.name ?? container.network }),
    name,
    labels: WORKER_LABELS,
    mounts: [...job.container.mounts, ...hostPaths, TOOLS_MOUNT],
    workingDir: "/",
    stopSignal: "SIGKILL",
    cpuShares: access === "read" ? READER_CPU_SHARES : undefined,
  });
  const remove = () => engine.remove(id).catch(() => {}); // A leftover goes with the next worker, or with its volume.
  try {
    await (anchor && lease ? anchor.protect(lease.name, () => engine.start(id)) : engine.start(id));
  } catch (error) {
    await remove();
    throw error;
  }
  return { instance: { spaceId, id }, [Symbol.asyncDispose]: remove };
}

/** Returns the settings that an `online` worker takes from its workload's container. */
async function onlineSettings(engine: Engine, container: JobContainer): Promise<Partial<JobContainer>> {
  const { user, environment, network, dns, dnsSearch } = container;
  const extraHosts = await resolveHostGateway(engine, container.extraHosts, network);
  return { user, environment, network, dns, dnsSearch, extraHosts };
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
