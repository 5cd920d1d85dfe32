import { DriverError, type MountedVolume, type Workload } from "../driver.ts";
import { persistentMounts } from "../instance_metadata.ts";
import { TOOLS_DIRECTORY, workloadName } from "../scheduler/scheduler.ts";

/** Nomad's durations are in nanoseconds. */
export const NS_PER_MS = 1e6;
/** How long a workload on a silent client is kept rather than declared lost. */
const LOST_AFTER_MS = 24 * 3_600_000;

/** Keys of a job's `Meta`. Changing a value replaces the container, so the host server is not among them. */
export const META = {
  cluster: "knot_cluster",
  instance: "knot_instance",
  request: "knot_request",
  specHash: "knot_spec_hash",
  template: "knot_template",
  group: "knot_group",
  task: "knot_task",
  mounts: "knot_mounts",
  services: "knot_services",
  restricted: "knot_restricted",
} as const;

/** A task in Nomad's JSON format. Only the fields that knot reads are typed. */
export interface Task {
  Name: string;
  Driver: string;
  Config: Record<string, unknown> | null;
  VolumeMounts?: Array<{ Volume: string; Destination: string; ReadOnly?: boolean }> | null;
  Templates?: Array<{ LeftDelim?: string; RightDelim?: string }> | null;
  [field: string]: unknown;
}

/** A task group in Nomad's JSON format. */
export interface TaskGroup {
  Name: string;
  Tasks: Task[] | null;
  Volumes?: Record<string, { Source: string; [field: string]: unknown }> | null;
  [field: string]: unknown;
}

/** A job in Nomad's JSON format. */
export interface JobSpec {
  ID?: string;
  Namespace?: string | null;
  Datacenters?: string[] | null;
  NodePool?: string | null;
  Constraints?: object[] | null;
  Meta?: Record<string, string> | null;
  TaskGroups: TaskGroup[] | null;
  [field: string]: unknown;
}

/** Finds the task that users connect to: the leader of the first group, or else its first task without a lifecycle. */
export function mainTask(job: JobSpec): { group: TaskGroup; task: Task } {
  const group = job.TaskGroups?.[0];
  const task = group?.Tasks?.find(({ Leader }) => Leader) ?? group?.Tasks?.find(({ Lifecycle }) => !Lifecycle);
  if (group === undefined || task === undefined) {
    throw new DriverError("rejected", "The job's first group has no main task");
  }
  return { group, task };
}

/** Turns a job into that of a space: gives it a fixed ID, mounts the tools directory and leaves restarts to knot. */
export function managedJob(source: JobSpec, workload: Workload, clusterId: string): JobSpec {
  const job = structuredClone(source);
  const { group, task } = mainTask(job);
  if ((job.Type ?? "service") !== "service" || (group.Count ?? 1) !== 1) {
    throw new DriverError(
      "rejected",
      'The job of a space must have type "service", and a count of 1 in its first group',
    );
  }
  group.ReschedulePolicy = { Attempts: 0, Unlimited: false };
  group.Disconnect = { LostAfter: LOST_AFTER_MS * NS_PER_MS, Replace: false, Reconcile: "keep_original" };
  group.Update = { MaxParallel: 0 }; // No deployment, which would fail after a deadline and might revert the job.
  task.RestartPolicy = { Attempts: 0, Mode: "fail" };
  if (["docker", "podman"].includes(task.Driver)) {
    // "tmp" is a world-writable directory of the task, which clients allow even where host paths are disabled.
    task.Config = { ...task.Config, volumes: [task.Config?.volumes ?? [], `tmp:${TOOLS_DIRECTORY}`].flat() };
  }
  for (const each of job.TaskGroups!.flatMap(({ Tasks }) => Tasks ?? []).filter(({ Driver }) => Driver === "docker")) {
    each.Config = { pids_limit: workload.defaultLimits?.pidsLimit || undefined, ...each.Config };
  }
  const mounts: MountedVolume[] = workload.job.kind === "container"
    ? persistentMounts(workload.job)
    : (task.VolumeMounts ?? [])
      .map(({ Volume, Destination }) => ({ name: group.Volumes?.[Volume]?.Source ?? "", target: Destination }))
      .filter(({ name }) => workload.volumes.includes(name));
  return {
    ...job,
    ID: workloadName(workload.spaceId),
    Update: null,
    Meta: {
      ...job.Meta,
      [META.cluster]: clusterId,
      [META.instance]: crypto.randomUUID(),
      [META.request]: workload.requestId,
      [META.specHash]: workload.specHash,
      [META.template]: workload.templateId,
      [META.group]: group.Name,
      [META.task]: task.Name,
      [META.mounts]: JSON.stringify(mounts),
      ...workload.egress && { [META.restricted]: "true" },
    },
  };
}

/** Copies JSON data, transforming each string value and key. `path` holds the keys that lead to the string. */
export function mapStrings<T>(
  data: T,
  transform: (text: string, path: readonly string[]) => string,
  path: readonly string[] = [],
): T {
  if (typeof data === "string") return transform(data, path) as T;
  if (Array.isArray(data)) return data.map((entry) => mapStrings(entry, transform, path)) as T;
  if (typeof data !== "object" || data === null) return data;
  const entries = Object.entries(data).map((
    [key, value],
  ) => [transform(key, path), mapStrings(value, transform, [...path, key])]);
  return Object.fromEntries(entries);
}
