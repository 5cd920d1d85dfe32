import { type ContainerJob, DriverError, type PrepareOptions, type Workload } from "../driver.ts";
import type { Engine } from "./engine.ts";

/** Returns a workload's container job. Throws for the job formats of schedulers. */
export function containerJobOf({ job }: Workload): ContainerJob {
  if (job.kind === "container") return job;
  throw new DriverError("rejected", "Docker and Podman only run jobs in the container format");
}

/** Pulls a job's image if its pull policy requires it. */
export async function pullImage(
  engine: Engine,
  job: ContainerJob,
  { signal, onProgress }: PrepareOptions,
): Promise<void> {
  const { container: { image }, pull, login } = job;
  if (pull === "always" || (pull === "missing" && !await engine.hasImage(image))) {
    onProgress({ doneBytes: 0, totalBytes: 0 }); // A registry can take long to respond at all.
    await engine.pull(image, { login, onProgress, signal });
  }
  signal.throwIfAborted();
}
