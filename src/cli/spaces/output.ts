import { printable } from "../../base/mod.ts";
import { CommandFailure, RemoteExit } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { linesOf } from "../io/lines.ts";
import type { Fields } from "../client/remote.ts";

/** The exit code that shells report for SIGPIPE. */
export const BROKEN_PIPE = 141;

/** Copies a stream to standard output. @throws {RemoteExit} once nothing reads it */
export async function printBytes(io: Io, bytes: ReadableStream<Uint8Array>): Promise<void> {
  for await (const chunk of bytes) {
    io.writeBytes("stdout", chunk);
    if (io.hasNoReader()) throw new RemoteExit(BROKEN_PIPE);
  }
}

/** Yields the objects of an NDJSON response. @throws {CommandFailure} starting with `errorPrefix`, for an error line */
export async function* jsonLines(response: Response, errorPrefix: string): AsyncGenerator<Fields> {
  for await (const line of linesOf(response.body!)) {
    const fields = JSON.parse(line);
    if (typeof fields.error === "string") throw new CommandFailure(printable(`${errorPrefix}: ${fields.error}`));
    yield fields;
  }
}

/** Escapes control characters other than tabs and colors (ECMA-48 §8.3.117), which a terminal would obey. */
export function safeForTerminal(text: string): string {
  // deno-lint-ignore no-control-regex
  return text.split(/(\t|\x1b\[[\d;]*m)/).map((part, at) => at % 2 === 1 ? part : printable(part)).join("");
}
