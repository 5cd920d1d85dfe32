/** Translates between workloads and containers. */
import { posix } from "node:path";
import { formatBytes } from "../../../base/mod.ts";
import type { ContainerDefinition } from "../../../model/templates/mod.ts";
import { type ContainerJob, DriverError, type Instance, type PrepareOptions, type Workload } from "../driver.ts";
import { KILLED_EXIT_CODE, oomReason } from "../oom.ts";
import type { Container, ContainerDetails, Engine, Image } from "./engine.ts";
import { LABELS, type Labels } from "./labels.ts";
import { TOOLS_MOUNT } from "./tools.ts";
import { isRunner } from "./runner/container.ts";

const EXIT_REASONS: Readonly<Record<number, string>> = {
  126: "the command is not executable",
  127: "command not found",
  132: "illegal instruction",
  134: "aborted",
  139: "segmentation fault",
};

/** Returns a workload's container job. Throws for the job formats of schedulers. */
export function containerJobOf({ job }: Workload): ContainerJob {
  if (job.kind === "container") return job;
  throw new DriverError("rejected", "Docker and Podman only run jobs in the container format");
}

/** Pulls a job's image if its pull policy requires it. */
export async function pullImage(
  engine: Engine,
  job: ContainerDefinition,
  { signal, onProgress }: PrepareOptions,
): Promise<void> {
  const { container: { image }, pull, login } = job;
  if (pull === "always" || !await engine.hasImage(image)) {
    if (pull === "never") {
      throw new DriverError(
        "rejected",
        `The host does not have image "${image}", and the job's pull policy is "never"`,
      );
    }
    onProgress({ doneBytes: 0, totalBytes: 0 }); // A registry can take long to respond at all.
    await engine.pull(image, { login, onProgress, signal });
  }
  signal.throwIfAborted();
}

/** Lists the image's `VOLUME` directories that the job mounts nothing on. */
export function uncoveredVolumes({ mounts, tmpfs = {} }: ContainerJob["container"], image: Image): string[] {
  const normalize = (path: string) => posix.resolve("/", path);
  const covered = [TOOLS_MOUNT.target, ...mounts.map(({ target }) => target), ...Object.keys(tmpfs)].map(normalize);
  return [...new Set(image.volumes.map(normalize))].filter((target) => !covered.includes(target));
}

/** Returns the labels that record a container's workload. */
export function workloadLabels(workload: Workload): Labels {
  const { mounts, network, stopGracePeriodMs } = containerJobOf(workload).container;
  const directories = mounts.filter(({ source }) => workload.volumes.includes(source)).map(({ target }) => target);
  return {
    [LABELS.request]: workload.requestId,
    [LABELS.specHash]: workload.specHash,
    [LABELS.template]: workload.templateId,
    [LABELS.volumes]: JSON.stringify(workload.volumes),
    [LABELS.directories]: JSON.stringify(directories),
    [LABELS.user]: workload.userId,
    [LABELS.network]: network === "" ? "private" : "job",
    ...(stopGracePeriodMs !== undefined && { [LABELS.gracePeriod]: String(stopGracePeriodMs) }),
  };
}

/** Converts a container that has knot's labels. */
export function toInstance({ id, state, exitCode, labels, volumes, ports }: Container): Instance {
  const declared = labels[LABELS.volumes] ?? "";
  return {
    spaceId: labels[LABELS.space],
    id,
    state,
    exitCode,
    requestId: labels[LABELS.request] ?? "",
    specHash: labels[LABELS.specHash] ?? "",
    templateId: labels[LABELS.template] ?? "",
    serverId: labels[LABELS.server],
    volumes: volumes.filter(({ name }) => name !== TOOLS_MOUNT.source).map(({ name, target }) => ({
      name,
      target,
      fromImage: !declared.includes(`"${name}"`),
    })),
    ports,
    ...isRunner({ labels }) && { isRunner: true },
    ...LABELS.restricted in labels && { isRestricted: true },
  };
}

/** Explains an exit code. Engines can miss an OOM kill, so SIGKILL under a memory limit is named as a likely one. */
export function exitReason({ exitCode, isOomKilled, memoryLimitBytes }: ContainerDetails): string | undefined {
  const limit = memoryLimitBytes > 0 ? `limit ${formatBytes(memoryLimitBytes)}` : "on the host";
  if (exitCode !== KILLED_EXIT_CODE) return EXIT_REASONS[exitCode] ?? (isOomKilled ? oomReason(exitCode) : undefined);
  if (isOomKilled) return `${oomReason(exitCode)} (${limit})`;
  return memoryLimitBytes > 0 ? `killed, possibly out of memory (${limit})` : undefined;
}
