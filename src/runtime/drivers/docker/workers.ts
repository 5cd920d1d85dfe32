/** Runs volume workers as containers. */

import type { JobContainer } from "../../../model/templates/mod.ts";
import { DriverError, type LeftoverScope, type VolumeWorker, type WorkerSpec } from "../driver.ts";
import { workerJob } from "../worker.ts";
import type { Gateways } from "./egress/gateways.ts";
import { restrictedSpec, writeResolverConfig } from "./egress/restricted_container.ts";
import type { Container, Engine } from "./engine.ts";
import { LABELS, type Ownership, spaceLabels } from "./labels.ts";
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

/** What connects the workers of an engine that are `online`. The last two are absent if private networks are disabled. */
export interface WorkerDeps {
  readonly engine: Engine;
  readonly gateways: Gateways;
  readonly networks?: UserNetworks;
  readonly anchor?: NetworkAnchor;
}

/** Starts a worker. It has no space label, so the reconciler never sees it. */
export async function startWorker(deps: WorkerDeps, ownership: Ownership, spec: WorkerSpec): Promise<VolumeWorker> {
  const { engine, gateways, networks, anchor } = deps;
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
  for (const other of await engine.containers(WORKER_LABELS)) if (other.name === name) await removeWorker(deps, other);
  using lease = online && container.network === "" ? await networks?.acquire(workload.userId) : undefined;
  const hostPaths = container.mounts.filter(({ source }) => online && source.startsWith("/"))
    .map((mount) => ({ ...mount, modes: [...mount.modes.filter((mode) => mode !== "rw" && mode !== "ro"), "ro"] }));
  const isRestricted = online && workload.egress !== undefined && container.network !== "none";
  const unrestricted = {
    ...job.container,
    ...online && await onlineSettings(engine, { ...container, network: lease?.name ?? container.network }),
    name,
    labels: WORKER_LABELS,
    mounts: [...job.container.mounts, ...hostPaths, TOOLS_MOUNT],
    workingDir: "/",
    stopSignal: "SIGKILL",
    cpuShares: access === "read" ? READER_CPU_SHARES : undefined,
  };
  const created = isRestricted ? restrictedSpec(unrestricted, engine.name) : unrestricted;
  const id = await engine.create(created), worker = { id, labels: created.labels };
  const start = () => engine.start(id);
  // A leftover goes with the next worker, or with its volume.
  const remove = () => removeWorker(deps, worker).catch(() => {});
  try {
    if (isRestricted) {
      await writeResolverConfig(engine, id, container);
      await gateways.start(worker, workload, start);
    } else await (anchor && lease ? anchor.protect(lease.name, start) : start());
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
export async function removeWorkers(deps: WorkerDeps, volume: string): Promise<void> {
  for (const worker of await deps.engine.containers(WORKER_LABELS)) {
    if (worker.volumes.some(({ name }) => name === volume)) await removeWorker(deps, worker);
  }
}

/** Implements `DriverVolumes.removeLeftovers`. */
export async function removeLeftovers(
  deps: WorkerDeps,
  spaceId: string,
  { purposes, volumes = [] }: LeftoverScope,
): Promise<Record<string, string[]>> {
  const { engine } = deps, mounted: Record<string, string[]> = {};
  for (const worker of await engine.containers(WORKER_LABELS)) {
    const purpose = purposes.find((purpose) => worker.name === workerName(purpose, spaceId));
    if (purpose === undefined) continue;
    mounted[purpose] = worker.volumes.map(({ name }) => name);
    await removeWorker(deps, worker);
  }
  for (const name of volumes) {
    for (const { id } of await engine.containers({ [HELPER_LABEL]: name })) await engine.remove(id);
  }
  return mounted;
}

async function removeWorker(
  { engine, gateways }: WorkerDeps,
  { id, labels }: Pick<Container, "id" | "labels">,
): Promise<void> {
  if (LABELS.restricted in labels) await gateways.remove(id);
  await engine.remove(id);
}

function workerName(purpose: string, spaceId: string): string {
  return `knot-${purpose}-${spaceId}`;
}
