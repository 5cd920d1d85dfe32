import type { Instance, ServiceDefinition, ServiceInstance } from "../driver.ts";
import { parseMounts, parseServices } from "../instance_metadata.ts";
import { oomReason } from "../oom.ts";
import { KEYS, type KubernetesObject } from "./objects.ts";
import { CONTAINER_NAME, type PodVolume } from "./pod_manifest.ts";

/** Pull errors that the kubelet would retry forever, without a chance of success. */
const PERMANENT_PULL_ERROR =
  /InvalidImageName|ErrImageNeverPull|not found|manifest unknown|access denied|unauthorized|forbidden/i;

interface StatusReason {
  readonly reason?: string;
  readonly message?: string;
}

interface Termination extends StatusReason {
  readonly exitCode: number;
}

interface ContainerStatus {
  readonly name: string;
  readonly containerID?: string;
  readonly state: { readonly waiting?: StatusReason; readonly running?: object; readonly terminated?: Termination };
  readonly lastState?: { readonly terminated?: Termination };
}

/** The fields of a pod that knot reads. */
export interface Pod extends KubernetesObject {
  readonly spec: {
    readonly nodeName?: string;
    readonly volumes?: readonly PodVolume[];
    readonly containers: ReadonlyArray<{
      readonly ports?: ReadonlyArray<{ hostPort?: number; containerPort: number; protocol: string }>;
    }>;
  };
  readonly status: StatusReason & {
    readonly phase?: string;
    readonly conditions?: ReadonlyArray<StatusReason & { readonly type: string; readonly status: string }>;
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
  };
}

type Status = Pick<Instance, "state" | "reason"> & { readonly exitCode?: number };

/** Describes a pod as an instance. */
export function podInstance(pod: Pod): Instance {
  const { uid, labels = {}, annotations = {} } = pod.metadata;
  return {
    spaceId: labels[KEYS.space] ?? "",
    id: uid,
    requestId: annotations[KEYS.request] ?? "",
    specHash: annotations[KEYS.specHash] ?? "",
    templateId: annotations[KEYS.template] ?? "",
    volumes: parseMounts(annotations[KEYS.mounts]),
    ports: pod.spec.containers.flatMap(({ ports = [] }) => ports).flatMap(({ hostPort, containerPort, protocol }) =>
      hostPort ? [{ hostPort, containerPort, protocol: protocol === "UDP" ? "udp" : "tcp" } as const] : []
    ),
    services: parseServices(annotations[KEYS.services])?.map((service) => serviceInstance(pod, service)),
    exitCode: 0,
    ...podStatus(pod),
  };
}

/** Lists the claims that a pod has prepared. The kubelet creates containers only after it has set up the volumes. */
export function preparedClaims(pod: Pod): string[] {
  return containerStatus(pod, CONTAINER_NAME).containerID && pod.metadata.annotations?.[KEYS.prepares]?.split(",") ||
    [];
}

function containerStatus({ status }: Pod, name: string): ContainerStatus {
  return status.containerStatuses?.find((container) => container.name === name) ?? { name, state: {} };
}

function serviceInstance(pod: Pod, service: ServiceDefinition): ServiceInstance {
  const { state: { running, waiting, terminated }, lastState } = containerStatus(pod, service.name);
  if (running) return { ...service, state: "running", exitCode: 0 };
  const exit = terminated ?? lastState?.terminated;
  if (exit) return { ...service, state: "stopped", exitCode: exit.exitCode, reason: exitReason(exit) };
  const { reason } = waitingStatus(waiting);
  return { ...service, state: reason === undefined ? "pending" : "stopped", exitCode: 0, reason };
}

function exitReason({ reason, message, exitCode }: Termination): string | undefined {
  return reason === "OOMKilled" ? oomReason(exitCode) : message;
}

/** Explains an init container, from an overlay or an admission controller, that keeps the space from starting. */
function initFailure({ status }: Pod): string | undefined {
  for (const { name, state, lastState } of status.initContainerStatuses ?? []) {
    const exitCode = (state.waiting ? lastState : state)?.terminated?.exitCode;
    const cause = exitCode ? `exit code ${exitCode}` : waitingStatus(state.waiting).reason;
    if (cause !== undefined) return `init container "${name}" failed: ${cause}`;
  }
}

function podStatus(pod: Pod): Status {
  const { metadata, status } = pod;
  if (preparedClaims(pod).length > 0) return { state: "removing" };
  const condition = (type: string, value: string) =>
    status.conditions?.find((entry) => entry.type === type && entry.status === value);
  // With services, the kubelet restarts the space's container too. knot counts that as an exit, and replaces the pod.
  const { lastState, state: { waiting, running, terminated = lastState?.terminated } } = containerStatus(
    pod,
    CONTAINER_NAME,
  );
  const exitCode = terminated?.exitCode ?? 0;
  // An evicted pod counts as stopped while it terminates, because the reason disappears with the pod.
  const eviction = status.reason === "Evicted"
    ? status
    : metadata.deletionTimestamp && condition("DisruptionTarget", "True");
  if (eviction) return { state: "stopped", exitCode, reason: `evicted (${explain(eviction)})` };
  if (metadata.deletionTimestamp) return { state: "stopping" };
  if (terminated || status.phase === "Failed") {
    return {
      state: "stopped",
      exitCode,
      reason: status.message ?? (terminated ? exitReason(terminated) : initFailure(pod)),
    };
  }
  // The control plane clears "Ready" without a reason of the kubelet's when the node stops reporting.
  const notReady = condition("Ready", "False");
  const isNodeSilent = running && notReady && [undefined, "NodeNotReady"].includes(notReady.reason);
  if (status.phase === "Unknown" || isNodeSilent) {
    return { state: "unknown", reason: "the Kubernetes node is not responding" };
  }
  if (running) return { state: "running" };
  const unscheduled = condition("PodScheduled", "False");
  const reason = unscheduled ? schedulingReason(explain(unscheduled)) : initFailure(pod);
  return reason === undefined ? waitingStatus(waiting) : { state: "pending", reason };
}

function schedulingReason(message: string): string {
  const detail = message.replace(/\.? (no new claims to deallocate, )?preemption:.*/s, "");
  if (/Insufficient|Too many pods/.test(detail)) return `no capacity (${detail})`;
  return /volume/i.test(detail) ? `unbound volume (${detail})` : `no suitable node (${detail})`;
}

function waitingStatus(waiting: StatusReason = {}): Status {
  if (!waiting.reason?.includes("Image")) return { state: "pending", reason: waiting.message };
  const state = PERMANENT_PULL_ERROR.test(`${waiting.reason} ${waiting.message}`) ? "stopped" : "pending";
  return {
    state,
    reason: `image pull failed (${explain(waiting).replace(/^Back-off pulling image "[^"]*": ErrImagePull: /, "")})`,
  };
}

function explain({ message, reason }: StatusReason): string {
  return (message ?? reason ?? "no reason given").trim();
}
