/**
 * Takes servers out of service: cordons and drains. Any server accepts the requests, and a drain runs on the server
 * that it empties. `facts.ts` describes a server to the admin who decides that.
 *
 * @module
 */
export { type FactsOutcome, FactsReader, type ServerFacts } from "./facts.ts";
export { createMaintenance } from "./maintenance.ts";
export { DrainInput, type DrainItem, DrainReport } from "./protocol.ts";
export { type MaintenanceService, ServerReport } from "./service.ts";
