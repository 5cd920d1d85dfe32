import { join, resolve } from "node:path";
import { type Clock, type Logger, rateLimited, silentLogger, systemClock } from "../../base/mod.ts";
import { type Batch, CommitQueue, INLINE_VALUE_BYTES_MAX } from "./commit_queue.ts";
import { checkForLostFiles, DATABASE_FILE, hasLog, LOCK_FILE, RESEED_REMEDY } from "./database_files.ts";
import {
  damagedBytes,
  decodeRow,
  type Generation,
  inlineRow,
  keyOfRow,
  rowKey,
  rowsFrom,
  splitRow,
} from "./kv_layout.ts";
import { checkDatabaseFile } from "./file_check.ts";
import { FileWatch } from "./file_watch.ts";
import { LargeValues } from "./large_values.ts";
import { acquireLockFile, type LockFile } from "./lock_file.ts";
import { createPrivateFile } from "./private_file.ts";
import { checkKey, compareKeys } from "./row_key.ts";
import { openSchema, raiseVersionFor } from "./schema.ts";
import { type ListOptions, type Mutation, type Row, type RowKey, type SnapshotStore, StoreError } from "./store.ts";
import { isCorruption, isFileFailure, storeFailure } from "./store_failure.ts";
import { Snapshots } from "./snapshot.ts";

/** Rows per page. As fast as Deno KV's maximum of 1,000, and fewer rows survive into V8's old generation. */
const PAGE_ROWS = 250;
/** Maximum inline value bytes per atomic operation. Deno KV allows 819,200, including keys and framing. */
const ATOMIC_VALUE_BYTES_MAX = 600_000;
/** Maximum attempts to read a large value. A retry is needed only if it was replaced during the read. */
const READ_TRIES_MAX = 20;

/** Minimum interval between identical warnings, which a full disk causes on every commit. */
const WARNING_INTERVAL_MS = 60_000;

/** Options of {@link openKvStore}. */
export interface KvStoreOptions {
  /** The data directory. Created with mode 700 if missing. */
  readonly dataDir: string;
  /** Opens the store for inspection, without creating, migrating or writing anything. */
  readonly readOnly?: boolean;
  readonly log?: Logger;
  readonly clock?: Clock;
}

/**
 * Opens the Deno KV (SQLite) store in `dataDir` and locks the directory until disposed.
 *
 * @throws {StoreError} if the database is locked, corrupt, not writable or from a newer version
 */
export async function openKvStore(
  { dataDir, readOnly = false, log = silentLogger, clock = systemClock }: KvStoreOptions,
): Promise<SnapshotStore> {
  const path = resolve(dataDir, DATABASE_FILE);
  let lock: LockFile | undefined;
  let kv: Deno.Kv | undefined;
  try {
    if (readOnly) await Deno.stat(dataDir); // A mistyped path must not create a directory.
    else await Deno.mkdir(dataDir, { recursive: true, mode: 0o700 });
    lock = await acquireLockFile({ path: join(dataDir, LOCK_FILE), dataDir, clock });
    const hadData = await checkForLostFiles({ path, lock });
    if (readOnly) await Deno.stat(path); // SQLite would create a missing file.
    if (hadData) await lock.recordState("closed"); // SQLite may checkpoint and remove the WAL even if opening fails.
    if (!readOnly) await createPrivateFile(path); // `-wal` and `-shm` inherit this file's mode and owner.
    kv = await Deno.openKv(path);
    await openSchema({ kv, path, hadData, readOnly });
    if (await hasLog(path)) await lock.recordState("open");
    const limitedLog = rateLimited(log, { perKeyMs: WARNING_INTERVAL_MS, clock, keysMax: 10 });
    const large = new LargeValues(kv, limitedLog);
    if (!readOnly) {
      await large.findGenerations();
      await removeGarbage({ large, path, log: limitedLog });
    }
    const files = readOnly ? undefined : await FileWatch.of([path, `${path}-wal`], { clock, log });
    return new KvStore({ kv, path, lock, large, files, log: limitedLog });
  } catch (cause) {
    kv?.close();
    lock?.[Symbol.dispose]();
    throw storeFailure({ action: "open", path, cause });
  }
}

/** Removes unused chunks and only logs a failure, because the store must serve reads on a full disk. */
async function removeGarbage({ large, path, log }: { large: LargeValues; path: string; log: Logger }): Promise<void> {
  try {
    const removed = await large.removeGarbage();
    if (removed === 0) return;
    log.debug("Removed unused chunks of large values", { path, removed });
  } catch (cause) {
    log.warn("Cannot remove unused chunks of large values", { path, cause });
  }
}

class KvStore implements SnapshotStore {
  readonly #kv: Deno.Kv;
  readonly #path: string;
  readonly #lock: LockFile;
  readonly #large: LargeValues;
  readonly #queue: CommitQueue;
  readonly #snapshots = new Snapshots();
  /** Undefined for a read-only store. */
  readonly #files: FileWatch | undefined;
  /** The error that revealed file corruption, if any. */
  #corruption: unknown;
  #closing: Promise<void> | undefined;

  constructor({ kv, path, lock, large, files, log }: {
    kv: Deno.Kv;
    path: string;
    lock: LockFile;
    large: LargeValues;
    files: FileWatch | undefined;
    log: Logger;
  }) {
    this.#files = files;
    this.#kv = kv;
    this.#path = path;
    this.#lock = lock;
    this.#large = large;
    this.#queue = new CommitQueue({
      write: (batch) => this.#write(batch),
      cleanUp: () => removeGarbage({ large, path, log }),
    });
  }

  async get(key: RowKey): Promise<Uint8Array | undefined> {
    checkKey(key);
    try {
      return await this.#read(key);
    } catch (cause) {
      throw this.#failure(isFileFailure(cause) ? "read" : `read row "${key.join("/")}" of`, cause);
    }
  }

  async *list(prefix: RowKey, { damaged, reverse }: ListOptions = {}): AsyncGenerator<Row> {
    try {
      for await (const page of this.#pages(prefix, { reverse })) {
        for (const entry of page) {
          const key = keyOfRow(entry.key);
          const value = this.#valueOf(entry, key, damaged);
          // Awaiting an inline value would double the cost of reading it.
          const whole = value instanceof Promise ? await value : value;
          if (whole) yield { key, value: whole };
        }
      }
    } catch (cause) {
      throw this.#failure("read", cause);
    }
  }

  /** Yields pages while the runtime prefetches the next one in another thread. */
  async *#pages(prefix: RowKey, options: Deno.KvListOptions): AsyncGenerator<Deno.KvEntry<unknown>[]> {
    let next = this.#page(prefix, options);
    for (;;) {
      const { entries, cursor } = await next;
      if (cursor !== undefined) {
        next = this.#page(prefix, { ...options, cursor });
        next.catch(() => {}); // Rethrown if the page is awaited.
      }
      yield entries;
      if (cursor === undefined) return;
    }
  }

  /** Reads one page, and the cursor of the next unless it is the last. */
  async #page(
    prefix: RowKey,
    options: Deno.KvListOptions,
  ): Promise<{ entries: Deno.KvEntry<unknown>[]; cursor?: string }> {
    const rows = this.#kv.list(rowsFrom(prefix), { ...options, limit: PAGE_ROWS, batchSize: PAGE_ROWS });
    const entries = await Array.fromAsync(rows);
    return entries.length < PAGE_ROWS ? { entries } : { entries, cursor: rows.cursor };
  }

  /** Returns a row's value, or undefined if it was deleted or reported to `damaged`. */
  #valueOf(
    { value }: Deno.KvEntry<unknown>,
    key: RowKey,
    damaged: ListOptions["damaged"],
  ): Uint8Array | Promise<Uint8Array | undefined> | undefined {
    try {
      const decoded = decodeRow(value);
      return decoded instanceof Uint8Array ? decoded : this.#joined(decoded, key, damaged);
    } catch (cause) {
      if (damaged === undefined) throw cause;
      damaged(key, (cause as Error).message, damagedBytes(value));
    }
  }

  async #joined(
    generation: Generation,
    key: RowKey,
    damaged: ListOptions["damaged"],
  ): Promise<Uint8Array | undefined> {
    try {
      // If the value was replaced since this page was fetched, read the current one.
      return await this.#large.join(generation) ?? await this.#read(key);
    } catch (cause) {
      if (damaged === undefined || isFileFailure(cause)) throw cause;
      damaged(key, (cause as Error).message);
    }
  }

  snapshot(options?: ListOptions): AsyncIterable<Mutation> {
    return this.#snapshots.read(this.list([], options), () => this.#queue.push([]));
  }

  async commit(mutations: readonly Mutation[]): Promise<void> {
    if (this.#closing) throw this.#failure("write to", new Error("the store is closed"));
    if (this.#files === undefined) throw this.#failure("write to", new Error("the store is read-only"));
    if (this.#files.problem !== undefined) throw this.#failure("write to", new Error(this.#files.problem));
    if (this.#corruption !== undefined) throw this.#failure("write to", this.#corruption);
    await this.#queue.push(mutations);
  }

  verifyIntegrity(): void {
    const [fault] = checkDatabaseFile(this.#path);
    if (fault === undefined) return;
    throw new StoreError(`Cannot open "${this.#path}": the file itself is damaged (${fault}). ${RESEED_REMEDY}`);
  }

  onFailure(listener: () => void): void {
    this.#files?.onProblem(listener);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#closing ??= this.#close();
  }

  async #read(key: RowKey): Promise<Uint8Array | undefined> {
    let versionSeen: string | undefined;
    for (let tries = 0; tries < READ_TRIES_MAX; tries++) {
      const { value, versionstamp } = await this.#kv.get(rowKey(key));
      if (value === null) return undefined;
      const decoded = decodeRow(value);
      if (decoded instanceof Uint8Array) return decoded;
      const joined = await this.#large.join(decoded);
      if (joined) return joined;
      if (versionstamp === versionSeen) throw new Error("parts of a large value are missing");
      versionSeen = versionstamp ?? undefined;
    }
    throw new Error("a large value is replaced faster than it can be read");
  }

  async #write(batch: Batch): Promise<void> {
    try {
      const split = new Map<string, Generation>();
      for (const id of idsToSplit(batch)) {
        const { key, value } = batch.get(id)!;
        split.set(id, await this.#large.write(key, value!));
      }
      const atomic = this.#kv.atomic();
      for (const [id, { key, value }] of inKeyOrder(batch)) {
        const generation = split.get(id);
        if (value === undefined) atomic.delete(rowKey(key));
        else atomic.set(rowKey(key), generation ? splitRow(generation) : inlineRow(value));
        raiseVersionFor(key, atomic);
      }
      await atomic.commit();
      this.#snapshots.capture(batch);
      for (const [id, { key }] of batch) this.#large.committed(key, split.get(id));
    } catch (cause) {
      if (isCorruption(cause)) this.#corruption = cause; // Small commits might still succeed, but could be unreadable later.
      throw this.#failure("write to", cause);
    }
  }

  async #close(): Promise<void> {
    await this.#queue.idle();
    this.#files?.[Symbol.dispose]();
    await this.#lock.recordState("closed"); // Recorded first, because closing checkpoints and removes the WAL.
    this.#kv.close();
    this.#lock[Symbol.dispose]();
  }

  #failure(action: string, cause: unknown): StoreError {
    return storeFailure({ action, path: this.#path, cause });
  }
}

/** Sorts a batch for locality, which makes random keys about 10 % faster to write. */
function inKeyOrder(batch: Batch): Array<[string, Mutation]> {
  return [...batch].sort(([_, a], [__, b]) => compareKeys(a.key, b.key));
}

/** Selects the values to split: all oversized ones, then the largest until the rest fit in one atomic operation. */
function idsToSplit(batch: Batch): string[] {
  const bySize = [...batch].map(([id, { value }]) => ({ id, bytes: value?.length ?? 0 }))
    .filter(({ bytes }) => bytes > 0)
    .sort((a, b) => b.bytes - a.bytes);
  let inline = bySize.reduce((sum, { bytes }) => sum + bytes, 0);
  const ids: string[] = [];
  for (const { id, bytes } of bySize) {
    if (bytes <= INLINE_VALUE_BYTES_MAX && inline <= ATOMIC_VALUE_BYTES_MAX) break;
    ids.push(id);
    inline -= bytes;
  }
  return ids;
}
