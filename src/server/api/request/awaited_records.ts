import type { Clock } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { ApiError } from "../response/api_error.ts";

/** Maximum number of concurrently waiting requests. */
export const WAITING_MAX = 1_000;

interface Waiting {
  /** Retries the lookup and returns true once the wait is over. */
  isOver(): boolean;
  reject(error: ApiError): void;
}

/** Lets reads wait for a record that another server acknowledged but has not yet replicated here. */
export class AwaitedRecords {
  readonly #node: Pick<Node, "onChange">;
  readonly #clock: Clock;
  readonly #waiting = new Set<Waiting>();
  #unsubscribe: (() => void) | undefined;
  #scheduled = false;
  #closed = false;

  constructor({ node, clock }: { node: Pick<Node, "onChange">; clock: Clock }) {
    this.#node = node;
    this.#clock = clock;
  }

  /**
   * Retries a lookup after each change until it finds a value or throws. Returns undefined after `waitMs` or on abort.
   *
   * @throws {ApiError} 503 if too many requests are waiting or the server is stopping
   */
  async wait<T>(
    lookup: () => T | undefined,
    { waitMs, signal }: { waitMs: number; signal: AbortSignal },
  ): Promise<T | undefined> {
    const found = lookup();
    if (found !== undefined || waitMs <= 0 || signal.aborted) return found;
    if (this.#closed) throw stopping();
    if (this.#waiting.size >= WAITING_MAX) {
      throw new ApiError(503, "overloaded", "Too many requests are waiting for replication", { retryAfterSeconds: 1 });
    }
    const { promise, resolve, reject } = Promise.withResolvers<T | undefined>();
    const waiting: Waiting = {
      isOver: () => {
        try {
          const found = lookup();
          if (found !== undefined) resolve(found);
          return found !== undefined;
        } catch (error) {
          reject(error);
          return true;
        }
      },
      reject,
    };
    this.#waiting.add(waiting);
    this.#unsubscribe ??= this.#node.onChange(() => this.#schedule());
    const cancel = this.#clock.after(waitMs, () => resolve(undefined));
    const onAbort = () => resolve(undefined);
    signal.addEventListener("abort", onAbort);
    try {
      return await promise;
    } finally {
      cancel();
      signal.removeEventListener("abort", onAbort);
      this.#remove(waiting);
    }
  }

  /** Fails all waiting requests so that shutdown is not delayed. */
  close(): void {
    this.#closed = true;
    for (const waiting of [...this.#waiting]) waiting.reject(stopping());
  }

  /** Schedules one retry per burst of changes. */
  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    queueMicrotask(() => this.#retryAll());
  }

  #retryAll(): void {
    this.#scheduled = false;
    for (const waiting of [...this.#waiting]) if (waiting.isOver()) this.#remove(waiting);
  }

  #remove(waiting: Waiting): void {
    this.#waiting.delete(waiting);
    if (this.#waiting.size > 0) return;
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }
}

function stopping(): ApiError {
  return new ApiError(503, "server_stopping", "The server is stopping", { retryAfterSeconds: 2 });
}
