import type { CancelTimer, Clock, Logger } from "../../base/mod.ts";
import type { Node, SizedEntry } from "../../cluster/node/mod.ts";
import { type HistoryEntry, LOST_EDIT_KIND } from "../../cluster/records/mod.ts";
import { hasHistory, KINDS } from "../resources/mod.ts";

/** Days for which a server keeps a version after it was replaced or deleted. */
export const RETENTION_DAYS = 90;
/** Limits of one record's history, so that a script that edits it in a loop does not displace all others. */
const RECORD_LIMITS = { versions: 50, bytes: 16 * 1024 * 1024 };
/** Limits of a server's whole history, which is indexed in memory and included in backups. */
const SERVER_LIMITS = { versions: 20_000, bytes: 64 * 1024 * 1024 };

const DAY_MS = 86_400_000;
/** Delay between an edit and pruning, so that one commit removes the versions that many edits displaced. */
const PRUNE_DELAY_MS = 5_000;
/** Interval at which an idle server prunes by age, and retries after a failure. */
const PRUNE_INTERVAL_MS = 3_600_000;

const RECORD_KINDS = new Set(Object.values(KINDS).filter(hasHistory).flatMap(({ records }) => records));

/**
 * Selects the versions that exceed the limits of age, count or size. The oldest go first, except that two kinds of
 * version go last: an edit that lost a merge and awaits review, which no count limit removes, and the last version of a
 * deleted record.
 *
 * @param options `nowMs` is undefined while the clock is unconfirmed, and nothing then expires by age
 */
export function expiredEntries(
  entries: readonly SizedEntry[],
  { nowMs, awaitsReview }: { nowMs: number | undefined; awaitsReview(entry: HistoryEntry): boolean },
): SizedEntry[] {
  const rank = (entry: SizedEntry) => awaitsReview(entry) ? 2 : entry.deletion ? 1 : 0;
  const ranked = entries.map((entry) => ({ entry, rank: rank(entry) })).sort((a, b) =>
    b.rank - a.rank || b.entry.storedAtMs - a.entry.storedAtMs || (a.entry.editedAt < b.entry.editedAt ? 1 : -1)
  );
  const server = { versions: 0, bytes: 0 }, records = new Map<string, typeof server>();
  return ranked.filter(({ entry, rank }) => {
    if (nowMs !== undefined && nowMs - entry.storedAtMs > RETENTION_DAYS * DAY_MS) return true;
    const record = records.get(entry.id) ?? { versions: 0, bytes: 0 };
    const versions = rank === 2 ? 0 : 1;
    const exceeds = (used: typeof server, limits: typeof server) =>
      used.versions + versions > limits.versions || used.bytes + entry.bytes > limits.bytes;
    if (exceeds(record, RECORD_LIMITS) || exceeds(server, SERVER_LIMITS)) return true;
    for (const used of [record, server]) {
      used.versions += versions;
      used.bytes += entry.bytes;
    }
    records.set(entry.id, record);
    return false;
  }).map(({ entry }) => entry);
}

/**
 * Selects the versions of variables whose plaintext value must be purged. That is every version from before a
 * protection, of the protected variable itself and of any variable that once had its name. For example, deleting the
 * plain `db_password` and creating a protected one must not leave the password readable in the first one's history.
 */
export function exposedEntries<Entry extends HistoryEntry>(
  entries: readonly Entry[],
  node: Pick<Node, "list">,
): Entry[] {
  const plain = entries.filter(({ value }) => value === "plaintext");
  if (plain.length === 0) return [];
  /** The timestamp until which each ID and name was protected. "z" follows every timestamp. */
  const protectedUntil = new Map<unknown, string>();
  const extend = (key: unknown, until: string) => {
    if (until > (protectedUntil.get(key) ?? "")) protectedUntil.set(key, until);
  };
  for (const { id, name, value, replacedAt } of entries) {
    if (value === "protected") { for (const key of [id, name]) extend(key, replacedAt); }
  }
  for (const { id, fields } of KINDS.variables.records.flatMap((kind) => node.list(kind))) {
    if (fields.protected === true) { for (const key of [id, fields.name]) extend(key, "z"); }
  }
  for (const { id, name, value } of entries) if (value !== undefined) extend(id, protectedUntil.get(name) ?? "");
  return plain.filter(({ id, editedAt }) => editedAt < (protectedUntil.get(id) ?? ""));
}

/** Purges and prunes this server's history: at the start, after changes, and hourly. */
export class HistoryPruner implements AsyncDisposable {
  readonly #deps: { readonly node: Node; readonly clock: Clock; readonly log: Logger };
  readonly #unsubscribe: () => void;
  #next: { readonly dueMs: number; readonly cancel: CancelTimer } | undefined;
  #running = Promise.resolve();

  constructor(deps: { readonly node: Node; readonly clock: Clock; readonly log: Logger }) {
    this.#deps = deps;
    this.#unsubscribe = deps.node.onChange(({ kind, id }) => {
      if (!RECORD_KINDS.has(kind) && kind !== LOST_EDIT_KIND) return;
      const isProtected = KINDS.variables.records.includes(kind) && deps.node.get(kind, id)?.fields.protected === true;
      this.#schedule(isProtected ? 0 : PRUNE_DELAY_MS);
    });
    this.#schedule(0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#unsubscribe();
    this.#next?.cancel();
    await this.#running;
  }

  #schedule(delayMs: number): void {
    const { clock, log } = this.#deps, dueMs = clock.monotonicMs() + delayMs;
    if (this.#next !== undefined && this.#next.dueMs <= dueMs) return;
    this.#next?.cancel();
    const cancel = clock.after(delayMs, () => {
      this.#next = undefined;
      this.#schedule(PRUNE_INTERVAL_MS);
      this.#running = this.#running.then(() => this.#prune())
        .catch((error) => log.warn("Cannot prune the history of records", { reason: (error as Error).message }));
    });
    this.#next = { dueMs, cancel };
  }

  async #prune(): Promise<void> {
    const { node } = this.#deps;
    for (const entry of exposedEntries(await node.history.entries(), node)) await node.history.purge(entry);
    await node.history.remove(expiredEntries(await node.history.entries(), {
      nowMs: node.isClockConfirmed() ? node.agreedWallMs() : undefined,
      awaitsReview: ({ lost }) => lost !== undefined && node.get(LOST_EDIT_KIND, lost.id) !== undefined,
    }));
  }
}
