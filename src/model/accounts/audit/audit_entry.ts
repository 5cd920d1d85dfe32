/** Audit entries as they are read back from storage, and the filters that select them. */

import { searchKey } from "../../../base/mod.ts";
import type { AuditRow } from "./audit_store.ts";

/** An audit log entry, with the REST API's field names. */
export interface AuditItem {
  /** Increases monotonically per server. Upstream clients require an integer. */
  readonly audit_log_id: number;
  readonly zone: string;
  readonly actor: string;
  readonly actor_type: string;
  readonly event: string;
  /** RFC 3339. */
  readonly when: string;
  readonly details: string;
  readonly properties: Readonly<Record<string, string>>;
}

/** Who did what, such as user "ann" and "Group Update". Many entries share one activity. */
export type Activity = Pick<AuditItem, "actor" | "actor_type" | "event">;

/** Audit log filters. Empty or absent values match everything. */
export interface AuditQuery {
  /** Case-insensitive substring of any field. */
  readonly text?: string;
  readonly actor?: string;
  readonly actorType?: string;
  /** Substring of the event name. */
  readonly event?: string;
  /** Wall clock, milliseconds since the Unix epoch, inclusive. */
  readonly fromMs?: number;
  readonly toMs?: number;
  /** Searches only this many of the newest entries. Searching a full log takes about a second. */
  readonly withinNewest?: number;
}

/** Returns the time in a row's ID. A UUIDv7 begins with 48 bits of milliseconds (RFC 9562 §5.7). */
export function idMs(id: string): number {
  return parseInt(id.replaceAll("-", "").slice(0, 12), 16) || 0;
}

/** Parses a row. Returns undefined for a corrupt row or an unknown format. */
export function itemOf({ id, text }: AuditRow): AuditItem | undefined {
  try {
    const item = JSON.parse(text);
    if (typeof item?.when !== "string") return undefined;
    item.audit_log_id = idMs(id); // Millisecond IDs are unique within one server process.
    return item;
  } catch {
    return undefined;
  }
}

/** Checks an entry against the filters for who did what: `actor`, `actorType` and `event`. */
export function matchesActivity(item: Activity, { actor, actorType, event }: AuditQuery): boolean {
  if (actor && searchKey(item.actor) !== searchKey(actor)) return false;
  if (actorType && item.actor_type !== actorType) return false;
  return !event || searchKey(item.event).includes(searchKey(event));
}

/** Checks an entry against all filters. */
export function matches(item: AuditItem, query: AuditQuery): boolean {
  const { text, fromMs = -Infinity, toMs = Infinity } = query;
  const whenMs = Date.parse(item.when);
  if (!matchesActivity(item, query) || whenMs < fromMs || whenMs > toMs) return false;
  if (!text) return true;
  const words = [item.actor, item.event, item.details, ...Object.values(item.properties ?? {})];
  const wanted = searchKey(text);
  return words.some((word) => searchKey(word).includes(wanted));
}
