import type { Clock, ErrorCode } from "../../base/mod.ts";
import { awaitExit, feedInput, NoAnswerError } from "../drivers/mod.ts";
import type { ExecRequest, SpaceOperations } from "./connection.ts";

/** The result is held in memory. Larger output needs the streaming `exec`. */
const OUTPUT_BYTES_MAX = 1024 * 1024;

/** The error code for each way in which a command can end without an exit code. */
const ENDING_CODES: Readonly<Record<NoAnswerError["ending"], ErrorCode>> = {
  timed_out: "command_timeout",
  too_much_output: "output_too_large",
  cancelled: "outcome_unknown",
  disconnected: "outcome_unknown",
  killed: "outcome_unknown",
};

/** Outcome of {@link runCommand}. */
export interface CommandResult {
  readonly success: boolean;
  /** Interleaved stdout and stderr. */
  readonly output: string;
  /** Empty on success. */
  readonly error: string;
  /** Absent on success. */
  readonly code?: ErrorCode;
  /** Present if the code is `command_failed`. */
  readonly exit_code?: number;
}

/** Runs a command without input and collects its output. Hangs up on a timeout, on `signal` or on excess output. */
export async function runCommand(
  connection: Pick<SpaceOperations, "exec">,
  request: ExecRequest,
  limits: { clock: Clock; timeoutMs: number; signal?: AbortSignal },
): Promise<CommandResult> {
  const process = await connection.exec(request);
  void feedInput(process, []);
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() };
  let output = "", totalBytes = 0;
  try {
    const exitCode = await awaitExit(process, limits, async (chunks) => {
      for await (const { stream, bytes } of chunks) {
        if ((totalBytes += bytes.length) > OUTPUT_BYTES_MAX) {
          throw new NoAnswerError("too_much_output", "was stopped because it wrote more than 1 MiB");
        }
        output += decoders[stream].decode(bytes, { stream: true });
      }
    });
    if (exitCode === 0) return { success: true, output, error: "" };
    const error = `The command exited with code ${exitCode}`;
    return { success: false, output, error, code: "command_failed", exit_code: exitCode };
  } catch (error) {
    if (!(error instanceof NoAnswerError)) throw error;
    return { success: false, output, error: `The command ${error.phrase}`, code: ENDING_CODES[error.ending] };
  }
}

/** Builds a command that runs the program named `text` if there is one, and otherwise runs `text` in the user's shell. */
export function programOrShellLine(text: string): string[] {
  return ["sh", "-c", 'case $(command -v -- "$1") in */*) exec "$1"; esac; exec "$SHELL" -c "$1"', "knot", text];
}
