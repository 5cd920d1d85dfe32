import type { Clock } from "./clock.ts";

/** Waits `delayMs`, or until `signal` aborts; resolves in either case. */
export function pause(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const finish = () => {
      cancel();
      signal?.removeEventListener("abort", finish);
      resolve();
    };
    const cancel = clock.after(delayMs, finish);
    signal?.addEventListener("abort", finish);
  });
}

/** Returns the result of `work`, or undefined on timeout. Does not cancel the work. */
export async function withTimeout<T>(clock: Clock, msMax: number, work: Promise<T>): Promise<T | undefined> {
  const { promise: late, resolve: giveUp } = Promise.withResolvers<undefined>();
  const cancel = clock.after(msMax, () => giveUp(undefined));
  try {
    return await Promise.race([work, late]);
  } finally {
    cancel();
  }
}
