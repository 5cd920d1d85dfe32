import {
  type CancelTimer,
  type Clock,
  type Entropy,
  formatRfc3339,
  type Logger,
  Mutex,
  rateLimited,
  searchKey,
} from "../../../base/mod.ts";
import { recordId } from "../../../cluster/records/mod.ts";
import type { AuditRow, AuditStore } from "./audit_store.ts";
import type { Principal } from "../access/principal.ts";

/** An auditable action. Must not contain secrets. */
export interface AuditEvent {
  /** A username, "operator" for the admin console, or "" if unknown. */
  readonly actor: string;
  readonly actorType: "User" | "System";
  /** Upstream-compatible event name, such as "Login Failed" or "Group Update". */
  readonly event: string;
  /** Human-readable description. */
  readonly details: string;
  readonly properties?: Readonly<Record<string, string>>;
}

/** Builds an audit event attributed to a principal and its credential. */
export function auditEventOf(
  principal: Principal,
  { event, details, properties = {} }: Pick<AuditEvent, "event" | "details" | "properties">,
): AuditEvent {
  const via =
    { session: "session", token: "API token", ssh_key: "SSH key", operator: "console" }[principal.credential.kind];
  return {
    actor: principal.username,
    actorType: principal.credential.kind === "operator" ? "System" : "User",
    event,
    details,
    properties: { ...properties, via },
  };
}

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

/** The audit log of actions performed through this server. */
export interface AuditService {
  /** Returns a page of matches, newest first, and the total count. Returns partial results if `signal` aborts. */
  find(
    query: AuditQuery,
    page: { readonly start: number; readonly itemsMax: number },
    signal?: AbortSignal,
  ): Promise<{ readonly count: number; readonly items: readonly AuditItem[] }>;
  /** Queues an event without blocking or throwing. Failed writes are retried until the queue overflows. */
  record(event: AuditEvent): void;
}

/** Dependencies of {@link AuditLog}. */
export interface AuditLogDeps {
  readonly store: AuditStore;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
  /** This server's zone. */
  readonly zone: string;
  /** Older entries are pruned. */
  readonly retentionDays: number;
  /** Age-based pruning is suspended while this returns false. */
  readonly isClockConfirmed: () => boolean;
}

/** Maximum number of stored entries (about 40 MB). */
export const AUDIT_ROWS_MAX = 100_000;
/** Maximum number of queued entries. Only reached while disk writes fail. */
const WAITING_MAX = 5_000;
/** Batch size, below the store's limit of 900 rows per commit. */
const COMMIT_ROWS_MAX = 500;
/** Truncation limit for fields, which may hold arbitrary input such as user agents. */
const TEXT_CHARACTERS_MAX = 512;
const FLUSH_AFTER_MS = 250;
/** Retry delay after a failed commit. */
const FLUSH_RETRY_MS = 5_000;
/** Delay before the first pruning, so that short-lived processes also prune. */
const PRUNE_FIRST_MS = 60_000;
const PRUNE_INTERVAL_MS = 3_600_000;
const DAY_MS = 86_400_000;

/** An {@link AuditService} with batched writes and retention. */
export class AuditLog implements AuditService {
  readonly #deps: AuditLogDeps;
  readonly #warnings: ReturnType<typeof rateLimited>;
  readonly #mutex = new Mutex();
  readonly #waiting: AuditRow[] = [];
  #lastIdMs = 0;
  #addedSincePrune = 0;
  /** Number of stored rows, once counted. */
  #kept: number | undefined;
  #cancelFlush: CancelTimer | undefined;
  #cancelPrune: CancelTimer;

  constructor(deps: AuditLogDeps) {
    this.#deps = deps;
    this.#warnings = rateLimited(deps.log, { perKeyMs: 60_000, clock: deps.clock, keysMax: 8 });
    this.#cancelPrune = deps.clock.after(PRUNE_FIRST_MS, () => this.#schedulePrune());
  }

  record({ actor, actorType, event, details, properties = {} }: AuditEvent): void {
    const { clock, entropy, zone } = this.#deps;
    const nowMs = clock.wallMs();
    this.#lastIdMs = Math.max(Math.floor(nowMs), this.#lastIdMs + 1); // Preserves arrival order within a millisecond.
    const id = recordId(this.#lastIdMs, entropy(16));
    const cut = (text: string) => text.slice(0, TEXT_CHARACTERS_MAX);
    const item = {
      audit_log_id: id, // Required by knot 0.1. Converted to a number when read.
      zone,
      actor: cut(actor),
      actor_type: actorType,
      event,
      when: formatRfc3339(nowMs),
      details: cut(details),
      properties: Object.fromEntries(Object.entries(properties).map(([name, text]) => [name, cut(text)])),
    };
    this.#waiting.push({ id, text: JSON.stringify(item) });
    if (this.#waiting.length > WAITING_MAX) {
      this.#waiting.shift();
      this.#warnings.warn("Dropped audit log entries because disk writes are failing");
    }
    this.#cancelFlush ??= clock.after(FLUSH_AFTER_MS, () => void this.#flush());
  }

  async find(
    query: AuditQuery,
    { start, itemsMax }: { readonly start: number; readonly itemsMax: number },
    signal?: AbortSignal,
  ) {
    await this.#flush();
    return await this.#mutex.run(async () => {
      let count = 0;
      let remaining = query.withinNewest ?? Infinity;
      const items: AuditItem[] = [];
      for await (const row of this.#deps.store.list({ reverse: true })) {
        if (signal?.aborted || remaining-- === 0) break;
        const item = itemOf(row);
        if (item === undefined || !matches(item, query)) continue;
        if (count++ >= start && items.length < itemsMax) items.push(item);
      }
      return { count, items };
    });
  }

  /** Flushes queued entries and stops accepting new ones. */
  async close(): Promise<void> {
    this.#cancelPrune();
    await this.#flush();
    this.#cancelFlush?.();
  }

  async #flush(): Promise<void> {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    await this.#mutex.run(() => this.#writeWaiting());
    if (this.#addedSincePrune > AUDIT_ROWS_MAX / 10) await this.#prune();
  }

  /** Flushes the queue. Never rejects: failed entries stay queued. */
  async #writeWaiting(): Promise<void> {
    while (this.#waiting.length > 0) {
      const rows = this.#waiting.slice(0, COMMIT_ROWS_MAX);
      try {
        await this.#deps.store.add(rows);
      } catch (error) {
        this.#warnings.warn("Cannot write to the audit log", { error: String(error) });
        this.#cancelFlush ??= this.#deps.clock.after(FLUSH_RETRY_MS, () => void this.#flush());
        return;
      }
      this.#waiting.splice(0, rows.length);
      this.#addedSincePrune += rows.length;
      if (this.#kept !== undefined) this.#kept += rows.length;
    }
  }

  #schedulePrune(): void {
    this.#cancelPrune = this.#deps.clock.after(PRUNE_INTERVAL_MS, () => this.#schedulePrune());
    void this.#prune();
  }

  /** Prunes expired and excess entries. Never rejects: the next run retries. */
  async #prune(): Promise<void> {
    this.#addedSincePrune = 0;
    try {
      await this.#mutex.run(() => this.#removeOld());
    } catch (error) {
      this.#kept = undefined; // The failed operation may have been applied.
      this.#warnings.warn("Cannot prune the audit log", { error: String(error) });
    }
  }

  async #removeOld(): Promise<void> {
    const { store, clock, isClockConfirmed, retentionDays } = this.#deps;
    this.#kept ??= await countOf(store);
    const untilMs = isClockConfirmed() ? clock.wallMs() - retentionDays * DAY_MS : -Infinity;
    const old: string[] = [];
    for await (const { id } of store.list()) { // Rows are ordered oldest first, so stop at the first unexpired one.
      if (idMs(id) >= untilMs) break;
      old.push(id);
    }
    await this.#remove(old);
    if (this.#kept > AUDIT_ROWS_MAX) await this.#remove(await surplusOf(store));
  }

  async #remove(ids: readonly string[]): Promise<void> {
    for (let at = 0; at < ids.length; at += COMMIT_ROWS_MAX) {
      const part = ids.slice(at, at + COMMIT_ROWS_MAX);
      await this.#deps.store.remove(part);
      this.#kept! -= part.length;
    }
  }
}

/**
 * Selects excess entries to prune: the oldest of the most frequent (actor, event) pairs. Flooding the log with one
 * action therefore cannot evict other entries.
 */
async function surplusOf(store: AuditStore): Promise<string[]> {
  const counts = new Map<string, number>();
  const shareOf = (row: AuditRow) => {
    const item = itemOf(row);
    return `${item?.actor} ${item?.event}`;
  };
  for await (const row of store.list()) {
    const share = shareOf(row);
    counts.set(share, (counts.get(share) ?? 0) + 1);
  }
  const countMax = fairShare([...counts.values()], AUDIT_ROWS_MAX);
  const surplus: string[] = [];
  for await (const row of store.list()) {
    const share = shareOf(row);
    const count = counts.get(share) ?? 0;
    if (count <= countMax) continue;
    surplus.push(row.id);
    counts.set(share, count - 1);
  }
  return surplus;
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

async function countOf(store: AuditStore): Promise<number> {
  let count = 0;
  for await (const _ of store.list()) count++;
  return count;
}

/** A UUIDv7 begins with 48 bits of milliseconds (RFC 9562 §5.7). */
function idMs(id: string): number {
  return parseInt(id.replaceAll("-", "").slice(0, 12), 16) || 0;
}

/** Parses a row. Returns undefined for a corrupt row or an unknown format. */
function itemOf({ id, text }: AuditRow): AuditItem | undefined {
  try {
    const item = JSON.parse(text);
    if (typeof item?.when !== "string") return undefined;
    item.audit_log_id = idMs(id); // Millisecond IDs are unique within one server process.
    return item;
  } catch {
    return undefined;
  }
}

function matches(item: AuditItem, { text, actor, actorType, event, fromMs, toMs }: AuditQuery): boolean {
  const whenMs = Date.parse(item.when);
  if (actor && searchKey(item.actor) !== searchKey(actor)) return false;
  if (actorType && item.actor_type !== actorType) return false;
  if (event && !searchKey(item.event).includes(searchKey(event))) return false;
  if (fromMs !== undefined && whenMs < fromMs) return false;
  if (toMs !== undefined && whenMs > toMs) return false;
  if (!text) return true;
  const words = [item.actor, item.event, item.details, ...Object.values(item.properties ?? {})];
  const query = searchKey(text);
  return words.some((word) => searchKey(word).includes(query));
}
