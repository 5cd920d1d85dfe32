import type { JobContainer } from "../../model/templates/mod.ts";

/** Takes the network away from a container, and thereby from its services, with the settings that need one. */
export function withoutNetwork<T extends JobContainer>(container: T): T {
  return { ...container, network: "none", ports: [], expose: undefined, dns: [], dnsSearch: [], dnsOptions: undefined };
}
