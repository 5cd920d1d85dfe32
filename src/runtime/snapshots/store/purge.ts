/**
 * Deletes snapshots at a user's request, in two steps. First their entries move to the catalog's `deleting` list, so
 * that nobody can browse or restore them. Then their data is erased. If the second step fails, the list lets a repeated
 * request or the next maintenance finish it.
 */

import type { Clock, Logger } from "../../../base/mod.ts";
import type { RepositoryStore } from "../backend.ts";
import type { CatalogEntry, Inventory } from "../protocol.ts";
import type { StoredRepository } from "./stored_repository.ts";

/** The longest wait for an upload to the repository. */
const WRITER_TIMEOUT_MS = 5 * 60_000;
/** The longest wait for restores and downloads. No snapshot is saved to the repository meanwhile. */
const READER_TIMEOUT_MS = 20_000;
/** The number of erased snapshots whose IDs a catalog remembers, so that repeating their deletion is no error. */
const DELETED_IDS_MAX = 2_000;

/** Dependencies of this file's functions. */
export interface PurgeDeps {
  readonly store: RepositoryStore;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Lists a repository's snapshots, including the deleted ones. */
export async function inventoryOf(repository: StoredRepository, signal: AbortSignal): Promise<Inventory> {
  const { entries, deleting = [], deleted_ids = [] } = await repository.readCatalog(signal);
  return { entries, deleting, deleted_ids };
}

/** Returns the IDs of the listed snapshots that contain any of the paths. */
export async function findPaths(
  { store }: PurgeDeps,
  repository: StoredRepository,
  { paths, signal }: { paths: readonly string[]; signal: AbortSignal },
): Promise<string[]> {
  const { entries } = await repository.readCatalog(signal), resticIds = entries.map(({ restic_id }) => restic_id);
  const found = entries.length === 0 ? [] : await store.find(repository.key, { resticIds, paths }, signal);
  return entries.filter(({ restic_id }) => found.includes(restic_id)).map(({ id }) => id);
}

/**
 * Deletes the snapshots with the given IDs, and returns the number of freed bytes. Without IDs, it still erases the data
 * that no listed snapshot uses, such as an interrupted upload or the remains of an expired snapshot.
 */
export function purge(
  deps: PurgeDeps,
  repository: StoredRepository,
  { ids, signal }: { ids: readonly string[]; signal: AbortSignal },
): Promise<number> {
  const { store, clock } = deps, { id, lock } = repository;
  const withDeadline = <T>(timeoutMs: number, reason: string, wait: (signal: AbortSignal) => Promise<T>) => {
    const timeout = new AbortController(), cancel = clock.after(timeoutMs, () => timeout.abort(new Error(reason)));
    return wait(AbortSignal.any([signal, timeout.signal])).finally(cancel);
  };
  const deleteSnapshots = async () => {
    const catalog = await repository.readCatalog(), bytesBefore = await store.sizeOf(id);
    const { kept = [], selected = [] } = Object.groupBy(
      catalog.entries,
      ({ id }) => ids.includes(id) ? "selected" : "kept",
    );
    await store.makeRoom(id);
    await repository.writeCatalog({ ...catalog, entries: kept, deleting: [...catalog.deleting ?? [], ...selected] });
    // This write fails if the database shares a full disk with the repository. That must not prevent the deletion, so
    // `finishPurge` repeats it.
    await repository.update(newestOf(kept)).catch(() => {});
    await withDeadline(
      READER_TIMEOUT_MS,
      "A restore or download is still reading the repository",
      (signal) => lock.deleteAfterReaders(signal, () => finishPurge(deps, repository)),
    );
    return Math.max(0, bytesBefore - repository.record.bytes);
  };
  return withDeadline(
    WRITER_TIMEOUT_MS,
    "The repository is busy, probably with a long snapshot",
    (signal) => lock.write(signal, deleteSnapshots),
  );
}

/** Erases all data that the listed snapshots do not use. The caller is the only writer, and keeps readers out. */
export async function finishPurge({ store, log }: PurgeDeps, repository: StoredRepository): Promise<void> {
  const { deleting = [], deleted_ids = [], ...catalog } = await repository.readCatalog();
  const { id, name } = repository.record;
  await store.purge(repository.key, catalog.entries.map(({ restic_id }) => restic_id));
  await repository.update({ ...newestOf(catalog.entries), bytes: await store.sizeOf(id) });
  const erased = [...deleted_ids, ...deleting.map((entry) => entry.id)];
  await repository.writeCatalog({ ...catalog, expired_ids: [], deleted_ids: erased.slice(-DELETED_IDS_MAX) });
  log.info("Purged snapshots", { name, repository: id, count: deleting.length });
}

/** Returns the fields from which a space's "last saved" is derived, which must not refer to a deleted snapshot. */
function newestOf(entries: readonly CatalogEntry[]): { saved_at_ms: number; is_complete: boolean } {
  return { saved_at_ms: entries.at(-1)?.at_ms ?? 0, is_complete: entries.at(-1)?.is_complete ?? true };
}
