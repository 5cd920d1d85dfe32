/** Size of a terminal, in characters. */
export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

/** A command to execute inside a space. */
export interface Command {
  readonly command: readonly string[];
  /** Allocates a PTY of this size. Without one, stdout and stderr stay separate. */
  readonly terminal?: TerminalSize;
  /** `KEY=value` entries, added to the image's environment. */
  readonly environment?: readonly string[];
  /** Defaults to the workload's user. Only container engines support it. */
  readonly user?: string;
  readonly workdir?: string;
}

/** A chunk of a command's output. With a PTY, all output is `stdout`. */
export interface OutputChunk {
  readonly stream: "stdout" | "stderr";
  readonly bytes: Uint8Array;
}

/** A running command. */
export interface Process {
  /** Ends when the command exits or the connection drops. Applies backpressure. */
  readonly output: AsyncIterable<OutputChunk>;
  /** Writes to stdin, in call order. Resolves once the bytes are accepted. */
  write(bytes: Uint8Array): Promise<void>;
  /** Signals the end of stdin. */
  closeInput(): Promise<void>;
  resize(size: TerminalSize): Promise<void>;
  /** Returns the exit code once `output` has ended; undefined if the command still runs or the code is lost. */
  exitCode(): Promise<number | undefined>;
  /** Closes the connection to the command. Idempotent. */
  close(): void;
}

/** Helper scripts print a few lines, but the space controls what they really print. */
const COLLECTED_CHARACTERS_MAX = 64 * 1024;

/** Waits for a short helper command and returns its stdout. Closes the process when `timeoutMs` has elapsed. */
export async function collectStdout(process: Process, timeoutMs = 30_000): Promise<string> {
  const timer = setTimeout(() => process.close(), timeoutMs);
  const decoder = new TextDecoder();
  let stdout = "";
  try {
    for await (const { stream, bytes } of process.output) {
      if (stream === "stdout") stdout += decoder.decode(bytes, { stream: true });
      if (stdout.length > COLLECTED_CHARACTERS_MAX) break;
    }
    return stdout;
  } finally {
    clearTimeout(timer);
    process.close();
  }
}
