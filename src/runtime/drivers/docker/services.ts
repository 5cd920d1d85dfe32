import { isServicePath } from "../../../model/templates/mod.ts";
import type { ContainerSpec } from "../container_spec.ts";
import {
  type ContainerJob,
  DriverError,
  type Instance,
  type InstanceRef,
  type ServiceInstance,
  STOP_GRACE_PERIOD_MS,
} from "../driver.ts";
import { encodeServices, parseMounts, parseServices, persistentMounts } from "../instance_metadata.ts";
import type { Container, Engine } from "./engine.ts";
import { LABELS, type Labels } from "./labels.ts";
import { withOwnedVolumes } from "./volume_owner.ts";
import { exitReason, toInstance } from "./workload.ts";

/** Runs the services of spaces, as containers in the network namespace of their space's container, the parent. */
export class ServiceContainers {
  readonly #engine: Engine;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Returns the ID of the new container. */
  async create(parentId: string, service: string, spec: ContainerSpec): Promise<string> {
    const gracePeriod = String(spec.stopGracePeriodMs ?? STOP_GRACE_PERIOD_MS);
    return await this.#engine.create({
      ...spec,
      name: `${spec.name}-${parentId.slice(-8)}`, // During an update, two parents exist.
      network: `container:${parentId}`,
      labels: {
        ...spec.labels,
        [LABELS.parent]: parentId,
        [LABELS.service]: service,
        [LABELS.gracePeriod]: gracePeriod,
      },
    });
  }

  /** Returns the ID of the container that a reference addresses. */
  async resolve({ id, service }: InstanceRef): Promise<string> {
    if (service === undefined) return id;
    const found = (await this.#of(id)).find(({ labels }) => labels[LABELS.service] === service);
    if (found !== undefined) return found.id;
    throw new DriverError("rejected", `Service "${service}" has no container. Update the space to create one`);
  }

  /** Starts the container of one service. */
  async start(id: string): Promise<void> {
    const engine = this.#engine, container = await engine.container(id);
    if (container !== undefined) await withOwnedVolumes(engine, container, () => engine.start(id));
  }

  /** Starts a parent's services. One that fails does not fail the space: its next start reports the error. */
  async startAll(parentId: string): Promise<void> {
    for (const { id } of await this.#of(parentId)) await this.start(id).catch(() => {});
  }

  async stopAll(parentId: string): Promise<void> {
    await Promise.all(
      (await this.#of(parentId)).filter(isUp).map(({ id, labels }) =>
        this.#engine.stop(id, { graceSeconds: Math.ceil(Number(labels[LABELS.gracePeriod]) / 1000) })
      ),
    );
  }

  /** Shuts a parent's services down cleanly, and removes their containers. */
  async removeAll(parentId: string): Promise<void> {
    await this.stopAll(parentId);
    for (const { id } of await this.#of(parentId)) await this.#engine.remove(id, { keepVolumes: true });
  }

  /** Adds the reason to a service that has failed. */
  async explain(instance: InstanceRef, service: ServiceInstance): Promise<ServiceInstance> {
    if (service.exitCode === 0) return service;
    const container = await this.#engine.container(await this.resolve({ ...instance, service: service.name }));
    return { ...service, reason: container && exitReason(container) };
  }

  async #of(parentId: string): Promise<Container[]> {
    return (await this.#engine.containers({ [LABELS.parent]: parentId })).filter(isService);
  }
}

/** Returns the labels that describe a job's services on their parent. */
export function serviceLabels(job: ContainerJob): Labels {
  const definitions = encodeServices(job);
  if (definitions === undefined) return {};
  const mounts = persistentMounts(job).filter(({ target }) => isServicePath(target));
  return { [LABELS.services]: definitions, [LABELS.serviceMounts]: JSON.stringify(mounts) };
}

/** Combines the containers of spaces, their services and their gateways into instances. */
export function toInstances(containers: readonly Container[]): Instance[] {
  return [...Map.groupBy(containers, ({ id, labels }) => labels[LABELS.parent] ?? id)].map(([id, group]) => {
    const parent = group.find((container) => container.id === id);
    // The parent was removed by hand, and its services have to follow.
    if (parent === undefined) return toInstance({ ...group[0], id, state: "removing", exitCode: 0, volumes: [] });
    const instance = withServices(parent, group.filter(isService));
    const gateway = group.find((container) => LABELS.gateway in container.labels && isUp(container));
    if (gateway === undefined) return instance;
    // The gateway publishes the ports, and must not hold them for a space that has exited.
    return { ...instance, ports: gateway.ports, state: instance.state === "stopped" ? "stopping" : instance.state };
  });
}

function withServices(parent: Container, children: readonly Container[]): Instance {
  const definitions = parseServices(parent.labels[LABELS.services]);
  if (definitions === undefined) return toInstance(parent);
  const services = definitions.map((definition): ServiceInstance => {
    const child = children.find(({ labels }) => labels[LABELS.service] === definition.name);
    return { ...definition, state: child && isUp(child) ? "running" : "stopped", exitCode: child?.exitCode ?? 0 };
  });
  const volumes = [...parent.volumes, ...parseMounts(parent.labels[LABELS.serviceMounts]) ?? []];
  const instance = { ...toInstance({ ...parent, volumes }), services };
  // Its creation was interrupted.
  if (parent.state === "created" && children.length < definitions.length) return { ...instance, state: "removing" };
  // Services cannot follow a parent into the network namespace of its next start, so they have to stop first.
  return parent.state === "stopped" && children.some(isUp) ? { ...instance, state: "stopping" } : instance;
}

function isService({ labels }: Container): boolean {
  return LABELS.service in labels;
}

function isUp({ state }: Container): boolean {
  return state === "running" || state === "stopping";
}
