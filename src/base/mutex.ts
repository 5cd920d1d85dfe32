/** Runs asynchronous tasks one at a time, in submission order. Not reentrant. */
export class Mutex {
  #last: Promise<unknown> = Promise.resolve();

  /** Runs `task` after all earlier tasks have settled. A failure only affects its own caller. */
  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(task);
    this.#last = result.catch(() => {});
    return result;
  }

  /** Waits for the earlier tasks, and holds the mutex until the result is disposed of. Throws if `signal` aborts first. */
  lock(signal: AbortSignal): Promise<Disposable> {
    return new Promise((resolve, reject) => {
      const giveUp = () => reject(signal.reason);
      signal.throwIfAborted();
      signal.addEventListener("abort", giveUp);
      void this.run(() =>
        new Promise<void>((release) => {
          signal.removeEventListener("abort", giveUp);
          if (signal.aborted) release();
          else resolve({ [Symbol.dispose]: release });
        })
      );
    });
  }
}
