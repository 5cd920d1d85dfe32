import { createHash } from "node:crypto";
import type { JobContainer, PodOverlay } from "../../../model/templates/mod.ts";
import { type ContainerJob, DriverError, type Instance, type InstanceRef, type Workload } from "../driver.ts";
import { ignoreStatus } from "../scheduler/api_client.ts";
import { pollInstance, workloadName } from "../scheduler/scheduler.ts";
import { explainPending } from "./events.ts";
import { createObject, isQuotaError, KEYS, listObjects, type Namespace } from "./objects.ts";
import { claimNamesOf, type PodManifest, podManifest } from "./pod_manifest.ts";
import { applyOverlay, readPodOverlay } from "./pod_overlay.ts";
import { capRequests, requiresNonRoot, restrict } from "./pod_policy.ts";
import { type Pod, podInstance, preparedClaims } from "./pod_status.ts";
import { pullSecret } from "./pull_secret.ts";
import { preparationPod, withVolumeGroup } from "./volume_group.ts";
import type { KubernetesVolumes, StorageSettings } from "./volumes.ts";

/** Includes provisioning the volumes and pulling the image. */
const PREPARATION_TIMEOUT_MS = 10 * 60_000;
/** Shorter delays are normal, such as until the scheduler has seen a new claim. */
const HELD_UP_MS = 2_000;
const CREATE = {
  operation: "create the pod",
  method: "POST",
  path: "/pods",
  query: { fieldValidation: "Strict" },
} as const;
const DRY_RUN = { ...CREATE, query: { ...CREATE.query, dryRun: "All" } };

/** The server's settings that affect pods. */
export interface PodSettings extends StorageSettings {
  /** The path of a YAML file, which is read at each use. */
  readonly podOverlay?: string;
}

/** A workload that Kubernetes can run. */
export type PodWorkload = Workload & { readonly job: ContainerJob };

/** Creates, observes and deletes the pods of a namespace. */
export class Pods {
  readonly #namespace: Namespace;
  readonly #volumes: KubernetesVolumes;
  readonly #settings: PodSettings;

  constructor(namespace: Namespace, volumes: KubernetesVolumes, settings: PodSettings) {
    this.#namespace = namespace;
    this.#volumes = volumes;
    this.#settings = settings;
  }

  /** Lists pods. A single pending one is explained by its events, or is replaced if the settings have changed. */
  async instances(spaceId?: string): Promise<Instance[]> {
    if (spaceId === undefined) return await Array.fromAsync(listObjects<Pod>(this.#namespace, "pods"), podInstance);
    const pod = await this.#read(spaceId);
    if (pod === undefined) return [];
    const instance = podInstance(pod);
    if (instance.state !== "pending") return [instance];
    const settings = await this.#loadSettings().catch(() => undefined); // The next start reports a broken overlay.
    if (settings && settings.hash !== pod.metadata.annotations?.[KEYS.settings]) {
      return [{ ...instance, state: "removing" }];
    }
    if (instance.reason !== undefined && pod.spec.nodeName) return [instance];
    return [{ ...instance, reason: await explainPending(this.#namespace, pod) ?? instance.reason }];
  }

  /**
   * Builds a pod that the namespace admits, without creating it. knot's role cannot read the namespace's Pod Security
   * level, so a dry run reveals it.
   *
   * @throws {DriverError} with the API server's reason
   */
  async admit(workload: PodWorkload): Promise<PodManifest> {
    const { job, temporaryFor } = workload, { overlay, hash } = await this.#loadSettings();
    const spaceJob = temporaryFor?.job.kind === "container" ? temporaryFor.job : job;
    const build = ({ user, groupAdd }: JobContainer) => {
      // A quota may require a CPU limit of temporary pods too.
      const container = { ...job.container, user, groupAdd, cpus: spaceJob.container.cpus };
      const base = podManifest(workload, { ...job, container }, {
        clusterId: this.#namespace.clusterId(),
        settingsHash: hash,
      });
      const options = { isTemporary: temporaryFor !== undefined };
      return capRequests(applyOverlay(applyOverlay(base, overlay, options), spaceJob.podOverlay ?? {}, options));
    };
    const pod = build(job.container);
    try {
      if (!requiresNonRoot(pod)) return await this.#dryRun(pod);
    } catch (error) {
      if (!(error as Error).message.includes('violates PodSecurity "restricted')) throw error;
    }
    return await this.#dryRun(restrict(build(temporaryFor ? writerOf(workload.volumes, spaceJob) : job.container)));
  }

  /**
   * Creates a pod after preparing its new volumes. If that is held up, the preparing pod remains as the space's pending
   * instance. It becomes `removing` when it has finished, so the caller then removes it and submits again.
   */
  async submit(pod: PodManifest, workload: PodWorkload, signal?: AbortSignal): Promise<void> {
    const unprepared = await this.#volumes.unprepared(claimNamesOf(pod));
    if (unprepared.length > 0) {
      await this.#create(preparationPod(pod, unprepared), workload.job);
      if (!await this.#awaitPreparation(workload, signal)) return;
      if ((await this.#volumes.unprepared(unprepared)).length > 0) {
        throw new DriverError("transient", `Pod ${pod.metadata.name} was deleted before it had prepared the volumes`);
      }
    }
    await this.#create(withVolumeGroup(pod), workload.job);
  }

  async terminate({ spaceId, id }: InstanceRef): Promise<void> {
    const pod = await this.#read(spaceId);
    if (pod?.metadata.uid !== id) return;
    for (const claimName of preparedClaims(pod)) await this.#volumes.clearMarker(claimName);
    const request = { operation: "delete the pod", path: podPath(spaceId), body: { preconditions: { uid: id } } };
    await ignoreStatus([404, 409], this.#namespace.api.json({ ...request, method: "DELETE" }));
  }

  /** Deletes a preparing pod once it has finished. Returns false if it has failed or is held up instead. */
  async #awaitPreparation({ spaceId, temporaryFor }: Workload, signal: AbortSignal | undefined): Promise<boolean> {
    const { clock } = this.#namespace;
    let lastUnblockedMs = clock.monotonicMs();
    for await (const instance of pollInstance(this, spaceId, { clock, timeoutMs: PREPARATION_TIMEOUT_MS })) {
      signal?.throwIfAborted();
      if (instance === undefined) return true;
      // No reconciler would resume a temporary workload.
      if (instance.reason === undefined || temporaryFor) lastUnblockedMs = clock.monotonicMs();
      if (instance.state === "removing") await this.terminate(instance);
      else if (instance.state === "stopped" || clock.monotonicMs() - lastUnblockedMs > HELD_UP_MS) break;
    }
    return false;
  }

  async #read(spaceId: string): Promise<Pod | undefined> {
    const { api, clusterId } = this.#namespace;
    const pod = await ignoreStatus([404], api.json<Pod>({ operation: "read the pod", path: podPath(spaceId) }));
    return pod?.metadata.labels?.[KEYS.cluster] === clusterId() ? pod : undefined;
  }

  async #loadSettings(): Promise<{ overlay: PodOverlay; hash: string }> {
    const { podOverlay, storageClass, volumeSize } = this.#settings;
    const overlay = podOverlay ? await readPodOverlay(podOverlay) : {};
    return {
      overlay,
      hash: createHash("sha256").update(JSON.stringify([overlay, storageClass, volumeSize])).digest("hex"),
    };
  }

  /** During an update, the old pod still holds the name (409) and its share of a resource quota. */
  async #dryRun(pod: PodManifest): Promise<PodManifest> {
    try {
      await ignoreStatus([409], this.#namespace.api.json({ ...DRY_RUN, body: withVolumeGroup(pod) }));
    } catch (error) {
      if (!isQuotaError(error)) throw error;
    }
    return pod;
  }

  async #create(pod: PodManifest, job: ContainerJob): Promise<void> {
    const secret = pullSecret(this.#namespace, job);
    const imagePullSecrets = [...pod.spec.imagePullSecrets ?? [], ...secret ? [{ name: secret.name }] : []];
    const send = async (request: typeof CREATE) => {
      const created = await createObject<Pod>(this.#namespace, {
        ...request,
        body: { ...pod, spec: { ...pod.spec, imagePullSecrets } },
      });
      if (created === undefined) throw new DriverError("transient", `Pod ${pod.metadata.name} already exists`);
      return created;
    };
    if (secret !== undefined) await send(DRY_RUN); // A rejected pod would leave the secret without an owner.
    await secret?.create();
    const created = await send(CREATE);
    await secret?.setOwner(created);
  }
}

/** Returns the API path of a space's pod. */
export function podPath(spaceId: string): string {
  return `/pods/${encodeURIComponent(workloadName(spaceId))}`;
}

/** Finds the container whose user owns the files in some volumes: that of the space, unless they are all a service's. */
function writerOf(volumes: readonly string[], job: ContainerJob): JobContainer {
  return [job, ...job.services ?? []].map(({ container }) => container)
    .find(({ mounts }) => volumes.every((name) => mounts.some(({ source }) => source === name))) ?? job.container;
}
