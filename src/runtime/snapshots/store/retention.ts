/** Decides which snapshots to keep. Pure. */

import type { SnapshotConfig } from "../../../config/mod.ts";
import type { CatalogEntry } from "../protocol.ts";

const HOUR_MS = 3_600_000, DAY_MS = 24 * HOUR_MS, WEEK_MS = 7 * DAY_MS;

/** The input of {@link expiredEntries}. */
export interface RetentionRules {
  readonly keep: SnapshotConfig["keep"];
  /** The IDs of snapshots that undo a restore. */
  readonly pinned: readonly string[];
  readonly nowMs: number;
}

/**
 * Lists the snapshots that no rule keeps. A rule such as `daily = 7` keeps the newest snapshot of each of the last
 * seven days that have one. A space that was stopped for a month therefore keeps its history, and a burst of snapshots
 * uses up only one day. The rules are applied a second time to the complete snapshots alone, so that incomplete ones
 * never displace them.
 *
 * @param entries in order of admission
 */
export function expiredEntries(
  entries: readonly CatalogEntry[],
  { keep, pinned, nowMs }: RetentionRules,
): CatalogEntry[] {
  const complete = entries.filter(({ is_complete }) => is_complete);
  const kept = new Set([entries, complete].flatMap((candidates) => [
    candidates.at(-1),
    candidates.findLast(({ is_stopped }) => is_stopped),
    ...newestPerPeriod(candidates, HOUR_MS).slice(0, keep.hourly),
    ...newestPerPeriod(candidates, DAY_MS).slice(0, keep.daily),
    ...newestPerPeriod(candidates, WEEK_MS).slice(0, keep.weekly),
  ]));
  return entries.filter((entry) => !kept.has(entry) && !pinned.includes(entry.id) && nowMs - entry.at_ms >= DAY_MS);
}

function newestPerPeriod(entries: readonly CatalogEntry[], periodMs: number): CatalogEntry[] {
  const periods = Map.groupBy(entries.toReversed(), ({ at_ms }) => Math.floor(at_ms / periodMs));
  return [...periods.values()].map(([newest]) => newest);
}
