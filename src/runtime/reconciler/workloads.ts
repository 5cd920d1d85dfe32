import { OPERATOR } from "../../model/accounts/mod.ts";
import type {
  DefaultLimits,
  Driver,
  DriverName,
  DriverRegistry,
  Instance,
  PrepareOptions,
  SpaceIdentity,
  Workload,
} from "../drivers/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { Resources, Template } from "../../model/resources/mod.ts";
import {
  describeLostAccess,
  detailsOf,
  egressOf,
  findSpace,
  type InstanceDetails,
  receivesTemplateValues,
  sourceHash,
  type Space,
  specHash,
} from "../../model/spaces/mod.ts";
import { egressBypasses, isServicePath, jobMounts } from "../../model/templates/mod.ts";
import type { Claims } from "./claims/claims.ts";
import { createHostPaths } from "./host_paths.ts";
import { JobHashes } from "./job_hashes.ts";
import { InvalidJobError, type ReadyJob, renderSpaceJob, toDriverJob, tryRenderSpaceJob } from "./rendering.ts";
import type { RenderableSpace, TemplateValues } from "./template_values.ts";
import { type LedgerEntry, parseBinding, type VolumeLedger } from "../volumes/mod.ts";
import { type PersistentDirectories, persistentDirectories } from "./workspace_volume.ts";

/** Dependencies of {@link Workloads}. */
export interface WorkloadsDeps {
  readonly server: { readonly timezone: string };
  readonly node: Node;
  readonly resources: Resources;
  readonly drivers: DriverRegistry;
  readonly ledger: VolumeLedger;
  readonly claims: Claims;
  readonly values: TemplateValues;
  /** `KEY=value` defaults for every container. Changing them offers no update. */
  readonly environment: (space: Space) => readonly string[];
  readonly defaultLimits: DefaultLimits;
}

/** Turns spaces into workloads, whose volumes it records in the ledger, and describes their instances. */
export class Workloads {
  readonly jobHashes: JobHashes;
  readonly #deps: WorkloadsDeps;

  constructor(deps: WorkloadsDeps) {
    this.#deps = deps;
    this.jobHashes = new JobHashes(deps);
  }

  /**
   * Renders a space's workload and durably records its volumes, so that a crash cannot orphan them.
   *
   * @param current the driver that holds the space's volumes
   * @throws {InvalidJobError | DriverError | Error}
   */
  async build(space: Space, current?: DriverName): Promise<{ driver: Driver; workload: Workload }> {
    const { drivers, ledger, claims } = this.#deps;
    const { template, job, jobHash } = await this.#renderForOwner(space);
    const driver = drivers.forPlatform(template.platform, current);
    await claims.acquire(space.space_id, driver);
    // Only a name without the space's ID can also belong to a space of another host.
    if (job.volumes.some(({ name }) => !name.includes(space.space_id))) await claims.refresh(driver);
    await ledger.adopt(space, driver.name, []);
    await this.identifyVolumes();
    const names = await ledger.assign(space, {
      volumes: job.volumes,
      mounts: "nomad" in job ? [] : jobMounts(job),
      foreign: await foreignVolumes(driver, space, job),
      source: template.volumes,
      jobHash,
    });
    await claims.acquire(space.space_id, driver); // Copies the new volumes into the claim.
    if ("nomad" in job || !driver.capabilities.shared) await createHostPaths(job.paths ?? [], space);
    return { driver, workload: this.toWorkload(space, { template, job }, names) };
  }

  /**
   * Checks that a space could get a new instance, and pulls its images.
   *
   * @throws {InvalidJobError | DriverError | Error}
   */
  async prepare(space: Space, current: DriverName | undefined, options: PrepareOptions): Promise<void> {
    const { drivers, ledger } = this.#deps;
    const { template, job, jobHash = "" } = await this.#renderForOwner(space);
    await this.identifyVolumes(); // That compares the template with the instance, which is about to be removed.
    const driver = drivers.forPlatform(template.platform, current);
    await driver.prepare?.(this.toWorkload(space, { template, job }, new Map()), options);
    // The space may start with this job even if its owner leaves the template's groups first.
    await ledger.update(space.space_id, ({ origins }) => {
      origins[space.wanted.request] = { user_id: space.user_id, job_hash: jobHash };
    });
  }

  /**
   * Renders the job of a new instance. Every path to new template values ends here, so an owner outside the template's
   * groups is checked here: that owner only gets a job that the space has had.
   */
  async #renderForOwner(space: Space): Promise<{ template: Template; job: ReadyJob; jobHash: string | undefined }> {
    const { node, ledger } = this.#deps;
    for (const [kind, id] of [["template", space.template_id], ["user", space.user_id]]) {
      if (!node.isKnown(kind, id) || node.isStale(kind, id)) {
        throw new Error(`The space's ${kind} has not been replicated to the host server yet`);
      }
    }
    // All three read the records before the first await, so they see the same versions.
    const isMember = receivesTemplateValues(node, space);
    const [rendered, jobHash] = await Promise.all([this.render(space), this.jobHashes.of(space)]);
    const hasHadJob = space.state?.has_started && Object.values(ledger.get(space.space_id)?.origins ?? {})
      .some(({ user_id, job_hash }) => user_id === space.user_id && job_hash === jobHash);
    const bypasses = "nomad" in rendered.job || !egressOf(node, space) ? [] : egressBypasses(rendered.job);
    if (bypasses.length > 0) {
      throw new InvalidJobError(
        `The template "${rendered.template.name}" cannot be used with restricted outbound access, because its job has ` +
          `${bypasses.join(", ")}. Remove that from the job, or lift the restriction.`,
      );
    }
    if (isMember || hasHadJob) return { ...rendered, jobHash };
    throw new InvalidJobError(describeLostAccess(node, space, "cannot get a container with new values"));
  }

  /**
   * Renders a space's job without side effects.
   *
   * @throws {InvalidJobError}
   */
  render(
    space: RenderableSpace,
    overrides: { first_boot?: boolean } = {},
  ): Promise<{ template: Template; job: ReadyJob }> {
    return renderSpaceJob(this.#deps, space, overrides);
  }

  /** Combines a rendered job with the runtime names of its volumes, which `names` maps from their rendered names. */
  toWorkload(
    space: Space,
    { template, job }: { template: Template; job: ReadyJob },
    names: ReadonlyMap<string, string>,
  ): Workload {
    return {
      ...identityOf(space),
      egress: egressOf(this.#deps.node, space),
      requestId: space.wanted.request,
      specHash: specHash(space, template),
      templateId: template.id,
      volumes: [...names.values()],
      volumeSizes: Object.fromEntries(job.volumes.map(({ name, sizeBytes }) => [names.get(name), sizeBytes])),
      defaultLimits: this.#deps.defaultLimits,
      job: toDriverJob(space, job, { names, environmentOf: this.#deps.environment }),
    };
  }

  /**
   * Returns a workload that supplies the image for reading a volume of a space, which may be deleted. If the space's
   * template is gone or no longer fits the driver, another one stands in, preferably one that this server already runs.
   */
  async forReading(space: LedgerEntry["space"] & { space_id: string }, driver: Driver): Promise<Workload | undefined> {
    const { node, ledger } = this.#deps;
    const templateIds = new Set([
      space.template_id,
      ...ledger.list().filter(({ engine }) => engine === driver.name).map(({ space }) => space.template_id),
      ...node.list("template").map(({ id }) => id),
    ]);
    for (const template_id of templateIds) {
      const standIn = { ...space, template_id, state: undefined, volume_data: {} };
      const rendered = await tryRenderSpaceJob(this.#deps, standIn);
      if (rendered === undefined || ("nomad" in rendered.job && driver.name !== "nomad")) continue;
      const { template, job } = rendered;
      return {
        ...identityOf(standIn),
        requestId: "",
        specHash: "",
        templateId: template.id,
        volumes: [],
        job: "nomad" in job ? job.nomad : { ...job, kind: "container" },
      };
    }
    return undefined;
  }

  /** Lists the directories of a space's current instance that can hold a repository. */
  async directoriesOf(space: Space): Promise<PersistentDirectories> {
    const job = (await tryRenderSpaceJob(this.#deps, space))?.job;
    const mounted = detailsOf(space)?.directories.map((path) => path.replace(/\/+$/, ""));
    if (job === undefined || "nomad" in job) return { private: [], shared: mounted ?? [] };
    // The job may have gained volumes since the instance was created.
    const directories = persistentDirectories(job);
    return { ...directories, private: directories.private.filter((path) => mounted?.includes(path) ?? true) };
  }

  /** Determines the owners of volumes that are only known by name: those of knot 0.2, upstream knot or a former host. */
  async identifyVolumes(): Promise<void> {
    const { node, ledger } = this.#deps;
    for (const entry of ledger.list().filter(({ is_identified }) => !is_identified)) {
      const space = findSpace(node, entry.space_id) ?? { ...entry.space, space_id: entry.space_id, state: undefined };
      const rendered = await tryRenderSpaceJob(this.#deps, space);
      if (rendered === undefined) continue;
      const isSameSpec = !space.state?.made_from || space.state.made_from === specHash(space, rendered.template);
      await ledger.identify(entry.space_id, rendered.job.volumes, { isSameSpec });
    }
  }

  /** Describes an instance for the space's replicated `details` register. */
  async describe(space: Space, instance: Instance): Promise<InstanceDetails> {
    const { node, resources, ledger } = this.#deps;
    const template = resources.templates.get(OPERATOR, space.template_id), currentSpec = specHash(space, template);
    const currentJob = await this.jobHashes.of(space);
    if (ledger.get(space.space_id)?.is_identified === false) await this.identifyVolumes();
    // An instance of an earlier release has no job hash. If its spec is unchanged, today's job becomes the baseline.
    if (currentJob !== undefined && instance.specHash === currentSpec && receivesTemplateValues(node, space)) {
      await ledger.recordBaseline(instance, currentJob);
    }
    const entry = ledger.get(space.space_id);
    const origin = entry?.origins[instance.requestId];
    const isMounted = (name: string) => instance.volumes?.some((volume) => volume.name === name) ?? true;
    const currentSource = sourceHash(space, template);
    let isOutdated = instance.specHash !== currentSpec;
    if (origin?.job_hash && currentJob !== undefined) isOutdated = origin.job_hash !== currentJob;
    // A job that cannot be rendered, as on a server with the wrong `encrypt`, is no evidence of a change. The last
    // result therefore holds until the job's source is edited.
    const last = space.details;
    if (currentJob === undefined && last?.container_id === instance.id && last.source_hash === currentSource) {
      isOutdated = last.update_available;
    }
    return {
      container_id: instance.id,
      user_id: origin?.user_id ?? space.user_id,
      spec_hash: currentSpec,
      source_hash: currentSource,
      update_available: isOutdated,
      has_user_volumes: Object.entries(entry?.bindings ?? {})
        .some(([binding, name]) => parseBinding(binding).owner === "user" && isMounted(name)),
      timezone: this.#deps.server.timezone,
      ...instance.isRunner && { is_runner: true },
      ...instance.isRestricted && { is_restricted: true },
      ...egressOf(node, space) && { needs_restriction: true },
      directories: (instance.volumes ?? []).map(({ target }) => target).filter((path) => !isServicePath(path)).sort(),
      ports: (instance.ports ?? []).map(({ hostIp = "", hostPort, containerPort, protocol }) => (
        { host_ip: hostIp, host_port: hostPort, container_port: containerPort, protocol }
      )).sort((a, b) => a.host_port - b.host_port || a.protocol.localeCompare(b.protocol)),
    };
  }
}

/** Returns what a driver needs to know about a space at every start. */
export function identityOf(
  space: Pick<Space, "space_id" | "name" | "user_id" | "upstream_container_id" | "volume_data">,
): SpaceIdentity {
  const { upstream_container_id: containerId, volume_data } = space;
  const volumes = Object.values(volume_data).filter(({ type }) => type === "volume").map(({ id }) => id);
  const predecessor = containerId !== "" || volumes.length > 0 ? { containerId, volumes } : undefined;
  return { spaceId: space.space_id, spaceName: space.name, userId: space.user_id, predecessor };
}

/** Lists the existing volumes that a user would reach just by naming a space after them. */
async function foreignVolumes(driver: Driver, space: Space, { volumes }: ReadyJob): Promise<string[]> {
  const chosen = volumes.filter(({ key }) => key.includes("{space.name}") && !/\{(user\.|space\.id)/.test(key));
  if (chosen.length === 0) return [];
  const foreign = (await driver.volumes.list()).filter(({ spaceId }) => spaceId !== space.space_id);
  return chosen.map(({ name }) => name).filter((name) => foreign.some((volume) => volume.name === name));
}
