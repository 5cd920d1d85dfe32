/** The one way in which commands wait for work on a server. */

import { printable } from "../../base/mod.ts";
import type { Io } from "../io/io.ts";

const POLL_INTERVAL_MS = 500;
/** How long polling continues while the connected server is unreachable. */
const RECONNECT_TIMEOUT_MS = 60_000;
const CLEAR_LINE = "\r\x1b[K";

/** Options of {@link poll}. */
export interface PollOptions {
  readonly intervalMs?: number;
  /** The time after which polling ends. By default it never does. */
  readonly timeoutMs?: number;
  /** Selects the errors that are retried for a minute. By default these are network errors. */
  readonly isTransient?: (error: Error) => boolean;
  /** What to print on Ctrl-C, which ends only the command: that the work continues, and how to cancel it. */
  readonly interruptNote?: string;
}

/** Returns the `interruptNote` for an operation on a space, such as "move". */
export function continuesNote(operation: string, space: string): string {
  return `The ${operation} continues. Follow it with knot spaces wait ${space}, or cancel it with knot spaces cancel ${space}`;
}

/** Prints `note` if the user presses Ctrl-C before the result is disposed. */
export function noteOnInterrupt(io: Io, note: string): Disposable {
  return { [Symbol.dispose]: io.onInterrupt(() => io.stderr(`\n${printable(note)}\n`)) };
}

/** Yields the result of `read` immediately, and then twice a second. Survives a restart of the connected server. */
export async function* poll<T>(io: Io, read: () => Promise<T>, options: PollOptions = {}): AsyncGenerator<T> {
  const { intervalMs = POLL_INTERVAL_MS, timeoutMs = Infinity, isTransient = (error) => error.cause !== undefined } =
    options;
  using _note = options.interruptNote ? noteOnInterrupt(io, options.interruptNote) : undefined;
  const endMs = io.nowMs() + timeoutMs;
  for (let respondedMs = io.nowMs();; await io.pause(intervalMs)) {
    const result = await read().then((value) => ({ value }), (error: Error) => {
      if (!isTransient(error) || io.nowMs() - respondedMs >= RECONNECT_TIMEOUT_MS) throw error;
    });
    if (result) {
      respondedMs = io.nowMs();
      yield result.value;
    }
    if (io.nowMs() >= endMs) return;
  }
}

/** What {@link follow} shows about work in progress. Without a terminal, only a new `step` prints a line. */
export interface Progress {
  readonly message: string;
  readonly step?: string;
}

/** Options of {@link follow}. */
export interface FollowOptions<T> extends PollOptions {
  readonly read: () => Promise<T>;
  readonly isEnded: (value: T) => boolean;
  /** Omit it to wait silently. It may print lines of its own. */
  readonly describe?: (value: T) => Progress | undefined;
}

/**
 * Polls until some work ends, and shows its progress: on one line in a terminal, otherwise with a line per step. Returns
 * the last value, which after a timeout is one that has not ended.
 */
export async function follow<T>(io: Io, { read, isEnded, describe, ...options }: FollowOptions<T>): Promise<T> {
  let last: T | undefined, shown: Progress | undefined;
  const clearLine = (): void => {
    if (!io.stdoutIsTerminal || shown === undefined) return;
    io.stderr(CLEAR_LINE);
    shown = undefined;
  };
  try {
    for await (last of poll(io, read, options)) {
      clearLine();
      if (isEnded(last)) break;
      const progress = describe?.(last);
      if (progress === undefined || progress.message === shown?.message) continue;
      if (progress.step && progress.step === shown?.step) continue;
      const line = printable(progress.message);
      io.stderr(io.stdoutIsTerminal ? line.slice(0, (io.columns ?? 80) - 1) : `${line}\n`);
      shown = progress;
    }
  } finally {
    clearLine();
  }
  return last ?? await read();
}

/** The status of a move, snapshot or restore, as their own routes report it. */
export interface TaskReport {
  readonly phase: string;
  readonly message: string;
  readonly progress: { readonly step: string } | null;
}

/** Checks whether a phase of any kind of operation is a final one. */
export function hasEnded({ phase }: { readonly phase: string }): boolean {
  return ["done", "failed", "cancelled"].includes(phase);
}

/** Follows a move, snapshot or restore. */
export function followProgress<Report extends TaskReport>(
  io: Io,
  read: () => Promise<Report>,
  interruptNote: string,
): Promise<Report> {
  return follow(io, {
    read,
    interruptNote,
    isEnded: hasEnded,
    describe: ({ message, progress }) => ({ message, step: progress?.step }),
  });
}
