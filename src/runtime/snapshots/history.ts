/** Collects the snapshots of a space from the catalogs of its repositories. The space's host is not involved. */

import { posix } from "node:path";
import { type Clock, withTimeout } from "../../base/mod.ts";
import { StreamError } from "../../channels/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { OwnerIndex } from "../../model/accounts/mod.ts";
import type { Space } from "../../model/spaces/mod.ts";
import { CatalogEntry, type SavedVolume } from "./protocol.ts";
import {
  historySubjects,
  type Repository,
  REPOSITORY_KIND,
  repositoryOf,
  spaceIdOf,
  type StorageServer,
  storageServers,
} from "./repository.ts";
import type { StoreClient } from "./store_client.ts";

/** Less than the time that the CLI waits for a response. */
export const CATALOG_TIMEOUT_MS = 8_000;

/** The part of a snapshot that one repository holds: either the space's own volumes, or one volume of its owner. */
export interface SnapshotPart extends CatalogEntry {
  readonly repository: Repository;
  /** The server that listed it. */
  readonly serverId: string;
  /** Whether the part holds the space's own volumes, rather than a volume of its owner. */
  readonly isOwn: boolean;
}

/**
 * A snapshot, as the list of its parts with the space's own part first. Each repository is pruned separately, so an
 * older snapshot may have lost some of its parts.
 */
export type Snapshot = readonly SnapshotPart[];

/** The readable snapshots of a space, newest first, and why others may be missing. */
export interface History {
  readonly snapshots: readonly Snapshot[];
  readonly warnings: readonly string[];
  /** The space has volumes of its own, even if none of their snapshots can be listed. */
  readonly hasOwnRepository: boolean;
}

/** Dependencies of {@link Histories}. */
export interface HistoriesDeps {
  readonly node: Node;
  /** Repository IDs by owner. */
  readonly repositoryIndex: OwnerIndex;
  readonly client: StoreClient;
  readonly clock: Clock;
}

/** Reads the snapshot histories of spaces. The caller must have authorized the user. */
export class Histories {
  readonly #deps: HistoriesDeps;

  constructor(deps: HistoriesDeps) {
    this.#deps = deps;
  }

  /** Lists the repositories that hold any of `subjects` for a space's current owner. */
  repositories({ user_id }: Space, subjects: readonly string[]): Repository[] {
    const { node, repositoryIndex } = this.#deps;
    return repositoryIndex.of(user_id).flatMap((id) => node.get(REPOSITORY_KIND, id) ?? [])
      .filter(({ fields }) => subjects.includes(String(fields.subject))).map(repositoryOf);
  }

  async of(space: Space): Promise<History> {
    const repositories = this.repositories(space, historySubjects(space)).filter(({ is_discarded }) => !is_discarded);
    const warnings = new Set(repositories.map(({ damage }) => damage).filter(Boolean));
    const parts = await Promise.all(repositories.map((repository) =>
      this.#partsIn(repository).catch((error) => {
        warnings.add(`Some snapshots cannot be listed. ${StreamError.from(error).message}`);
        return [];
      })
    ));
    return {
      snapshots: snapshotsOf(parts.flat()),
      warnings: [...warnings],
      hasOwnRepository: repositories.some(({ subject }) => spaceIdOf(subject)),
    };
  }

  async #partsIn(repository: Repository): Promise<SnapshotPart[]> {
    const { node, client, clock } = this.#deps;
    const server = readerOf(node, repository);
    const entries = await withTimeout(
      clock,
      CATALOG_TIMEOUT_MS,
      client.call(server.id, { op: "catalog", repositoryId: repository.id }),
    );
    if (!entries) throw new Error(`The snapshot server ${server.hostname} is unreachable`);
    const isOwn = spaceIdOf(repository.subject) !== undefined;
    return CatalogEntry.array().parse(entries).map((entry) => ({ ...entry, repository, serverId: server.id, isOwn }));
  }
}

/** Returns a reachable server that can read a repository, preferably its writer. Throws if there is none. */
export function readerOf(node: Node, repository: Repository): StorageServer {
  const servers = storageServers(node).filter(({ storageId }) => storageId === repository.storage_id);
  if (servers.length === 0) throw new Error("No server of the cluster has their storage");
  const reachable = servers.filter(({ isReachable }) => isReachable);
  if (reachable.length === 0) throw new Error(`The snapshot server ${servers[0].hostname} is unreachable`);
  return reachable.find(({ id }) => id === repository.server_id) ?? reachable[0];
}

/** Groups parts, which are in order of admission, into snapshots. The newest comes first. */
export function snapshotsOf(parts: readonly SnapshotPart[]): Snapshot[] {
  const ownFirst = parts.toReversed().sort((a, b) => Number(b.isOwn) - Number(a.isOwn));
  return [...Map.groupBy(ownFirst, ({ id }) => id).values()].sort(([a], [b]) => b.at_ms - a.at_ms);
}

/**
 * Lists the snapshots that include the space's own volumes, or all if it has none. The others hold only a user's
 * volume, and may have been taken for another space that shares it.
 */
export function wholeSnapshots({ snapshots }: History): readonly Snapshot[] {
  const own = snapshots.filter(([{ isOwn }]) => isOwn);
  return own.length > 0 ? own : snapshots;
}

/**
 * Finds a snapshot by its ID, or the newest one by the name `latest`. The restore of a path first takes a snapshot for
 * its undo. `latest` skips those, so that restoring several paths in a row reads them all from the same snapshot.
 *
 * @throws {StreamError} `not_found`, or `unreachable` if it may be in a repository that cannot be listed
 */
export function findSnapshot(history: History, id: string): Snapshot {
  const found = id === "latest"
    ? wholeSnapshots(history).find(([{ trigger }]) => trigger !== "restore")
    : history.snapshots.find(([part]) => part.id === id);
  if (found !== undefined) return found;
  if (history.warnings.length > 0) throw new StreamError("unreachable", history.warnings.join(". "));
  throw new StreamError(
    "not_found",
    id === "latest" ? "The space has no snapshots" : `The space has no snapshot "${id}"`,
  );
}

/**
 * Finds a snapshot from which a whole space can be filled. Unlike {@link findSnapshot}, it rejects one that lacks the
 * space's own volumes, which would leave the space empty.
 */
export function findWholeSnapshot(history: History, id: string): Snapshot {
  const snapshot = (id === "latest" && wholeSnapshots(history).at(0)) || findSnapshot(history, id);
  if (snapshot[0].isOwn || !history.hasOwnRepository) return snapshot;
  const problem = `Snapshot ${snapshot[0].id} lacks the space's own volumes, and only holds ${
    directoriesOf(snapshot).join(", ")
  }`;
  throw new StreamError("not_found", [problem, ...history.warnings].join(". "));
}

/** Where a snapshot keeps a path of the space. */
export interface SavedPath {
  readonly part: SnapshotPart;
  readonly volume: SavedVolume;
  /** The path in the stored snapshot. */
  readonly path: string;
}

/** Lists the mount points of a snapshot's volumes. */
export function directoriesOf(snapshot: Snapshot): string[] {
  return snapshot.flatMap(({ volumes }) => volumes.map(({ directory }) => directory)).sort();
}

/** Lists the paths that parts lack because their owner excluded them, as paths in the space. */
export function exclusionsOf(parts: readonly Pick<CatalogEntry, "volumes" | "excluded">[]): string[] {
  return parts.flatMap(({ volumes, excluded = [] }) =>
    volumes.flatMap(({ path: root, directory }) =>
      excluded.filter((path) => isWithin(path, root)).map((path) => posix.join(directory, posix.relative(root, path)))
    )
  ).sort();
}

/** Checks whether a normalized absolute path is `directory` or below it. */
export function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(posix.join(directory, "/"));
}

/**
 * Finds the innermost volume that holds a normalized absolute path.
 *
 * @throws {StreamError} `not_found`
 */
export function locate(snapshot: Snapshot, path: string): SavedPath {
  const [found] = snapshot.flatMap((part) => part.volumes.map((volume) => ({ part, volume })))
    .filter(({ volume }) => isWithin(path, volume.directory))
    .sort((a, b) => b.volume.directory.length - a.volume.directory.length);
  if (found) return { ...found, path: posix.join(found.volume.path, posix.relative(found.volume.directory, path)) };
  throw new StreamError(
    "file_not_found",
    `"${path}" is in none of the snapshot's volumes: ${directoriesOf(snapshot).join(", ")}`,
  );
}

/** Returns where a stored snapshot keeps a volume's share of a path, which is all of it if it is mounted below the path. */
export function storedPathOf(volume: SavedVolume, path: string): string | undefined {
  if (isWithin(volume.directory, path)) return volume.path;
  return isWithin(path, volume.directory) ? posix.join(volume.path, posix.relative(volume.directory, path)) : undefined;
}
