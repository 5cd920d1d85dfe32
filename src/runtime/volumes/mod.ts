/**
 * Tracks which volumes belong to which space on this server. No other module deletes a volume: `plan.ts` decides, and
 * `collector.ts` deletes.
 *
 * @module
 */
export { bindingOf, movedVolumeName, parseBinding } from "./bindings.ts";
export type { VolumeCopies } from "./copies.ts";
export { driverHolding, type InventoryDeps, type MoveInventory, takeInventory } from "./inventory.ts";
export { VolumeLedger } from "./ledger.ts";
export { extendLineage, type LedgerEntry } from "./ledger_entry.ts";
export type { VolumeLosses } from "./losses.ts";
export { updateSpace } from "./records.ts";
export { UNUSED_REASONS, type UnusedVolume, UnusedVolumes } from "./unused.ts";
export { createVolumes } from "./volumes.ts";
export * from "./user_volumes.ts";
