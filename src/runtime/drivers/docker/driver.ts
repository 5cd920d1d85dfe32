import type { Logger } from "../../../base/mod.ts";
import { type JobContainer, type JobService, servicePath } from "../../../model/templates/mod.ts";
import { withDefaultLimits } from "../default_limits.ts";
import {
  type CreateOptions,
  type Driver,
  DriverError,
  type DriverFiles,
  type Instance,
  type InstanceRef,
  type LogLine,
  type LogOptions,
  type MountedVolume,
  type PrepareOptions,
  type SpaceIdentity,
  STOP_GRACE_PERIOD_MS,
  type ToolArchive,
  type Usage,
  type Workload,
} from "../driver.ts";
import type { Command, Process } from "../process.ts";
import { Gateways } from "./egress/gateways.ts";
import { restrictedSpec, writeResolverConfig } from "./egress/restricted_container.ts";
import type { ContainerDetails, Engine, EngineName, Image } from "./engine.ts";
import { isManaged, LABELS, type Ownership, spaceLabels } from "./labels.ts";
import { planMainProcess } from "./main_process.ts";
import { NetworkAnchor } from "./network_anchor.ts";
import { checkPodmanSupport, resolveHostGateway } from "./podman_job.ts";
import { ServiceContainers, serviceLabels, toInstances } from "./services.ts";
import { TOOLS_MOUNT } from "./tools.ts";
import { type NetworkSettings, UserNetworks } from "./user_networks.ts";
import { protectOwners, resolveUser, withOwnedVolumes } from "./volume_owner.ts";
import { DockerVolumes } from "./volume_store.ts";
import { containerJobOf, exitReason, pullImage, uncoveredVolumes, workloadLabels } from "./workload.ts";
import { isRunner, UNSUPPORTED_HOST_EXIT_CODE } from "./runner/container.ts";
import { withRunnerFiles } from "./runner/files.ts";

/** Leaves room for a suffix within the engines' limit on container names. */
const NAME_PREFIX_LENGTH_MAX = 100;
/** Name suffix of a container that is kept for rolling an update back. */
const REPLACED_SUFFIX = /\.replaced-[\w-]+$/;

/** The message that tini and catatonit log when they cannot execute the command. */
const INIT_EXEC_FAILURE = /FATAL tini.* exec |catatonit.* failed to exec/;

/** Dependencies of {@link DockerDriver}. */
export interface DockerDriverDeps extends Ownership {
  readonly engine: Engine;
  /** An engine that is used instead if both addresses lead to it, as with the `podman-docker` package. */
  readonly aliasOf?: Engine;
  /** Without it, containers share the engine's default network. */
  readonly network?: NetworkSettings;
  readonly log?: Logger;
}

/** Runs each space as a container in Docker, or in Podman through the same API. */
export class DockerDriver implements Driver {
  readonly name: EngineName;
  readonly capabilities = { keepsRootFilesystem: true, shared: false, egress: "lists" } as const;
  readonly files: DriverFiles;
  readonly volumes: DockerVolumes;
  readonly gateways: Gateways;
  storageDirectory: string | undefined;
  layerDirectory: string | undefined;
  idRange: string | undefined;
  ignoredLimits: readonly string[] = [];
  readonly #deps: DockerDriverDeps;
  readonly #engine: Engine;
  readonly #services: ServiceContainers;
  readonly #networks: UserNetworks | undefined;
  readonly #anchor: NetworkAnchor | undefined;

  constructor(deps: DockerDriverDeps) {
    const engine = this.#engine = deps.engine;
    this.#deps = deps;
    this.#services = new ServiceContainers(engine);
    this.#networks = deps.network?.ranges.length ? new UserNetworks(engine, deps.network) : undefined;
    this.#anchor = this.#networks && engine.name === "podman" ? new NetworkAnchor(engine, this.#networks) : undefined;
    this.name = engine.name;
    const networks = this.#networks, anchor = this.#anchor;
    this.gateways = new Gateways({ engine, settings: deps.network, networks, anchor });
    this.volumes = new DockerVolumes(engine, deps, { networks, anchor, gateways: this.gateways });
    this.files = withRunnerFiles(engine, {
      readVolume: engine.name === "podman" ? (instance, volume) => this.#readWithOwners(instance, volume) : undefined,
      read: ({ id }, path) => engine.readFiles(id, path),
      write: ({ id }, directory, archive) => engine.writeFiles(id, directory, archive),
      isDirectory: ({ id }, path) => engine.isDirectory(id, path),
      userOf: ({ id }) => engine.container(id).then((container) => container && resolveUser(engine, container)),
    });
  }

  async probe(): Promise<void> {
    const { identity, storage, idRange, ignoredLimits = [] } = await this.#engine.info();
    this.storageDirectory = storage?.isLocal ? storage.directory : undefined;
    this.layerDirectory = storage?.isLocal ? storage.layerDirectory : undefined;
    this.idRange = idRange;
    if (identity !== "" && (await this.#deps.aliasOf?.info().catch(() => undefined))?.identity === identity) {
      throw new DriverError("rejected", "Docker's address leads to Podman, which is already in use");
    }
    const limits = ignoredLimits.join(", ");
    if (limits !== "" && limits !== this.ignoredLimits.join(", ")) {
      this.#deps.log?.warn("The container engine ignores resource limits, so one space can exhaust this host", {
        driver: this.name,
        limits,
        remedy: "Enable these cgroup controllers. A rootless engine needs cgroup v2, with the controllers delegated",
      });
    }
    this.ignoredLimits = ignoredLimits;
  }

  async instances(spaceId?: string): Promise<Instance[]> {
    if (spaceId === undefined) this.#anchor?.retry();
    const containers = await this.#engine.containers(spaceId === undefined ? {} : { [LABELS.space]: spaceId });
    const instances = toInstances(containers.filter(({ labels }) => isManaged(this.#deps, labels)));
    if (spaceId === undefined) return instances;
    return await Promise.all(instances.map(async (instance) => {
      const container = instance.exitCode === 0 ? undefined : await this.#engine.container(instance.id);
      const services = instance.services &&
        await Promise.all(instance.services.map((service) => this.#services.explain(instance, service)));
      return { ...instance, ...(services && { services }), reason: container && await this.#explainExit(container) };
    }));
  }

  async *changes(signal: AbortSignal): AsyncIterable<string> {
    this.#anchor?.enqueue();
    for await (const event of this.#engine.events({}, signal)) {
      this.#anchor?.onEvent(event);
      if (LABELS.space in event.labels && !event.isCleanup) yield event.labels[LABELS.space];
    }
  }

  async prepare(workload: Workload, options: PrepareOptions): Promise<void> {
    const job = containerJobOf(workload);
    for (const definition of [job, ...job.services ?? []]) await pullImage(this.#engine, definition, options);
    await this.gateways.prepare(workload, options);
    // The update of a stopped space removes its container next.
    if (job.container.runner !== undefined) await this.#engine.saveRunnerHome?.(workload.spaceId, job.container.image);
  }

  imageIds(workload: Workload): Promise<string[]> {
    const job = containerJobOf(workload), engine = this.#engine;
    return Array.fromAsync(
      [job, ...job.services ?? []],
      async ({ container: { image } }) => await engine.hasImage(image) ? (await engine.image(image)).id ?? "" : "",
    );
  }

  async create(workload: Workload, options: CreateOptions): Promise<void> {
    const job = containerJobOf(workload);
    if (this.name === "podman") {
      for (const { container } of [job, ...job.services ?? []]) checkPodmanSupport(container);
    }
    await this.prepare(workload, options);
    const labels = spaceLabels(this.#deps, workload.spaceId);
    for (const name of workload.volumes) await this.#engine.createVolume({ name, labels });
    const { container, image } = await this.#complete(job.container, workload, options.reserveImageVolume);
    const services = job.services && await Array.fromAsync(job.services, async (service): Promise<JobService> => {
      const reserve = (target: string) => options.reserveImageVolume(servicePath(service.name, target));
      return { ...service, container: (await this.#complete(service.container, workload, reserve)).container };
    });
    using network = container.network === "" ? await this.#networks?.acquire(workload.userId) : undefined;
    if (options.replaces !== undefined) {
      await options.beforeReplace?.();
      await this.#setAside(options.replaces);
    }
    const { command, ...settings } = planMainProcess(container, image);
    const spec = {
      ...container,
      command,
      name: await this.#freeName(container.name, workload.spaceId),
      network: network?.name ?? container.network,
      extraHosts: await resolveHostGateway(this.#engine, container.extraHosts, network?.name ?? container.network),
      mounts: [...container.mounts, TOOLS_MOUNT],
      labels: { ...labels, ...workloadLabels(workload), ...serviceLabels({ ...job, services }) },
    };
    const id = workload.egress === undefined
      ? await this.#engine.create(spec, { ...settings, aliases: network && [workload.spaceName.toLowerCase()] })
      : await this.#engine.create(restrictedSpec(spec, this.name), settings);
    try {
      const ids = [id];
      for (const { name, container } of services ?? []) {
        ids.push(await this.#services.create(id, name, { ...container, labels }));
      }
      if (workload.egress !== undefined) {
        for (const each of ids) await writeResolverConfig(this.#engine, each, container);
      }
    } catch (error) {
      await this.remove({ spaceId: workload.spaceId, id });
      throw error;
    }
  }

  async start(instance: InstanceRef, space: SpaceIdentity): Promise<void> {
    const id = await this.#services.resolve(instance);
    if (instance.service !== undefined) return await this.#services.start(id);
    const engine = this.#engine;
    const container = await engine.container(id);
    if (container === undefined) {
      throw new DriverError("transient", `The container of space "${space.spaceName}" was removed`);
    }
    if (container.state === "running") return;
    const isRestricted = LABELS.restricted in container.labels;
    if (space.egress !== undefined && !isRestricted) {
      throw new DriverError(
        "rejected",
        `The container of space "${space.spaceName}" was created without its egress restriction. Update the space`,
      );
    }
    await this.#rejectRunningPredecessor(space);
    if (REPLACED_SUFFIX.test(container.name)) {
      // An update is being rolled back. Another container may have taken the name since.
      await engine.rename(id, container.name.replace(REPLACED_SUFFIX, "")).catch(() => {});
    }
    using network = await this.#networks?.attach(container, space);
    const start = () => engine.start(id);
    // A start that fails must leave nothing running, because its retry would skip the remaining steps.
    const undo = (error: unknown) => engine.stop(id, { graceSeconds: 0 }).finally(() => Promise.reject(error));
    await withOwnedVolumes(engine, container, () => {
      if (isRestricted) return this.gateways.start(container, space, start).catch(undo);
      return this.#anchor && network ? this.#anchor.protect(network.name, start) : start();
    });
    if (LABELS.services in container.labels) await this.#services.startAll(id);
  }

  async stop({ id }: InstanceRef, { gracePeriodMs }: { readonly gracePeriodMs: number }): Promise<void> {
    const { labels = {} } = await this.#engine.container(id) ?? {};
    await this.#engine.stop(id, {
      graceSeconds: Math.ceil(Number(labels[LABELS.gracePeriod] ?? gracePeriodMs) / 1000),
    });
    if (LABELS.services in labels) await this.#services.stopAll(id);
    if (LABELS.restricted in labels) await this.gateways.remove(id);
  }

  async remove({ id }: InstanceRef): Promise<void> {
    const container = await this.#engine.container(id).catch(() => undefined); // A half-removed one may fail inspection.
    if (container === undefined || LABELS.services in container.labels) await this.#services.removeAll(id);
    if (container === undefined || LABELS.restricted in container.labels) await this.gateways.remove(id);
    await this.#engine.remove(id, { keepVolumes: true });
    if (container !== undefined) await this.#networks?.release(container);
  }

  async exec(instance: InstanceRef, command: Command): Promise<Process> {
    return await this.#engine.run(await this.#services.resolve(instance), command);
  }

  async *logs(instance: InstanceRef, options?: LogOptions): AsyncIterable<LogLine> {
    yield* this.#engine.logs(await this.#services.resolve(instance), options);
  }

  usage({ id }: InstanceRef): Promise<Usage> {
    return this.#engine.usage(id);
  }

  installTool({ id }: InstanceRef, tool: ToolArchive): Promise<void> {
    return this.#engine.installTool(id, tool);
  }

  /** Falls back to the archive API, which loses the owners, if the image has no `tar`. */
  async #readWithOwners({ id }: InstanceRef, { name, target }: MountedVolume): Promise<ReadableStream<Uint8Array>> {
    const image = (await this.#engine.container(id))?.imageId ?? "";
    await protectOwners(this.#engine, [name]);
    try {
      return await this.#engine.readVolume({ name, image, signal: new AbortController().signal });
    } catch (error) {
      if (error instanceof DriverError && error.kind === "rejected") return await this.#engine.readFiles(id, target);
      throw error;
    }
  }

  /** Adds the default limits to a container, and creates and mounts a volume for each `VOLUME` of its image. */
  async #complete(
    container: JobContainer,
    { spaceId, defaultLimits }: Workload,
    reserveVolume: CreateOptions["reserveImageVolume"],
  ): Promise<{ container: JobContainer; image: Image }> {
    const image = await this.#engine.image(container.image), mounts = [...container.mounts];
    for (const target of uncoveredVolumes(container, image)) {
      const name = await reserveVolume(target);
      await this.#engine.createVolume({ name, labels: spaceLabels(this.#deps, spaceId) });
      mounts.push({ source: name, target, modes: [] });
    }
    return { container: { ...withDefaultLimits(container, defaultLimits), mounts }, image };
  }

  /** Under an init process, a missing program is only named in the log. */
  async #explainExit(container: ContainerDetails): Promise<string | undefined> {
    const reason = exitReason(container);
    const isUnsupported = isRunner(container) && container.exitCode === UNSUPPORTED_HOST_EXIT_CODE;
    if (!isUnsupported && ![1, 126, 127].includes(container.exitCode)) return reason;
    const [last] = await Array.fromAsync(this.#engine.logs(container.id, { tail: 1 })).catch(() => []);
    if (isUnsupported) return last?.text;
    if (!INIT_EXEC_FAILURE.test(last?.text ?? "")) return reason;
    return `cannot execute "${container.program}": ${
      /permission denied/i.test(last.text) ? "permission denied" : "command not found"
    }`;
  }

  /** Two containers must not write to the volumes of a migrated space concurrently. */
  async #rejectRunningPredecessor({ spaceId, predecessor }: SpaceIdentity): Promise<void> {
    if (predecessor === undefined) return;
    const running = (await this.#engine.containers({})).find(({ id, state, labels, volumes }) =>
      state === "running" && labels[LABELS.space] === undefined &&
      (id === predecessor.containerId ||
        volumes.some(({ name }) => predecessor.volumes.includes(name) || name.includes(spaceId)))
    );
    if (running === undefined) return;
    throw new DriverError(
      "rejected",
      `A container that knot does not manage is using the space's volumes: stop container "${running.name}" first`,
    );
  }

  /** Stops a container and frees its name for its replacement. */
  async #setAside(instance: InstanceRef): Promise<void> {
    const container = await this.#engine.container(instance.id);
    if (container === undefined) return;
    const { id, name, state } = container;
    if (state === "running") await this.stop(instance, { gracePeriodMs: STOP_GRACE_PERIOD_MS });
    if (!REPLACED_SUFFIX.test(name)) await this.#engine.rename(id, `${name}.replaced-${id.slice(-12)}`);
  }

  /** Adds a suffix if the name is taken, for example by a space that has been renamed since. */
  async #freeName(name: string, spaceId: string): Promise<string> {
    const isTaken = await this.#engine.container(name) !== undefined;
    return isTaken ? `${name.slice(0, NAME_PREFIX_LENGTH_MAX)}-${spaceId.slice(-12)}` : name;
  }
}

/** Creates a driver for each engine. */
export function dockerDrivers(
  engines: readonly Engine[],
  deps: Omit<DockerDriverDeps, "engine" | "aliasOf">,
): Driver[] {
  const podman = engines.find(({ name }) => name === "podman");
  return engines.map((engine) =>
    new DockerDriver({ ...deps, engine, aliasOf: engine === podman ? undefined : podman })
  );
}
