/** Writes a server's configuration, for `knot init` and `knot cluster join`: plan first, then apply. */
export { applyInit } from "./apply.ts";
export { addInitOptions, checkInit, type InitPlan, planInit } from "./plan.ts";
export type { SystemService } from "./system_service.ts";
