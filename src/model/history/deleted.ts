import type { Principal } from "../accounts/mod.ts";
import type { HistoryEntry, RecordKind } from "../../cluster/records/mod.ts";
import type { Kind } from "../resources/mod.ts";
import { findVersions, type MissingHistory, type SourceDeps } from "./sources.ts";
import { latestId, successorId } from "./undeleted_ids.ts";

/** The place of a record, which may be deleted. */
export interface RecordKey {
  readonly kind: RecordKind;
  readonly id: string;
}

/** Lists the deletions that have not been undone, newest first, with one entry for each record. */
export async function findDeletions(
  deps: SourceDeps,
  principal: Principal,
  { kind: { records }, idOrName }: { kind: Kind; idOrName?: string },
): Promise<{ readonly deletions: HistoryEntry[]; readonly missing: MissingHistory[] }> {
  const { node } = deps;
  const found = await Promise.all(records.map((kind) => findVersions(deps, principal, { kind, idOrName })));
  const entries = found.flatMap(({ versions }) => versions)
    .filter(({ kind, id }) => node.get(kind, id) === undefined && !node.isKnown(kind, successorId(id)));
  const deletions = [...Map.groupBy(entries, ({ id }) => id).values()]
    .map((copies) => copies.find(({ deletion }) => deletion?.editor) ?? copies[0])
    .sort((a, b) => a.replacedAt < b.replacedAt ? 1 : -1);
  return { deletions, missing: found.flatMap(({ missing }) => missing) };
}

/**
 * Resolves the ID of a deleted record, or the name of the most recently deleted one. An ID leads to the record's latest
 * ID, which exists if the record has been undeleted.
 */
export async function resolveDeleted(
  deps: SourceDeps,
  principal: Principal,
  { kind, idOrName }: { kind: Kind; idOrName: string },
): Promise<RecordKey | undefined> {
  const recordKind = kind.records.find((one) => deps.node.isKnown(one, idOrName));
  if (recordKind !== undefined) return { kind: recordKind, id: latestId(deps.node, recordKind, idOrName) };
  return (await findDeletions(deps, principal, { kind, idOrName })).deletions[0];
}
