/** An expected command error, printed without a stack trace. `usage` exits with 2 and `failed` with 1. */
export class CommandFailure extends Error {
  override readonly name = "CommandFailure";
  readonly kind: "failed" | "usage";

  /** Each line is printed with the prefix `knot: `. */
  constructor(lines: string | readonly string[], kind: "failed" | "usage" = "failed", options?: ErrorOptions) {
    super([lines].flat().join("\n"), options);
    this.kind = kind;
  }
}

/** Exits silently with a remote program's exit code. */
export class RemoteExit extends Error {
  override readonly name = "ProgramEnded";

  constructor(readonly exitCode: number) {
    super(`The command exited with code ${exitCode}`);
  }
}

/** Exit codes of every command. */
export const EXIT = { done: 0, failed: 1, usage: 2 } as const;

/** Returns the first line of a thrown value's message. */
export function readable(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return message.split("\n")[0] || "unknown error";
}
