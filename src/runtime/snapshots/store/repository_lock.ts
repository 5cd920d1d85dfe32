import { type Clock, Mutex, withTimeout } from "../../../base/mod.ts";
import { Condition, StreamError } from "../../../channels/mod.ts";

/** Maximum number of requests that wait for one repository. Each space that shares a home volume adds one. */
const WAITERS_MAX = 64;
/** How long a finished upload keeps the lock for its admission. A host requests that at once, unless it has crashed. */
const ADMISSION_TIMEOUT_MS = 30_000;

/**
 * Decides who may use one repository, and when.
 *
 * - A **writer** changes the repository, its inbox or its catalog. Writers take turns, in order of arrival.
 * - A **reader** is a restore or download. Readers run beside each other and beside writers, because a writer normally
 *   only adds data.
 * - A writer that **deletes** data also needs all readers to be gone, and keeps new ones waiting until it is done.
 *
 * Every wait ends with the reason of its `signal` when that aborts.
 *
 * @example
 * await lock.write(signal, () => lock.deleteAfterReaders(signal, () => store.prune(key, resticIds)));
 */
export class RepositoryLock {
  readonly #clock: Clock;
  readonly #writes = new Mutex();
  readonly #deletions = new Mutex();
  readonly #readersChanged = new Condition();
  /** The writer that holds the lock, and those that wait for it. */
  #writers = 0;
  #readers = 0;
  /** Set during an upload's turn. It extends that turn until the given admission has ended. */
  #reportAdmission: ((result: Promise<void>) => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether another writer would have to wait. */
  get isBusy(): boolean {
    return this.#writers > 0;
  }

  /**
   * Runs a task as the only writer. Not reentrant.
   *
   * @throws {StreamError} `limit` if too many writers are waiting.
   */
  async write<T>(signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    if (this.#writers > WAITERS_MAX) {
      throw new StreamError(
        "limit",
        `${WAITERS_MAX} requests are waiting for the snapshot repository. Try again later`,
      );
    }
    this.#writers++;
    try {
      using _turn = await this.#writes.lock(signal);
      return await task();
    } finally {
      this.#writers--;
    }
  }

  /**
   * Runs an upload as the only writer. `receive` returns whether the upload has finished. In that case the turn lasts
   * until {@link admit} has run, because the next writer would empty the inbox in which the upload is waiting.
   */
  upload(signal: AbortSignal, receive: () => Promise<boolean>): Promise<void> {
    return this.write(signal, async () => {
      const requested = Promise.withResolvers<void>();
      let admission: Promise<void> | undefined;
      this.#reportAdmission = (result) => {
        admission = result.catch(() => {}); // The caller of `admit` gets the error.
        requested.resolve();
      };
      try {
        if (await receive()) await withTimeout(this.#clock, ADMISSION_TIMEOUT_MS, requested.promise);
      } finally {
        this.#reportAdmission = undefined;
        await admission;
      }
    });
  }

  /** Runs the admission of the upload that is in the inbox: within that upload's turn, or else in a turn of its own. */
  admit(signal: AbortSignal, task: () => Promise<void>): Promise<void> {
    const report = this.#reportAdmission;
    if (report === undefined) return this.write(signal, task);
    this.#reportAdmission = undefined;
    const result = task();
    report(result);
    return result;
  }

  /** Runs a task during which no data is deleted. */
  async read<T>(signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    {
      using _noDeletion = await this.#deletions.lock(signal);
      this.#readers++;
    }
    try {
      return await task();
    } finally {
      this.#readers--;
      this.#readersChanged.notify();
    }
  }

  /** Runs a writer's task that deletes data, unless the repository has readers. Returns whether the task ran. */
  deleteUnlessBeingRead(task: () => Promise<void>): Promise<boolean> {
    return this.#deletions.run(() => this.#readers === 0 ? task().then(() => true) : Promise.resolve(false));
  }

  /** Runs a writer's task that deletes data, as soon as the repository has no readers. */
  async deleteAfterReaders(signal: AbortSignal, task: () => Promise<void>): Promise<void> {
    signal.addEventListener("abort", () => this.#readersChanged.notify());
    do {
      while (this.#readers > 0 && !signal.aborted) await this.#readersChanged.wait();
      signal.throwIfAborted();
    } while (!await this.deleteUnlessBeingRead(task));
  }
}
