import type { JobContainer } from "../templates/mod.ts";

export type { Mount, PublishedPort, RegistryLogin } from "../templates/mod.ts";

/** A container to create. */
export type ContainerSpec = JobContainer & { readonly labels: Readonly<Record<string, string>> };
