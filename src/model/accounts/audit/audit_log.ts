import {
  type CancelTimer,
  type Clock,
  type Entropy,
  formatRfc3339,
  type Logger,
  Mutex,
  rateLimited,
} from "../../../base/mod.ts";
import { recordId } from "../../../cluster/records/mod.ts";
import { type Activity, type AuditItem, type AuditQuery, idMs, itemOf, matches } from "./audit_entry.ts";
import type { AuditRow, AuditStore } from "./audit_store.ts";
import { activityKey, AuditTally } from "./audit_tally.ts";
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

/** A range of matches, counted from the newest. */
interface AuditPage {
  readonly start: number;
  readonly itemsMax: number;
}

/** One page of matches, newest first, and the number of matches in the whole log. */
interface AuditMatches {
  readonly count: number;
  readonly items: readonly AuditItem[];
}

/** The audit log of actions performed through this server. */
export interface AuditService {
  /**
   * Searches the log. Returns partial results if `signal` aborts.
   *
   * A search reads back only as far as its page, or to `fromMs`. With `text` or `toMs` and no `fromMs`, it reads the
   * whole log in order to count the matches.
   */
  find(query: AuditQuery, page: AuditPage, signal?: AbortSignal): Promise<AuditMatches>;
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
/**
 * Maximum size of the entries that wait for the disk, about 80,000 ordinary ones. A working disk takes tens of thousands
 * per second, so the limit is only reached while writes fail or hang.
 */
export const WAITING_CHARACTERS_MAX = 24_000_000;
/** Batch size, below the store's limit of 900 rows per commit. */
const COMMIT_ROWS_MAX = 500;
/** Truncation limit for fields, which may hold arbitrary input such as user agents. */
const TEXT_CHARACTERS_MAX = 512;
const FLUSH_AFTER_MS = 250;
/** Retry delay after a failed commit. */
const FLUSH_RETRY_MS = 5_000;
/** Delay before the stored entries are counted. The server finishes starting first, and offline commands skip it. */
const COUNT_AFTER_MS = 2_000;
/** Delay before the first pruning, so that short-lived processes also prune. */
const PRUNE_FIRST_MS = 60_000;
const PRUNE_INTERVAL_MS = 3_600_000;
const DAY_MS = 86_400_000;

/**
 * An {@link AuditService} with batched writes and retention.
 *
 * Searches and pruning may read the whole log, which takes about a second. Writes never wait for them, because the
 * queue of new entries would overflow during a burst.
 */
export class AuditLog implements AuditService {
  readonly #deps: AuditLogDeps;
  readonly #warnings: ReturnType<typeof rateLimited>;
  readonly #writeLock = new Mutex();
  readonly #pruneLock = new Mutex();
  readonly #waiting: (AuditRow & { readonly activity: Activity })[] = [];
  #waitingCharacters = 0;
  #dropped = 0;
  /** The part of `#dropped` that an entry in the log already reports. */
  #droppedReported = 0;
  #lastIdMs = 0;
  #addedSincePrune = 0;
  /** Counts the stored entries. It lacks those of earlier processes until `#counting` has resolved. */
  #tally = new AuditTally();
  #counting: Promise<void> | undefined;
  /** The rows written during the count. The writer adds them to the tally, so the count must skip them. */
  #writtenWhileCounting: Set<string> | undefined;
  #cancelFlush: CancelTimer | undefined;
  #cancelPrune: CancelTimer;
  readonly #cancelCount: CancelTimer;

  constructor(deps: AuditLogDeps) {
    this.#deps = deps;
    this.#warnings = rateLimited(deps.log, { perKeyMs: 60_000, clock: deps.clock, keysMax: 8 });
    this.#cancelPrune = deps.clock.after(PRUNE_FIRST_MS, () => this.#schedulePrune());
    this.#cancelCount = deps.clock.after(COUNT_AFTER_MS, () => {
      this.#count().catch((error) => this.#warnings.warn("Cannot read the audit log", { error: String(error) }));
    });
  }

  /** The number of entries that this process has dropped because the queue was full. */
  get droppedCount(): number {
    return this.#dropped;
  }

  record({ actor, actorType, event, details, properties = {} }: AuditEvent): void {
    if (this.#waitingCharacters >= WAITING_CHARACTERS_MAX) {
      this.#dropped++;
      return this.#warnings.warn("Dropped audit log entries because disk writes are failing");
    }
    const { clock, entropy, zone } = this.#deps;
    const nowMs = clock.wallMs();
    this.#lastIdMs = Math.max(Math.floor(nowMs), this.#lastIdMs + 1); // Preserves arrival order within a millisecond.
    const id = recordId(this.#lastIdMs, entropy(16));
    const cut = (text: string) => text.slice(0, TEXT_CHARACTERS_MAX);
    const activity = { actor: cut(actor), actor_type: actorType, event };
    const text = JSON.stringify({
      audit_log_id: id, // Required by knot 0.1. Converted to a number when read.
      zone,
      ...activity,
      when: formatRfc3339(nowMs),
      details: cut(details),
      properties: Object.fromEntries(Object.entries(properties).map(([name, text]) => [name, cut(text)])),
    });
    this.#waiting.push({ id, text, activity });
    this.#waitingCharacters += text.length;
    this.#cancelFlush ??= clock.after(FLUSH_AFTER_MS, () => void this.#flush());
  }

  async find(query: AuditQuery, { start, itemsMax }: AuditPage, signal?: AbortSignal): Promise<AuditMatches> {
    const { text, fromMs, toMs, withinNewest } = query;
    const isTallied = !text && fromMs === undefined && toMs === undefined && withinNewest === undefined;
    if (isTallied) await this.#count();
    await this.#flush();
    // With a known total, reading stops at the end of the page. Otherwise it continues, to count the matches.
    const total = isTallied ? this.#tally.countMatching(query) : undefined;
    const needed = total === undefined ? Infinity : Math.min(total, start + itemsMax);
    if (total !== undefined && start >= needed) return { count: total, items: [] };
    // The total excludes the entries that are written from now on, so the page must exclude them too.
    const newestId = isTallied ? this.#tally.newestId : undefined;
    let count = 0, remaining = withinNewest ?? Infinity;
    const items: AuditItem[] = [];
    for await (const row of this.#deps.store.list({ reverse: true })) {
      // The time in an ID is never before the entry's own, so no older row can match `fromMs`.
      if (signal?.aborted || remaining-- === 0 || idMs(row.id) < (fromMs ?? 0)) break;
      const item = itemOf(row);
      if (item === undefined || row.id > (newestId ?? row.id) || !matches(item, query)) continue;
      if (count++ >= start && items.length < itemsMax) items.push(item);
      if (count === needed) return { count: total!, items };
    }
    return { count, items };
  }

  /** Writes the queued entries, and waits for a count or a pruning in progress. */
  async close(): Promise<void> {
    this.#cancelPrune();
    this.#cancelCount();
    await this.#flush();
    await Promise.allSettled([this.#counting, this.#pruneLock.run(() => Promise.resolve())]);
    this.#cancelFlush?.();
  }

  async #flush(): Promise<void> {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    await this.#writeLock.run(() => this.#writeWaiting());
    if (this.#addedSincePrune > AUDIT_ROWS_MAX / 10) void this.#prune();
  }

  /** Writes the entries that are queued now; later ones have their own timer. Never rejects: failed entries stay queued. */
  async #writeWaiting(): Promise<void> {
    for (let left = this.#waiting.length; left > 0;) {
      const rows = this.#waiting.slice(0, Math.min(left, COMMIT_ROWS_MAX));
      for (const { id } of rows) this.#writtenWhileCounting?.add(id);
      try {
        await this.#deps.store.add(rows);
      } catch (error) {
        this.#warnings.warn("Cannot write to the audit log", { error: String(error) });
        this.#cancelFlush ??= this.#deps.clock.after(FLUSH_RETRY_MS, () => void this.#flush());
        return;
      }
      for (const { id, text, activity } of this.#waiting.splice(0, rows.length)) {
        this.#waitingCharacters -= text.length;
        this.#tally.add(id, activity);
      }
      this.#addedSincePrune += rows.length;
      left -= rows.length;
      if (this.#dropped > this.#droppedReported) left += this.#reportDropped();
    }
  }

  /** Queues an entry that tells readers of the log about the gap. Returns the number of entries that it queued. */
  #reportDropped(): number {
    if (this.#waitingCharacters >= WAITING_CHARACTERS_MAX) return 0;
    const details = `${this.#dropped - this.#droppedReported} entries were dropped because the disk was not writable`;
    this.#droppedReported = this.#dropped;
    this.record({ actor: "", actorType: "System", event: "Audit Log Incomplete", details });
    return 1;
  }

  /** Completes the tally by reading the stored entries, once. After a failure, the next call starts again. */
  #count(): Promise<void> {
    return this.#counting ??= (async () => {
      const written = new Set<string>();
      // No write may be in flight here, or its rows would be counted by both sides.
      await this.#writeLock.run(() => {
        this.#tally = new AuditTally();
        this.#writtenWhileCounting = written;
        return Promise.resolve();
      });
      try {
        for await (const row of this.#deps.store.list()) if (!written.has(row.id)) this.#tally.add(row.id, itemOf(row));
      } catch (error) {
        this.#counting = undefined;
        throw error;
      } finally {
        this.#writtenWhileCounting = undefined;
      }
    })();
  }

  #schedulePrune(): void {
    this.#cancelPrune = this.#deps.clock.after(PRUNE_INTERVAL_MS, () => this.#schedulePrune());
    void this.#prune();
  }

  /** Prunes expired and excess entries. Never rejects: the next run retries. */
  async #prune(): Promise<void> {
    const { clock, isClockConfirmed, retentionDays } = this.#deps;
    this.#addedSincePrune = 0;
    try {
      await this.#pruneLock.run(async () => {
        await this.#count();
        await this.#removeOlderThan(isClockConfirmed() ? clock.wallMs() - retentionDays * DAY_MS : -Infinity);
        await this.#removeSurplus();
      });
    } catch (error) {
      this.#warnings.warn("Cannot prune the audit log", { error: String(error) });
    }
  }

  async #removeOlderThan(untilMs: number): Promise<void> {
    const expired: AuditRow[] = [];
    for await (const row of this.#deps.store.list()) {
      if (idMs(row.id) >= untilMs) break;
      if (expired.push(row) === COMMIT_ROWS_MAX) await this.#remove(expired.splice(0));
    }
    await this.#remove(expired);
  }

  /** Removes the oldest entries of the most frequent activities, until the log is within its size limit. */
  async #removeSurplus(): Promise<void> {
    const surplus = this.#tally.surplus(AUDIT_ROWS_MAX), chosen: AuditRow[] = [];
    if (surplus.size === 0) return;
    for await (const row of this.#deps.store.list()) {
      const key = activityKey(itemOf(row)), left = surplus.get(key);
      if (left === undefined) continue;
      if (chosen.push(row) === COMMIT_ROWS_MAX) await this.#remove(chosen.splice(0));
      if (left > 1) surplus.set(key, left - 1);
      else if (surplus.delete(key) && surplus.size === 0) break;
    }
    await this.#remove(chosen);
  }

  async #remove(rows: readonly AuditRow[]): Promise<void> {
    await this.#deps.store.remove(rows.map(({ id }) => id));
    for (const row of rows) this.#tally.remove(itemOf(row));
  }
}
