/** The `Driver` interface through which knot runs spaces, and its implementation for each runtime. */
export * from "./container_spec.ts";
export type { DefaultLimits } from "./default_limits.ts";
export { type DiskUsage, minimumFreeBytes, usableBytes } from "./disk_usage.ts";
export * from "./driver.ts";
export * from "./process.ts";
export * from "./script.ts";
export * from "./docker/engine.ts";
export { openEngine } from "./docker/open_engine.ts";
export { DockerDriver, dockerDrivers } from "./docker/driver.ts";
export { type DriverInstance, DriverRegistry } from "./registry.ts";
export { openSchedulers } from "./open_scheduler.ts";
export { MemberRanges } from "./docker/egress/member_ranges.ts";
export { hostRoutes } from "./docker/subnets.ts";
export type { NetworkSettings } from "./docker/user_networks.ts";
export { devContainerScript } from "./docker/runner/scripts.ts";
export { splitLines } from "./scheduler/lines.ts";
