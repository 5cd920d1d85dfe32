/** Renders a space's template into a job, without side effects. */

import { OPERATOR } from "../../model/accounts/mod.ts";
import type { Workload } from "../drivers/mod.ts";
import type { Resources, Template } from "../../model/resources/mod.ts";
import type { Space } from "../../model/spaces/mod.ts";
import {
  isContainerJob,
  issuesByField,
  type JobContainer,
  type RenderedJob,
  type RenderedNomadJob,
} from "../../model/templates/mod.ts";
import { resolveHostPath } from "./host_paths.ts";
import type { RenderableSpace, TemplateValues } from "./template_values.ts";
import { withWorkspaceVolume } from "./workspace_volume.ts";

/** A job that rendered without problems. */
export type ReadyJob = Extract<RenderedJob | RenderedNomadJob, { kind: "ready" }>;

/** A template that cannot be turned into a workload. Retrying does not help. */
export class InvalidJobError extends Error {
  override readonly name = "InvalidJobError";
}

/** Dependencies of this file's functions. */
export interface RenderingDeps {
  readonly resources: Resources;
  readonly values: TemplateValues;
}

/** Renders a space's job. @throws {InvalidJobError} */
export async function renderSpaceJob(
  { resources, values }: RenderingDeps,
  space: RenderableSpace,
  overrides: { first_boot?: boolean },
): Promise<{ template: Template; job: ReadyJob }> {
  const template = resources.templates.get(OPERATOR, space.template_id);
  if (template === undefined) throw new InvalidJobError("The space's template was deleted. Choose another template.");
  const all = values.of(space, template);
  const isHcl = template.platform === "nomad" && !isContainerJob(template.job);
  const job = await (isHcl ? resources.renderNomadJob : resources.renderJob)(template, {
    ...all,
    space: { ...all.space, ...overrides },
  });
  if (job.kind === "ready") return { template, job: "nomad" in job ? job : withWorkspaceVolume(job, space) };
  const [problem] = Object.entries(issuesByField(job.problems));
  throw new InvalidJobError(`The template "${template.name}" cannot be used: ${problem.join(" ")}`);
}

/** Renders a space's job as for any start but its first. Returns undefined if the job is invalid. */
export async function tryRenderSpaceJob(
  deps: RenderingDeps,
  space: RenderableSpace,
): Promise<{ template: Template; job: ReadyJob } | undefined> {
  try {
    return await renderSpaceJob(deps, space, { first_boot: false });
  } catch (error) {
    if (error instanceof InvalidJobError) return undefined;
    throw error;
  }
}

/** Replaces the rendered names of a job's volumes with `names`, and adds the default environment. */
export function toDriverJob(
  space: Space,
  job: ReadyJob,
  { names, environmentOf }: { names: ReadonlyMap<string, string>; environmentOf: (space: Space) => readonly string[] },
): Workload["job"] {
  if ("nomad" in job) {
    return {
      ...job.nomad,
      volumes: job.nomad.volumes.map((volume) => ({ ...volume, name: names.get(volume.source) ?? volume.name })),
    };
  }
  const { environment, workingDir } = job.container;
  const isOverridden = (entry: string) => environment.some((own) => own.startsWith(`${entry.split("=")[0]}=`));
  const defaults = [...environmentOf(space), ...(workingDir ? [`KNOT_WORKDIR=${workingDir}`] : [])];
  const resolve = (source: string) =>
    job.paths?.includes(source) ? resolveHostPath(source, space) : names.get(source) ?? source;
  const withSources = (container: JobContainer) => ({
    ...container,
    mounts: container.mounts.map((mount) => ({ ...mount, source: resolve(mount.source) })),
  });
  return {
    kind: "container",
    container: {
      ...withSources(job.container),
      ...space.prebuild && { ports: [] }, // A build must not take the host ports of a user's space.
      environment: [...defaults.filter((entry) => !isOverridden(entry)), ...environment],
    },
    pull: job.pull,
    login: job.login,
    services: job.services?.map((service) => ({ ...service, container: withSources(service.container) })),
    podOverlay: job.podOverlay,
  };
}
