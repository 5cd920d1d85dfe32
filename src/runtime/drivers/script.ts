/**
 * Runs short shell scripts in a space. A script answers only by exiting. If it is killed, times out or loses its
 * connection, these functions throw, so that no caller can mistake missing output for "no".
 */
import { Buffer } from "node:buffer";
import { type Clock, systemClock } from "../../base/mod.ts";
import { DriverError } from "./driver.ts";
import { KILLED_EXIT_CODE } from "./oom.ts";
import { feedInput, type Process } from "./process.ts";

const DEFAULT_TIMEOUT_MS = 60_000;
/** Scripts print a few lines, but the space controls what they really print. */
const DEFAULT_STDOUT_BYTES_MAX = 64 * 1024;
/** Enough for an error message. */
const STDERR_LENGTH_MAX = 1_000;
/** Shells and runtimes report a process that a signal ended as this number plus the signal's. */
const SIGNAL_EXIT_BASE = 128;

/** Starts a command in one container. */
export type StartCommand = (request: { readonly command: readonly string[] }) => Promise<Process>;

/** A process that gave no answer, because it did not exit normally. It may still be running in the space. */
export class NoAnswerError extends DriverError {
  readonly ending: "timed_out" | "cancelled" | "disconnected" | "killed" | "too_much_output";
  /** Completes a sentence about the process, such as "timed out after 30 s". */
  readonly phrase: string;

  constructor(ending: NoAnswerError["ending"], phrase: string, operation = "run a command") {
    super("transient", `Cannot ${operation}: the process ${phrase}`);
    this.ending = ending;
    this.phrase = phrase;
  }
}

/** Limits on waiting for a process. */
export interface ExitOptions {
  /** Completes "Cannot …" in errors, such as "check for the clone". */
  readonly operation?: string;
  readonly timeoutMs?: number;
  readonly clock?: Clock;
  readonly signal?: AbortSignal;
}

/** Options of {@link runScript}. */
export interface ScriptOptions extends ExitOptions {
  readonly operation: string;
  /** `$1`, `$2` and so on. User input belongs here or in `input`, never in the script's text. */
  readonly args?: readonly string[];
  readonly input?: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  readonly stdoutBytesMax?: number;
}

/** The result of a script that exited. */
export interface ScriptResult {
  readonly exitCode: number;
  readonly stdout: Buffer;
  /** The beginning of the error output, trimmed. */
  readonly stderr: string;
}

/**
 * Runs a script with `sh`, and returns its result whatever its exit code.
 *
 * @throws {NoAnswerError} unless the script exited
 * @throws {DriverError} if it cannot be started
 */
export async function runScript(start: StartCommand, script: string, options: ScriptOptions): Promise<ScriptResult> {
  const { operation, args = [], input = [], stdoutBytesMax = DEFAULT_STDOUT_BYTES_MAX } = options;
  const process = await start({ command: ["sh", "-c", script, "knot-helper", ...args] });
  void feedInput(process, input);
  const stdout: Buffer[] = [];
  let stdoutBytes = 0, stderr = "";
  const exitCode = await awaitExit(process, options, async (output) => {
    for await (const { stream, bytes } of output) {
      if (stream === "stderr") stderr = (stderr + Buffer.from(bytes)).slice(0, STDERR_LENGTH_MAX);
      else if ((stdoutBytes += bytes.length) <= stdoutBytesMax) stdout.push(Buffer.from(bytes));
      else throw new NoAnswerError("too_much_output", `wrote more than ${stdoutBytesMax} bytes`, operation);
    }
  });
  if (wasKilled(exitCode)) throw new NoAnswerError("killed", describeExit(exitCode), operation);
  return { exitCode, stdout: Buffer.concat(stdout), stderr: stderr.trim() };
}

/** Like {@link runScript}, but also throws unless the exit code is 0. Returns the trimmed stdout. */
export async function scriptOutput(start: StartCommand, script: string, options: ScriptOptions): Promise<string> {
  const { exitCode, stdout, stderr } = await runScript(start, script, options);
  if (exitCode === 0) return stdout.toString().trim();
  throw new DriverError("rejected", `Cannot ${options.operation}: ${stderr || `the script ${describeExit(exitCode)}`}`);
}

/**
 * Evaluates a shell condition, such as `[ -e "$1" ]`. The script prints the answer, because an exit code of 1 can also
 * come from a runtime that failed to start it.
 */
export async function scriptTest(start: StartCommand, condition: string, options: ScriptOptions): Promise<boolean> {
  const answer = await scriptOutput(start, `if ${condition}; then echo yes; else echo no; fi`, options);
  if (answer === "yes" || answer === "no") return answer === "yes";
  throw new DriverError("transient", `Cannot ${options.operation}: the script printed no answer`);
}

/**
 * Passes the output of a process to `read`, and returns the exit code. Always closes the process.
 *
 * @throws {NoAnswerError} on a timeout, on `signal`, or if the connection ends without an exit code
 */
export async function awaitExit(
  process: Process,
  { operation, timeoutMs = DEFAULT_TIMEOUT_MS, clock = systemClock, signal }: ExitOptions,
  read: (output: Process["output"]) => Promise<void>,
): Promise<number> {
  let interruption: NoAnswerError | undefined;
  const interrupt = (ending: NoAnswerError["ending"], phrase: string) => {
    interruption ??= new NoAnswerError(ending, phrase, operation);
    process.close();
  };
  const cancelTimer = clock.after(timeoutMs, () => interrupt("timed_out", `timed out after ${timeoutMs / 1_000} s`));
  const onAbort = () => interrupt("cancelled", "was cancelled");
  signal?.addEventListener("abort", onAbort);
  if (signal?.aborted) onAbort();
  try {
    await read(process.output);
    const exitCode = interruption === undefined ? await process.exitCode() : undefined;
    if (exitCode !== undefined) return exitCode;
    throw new NoAnswerError("disconnected", "lost its connection to the server", operation);
  } catch (error) {
    throw interruption ?? error;
  } finally {
    cancelTimer();
    signal?.removeEventListener("abort", onAbort);
    process.close();
  }
}

/** Checks whether an exit code stands for a signal. Codes above those of Linux's 64 signals are ordinary. */
export function wasKilled(exitCode: number): boolean {
  return exitCode > SIGNAL_EXIT_BASE && exitCode <= SIGNAL_EXIT_BASE + 64;
}

/** Completes a sentence about a process that ended with a code other than 0. */
export function describeExit(exitCode: number): string {
  const hint = exitCode === KILLED_EXIT_CODE ? ", possibly for lack of memory" : "";
  return wasKilled(exitCode) ? `was killed (exit code ${exitCode})${hint}` : `failed with exit code ${exitCode}`;
}
