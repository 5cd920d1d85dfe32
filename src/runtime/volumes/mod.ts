/**
 * Tracks which volumes belong to which space on this server, and deletes those that are no longer needed. No other
 * module deletes a volume.
 *
 * A runtime knows volumes only by name, and a space's record disappears when the space is deleted. Each server
 * therefore keeps two kinds of local records, which are never replicated:
 *
 * - A **ledger entry** (`ledger_entry.ts`) lists the volumes that one space has, or once had, on this server. Its
 *   **bindings** (`bindings.ts`) say which of them serves as which volume of the template.
 * - A **copy** (`copy_plan.ts`) lists the volumes that one move has left on this server: the new ones at its target, or
 *   the old ones at its source.
 *
 * Deleting takes three steps. `assessment.ts` gathers the facts about each volume from these records and the runtime,
 * the pure `plan.ts` decides, and `collector.ts` deletes. `unused.ts` shows users the volumes that are waiting, and
 * `losses.ts` notices those that someone removed outside knot. `recovery.ts` repairs the ledger after the database was
 * restored from an older backup. `local_copies.ts` copies volumes within this server, for forks and prebuilds.
 *
 * For example, ann moves her space "web" from server A to server B:
 *
 * 1. A's ledger entry binds the template's home volume to the Docker volume `web-home`. A gives this attempt to copy
 *    the files the ID `t1`, and adds it to that volume's lineage, which is the list of attempts that it took part in.
 * 2. B records a copy, creates a volume with a new name, and fills it. If the attempt fails now, B deletes the partial
 *    volume, but only after A confirms that it still has a volume with `t1` in its lineage.
 * 3. B verifies the files, and A hands the space over. B's ledger binds the home volume to the new volume, which
 *    inherits the lineage. A keeps `web-home` as a retained copy.
 * 4. Every hour, A asks B whether the space has run on a volume with `t1` in its lineage. After seven days of such
 *    confirmations, A deletes `web-home`. If B is lost first, the countdown stops and ann's files remain on A.
 *
 * @module
 */
export { bindingOf, movedVolumeName, parseBinding } from "./bindings.ts";
export { ClusterVolumes, type ServerVolumes } from "./cluster_volumes.ts";
export type { VolumeCollector } from "./collector.ts";
export type { VolumeCopies } from "./copies.ts";
export { driverHolding, type InventoryDeps, type MoveInventory, takeInventory } from "./inventory.ts";
export { VolumeLedger } from "./ledger.ts";
export { extendLineage, type LedgerEntry } from "./ledger_entry.ts";
export { type CopyProgress, type LocalCopies, LocalCopyError, measureVolumeDisk } from "./local_copies.ts";
export type { VolumeLosses } from "./losses.ts";
export { fillNewVolumes } from "./new_volumes.ts";
export { updateSpace } from "./records.ts";
export { UNUSED_REASONS, type UnusedVolume, UnusedVolumes } from "./unused.ts";
export { createVolumes } from "./volumes.ts";
export * from "./user_volumes.ts";
