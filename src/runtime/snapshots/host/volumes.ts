/** Finds the volumes that a snapshot covers, and describes them for a worker. */

import { posix } from "node:path";
import { shortHash, type Space } from "../../../model/spaces/mod.ts";
import { jobMounts } from "../../../model/templates/mod.ts";
import type { Driver, Workload } from "../../drivers/mod.ts";
import type { Workloads } from "../../reconciler/mod.ts";
import { bindingOf, driverHolding, type InventoryDeps, parseBinding, takeInventory } from "../../volumes/mod.ts";
import { VOLUMES_ROOT } from "../backend.ts";
import type { SavedVolume } from "../protocol.ts";
import { spaceSubjects, userVolumeSubject } from "../repository.ts";

/** Dependencies of this file's functions. */
export interface VolumeSourceDeps extends InventoryDeps {
  readonly nodeId: string;
  readonly workloads: Workloads;
}

/** A volume on this host, with its runtime name. */
export interface HostedVolume extends SavedVolume {
  readonly name: string;
}

/** The volumes of one subject, which share a repository: all volumes of the space, or one volume of its owner. */
export interface VolumeGroup {
  /** The current subject comes first. */
  readonly subjects: string[];
  readonly name: string;
  readonly volumes: readonly HostedVolume[];
}

/** What a worker needs to know about a space on this host: its driver, and its rendered job. */
export interface SpaceRuntime {
  readonly driver: Driver;
  /** The mount points of the volumes that the template declares, by binding. An HCL job does not reveal them. */
  readonly declared: ReadonlyMap<string, string | undefined>;
  /** Returns the workload with the space's volumes, except for those in `names`, which is keyed by binding. */
  workload(names?: Readonly<Record<string, string>>): Workload;
}

/** Renders a space's job without recording or creating anything. */
export async function runtimeOf(deps: VolumeSourceDeps, space: Space): Promise<SpaceRuntime> {
  const { workloads, drivers, ledger } = deps;
  const rendered = await workloads.render(space), { job, template } = rendered;
  const mounts = "nomad" in job ? [] : jobMounts(job);
  const volumes = job.volumes.map((volume) => ({ name: volume.name, binding: bindingOf(volume, space.user_id) }));
  return {
    driver: driverHolding(deps, space) ?? drivers.forPlatform(template.platform),
    declared: new Map(
      volumes.map(({ name, binding }) => [binding, mounts.find(({ source }) => source === name)?.target]),
    ),
    workload(names) {
      const bound = { ...ledger.get(space.space_id)?.bindings, ...names };
      return workloads.toWorkload(
        space,
        rendered,
        new Map(volumes.map(({ name, binding }) => [name, bound[binding] ?? name])),
      );
    },
  };
}

/** Lists the existing volumes of a space and its owner. Caches, and volumes that all users share, are left out. */
export async function volumeGroups(
  deps: VolumeSourceDeps,
  space: Space,
  { driver, declared }: SpaceRuntime,
): Promise<VolumeGroup[]> {
  const { moving, staying } = await takeInventory(deps, space);
  const describe = (
    { binding, name, directory }: { binding: string; name: string; directory?: string },
  ): HostedVolume => {
    const { owner, key } = parseBinding(binding);
    const path = `${VOLUMES_ROOT}/${
      [...key.replace(/\{.*?\}/g, "").match(/[a-z\d]+/gi) ?? [], shortHash(binding).slice(0, 6)].join("-")
    }`;
    return {
      binding,
      name,
      path,
      directory: posix.resolve("/", directory ?? declared.get(binding) ?? (owner === "image" ? key : path)),
    };
  };
  const entry = deps.ledger.get(space.space_id);
  const runtime = `${driver.name}@${driver.capabilities.shared ? space.zone : deps.nodeId}`;
  const ofUser = Object.entries(entry?.bindings ?? {}).flatMap(([binding, name]) => {
    const volume = staying.find((volume) => volume.name === name);
    if (!volume || parseBinding(binding).userId !== space.user_id || entry?.dropped.includes(name)) return [];
    return [{ subjects: [userVolumeSubject(binding, runtime)], name, volumes: [describe({ ...volume, binding })] }];
  });
  const own = { subjects: spaceSubjects(space), name: space.name, volumes: moving.map(describe) };
  return moving.length > 0 ? [own, ...ofUser] : ofUser;
}

/** Returns the `volumes` of a worker's spec. */
export function workerMounts(volumes: readonly HostedVolume[]): Record<string, string> {
  return Object.fromEntries(volumes.map(({ path, name }) => [path, name]));
}
