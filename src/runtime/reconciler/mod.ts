/** Converges the spaces that this server hosts to their desired state, and tracks their health. */
export { Adoption } from "./adoption.ts";
export { isClaimed, isShared } from "./claims/claim.ts";
export { Claims } from "./claims/claims.ts";
export { Takeover } from "./claims/takeover.ts";
export { type CreateContext, Executor } from "./executor.ts";
export { HealthChecks } from "./health.ts";
export { Observer } from "./observer.ts";
export { Reconciler, type ReconcilerEvent } from "./reconciler.ts";
export { StatusWriter } from "./status_writer.ts";
export { type ServerValues, TemplateValues } from "./template_values.ts";
export { Workloads } from "./workloads.ts";
export { IdleTimers } from "./idle_timers.ts";
export type { PersistentDirectories } from "./workspace_volume.ts";
export { ServiceSupervisor } from "./services.ts";
export { storedVolumesOf } from "./stored_volumes.ts";
