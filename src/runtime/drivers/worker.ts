/** Temporary workloads that reach a space's volumes from outside the space. */

import type { Mount } from "./container_spec.ts";
import type { ContainerJob, WorkerSpec } from "./driver.ts";

/** Bounds a copy, and the life of a workload whose server has died. */
const LIFETIME_SECONDS = 12 * 3600;
const WORKER_MEMORY_BYTES = 512 * 1024 * 1024;

/** An image, and how to get it. */
export type JobImage = Pick<ContainerJob, "pull" | "login"> & { readonly name: string };

/** Returns an unprivileged job that idles as root until it is removed. */
export function idleJob(
  { name: image, pull, login }: JobImage,
  { mounts, memoryBytes }: { readonly mounts: readonly Mount[]; readonly memoryBytes: number },
): ContainerJob {
  return {
    kind: "container",
    pull,
    login,
    container: {
      name: "volume",
      hostname: "volume",
      image,
      user: "0",
      entrypoint: ["sh"],
      command: ["-c", `trap exit TERM; sleep ${LIFETIME_SECONDS} & wait`],
      mounts,
      memoryBytes,
      cpus: 0,
      environment: [],
      ports: [],
      privileged: false,
      network: "none",
      capAdd: [],
      capDrop: [],
      devices: [],
      dns: [],
      dnsSearch: [],
      extraHosts: [],
    },
  };
}

/** Returns the job of a worker. Any version of the image will do. */
export function workerJob(image: JobImage, { volumes, access, sources = {} }: WorkerSpec): ContainerJob {
  const mountsOf = (names: WorkerSpec["volumes"], access: WorkerSpec["access"]): Mount[] => {
    const modes = access === "read" ? ["ro", "nocopy"] : ["nocopy"];
    return Object.entries(names).map(([target, source]) => ({ source, target, modes }));
  };
  return idleJob({ ...image, pull: image.pull === "never" ? "never" : "missing" }, {
    mounts: [...mountsOf(volumes, access), ...mountsOf(sources, "read")],
    memoryBytes: WORKER_MEMORY_BYTES,
  });
}
