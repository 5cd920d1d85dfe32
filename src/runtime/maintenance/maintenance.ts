/** Assembles the parts of the module. */

import { DrainController } from "./controller.ts";
import type { DrainDeps } from "./drain.ts";
import { MaintenanceService, type MaintenanceServiceDeps } from "./service.ts";

/** The dependencies of {@link createMaintenance}. */
export type MaintenanceDeps = Omit<DrainDeps & MaintenanceServiceDeps, "drains">;

/** Creates one server's part in cordons and drains. Closing it suspends a drain in progress, and starting resumes it. */
export function createMaintenance(
  deps: MaintenanceDeps,
): { service: MaintenanceService; start(): void; close(): Promise<void> } {
  const drains = new DrainController(deps);
  return {
    service: new MaintenanceService({ ...deps, drains }),
    start: () => drains.resume(),
    close: () => drains.close(),
  };
}
