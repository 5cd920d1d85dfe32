import type { ContainerJob } from "./driver.ts";

/** Takes the network away from a job's container, and thereby from its services, with the settings that need one. */
export function withoutNetwork(job: ContainerJob): ContainerJob {
  const settings = { network: "none", ports: [], expose: undefined, dns: [], dnsSearch: [], dnsOptions: undefined };
  return { ...job, container: { ...job.container, ...settings } };
}
