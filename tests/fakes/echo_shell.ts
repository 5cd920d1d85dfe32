import { DriverError } from "../../src/runtime/drivers/driver.ts";
import type { OutputChunk, Process } from "../../src/runtime/drivers/process.ts";

/** Unread chunks before backpressure applies. */
const BUFFERED_CHUNKS_MAX = 64;

/** The simulated effect of a command. */
export interface Script {
  readonly output: readonly OutputChunk[];
  /** Undefined if the command keeps running. */
  readonly exitCode: number | undefined;
}

/** Interprets `echo TEXT`, `echo TEXT >&2` and `exit N` between semicolons. Anything else runs until it is killed. */
export function scriptOf(command: readonly string[]): Script {
  const output: OutputChunk[] = [];
  if (command[3] === "knot-helper") return { output, exitCode: 0 };
  for (const step of (command.at(-1) ?? "").split(";").map((step) => step.trim())) {
    const [, text, toErrors] = /^echo (.*?)( *>&2)?$/.exec(step) ?? [];
    const exitCode = /^exit (\d+)$/.exec(step)?.[1];
    if (exitCode !== undefined) return { output, exitCode: Number(exitCode) };
    if (text === undefined) return { output, exitCode: undefined };
    output.push({ stream: toErrors ? "stderr" : "stdout", bytes: new TextEncoder().encode(`${text}\n`) });
  }
  return { output, exitCode: 0 };
}

/** An `interpret` function for a simulated engine, with which setup steps run until they are closed. */
export function hangingSetup(
  { environment = [] }: { readonly environment?: readonly string[] },
): EchoShell | undefined {
  if (!environment.some((entry) => entry.startsWith("KNOT_SETUP_STEP="))) return undefined;
  return Object.assign(new EchoShell(["sh", "-c", "", "knot", "wait"]), { closeInput: () => Promise.resolve() });
}

/** A process that echoes its input, and exits on the line `exit N`. */
export class EchoShell implements Process {
  readonly output: AsyncIterable<OutputChunk>;
  readonly #writer: WritableStreamDefaultWriter<OutputChunk>;
  #line = "";
  #exitCode: number | undefined;

  constructor(command: readonly string[], { isTerminal = false } = {}) {
    const pipe = new TransformStream<OutputChunk, OutputChunk>({}, undefined, { highWaterMark: BUFFERED_CHUNKS_MAX });
    this.output = pipe.readable;
    this.#writer = pipe.writable.getWriter();
    this.#writer.closed.catch(() => {}); // The reader has cancelled.
    const { output, exitCode } = scriptOf(command);
    // Imitates the banner of `src/runtime/connect/launch.ts`.
    const banner = {
      stream: isTerminal ? "stdout" : "stderr",
      bytes: new TextEncoder().encode("\x1b]knot;42;sh\x07"),
    } as const;
    for (const chunk of command[3] === "knot" ? [banner, ...output] : output) this.#writer.write(chunk).catch(() => {});
    if (exitCode !== undefined) this.end(exitCode);
  }

  async write(bytes: Uint8Array): Promise<void> {
    if (this.#exitCode !== undefined) throw new DriverError("rejected", "The command no longer accepts input");
    const lines = (this.#line + new TextDecoder().decode(bytes)).split(/[\r\n]/);
    this.#line = lines.pop() ?? "";
    await this.#writer.write({ stream: "stdout", bytes: bytes.slice() }).catch(() => {});
    const exit = lines.map((line) => /^exit (\d+)$/.exec(line)?.[1]).find((code) => code !== undefined);
    if (exit !== undefined) this.end(Number(exit));
  }

  closeInput(): Promise<void> {
    this.end(0);
    return Promise.resolve();
  }

  resize(): Promise<void> {
    return Promise.resolve();
  }

  exitCode(): Promise<number | undefined> {
    return Promise.resolve(this.#exitCode);
  }

  close(): void {
    this.end(129); // SIGHUP.
  }

  /** Exits with a code. Later calls have no effect. */
  end(exitCode: number): void {
    if (this.#exitCode !== undefined) return;
    this.#exitCode = exitCode;
    this.#writer.close().catch(() => {});
  }
}
