/** Searches snapshots for a path, and deletes snapshots. Only snapshot servers take part, and no host. */

import { z } from "zod";
import type { Node } from "../../../cluster/node/mod.ts";
import type { Principal } from "../../../model/accounts/mod.ts";
import { findSpace, hostStateOf, isRestoring, type Space, spaceOf } from "../../../model/spaces/mod.ts";
import { coverageOf } from "../coverage.ts";
import type { Snapshot } from "../history.ts";
import { historySubjects, type Repository, spaceIdOf, type StorageServer, storageServers } from "../repository.ts";
import { describeSnapshot, SnapshotInfo } from "./browser.ts";
import {
  auditSpace,
  type OperationDeps,
  rejectIf,
  rejectScopedToken,
  SnapshotError,
  snapshotId,
  spacePath,
  validated,
} from "./operation.ts";
import { type Scope, scopeOf } from "./scope.ts";
import { pathWarnings, untranslatedVolumes } from "./search_limits.ts";
import {
  assertCanDelete,
  type Failure,
  forEachRepository,
  type Listed,
  type Search,
  searchPath,
  snapshotsIn,
  type Survey,
  survey,
} from "./survey.ts";

/** Keeps a request within one link message. */
const IDS_MAX = 10_000;
/** The parts of one snapshot are saved one after another, and at most this far apart. */
const SNAPSHOT_DURATION_MAX_MS = 86_400_000;

/** A snapshot of any space of one owner, in the names of the REST API. */
export const FoundSnapshot = SnapshotInfo.extend({
  space_name: z.string().describe('The space that it was taken of, or "" if it only holds volumes of the owner'),
  is_space_deleted: z.boolean(),
});
/** A snapshot of any space of one owner. */
export type FoundSnapshot = z.output<typeof FoundSnapshot>;

/** The snapshots that contain a path, in the names of the REST API. */
export const SearchReport = z.object({
  is_complete: z.boolean().describe("False if a repository could not be read, so other snapshots may have the path"),
  snapshots: z.array(FoundSnapshot),
  not_searched: z.array(z.string()).describe("Each repository that could not be read, with the cause"),
  warnings: z.array(z.string()),
});
/** The snapshots that contain a path. */
export type SearchReport = z.output<typeof SearchReport>;

/** The snapshots to delete. */
export const DeletionInput = z.strictObject({
  snapshot_ids: z.array(snapshotId.refine((id) => id !== "latest", 'must be an ID, because "latest" changes'))
    .max(IDS_MAX).optional().describe("Defaults to all snapshots that contain the path"),
  containing: spacePath.optional().describe("A path that must be in no repository afterwards"),
  dry_run: z.boolean().optional().describe("Only report what would be deleted"),
}).refine(({ snapshot_ids, containing }) => containing !== undefined || snapshot_ids?.length, {
  path: ["snapshot_ids"],
  message: "is required unless containing is set",
});

/** The outcome of a deletion, in the names of the REST API. */
export const DeletionReport = z.object({
  is_purged: z.boolean().describe(
    "True only if the data is erased from every repository. Otherwise repeat the request",
  ),
  snapshots: z.array(FoundSnapshot).describe("The selected snapshots, except those that an earlier request has erased"),
  freed_bytes: z.number(),
  not_purged: z.array(z.string()).describe("Each repository or snapshot that may still hold the data, with the cause"),
  warnings: z.array(z.string()),
});
/** The outcome of a deletion. */
export type DeletionReport = z.output<typeof DeletionReport>;

/** Searches and deletions. Methods throw what `SnapshotError.rejectionOf` understands. */
export class SnapshotDeletions {
  readonly #deps: OperationDeps;

  constructor(deps: OperationDeps) {
    this.#deps = deps;
  }

  /** Finds the snapshots of all spaces of a space's owner that contain a `path`. */
  async search(principal: Principal, idOrName: string, input: unknown): Promise<SearchReport> {
    const scope = scopeOf(this.#deps, principal, { idOrName, actions: ["history_files"] });
    const { path } = validated(z.object({ path: spacePath }), input);
    const all = await survey(this.#deps, scope.repositories);
    const { ids, failures: unread } = await this.#search(scope, all, path);
    const failures = [...unread, ...untranslatedVolumes(all, scope.live, path)];
    const details = `Searched for ${path} in the snapshots of space ${scope.name} and its owner's other spaces`;
    auditSpace(this.#deps, principal, scope.spaceId, { event: "Snapshot Search", details });
    return {
      is_complete: failures.length === 0,
      snapshots: snapshotsIn(all, ids).map((snapshot) => describeFound(this.#deps.node, snapshot)),
      not_searched: describeFailures(failures),
      warnings: [...scope.warnings, ...pathWarnings(all, path, ids)],
    };
  }

  /** Deletes the snapshots of a {@link DeletionInput} and erases their data. Idempotent. */
  async delete(principal: Principal, idOrName: string, input: unknown): Promise<DeletionReport> {
    const deps = this.#deps, { node } = deps;
    const { snapshot_ids, containing: path, dry_run } = validated(DeletionInput, input);
    const request = { idOrName, actions: path ? ["manage", "history_files"] as const : ["manage"] as const };
    const scope = scopeOf(deps, principal, request);
    rejectScopedToken(principal, "Deleting snapshots");
    const spaces = allSpaces(node);
    const all = await survey(deps, scope.repositories);
    const search = path === undefined ? undefined : await this.#search(scope, all, path);
    const ids = snapshot_ids ?? search!.ids, snapshots = snapshotsIn(all, ids);
    rejectUnknown(scope, all, ids);
    const targets = all.listed.filter(({ repository, entries, deleting }) =>
      search?.searched.includes(repository) || [...entries, ...deleting].some(({ id }) => ids.includes(id))
    );
    rejectRestores(node, snapshots);
    for (const snapshot of snapshots) rejectUnfinished(deps, spaces, snapshot);
    const failures = all.failures.filter(({ repository }) => ids.some((id) => mayHold(node, repository, all, id)));
    if (path) failures.push(...untranslatedVolumes(all, scope.live, path));
    const report = {
      snapshots: snapshots.map((snapshot) => describeFound(node, snapshot)),
      freed_bytes: 0,
      warnings: [...scope.warnings, ...path ? pathWarnings(all, path, ids) : [], ...lostUndos(spaces, ids)],
    };
    if (dry_run) {
      return { ...report, is_purged: false, not_purged: describeFailures([...failures, ...search?.failures ?? []]) };
    }

    scopeOf(deps, principal, request); // The caller may have lost access during the search.
    // The entry precedes the deletion, so that a crash leaves no deletion without one.
    const selection = `snapshots ${ids.join(", ") || "(none)"}${path ? ` containing ${path}` : ""}`;
    const details = `Requested the deletion of ${selection} of space ${scope.name}`;
    auditSpace(deps, principal, scope.spaceId, { event: "Snapshot Delete", details });
    failures.push(
      ...await forEachRepository(targets, async ({ repository }) => {
        const purge = { op: "purge", repositoryId: repository.id, ids: Array.from(ids) } as const;
        const freedBytes = z.number().parse(await deps.client.call(writerOf(node, repository).id, purge));
        report.freed_bytes += freedBytes;
      }),
    );
    // A snapshot that was saved in the meantime may contain the path too.
    const after = path ? await this.#search(scope, await survey(deps, scope.repositories), path) : undefined;
    const not_purged = [
      ...describeFailures([...failures, ...after ? [...all.failures, ...after.failures] : []]),
      ...after?.ids.filter((id) => !ids.includes(id)).map((id) => `Snapshot ${id} also contains ${path}`) ?? [],
    ];
    if (not_purged.length > 0) {
      const details = `The deletion of ${selection} is incomplete. ${not_purged.join(". ")}`;
      auditSpace(deps, principal, scope.spaceId, { event: "Snapshot Delete Failed", details });
    }
    return { ...report, is_purged: not_purged.length === 0, not_purged };
  }

  /** Searches the scope's repositories, and keeps the snapshots that the request may select. */
  async #search(scope: Scope, all: Survey, path: string): Promise<Search> {
    const search = await searchPath(this.#deps, all, path);
    return { ...search, ids: search.ids.filter((id) => isKnown(scope, all, id)) };
  }
}

/** Checks whether a repository has a part of a snapshot, or had one that a user deleted. */
function hasHeld({ entries, deleting, deleted_ids }: Listed, id: string): boolean {
  return deleted_ids.includes(id) || [...entries, ...deleting].some((entry) => entry.id === id);
}

function isKnown({ isSelectable }: Scope, { listed }: Survey, id: string): boolean {
  return listed.some((one) => isSelectable(one.repository) && hasHeld(one, id));
}

/** Rejects a mistyped ID before anything is deleted. That is only certain if all repositories could be listed. */
function rejectUnknown(scope: Scope, all: Survey, ids: readonly string[]): void {
  const unknown = ids.find((id) => !isKnown(scope, all, id));
  if (unknown === undefined || all.failures.length > 0) return;
  const reason =
    `Space "${scope.name}" and its owner's other spaces have no snapshot "${unknown}". Nothing was deleted`;
  throw new SnapshotError({ kind: "missing", code: "snapshot_not_found", reason });
}

/**
 * Rejects a deletion while a restore, fork or recovery uses one of its repositories. A restore needs more than the
 * snapshot that it names: the one that undoes it, or the newest one of the owner's volume.
 */
function rejectRestores(node: Node, snapshots: readonly Snapshot[]): void {
  const subjects = new Set(snapshots.flat().map(({ repository }) => repository.subject));
  const busy = allSpaces(node).find((space) =>
    isRestoring(space) && hostStateOf(node, space) === "reachable" &&
    historySubjects(space).some((subject) => subjects.has(subject))
  );
  rejectIf(
    busy && `Space "${busy.name}" is being restored or forked from these snapshots' repositories. ` +
        `Wait for that, or run knot spaces cancel ${busy.name}. Nothing was deleted`,
    "operation_conflict",
  );
}

/**
 * Rejects the deletion of a snapshot to which its host may still add parts, which would survive. The space's own part is
 * listed before the owner's volumes are saved. `spaces` must have been read before the snapshot's parts.
 */
function rejectUnfinished(deps: OperationDeps, spaces: readonly Space[], snapshot: Snapshot): void {
  const [{ id, repository: { subject }, at_ms }] = snapshot;
  const space = spaces.find(({ space_id }) => space_id === spaceIdOf(subject)), last = space?.snapshot_state;
  if (space === undefined || snapshot.length >= (last?.subjects?.length ?? Infinity)) return;
  // A whole restore resets `at_ms` to 0, which says nothing about earlier snapshots.
  const isUnreported = last === undefined || (last.at_ms > 0 && last.at_ms < at_ms);
  rejectIf(
    isUnreported && hostStateOf(deps.node, space) === "reachable" && !coverageOf(deps, space).disabled &&
      `Snapshot ${id} of space "${space.name}" is still being saved. Try again once it is done. Nothing was deleted`,
    "operation_conflict",
  );
}

function allSpaces(node: Node): Space[] {
  return node.list("space").map((record) => spaceOf(node, record));
}

/** Checks whether a repository that cannot be listed may hold a part of a snapshot. */
function mayHold(node: Node, repository: Repository, { listed }: Survey, id: string): boolean {
  const holders = listed.filter((one) => hasHeld(one, id));
  // A snapshot belongs to one owner, and has one part for its space and one for each volume of that owner.
  const isExcluded = holders.some(({ repository: { subject, user_id } }) =>
    user_id !== repository.user_id || subject === repository.subject ||
    (spaceIdOf(subject) && spaceIdOf(repository.subject))
  );
  // The record of a repository whose storage has left the cluster is final, so it has no later snapshot.
  const isLater = !storageServers(node).some(({ storageId }) => storageId === repository.storage_id) &&
    holders.some(({ entries }) =>
      entries.some((entry) => entry.id === id && entry.at_ms > repository.saved_at_ms + SNAPSHOT_DURATION_MAX_MS)
    );
  return !isExcluded && !isLater;
}

/** Returns the only server that may change a repository. See `SnapshotServer` for who succeeds a removed one. */
function writerOf(node: Node, { storage_id, server_id }: Repository): StorageServer {
  const servers = storageServers(node).filter(({ storageId }) => storageId === storage_id);
  const member = node.status().members.find(({ id }) => id === server_id);
  const writer = member ? servers.find(({ id }) => id === server_id) : servers.sort((a, b) => a.id < b.id ? -1 : 1)[0];
  if (!writer?.isReachable) {
    throw new Error(`The snapshot server ${writer?.hostname ?? member?.metadata?.hostname} is unreachable`);
  }
  assertCanDelete(node, writer);
  return writer;
}

function lostUndos(spaces: readonly Space[], ids: readonly string[]): string[] {
  return spaces.flatMap(({ name, restore_state }) => {
    const undo = restore_state?.undo;
    return undo?.kind === "path" && ids.includes(undo.snapshot_id)
      ? [`Without snapshot ${undo.snapshot_id}, the last restore in space "${name}" cannot be undone`]
      : [];
  });
}

function describeFound(node: Node, snapshot: Snapshot): FoundSnapshot {
  const [{ isOwn, repository: { subject, name } }] = snapshot, spaceId = spaceIdOf(subject) ?? "";
  const current = findSpace(node, spaceId)?.name ??
    allSpaces(node).find(({ former_ids }) => former_ids.includes(spaceId))
      ?.name;
  return {
    ...describeSnapshot(snapshot),
    space_name: isOwn ? current ?? name : "",
    is_space_deleted: isOwn && !current,
  };
}

/** Describes the first failure of each repository. */
function describeFailures(failures: readonly Failure[]): string[] {
  return [...Map.groupBy(failures, ({ repository }) => repository.id).values()].map(([{ repository, reason }]) => {
    const { subject, name, location } = repository;
    return `The repository of ${spaceIdOf(subject) ? "space" : "volume"} "${name}" at ${location}: ${reason}`;
  });
}
