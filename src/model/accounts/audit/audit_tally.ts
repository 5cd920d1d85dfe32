import { type Activity, type AuditQuery, matchesActivity } from "./audit_entry.ts";

/**
 * The number of stored audit entries per activity, such as 12 for ann's "Group Update". With it, a query knows how many
 * entries match without reading them, and pruning knows which activity fills the log.
 *
 * An activity of `undefined` stands for rows that cannot be parsed. They count towards the size limit, and match no query.
 */
export class AuditTally {
  readonly #counts = new Map<string, { readonly activity: Activity | undefined; count: number }>();
  #newestId = "";

  /** The greatest row ID that has been counted. */
  get newestId(): string {
    return this.#newestId;
  }

  /** Counts a stored row. */
  add(id: string, activity: Activity | undefined): void {
    if (id > this.#newestId) this.#newestId = id;
    const key = activityKey(activity), known = this.#counts.get(key);
    if (known !== undefined) return void known.count++;
    const withoutDetails = activity &&
      { actor: activity.actor, actor_type: activity.actor_type, event: activity.event };
    this.#counts.set(key, { activity: withoutDetails, count: 1 });
  }

  /** Subtracts a pruned row. */
  remove(activity: Activity | undefined): void {
    const key = activityKey(activity), known = this.#counts.get(key);
    if (known !== undefined && --known.count === 0) this.#counts.delete(key);
  }

  /** Counts the entries that match a query's `actor`, `actorType` and `event`. Other filters are ignored. */
  countMatching(query: AuditQuery): number {
    return this.#counts.values()
      .reduce((sum, { activity, count }) => activity && matchesActivity(activity, query) ? sum + count : sum, 0);
  }

  /**
   * Returns how many entries of each activity must go for `max` to remain, by {@link activityKey}. Only the most
   * frequent activities lose entries, so flooding the log with one action cannot evict the others.
   */
  surplus(max: number): Map<string, number> {
    const allowed = fairShare(this.#counts.values().map(({ count }) => count).toArray(), max);
    const excessive = this.#counts.entries().filter(([, { count }]) => count > allowed);
    return new Map(excessive.map(([key, { count }]) => [key, count - allowed]));
  }
}

/** Returns a string that identifies an activity. */
export function activityKey(activity: Activity | undefined): string {
  return activity === undefined ? "" : `${activity.actor_type}\n${activity.event}\n${activity.actor}`;
}

/** Returns the max-min fair cap per group that keeps the total within `max`. */
function fairShare(counts: readonly number[], max: number): number {
  let left = max;
  for (const [at, count] of counts.toSorted((a, b) => a - b).entries()) {
    const share = Math.floor(left / (counts.length - at));
    if (count > share) return share;
    left -= count;
  }
  return Infinity;
}
