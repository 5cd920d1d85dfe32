import type { Process, TerminalSize } from "../../channels/mod.ts";

export type { OutputChunk, Process, TerminalSize } from "../../channels/mod.ts";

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
  /** In a dev container space, runs beside the nested engine instead of in the dev container. */
  readonly inRunner?: boolean;
}

/** Copies `input` to a process's stdin and closes it. Never rejects. */
export async function feedInput(
  process: Process,
  input: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<void> {
  try {
    for await (const chunk of input) await process.write(chunk);
    await process.closeInput();
  } catch {
    // The command stopped reading, or the client disconnected. The output shows how the command ended.
  }
}
