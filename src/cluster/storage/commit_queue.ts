import { checkKey, keyBytes, keyText } from "./row_key.ts";
import { type Mutation, StoreError } from "./store.ts";

/** Maximum mutations per commit. Deno KV allows 1,000 per atomic operation. */
export const COMMIT_MUTATIONS_MAX = 900;
/** Maximum encoded key bytes per commit. Deno KV allows 81,920 per atomic operation. */
export const COMMIT_KEY_BYTES_MAX = 72_000;
/** Maximum value bytes per commit: six fields of the maximum size, 10 MiB. */
export const COMMIT_VALUE_BYTES_MAX = 64 * 1024 * 1024;

/** Maximum size of an inline value. Deno KV allows 65,536 bytes, including serialization overhead. */
export const INLINE_VALUE_BYTES_MAX = 60 * 1024;

/** Limits of a merged batch. 500 mutations block the event loop for 6 to 22 ms, and more would delay probes. */
const BATCH_MUTATIONS_MAX = 500;
const BATCH_KEY_BYTES_MAX = 60_000;
const BATCH_VALUE_BYTES_MAX = 512 * 1024;

/** Maximum queued calls, at least a second of work for a slow disk. Further calls are rejected. */
export const QUEUE_CALLS_MAX = 10_000;
/** Bytes that waiting calls may hold in memory. */
export const QUEUE_VALUE_BYTES_MAX = 64 * 1024 * 1024;

/** Mutations by {@link keyText}. The last mutation of a row wins. */
export type Batch = Map<string, Mutation>;

interface Call {
  readonly batch: Batch;
  readonly keyBytes: number;
  readonly valueBytes: number;
  resolve(): void;
  reject(cause: unknown): void;
}

/** The store behind a {@link CommitQueue}. */
export interface BatchWriter {
  /** Applies all of `batch` or none. */
  write(batch: Batch): Promise<void>;
  /** Runs background work after a batch's calls have settled. Must not throw. */
  cleanUp(): Promise<void>;
}

/**
 * Batches commits that arrive during a write, because a disk write costs about the same for one call as for 100. Calls
 * are atomic and settle in order. If a batch fails, its calls are retried individually to isolate the failure.
 */
export class CommitQueue {
  readonly #writer: BatchWriter;
  #waiting: Call[] = [];
  #waitingBytes = 0;
  #draining: Promise<void> | undefined;

  constructor(writer: BatchWriter) {
    this.#writer = writer;
  }

  /**
   * Queues one commit; keys and values are copied, so the caller may reuse its buffers.
   *
   * @throws {StoreError} (as rejection) if the commit is too large, the queue is full, or writing failed
   */
  push(mutations: readonly Mutation[]): Promise<void> {
    return new Promise((resolve, reject) => {
      const call = { ...checkedBatch(mutations), resolve, reject };
      const full = this.#waiting.length >= QUEUE_CALLS_MAX ||
        (this.#waiting.length > 0 && this.#waitingBytes + call.valueBytes > QUEUE_VALUE_BYTES_MAX);
      if (full) {
        throw new StoreError(
          `Cannot queue commit: ${this.#waiting.length} commits are already waiting for the disk; try again shortly`,
        );
      }
      this.#waiting.push(call);
      this.#waitingBytes += call.valueBytes;
      this.#draining ??= this.#drain();
    });
  }

  /** Resolves once all queued commits and their cleanup have finished. */
  async idle(): Promise<void> {
    await this.#draining;
  }

  async #drain(): Promise<void> {
    await Promise.resolve(); // Batches the calls of one event loop turn.
    while (this.#waiting.length > 0) {
      await this.#writeCalls(this.#takeCalls());
      await this.#writer.cleanUp();
    }
    this.#draining = undefined;
  }

  /** Dequeues as many calls as fit in one atomic operation, but at least one. */
  #takeCalls(): Call[] {
    let mutations = 0, keys = 0, values = 0, count = 0;
    for (const call of this.#waiting) {
      mutations += call.batch.size;
      keys += call.keyBytes;
      values += call.valueBytes;
      const fits = mutations <= BATCH_MUTATIONS_MAX && keys <= BATCH_KEY_BYTES_MAX && values <= BATCH_VALUE_BYTES_MAX;
      if (count > 0 && !fits) break;
      count++;
      this.#waitingBytes -= call.valueBytes;
    }
    return this.#waiting.splice(0, count);
  }

  async #writeCalls(calls: readonly Call[]): Promise<void> {
    try {
      await this.#write(merged(calls));
      for (const call of calls) call.resolve();
    } catch (cause) {
      if (calls.length === 1) calls[0].reject(cause);
      else for (const call of calls) await this.#writeCalls([call]);
    }
  }

  async #write(batch: Batch): Promise<void> {
    if (batch.size > 0) await this.#writer.write(batch);
  }
}

function merged(calls: readonly Call[]): Batch {
  if (calls.length === 1) return calls[0].batch;
  const batch: Batch = new Map();
  for (const call of calls) {
    for (const [id, mutation] of call.batch) batch.set(id, mutation);
  }
  return batch;
}

/**
 * Copies one commit and checks it against the limits, which are the same for every store.
 *
 * @throws {StoreError} if it exceeds a limit
 */
export function checkedBatch(mutations: readonly Mutation[]): { batch: Batch; keyBytes: number; valueBytes: number } {
  if (mutations.length > COMMIT_MUTATIONS_MAX) {
    throw tooLarge(`${mutations.length} mutations, at most ${COMMIT_MUTATIONS_MAX}`);
  }
  const batch: Batch = new Map();
  let keys = 0, values = 0;
  for (const { key, value } of mutations) {
    checkKey(key);
    keys += keyBytes(key);
    values += value?.length ?? 0;
    if (keys > COMMIT_KEY_BYTES_MAX) throw tooLarge(`more than ${COMMIT_KEY_BYTES_MAX} bytes of keys`);
    if (values > COMMIT_VALUE_BYTES_MAX) throw tooLarge(`more than ${COMMIT_VALUE_BYTES_MAX} bytes of values`);
    batch.set(keyText(key), value === undefined ? { key: [...key] } : { key: [...key], value: value.slice() });
  }
  return { batch, keyBytes: keys, valueBytes: values };
}

function tooLarge(limit: string): StoreError {
  return new StoreError(`Cannot commit: ${limit} fit into one commit; split it into several`);
}
