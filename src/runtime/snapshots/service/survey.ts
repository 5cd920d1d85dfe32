/**
 * Finds snapshots across all repositories of a space's owner. A space's own history is not enough to purge a file: the
 * file may also be in a fork, in a deleted space, or in the home volume on a host that the space has left.
 */

import { z } from "zod";
import { withTimeout } from "../../../base/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import { hasCapability, type Node } from "../../../cluster/node/mod.ts";
import {
  CATALOG_TIMEOUT_MS,
  isWithin,
  readerOf,
  type Snapshot,
  type SnapshotPart,
  snapshotsOf,
  storedPathOf,
} from "../history.ts";
import { Inventory, type SavedVolume } from "../protocol.ts";
import { type Repository, spaceIdOf, type StorageServer } from "../repository.ts";
import type { OperationDeps } from "./operation.ts";

/** The contents of one repository, and the server that listed them. */
export interface Listed extends Inventory {
  readonly repository: Repository;
  readonly server: StorageServer;
}

/** A repository that could not be listed, searched or purged. */
export interface Failure {
  readonly repository: Repository;
  readonly reason: string;
}

/** The contents of several repositories. Each of them is either listed or a failure. */
export interface Survey {
  readonly listed: readonly Listed[];
  readonly failures: readonly Failure[];
}

/** The result of {@link searchPath}. */
export interface Search {
  /** The IDs of the snapshots that contain the path. */
  readonly ids: readonly string[];
  /** The repositories that may hold data of the path, even if none of their snapshots contains it. */
  readonly searched: readonly Repository[];
  readonly failures: readonly Failure[];
}

/** Lists the contents of repositories. */
export async function survey({ node, client, clock }: OperationDeps, repositories: Repository[]): Promise<Survey> {
  const listed: Listed[] = [], failures: Failure[] = [];
  await Promise.all(repositories.map(async (repository) => {
    try {
      const server = readerOf(node, repository), op = canDelete(node, server) ? "inventory" : "catalog";
      const call = client.call(server.id, { op, repositoryId: repository.id });
      const response = await withTimeout(clock, CATALOG_TIMEOUT_MS, call);
      if (!response) throw new Error(`The snapshot server ${server.hostname} is unreachable`);
      listed.push({ repository, server, ...Inventory.parse(op === "catalog" ? { entries: response } : response) });
    } catch (error) {
      failures.push({ repository, reason: StreamError.from(error).message });
    }
  }));
  return { listed, failures };
}

/** Assembles the snapshots with the given IDs, including those that are deleted but whose data is not yet erased. */
export function snapshotsIn({ listed }: Survey, ids: readonly string[]): Snapshot[] {
  return snapshotsOf(listed.flatMap(({ repository, server, entries, deleting }) => {
    const isOwn = spaceIdOf(repository.subject) !== undefined;
    return [...entries, ...deleting].filter(({ id }) => ids.includes(id))
      .map((entry): SnapshotPart => ({ ...entry, repository, serverId: server.id, isOwn }));
  }));
}

/**
 * Finds the snapshots that contain a normalized absolute path.
 *
 * The path is translated to a place in a volume, and that place is searched in every snapshot of the volume. A search
 * for `/home/ann/.env` therefore also finds the snapshots of a space that mounts the same home at `/root`.
 */
export async function searchPath(deps: OperationDeps, { listed, failures }: Survey, path: string): Promise<Search> {
  const stored = [...new Set(listed.flatMap(volumesOf).flatMap((volume) => storedPathOf(volume, path) ?? []))];
  const pathsIn = (volumes: readonly SavedVolume[]) =>
    stored.filter((candidate) => volumes.some((volume) => isWithin(candidate, volume.path)));
  // A repository without snapshots may hold an interrupted upload of any volume.
  const searched = listed.filter((one) => one.entries.length === 0 || pathsIn(volumesOf(one)).length > 0);
  const ids = new Set<string>();
  const unread = await forEachRepository(searched, async (one) => {
    const { repository, server, entries, deleting } = one;
    // A partly erased snapshot cannot be searched, so it counts as a match.
    for (const { id, volumes } of deleting) if (pathsIn(volumes).length > 0) ids.add(id);
    if (entries.length === 0) return;
    assertCanDelete(deps.node, server);
    const request = { op: "find", repositoryId: repository.id, paths: pathsIn(volumesOf(one)) } as const;
    for (const id of z.array(z.string()).parse(await deps.client.call(server.id, request))) ids.add(id);
  });
  return { ids: [...ids], searched: searched.map(({ repository }) => repository), failures: [...failures, ...unread] };
}

/** Lists the volumes of each snapshot whose data a repository still holds. */
export function volumesOf({ entries, deleting }: Inventory): SavedVolume[] {
  return [...entries, ...deleting].flatMap(({ volumes }) => volumes);
}

/** Runs a task for each repository and collects the failures. A storage gets one task at a time, as each runs restic. */
export async function forEachRepository(listed: Listed[], task: (one: Listed) => Promise<void>): Promise<Failure[]> {
  const failures: Failure[] = [];
  await Promise.all([...Map.groupBy(listed, ({ repository }) => repository.storage_id).values()].map(async (group) => {
    for (const one of group) {
      await task(one).catch((error) =>
        failures.push({ repository: one.repository, reason: StreamError.from(error).message })
      );
    }
  }));
  return failures;
}

/** Throws if a snapshot server is too old to search or delete snapshots. */
export function assertCanDelete(node: Node, server: StorageServer): void {
  if (!canDelete(node, server)) throw new Error(`The snapshot server ${server.hostname} must be upgraded to knot 0.5`);
}

function canDelete(node: Node, server: StorageServer): boolean {
  const member = node.status().members.find(({ id }) => id === server.id);
  return member?.self || hasCapability(member?.metadata, "snapshot_deletion");
}
