import { type CancelTimer, type Clock, withTimeout } from "../../../base/mod.ts";

/** A stall is noticed within three of these intervals, which leaves time before Docker's two seconds are up. */
const CHECK_INTERVAL_MS = 300;
/** Reads that make room for everything in the pipes between a command and Docker. */
const READS_PER_CHECK = 8;
const MAX_QUEUED_READS = 32;

/** Options of {@link readAheadOnExit}. */
export interface ReadAheadOptions {
  readonly clock: Clock;
  /** Queries the engine whether the command is still running. Must not reject. */
  readonly isRunning: () => Promise<boolean>;
}

/**
 * Passes a command's output on with backpressure, but reads a bounded amount ahead once the command has exited. Docker
 * silently discards output that it cannot deliver within two seconds of the exit. `source` must not throw.
 */
export async function* readAheadOnExit<T>(
  source: AsyncGenerator<T>,
  { clock, isRunning }: ReadAheadOptions,
): AsyncGenerator<T> {
  const queue: Promise<IteratorResult<T>>[] = [];
  let pendingReads = 0, lastReadMs = 0, isDone = false;
  let cancelCheck: CancelTimer | undefined;
  const scheduleCheck = () => {
    if (isDone || pendingReads > 0 || queue.length >= MAX_QUEUED_READS) return;
    cancelCheck ??= clock.after(CHECK_INTERVAL_MS, () => void check());
  };
  const read = async () => {
    pendingReads++;
    const result = await source.next();
    pendingReads--;
    lastReadMs = clock.monotonicMs();
    isDone ||= result.done === true;
    scheduleCheck();
    return result;
  };
  const check = async () => {
    const isStalled = pendingReads === 0 && clock.monotonicMs() - lastReadMs >= CHECK_INTERVAL_MS;
    // No response counts as an exit, in case the engine is itself waiting for the output.
    if (isStalled && !await withTimeout(clock, CHECK_INTERVAL_MS, isRunning())) {
      queue.push(...Array.from({ length: READS_PER_CHECK }, read));
    }
    cancelCheck = undefined;
    scheduleCheck();
  };
  try {
    while (true) {
      const { done, value } = await (queue.shift() ?? read());
      if (done) return;
      scheduleCheck();
      yield value;
    }
  } finally {
    isDone = true;
    cancelCheck?.();
    void source.return(undefined);
  }
}
