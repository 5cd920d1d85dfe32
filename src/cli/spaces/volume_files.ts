import { Command } from "commander";
import { resolve } from "node:path";
import { CommandFailure, readable, RemoteExit } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { type Remote, remoteOf } from "../client/remote.ts";
import { extractRequest } from "./copy.ts";
import { printBytes } from "./output.ts";
import { addressOf, confirmForSpace } from "./space.ts";
import { type JsonOption, jsonOption, printResult } from "../io/print_json.ts";
import { type YesOption, yesOption } from "../io/confirm.ts";

/** Bytes between two progress updates. */
const SHOWN_BYTES = 8 * 1024 * 1024;

/** `knot spaces export`: the volumes of a space in one file. */
export function exportCommand(io: Io): Command {
  return new Command("export")
    .description("export a space's volumes to a tar archive")
    .argument("<NAME>", "name or ID")
    .argument("<FILE>", "output file (overwritten), or - for standard output")
    .addOption(jsonOption())
    .action(async (name: string, file: string, { json }: JsonOption) => {
      const errorPrefix = `Cannot export space "${name}"`;
      await saveDownload(io, {
        path: `${addressOf(name)}/volumes`,
        file,
        errorPrefix,
        json,
        done: `Exported the volumes of space "${name}"`,
      });
    });
}

/** Saves a response to `file`, or to standard output for "-", and then prints `done` with the size. */
export async function saveDownload(
  io: Io,
  { path, file, errorPrefix, done, json }: Record<"path" | "file" | "errorPrefix" | "done", string> & JsonOption,
  remote: Remote = remoteOf(io),
): Promise<void> {
  const response = await remote.call({ path, errorPrefix, isStream: true });
  const { counted, total } = counting(io, response.body!);
  try {
    if (file === "-") await printBytes(io, counted);
    else await io.saveFile(resolve(io.cwd, file), counted);
  } catch (error) {
    if (error instanceof RemoteExit) throw error;
    throw new CommandFailure(`${errorPrefix} to "${file}": ${readable(error)}`);
  }
  const omitted = response.headers.get("Knot-Omitted-Services");
  if (omitted) io.stderr(`The archive lacks the volumes of these services: ${omitted}. Use a snapshot or a dump\n`);
  const result = { text: `${done}: ${megabytes(total())}`, json: { file, size_bytes: total() } };
  printResult(file === "-" ? { ...io, stdout: io.stderr } : io, { json }, result);
}

/** `knot spaces import`: fills the volumes of a space from such a file. */
export function importCommand(io: Io): Command {
  return new Command("import")
    .description("import volumes from a knot spaces export archive; the space must have been started once")
    .argument("<NAME>", "name or ID")
    .argument("<FILE>", "archive, or - for standard input; existing files are overwritten")
    .addOption(yesOption()).addOption(jsonOption())
    .action(async (name: string, file: string, options: JsonOption & YesOption) => {
      const errorPrefix = `Cannot import "${file}" into space "${name}"`;
      const question = `The archive overwrites files of the same name. Import it into space "${name}"?`;
      await confirmForSpace(io, options, { name, errorPrefix, question });
      let total = () => 0;
      const archive = () => {
        try {
          const bytes = counting(io, file === "-" ? io.inputBytes() : io.openFile(resolve(io.cwd, file)));
          total = bytes.total;
          return bytes.counted;
        } catch (error) {
          throw new CommandFailure(`${errorPrefix}: ${readable(error)}`, "usage");
        }
      };
      const remote = remoteOf(io);
      await remote.call({ ...extractRequest(`${addressOf(name)}/files?path=/`, archive), errorPrefix });
      if (total() === 0) throw new CommandFailure(`${errorPrefix}: the file is empty`);
      printResult(io, options, {
        text: `Imported the volumes of space "${name}"`,
        json: { file, size_bytes: total() },
      });
    });
}

/** Counts the bytes of a stream, and shows progress on a terminal. */
function counting(io: Io, bytes: ReadableStream<Uint8Array>) {
  let total = 0, shown = 0;
  const counter = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, controller) {
      total += chunk.length;
      if (io.stdoutIsTerminal && total - shown >= SHOWN_BYTES) {
        shown = total;
        io.stderr(`\r${megabytes(total)}`);
      }
      controller.enqueue(chunk);
    },
    flush: () => shown > 0 ? io.stderr("\r") : undefined,
  });
  return { counted: bytes.pipeThrough(counter), total: () => total };
}

function megabytes(bytes: number): string {
  return `${(bytes / 1_000_000).toFixed(1)} MB`;
}
