/** Prunes, checks and expires repositories. The caller holds the repository's write lock. */

import { StreamError } from "../../../channels/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import type { SnapshotConfig } from "../../../config/mod.ts";
import {
  isRestoring,
  pendingSeedOf,
  RETENTION_MS,
  type Space,
  spaceOf,
  volumeLossOf,
} from "../../../model/spaces/mod.ts";
import type { CatalogEntry } from "../protocol.ts";
import { historySubjects, type Repository, REPOSITORY_KIND, spaceIdOf } from "../repository.ts";
import { finishPurge, type PurgeDeps } from "./purge.ts";
import { expiredEntries } from "./retention.ts";
import type { StoredRepository } from "./stored_repository.ts";

const PRUNE_INTERVAL_MS = 86_400_000;
const CHECK_INTERVAL_MS = 7 * 86_400_000;
/** The interval between checks of a damaged repository, which may have been repaired. A restart also checks it. */
const RECHECK_INTERVAL_MS = 86_400_000;
/** The share of the data that a routine check reads. */
const CHECK_PERCENT = 10;

/** Dependencies of this file's functions. */
export interface MaintenanceDeps extends PurgeDeps {
  readonly node: Node;
  readonly config: Pick<SnapshotConfig, "keep">;
}

/** Does whatever is due for a repository. `elapsedMs` is the server's running time since the previous call. */
export async function maintain(deps: MaintenanceDeps, repository: StoredRepository, elapsedMs: number): Promise<void> {
  const { node, store } = deps;
  if (repository.record.damage !== "") {
    const bytes = await store.sizeOf(repository.id);
    await repository.update({ bytes, is_discarded: bytes === 0 });
  }
  const catalog = await repository.readCatalog().catch((error) => recordDamage(deps, repository, error));
  if (catalog === undefined) return;
  const orphaned_ms = isOrphaned(node, repository.record) ? catalog.orphaned_ms + elapsedMs : 0;
  if (orphaned_ms >= RETENTION_MS) {
    await repository.lock.deleteUnlessBeingRead(() => remove(deps, repository));
    return;
  }
  if (orphaned_ms !== catalog.orphaned_ms) await repository.writeCatalog({ ...catalog, orphaned_ms });
  const isDue = (lastMs: number, intervalMs: number) => Math.abs(node.agreedWallMs() - lastMs) >= intervalMs;
  const { damage, name } = repository.record;
  if (
    damage ? isDue(repository.damageFoundAtMs, RECHECK_INTERVAL_MS) : isDue(catalog.checked_at_ms, CHECK_INTERVAL_MS)
  ) {
    await check(deps, repository, damage ? 100 : CHECK_PERCENT).catch((error) =>
      deps.log.warn("Cannot check a snapshot repository", { name, repository: repository.id, error: String(error) })
    );
  }
  if (isDue(catalog.pruned_at_ms, PRUNE_INTERVAL_MS)) {
    await repository.lock.deleteUnlessBeingRead(() => prune(deps, repository));
  }
  if (catalog.deleting?.length) await repository.lock.deleteUnlessBeingRead(() => finishPurge(deps, repository));
}

/**
 * Checks a percentage of a repository's data, and records whether it is damaged. If the storage cannot be read, it
 * throws and records nothing, so the check stays due.
 */
export async function check(deps: MaintenanceDeps, repository: StoredRepository, percent: number): Promise<void> {
  const { node, store, log } = deps;
  try {
    await store.check(repository.key, percent);
    const catalog = await repository.readCatalog(), { name, location, damage } = repository.record;
    await repository.update({ damage: "", is_discarded: false });
    if (damage) log.info("A snapshot repository has passed its check, and is used again", { name, location });
    await repository.writeCatalog({ ...catalog, checked_at_ms: node.agreedWallMs() });
  } catch (error) {
    await recordDamage(deps, repository, error);
    repository.damageFoundAtMs = node.agreedWallMs();
  }
}

/** Marks a repository as damaged if that is what the error says, and otherwise rethrows the error. */
export async function recordDamage(
  { log }: MaintenanceDeps,
  repository: StoredRepository,
  error: unknown,
): Promise<undefined> {
  const { code, message } = StreamError.from(error), { name, location, damage } = repository.record;
  if (code !== "damaged") throw error;
  if (damage === "") log.error("A snapshot repository is damaged", { name, location, error: message });
  await repository.update({ damage: message });
}

async function prune(deps: MaintenanceDeps, repository: StoredRepository): Promise<void> {
  const { node, config: { keep } } = deps;
  const catalog = await repository.readCatalog();
  const { record } = repository, spaces = spacesUsing(node, record), nowMs = node.agreedWallMs();
  const isNeeded = spaces.some((space) => volumeLossOf(space) || pendingSeedOf(space) || isRestoring(space));
  if (isNeeded || spaces.length === 0 || record.damage || node.isStale("space") || !node.isClockConfirmed()) return;
  const pinned = spaces.flatMap(({ restore_state: state }) =>
    state?.undo?.kind === "path" ? [state.undo.snapshot_id] : []
  );
  const expired = expiredEntries(catalog.entries, { keep, pinned, nowMs });
  await deleteEntries(deps, repository, expired);
  await repository.writeCatalog({ ...await repository.readCatalog(), pruned_at_ms: nowMs });
}

/**
 * Deletes snapshots and frees their data, together with those that an interrupted deletion has left. The caller also
 * keeps readers out, through the repository's lock.
 */
export async function deleteEntries(
  { store, log }: MaintenanceDeps,
  repository: StoredRepository,
  deleted: readonly Pick<CatalogEntry, "restic_id">[],
): Promise<void> {
  const catalog = await repository.readCatalog(), { id, name } = repository.record;
  // The entries leave the catalog before their data is deleted, so that a crash never leaves a listed snapshot without
  // data. `expired_ids` lets the next run finish the deletion.
  const expired_ids = [...catalog.expired_ids, ...deleted.map(({ restic_id }) => restic_id)];
  if (expired_ids.length === 0) return;
  const entries = catalog.entries.filter(({ restic_id }) => !expired_ids.includes(restic_id));
  await repository.writeCatalog({ ...catalog, entries, expired_ids });
  await store.prune(repository.key, expired_ids);
  await repository.update({ bytes: await store.sizeOf(id) });
  await repository.writeCatalog({ ...catalog, entries, expired_ids: [] });
  log.info("Pruned snapshots", { name, repository: id, count: expired_ids.length });
}

async function remove(
  { node, store, log }: MaintenanceDeps,
  { record: { id, name } }: StoredRepository,
): Promise<void> {
  await store.remove(id);
  await node.write([{ op: "delete", kind: REPOSITORY_KIND, id }]);
  log.info("Removed the snapshots of a deleted space or user", { name, repository: id });
}

function spacesUsing(node: Node, { subject }: Repository): Space[] {
  return node.list("space").map((record) => spaceOf(node, record))
    .filter((space) => historySubjects(space).includes(subject));
}

/**
 * Checks whether a repository's space or user has been deleted. Only a tombstone proves that, and only while this
 * server is in contact with the cluster and can store records. Otherwise it may have missed an undelete.
 */
function isOrphaned(node: Node, repository: Repository): boolean {
  const spaceId = spaceIdOf(repository.subject);
  const [kind, id] = spaceId === undefined ? ["user", repository.user_id] : ["space", spaceId];
  return node.isKnown(kind, id) && node.get(kind, id) === undefined && spacesUsing(node, repository).length === 0 &&
    node.isClockConfirmed() && !node.isStale("space");
}
