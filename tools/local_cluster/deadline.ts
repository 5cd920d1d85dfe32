const POLL_INTERVAL_MS_MIN = 10, POLL_INTERVAL_MS_MAX = 250;
/** The interval is this share of the time waited, which bounds both the error of a measurement and the load. */
const POLL_INTERVAL_SHARE = 0.05;

/** Thrown by a check to abort the wait, because its condition can no longer be met. */
export class FatalCheckError extends Error {
  override readonly name = "FatalCheckError";
}

/** A polled condition. `undefined`, `false` and exceptions all mean "not yet". */
export type Check<T> = () => Promise<T | undefined | false> | T | undefined | false;

/** Options of {@link until} and {@link poll}. */
export interface PollOptions {
  /** False for a check that drives the wait, such as one that advances a virtual clock. */
  readonly backoff?: boolean;
}

/**
 * Polls `check` until it returns a value other than `undefined` or `false`, and returns that value.
 *
 * @throws {Error} after `withinMs`, with `what` and the check's last error
 * @throws {FatalCheckError} immediately if `check` does
 */
export async function until<T>(what: string, withinMs: number, check: Check<T>, options?: PollOptions): Promise<T> {
  const end = performance.now() + withinMs;
  return await poll(check, (last) => {
    if (performance.now() < end) return;
    throw new Error(`${what}: not within ${withinMs} ms${last instanceof Error ? ` (${last.message})` : ""}`);
  }, options);
}

/**
 * Polls like {@link until}, calling `beforeRetry` with the check's last error between attempts.
 *
 * @throws any error from `beforeRetry`
 * @throws {FatalCheckError} immediately if `check` does
 */
export async function poll<T>(
  check: Check<T>,
  beforeRetry: (last: unknown) => void,
  { backoff = true }: PollOptions = {},
): Promise<T> {
  const startedMs = performance.now();
  for (;;) {
    let last: unknown;
    try {
      const result = await check();
      if (result !== undefined && result !== false) return result;
    } catch (error) {
      if (error instanceof FatalCheckError) throw error;
      last = error;
    }
    const intervalMs = backoff
      ? Math.min(POLL_INTERVAL_MS_MAX, (performance.now() - startedMs) * POLL_INTERVAL_SHARE)
      : 0;
    await new Promise((resolve) => setTimeout(resolve, Math.max(POLL_INTERVAL_MS_MIN, intervalMs)));
    beforeRetry(last);
  }
}

/** Runs `task` and measures its duration. */
export async function timed<T>(task: () => Promise<T>): Promise<{ result: T; elapsedMs: number }> {
  const started = performance.now();
  const result = await task();
  return { result, elapsedMs: Math.round(performance.now() - started) };
}
