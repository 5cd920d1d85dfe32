import { z } from "zod";
import {
  type CreateOptions,
  type Driver,
  DriverError,
  type DriverFiles,
  type Instance,
  type InstanceRef,
  type LogLine,
  type LogOptions,
  type PrepareOptions,
  STOP_GRACE_PERIOD_MS,
  type ToolArchive,
  TOOLS_VOLUME,
  type Usage,
  type Workload,
} from "../driver.ts";
import type { Command, Process } from "../process.ts";
import type { Container, Engine, EngineName } from "./engine.ts";
import { isManaged, LABELS, type Ownership, spaceLabels } from "./labels.ts";
import { TOOLS_MOUNT } from "./tools.ts";
import { DockerVolumes } from "./volume_store.ts";
import { containerJobOf, pullImage } from "./workload.ts";

/** Leaves room for a suffix within the engines' limit on container names. */
const NAME_PREFIX_LENGTH_MAX = 100;
/** Name suffix of a container that is kept for rolling an update back. */
const REPLACED_SUFFIX = /\.replaced-[\w-]+$/;

/** Dependencies of {@link DockerDriver}. */
export interface DockerDriverDeps extends Ownership {
  readonly engine: Engine;
  /** An engine that is used instead if both addresses lead to it, as with the `podman-docker` package. */
  readonly aliasOf?: Engine;
}

/** Runs each space as a container in Docker, or in Podman through the same API. */
export class DockerDriver implements Driver {
  readonly name: EngineName;
  readonly capabilities = { keepsRootFilesystem: true, shared: false };
  readonly files: DriverFiles;
  readonly volumes: DockerVolumes;
  readonly #deps: DockerDriverDeps;
  readonly #engine: Engine;

  constructor(deps: DockerDriverDeps) {
    const engine = this.#engine = deps.engine;
    this.#deps = deps;
    this.name = engine.name;
    this.volumes = new DockerVolumes(engine, deps);
    this.files = {
      read: ({ id }, path) => engine.readFiles(id, path),
      write: ({ id }, directory, archive) => engine.writeFiles(id, directory, archive),
      isDirectory: ({ id }, path) => engine.isFolder(id, path),
    };
  }

  async probe(): Promise<void> {
    const { place } = await this.#engine.info();
    if (place !== "" && (await this.#deps.aliasOf?.info().catch(() => undefined))?.place === place) {
      throw new DriverError("rejected", "Docker's address leads to Podman, which is already in use");
    }
  }

  async instances(spaceId?: string): Promise<Instance[]> {
    const containers = await this.#engine.containers(spaceId === undefined ? {} : { [LABELS.space]: spaceId });
    return containers.filter(({ labels }) => isManaged(this.#deps, labels)).map(toInstance);
  }

  async *changes(signal: AbortSignal): AsyncIterable<string> {
    for await (const { labels } of this.#engine.events({}, signal)) {
      if (labels[LABELS.space] !== undefined) yield labels[LABELS.space];
    }
  }

  async prepare(workload: Workload, options: PrepareOptions): Promise<void> {
    await pullImage(this.#engine, containerJobOf(workload), options);
  }

  async create(workload: Workload, options: CreateOptions): Promise<void> {
    const { container } = containerJobOf(workload);
    await this.prepare(workload, options);
    const labels = spaceLabels(this.#deps, workload.spaceId);
    for (const name of workload.volumes) await this.#engine.createVolume({ name, labels });
    if (options.replaces !== undefined) {
      await options.beforeReplace?.();
      await this.#setAside(options.replaces);
    }
    const directories = container.mounts.filter(({ source }) => workload.volumes.includes(source)).map(({ target }) =>
      target
    );
    await this.#engine.create({
      ...container,
      name: await this.#freeName(container.name, workload.spaceId),
      mounts: [...container.mounts, TOOLS_MOUNT],
      labels: {
        ...labels,
        [LABELS.request]: workload.requestId,
        [LABELS.specHash]: workload.specHash,
        [LABELS.template]: workload.templateId,
        [LABELS.volumes]: JSON.stringify(workload.volumes),
        [LABELS.directories]: JSON.stringify(directories),
      },
    });
  }

  async start({ id }: InstanceRef): Promise<void> {
    const container = await this.#engine.container(id);
    if (container !== undefined && REPLACED_SUFFIX.test(container.name)) {
      // An update is being rolled back. Another container may have taken the name since.
      await this.#engine.rename(id, container.name.replace(REPLACED_SUFFIX, "")).catch(() => {});
    }
    await this.#engine.start(id);
  }

  async stop({ id }: InstanceRef, { gracePeriodMs }: { readonly gracePeriodMs: number }): Promise<void> {
    await this.#engine.stop(id, { graceSeconds: Math.ceil(gracePeriodMs / 1000) });
  }

  remove({ id }: InstanceRef): Promise<void> {
    return this.#engine.remove(id, { keepVolumes: true });
  }

  exec({ id }: InstanceRef, command: Command): Promise<Process> {
    return this.#engine.run(id, command);
  }

  logs({ id }: InstanceRef, options?: LogOptions): AsyncIterable<LogLine> {
    return this.#engine.logs(id, options);
  }

  usage({ id }: InstanceRef): Promise<Usage> {
    return this.#engine.usage(id);
  }

  installTool({ id }: InstanceRef, tool: ToolArchive): Promise<void> {
    return this.#engine.installTool(id, tool);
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

function toInstance({ id, state, exitCode, labels, volumes, ports }: Container): Instance {
  const declared = z.array(z.string()).parse(JSON.parse(labels[LABELS.volumes] ?? "[]"));
  return {
    spaceId: labels[LABELS.space],
    id,
    state,
    exitCode,
    requestId: labels[LABELS.request] ?? "",
    specHash: labels[LABELS.specHash] ?? "",
    templateId: labels[LABELS.template] ?? "",
    serverId: labels[LABELS.server],
    volumes: volumes.filter(({ name }) => name !== TOOLS_VOLUME)
      .map((volume) => ({ ...volume, fromImage: !declared.includes(volume.name) })),
    ports,
  };
}
