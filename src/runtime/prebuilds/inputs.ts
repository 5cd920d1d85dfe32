/** Decides whether a prebuild is still what a build would produce today, apart from new commits. */
import { isActive, OPERATOR } from "../../model/accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { Resources } from "../../model/resources/mod.ts";
import {
  type Prebuild,
  prebuildKey,
  prebuildSourceHash,
  receivesTemplateValues,
  shortHash,
  type Space,
  volumeLossOf,
} from "../../model/spaces/mod.ts";
import type { RenderedJob } from "../../model/templates/mod.ts";
import type { ContainerJob, Driver, DriverRegistry, Workload } from "../drivers/mod.ts";
import type { Workloads } from "../reconciler/mod.ts";
import type { VolumeLedger } from "../volumes/mod.ts";

/** Dependencies of this file's functions. */
export interface InputDeps {
  readonly node: Node;
  readonly resources: Resources;
  readonly drivers: DriverRegistry;
  readonly workloads: Workloads;
  readonly ledger: VolumeLedger;
}

/** A space's current job, as it is rendered and as its driver would run it. */
export interface SpaceJob {
  readonly driver: Driver;
  readonly job: Extract<RenderedJob, { kind: "ready" }>;
  /** Its mounts have the rendered names of volumes, so it only serves to start workers. */
  readonly workload: Workload & { readonly job: ContainerJob };
}

/** Renders a space's job without side effects. Throws if it is invalid or in Nomad's format. */
export async function jobOf({ workloads, drivers, ledger }: InputDeps, space: Space): Promise<SpaceJob> {
  const { template, job } = await workloads.render(space, { first_boot: true });
  const workload = workloads.toWorkload(space, { template, job }, new Map());
  if ("nomad" in job || workload.job.kind !== "container") throw new Error("Prebuilds need Docker or Podman");
  const driver = drivers.forPlatform(template.platform, ledger.get(space.space_id)?.engine);
  return { driver, job, workload: { ...workload, job: workload.job } };
}

/** Hashes a prebuild's rendered job and the IDs that its images have now. A variable or a pull can change those. */
export async function inputsHash(deps: InputDeps, space: Space): Promise<string> {
  const { driver, workload } = await jobOf(deps, space);
  return shortHash([await deps.workloads.jobHashes.of(space), await driver.imageIds?.(workload)]);
}

/** Explains why the records rule out a prebuild, if they do. */
export function whyOutdated({ node, resources }: InputDeps, space: Prebuild): string | undefined {
  const { key, source_hash, user_id } = space.prebuild, template = resources.templates.get(OPERATOR, space.template_id);
  const entry = template?.prebuilds.find((entry) => prebuildKey(template.id, entry) === key);
  if (!template || !entry || prebuildSourceHash(template, entry) !== source_hash) {
    return "The template has changed since the prebuild was built";
  }
  const builder = node.get("user", user_id);
  if (!builder || !isActive(builder) || !receivesTemplateValues(node, space)) {
    return "The account that built the prebuild may no longer use the template";
  }
  return volumeLossOf(space) && "The prebuild's volumes were lost";
}

/** Checks whether a prebuild's job or images have changed. Throws if they cannot be read. */
export async function hasNewInputs(deps: InputDeps, space: Prebuild): Promise<boolean> {
  const { inputs_hash } = space.prebuild;
  return inputs_hash !== "" && inputs_hash !== await inputsHash(deps, space);
}
