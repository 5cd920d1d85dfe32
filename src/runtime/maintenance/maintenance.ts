/** Assembles the parts of the module. */

import { Links } from "../../cluster/links/mod.ts";
import type { MoveLinks } from "../moves/mod.ts";
import { DrainController } from "./controller.ts";
import type { DrainDeps } from "./drain.ts";
import { MaintenanceService, type MaintenanceServiceDeps } from "./service.ts";

/** The dependencies of {@link createMaintenance}. Without `links`, no other server is reachable. */
export type MaintenanceDeps = Omit<DrainDeps & MaintenanceServiceDeps, "drains" | "links"> & {
  readonly links?: MoveLinks;
};

/** Creates one server's part in cordons and drains. Closing it suspends a drain in progress, and starting resumes it. */
export function createMaintenance(
  deps: MaintenanceDeps,
): { service: MaintenanceService; start(): void; close(): Promise<void> } {
  const { links = new Links(deps) } = deps;
  const drains = new DrainController({ ...deps, links });
  return {
    service: new MaintenanceService({ ...deps, links, drains }),
    start: () => drains.resume(),
    close: () => drains.close(),
  };
}
