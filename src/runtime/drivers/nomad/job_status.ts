import type { Instance, ServiceDefinition, ServiceInstance } from "../driver.ts";
import { parseMounts, parseServices } from "../instance_metadata.ts";
import { oomReason } from "../oom.ts";
import { workloadName } from "../scheduler/scheduler.ts";
import { META } from "./job.ts";

/** An entry of the job list. Its `Status` is misleading, so the allocations decide. */
export interface JobStub {
  readonly ID: string;
  readonly Namespace: string;
  readonly Stop: boolean;
  readonly JobModifyIndex: number;
  readonly Meta?: Readonly<Record<string, string>> | null;
}

interface TaskEvent {
  readonly Type: string;
  readonly DisplayMessage: string;
  readonly ExitCode?: number;
  readonly Details?: Readonly<Record<string, string>> | null;
}

interface TaskState {
  readonly State: string;
  readonly Failed?: boolean;
  readonly Events?: readonly TaskEvent[] | null;
}

/** An entry of an allocation list. */
export interface Allocation {
  readonly ID: string;
  readonly JobID: string;
  readonly Namespace: string;
  readonly TaskGroup: string;
  readonly NodeID: string;
  readonly NodeName: string;
  readonly CreateIndex: number;
  /** Nanoseconds since the Unix epoch. */
  readonly CreateTime: number;
  readonly ClientStatus: string;
  readonly DesiredStatus: string;
  readonly DesiredDescription?: string;
  readonly TaskStates?: Readonly<Record<string, TaskState>> | null;
  readonly AllocatedResources?: {
    readonly Shared?: { readonly Ports?: ReadonlyArray<{ Label: string; Value: number; To: number }> | null };
  };
}

/** An evaluation or plan, with the reasons why task groups could not be placed. */
export interface Placement {
  readonly FailedTGAllocs?:
    | Readonly<Record<string, { DimensionExhausted?: object | null; ConstraintFiltered?: object | null }>>
    | null;
}

type Status = Pick<Instance, "state" | "reason"> & { readonly exitCode?: number };

/** Checks whether an allocation runs, may be running, or is about to run. */
export function isLive({ ClientStatus }: Allocation): boolean {
  return ["pending", "running", "unknown"].includes(ClientStatus);
}

/**
 * Selects the allocation of the job's main group, ignoring finished ones from before its registration. A stopped
 * allocation on a silent client counts as finished, because Nomad only confirms the stop if that client returns.
 */
export function currentAllocation(job: JobStub, allocations: readonly Allocation[]): Allocation | undefined {
  const newestFirst = allocations.filter(({ TaskGroup, Namespace }) =>
    TaskGroup === job.Meta?.[META.group] && Namespace === job.Namespace
  )
    .sort((a, b) => b.CreateIndex - a.CreateIndex);
  const isAbandoned = ({ ClientStatus, DesiredStatus }: Allocation) =>
    ClientStatus === "unknown" && (job.Stop || DesiredStatus !== "run");
  return newestFirst.find((allocation) => isLive(allocation) && !isAbandoned(allocation)) ??
    newestFirst.find(({ CreateIndex }) => !job.Stop && CreateIndex >= job.JobModifyIndex);
}

/** Describes a job as an instance. Returns undefined once it was stopped and its allocation has finished. */
export function jobInstance(job: JobStub, allocation: Allocation | undefined): Instance | undefined {
  if (job.Stop && allocation === undefined) return undefined;
  const meta = job.Meta ?? {};
  return {
    spaceId: job.ID.slice(workloadName("").length),
    id: meta[META.instance],
    requestId: meta[META.request] ?? "",
    specHash: meta[META.specHash] ?? "",
    templateId: meta[META.template] ?? "",
    volumes: parseMounts(meta[META.mounts]),
    ...META.restricted in meta && { isRestricted: true },
    ports: (allocation?.AllocatedResources?.Shared?.Ports ?? []).map(({ Label, Value, To }) => ({
      hostPort: Value,
      containerPort: To > 0 ? To : Value,
      protocol: Label.startsWith("udp") ? "udp" : "tcp",
    })),
    services: parseServices(meta[META.services])?.map((service) =>
      serviceInstance(service, allocation?.TaskStates?.[service.name])
    ),
    exitCode: 0,
    ...(allocation === undefined
      ? { state: "pending" }
      : job.Stop
      ? { state: "stopping" }
      : allocationStatus(allocation, meta[META.task])),
  };
}

/** Explains why a job was not placed. Returns undefined if it was. */
export function placementFailure({ FailedTGAllocs }: Placement): string | undefined {
  const [metrics] = Object.values(FailedTGAllocs ?? {});
  if (metrics === undefined) return undefined;
  const exhausted = Object.keys(metrics.DimensionExhausted ?? {}).join(", ");
  if (exhausted !== "") return `no capacity (exhausted: ${exhausted})`;
  const filtered =
    Object.keys(metrics.ConstraintFiltered ?? {}).filter((text) => !/node\.unique\.id|computed class/.test(text))
      .join(", ") || "no eligible node in the datacenter";
  return `${/volume|CSI/.test(filtered) ? "unbound volume" : "no suitable node"} (${filtered})`;
}

function allocationStatus(allocation: Allocation, taskName: string): Status {
  const { ClientStatus, DesiredStatus, DesiredDescription, TaskStates } = allocation;
  const task = TaskStates?.[taskName];
  if (ClientStatus === "unknown") return { state: "unknown", reason: "the Nomad client is not responding" };
  if (ClientStatus === "lost") return { state: "stopped", reason: "the Nomad client was lost" };
  if (DesiredStatus !== "run" && ClientStatus !== "failed") {
    return { state: "stopped", reason: `evicted (${DesiredDescription || "the allocation was stopped"})` };
  }
  if (task?.State === "dead" || ["complete", "failed"].includes(ClientStatus)) {
    const [name, sibling] = Object.entries(TaskStates ?? {}).find(([, { Failed }]) => Failed) ?? [];
    if (task?.Failed || sibling === undefined) return exitStatus(task);
    const { reason, exitCode } = exitStatus(sibling);
    return { state: "stopped", reason: `task "${name}" failed: ${reason ?? `exit code ${exitCode}`}` };
  }
  if (task?.State === "running") return { state: "running" };
  const event = task?.Events?.at(-1);
  // Pull progress would be replicated with every change, so it is reduced to a constant.
  return {
    state: "pending",
    reason: event?.Type === "Driver"
      ? "pulling the image"
      : event?.Type === "Template"
      ? event.DisplayMessage
      : undefined,
  };
}

function serviceInstance(service: ServiceDefinition, task: TaskState | undefined): ServiceInstance {
  if (task?.State === "running") return { ...service, state: "running", exitCode: 0 };
  if (!task?.Events?.some(isExit)) return { ...service, state: "pending", exitCode: 0 };
  return { ...service, exitCode: 0, ...exitStatus(task), state: "stopped" };
}

function isExit({ Type }: TaskEvent): boolean {
  return /Terminated|fail/i.test(Type);
}

function exitStatus(task: TaskState | undefined): Status {
  const event = task?.Events?.findLast(isExit) ?? task?.Events?.at(-1);
  if (event?.Type === "Terminated") {
    return {
      state: "stopped",
      exitCode: event.ExitCode ?? 0,
      reason: event.Details?.oom_killed === "true" ? oomReason(event.ExitCode ?? 0) : undefined,
    };
  }
  const message = event?.DisplayMessage.replace(/\s+/g, " ").trim() ?? "the allocation failed";
  if (message.includes("pids_limit cannot be greater")) {
    return { state: "stopped", reason: `${message}. Lower the job's pids_limit or server.default_limits.pids_limit` };
  }
  return { state: "stopped", reason: /^Failed to pull/.test(message) ? `image pull failed (${message})` : message };
}
