import { join } from "node:path";
import { dump } from "js-yaml";
import { CommandFailure, readable } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { configDirectory } from "../client/connection.ts";
import type { Fields } from "../client/remote.ts";

/** The content and callbacks of one edit in a text editor. */
export interface TextEdit {
  /** The kind's singular name, such as `template`. */
  readonly one: string;
  readonly name: string;
  /** The command that resubmits a saved file: `knot templates edit debian`. */
  readonly command: string;
  readonly fields: Fields;
  /** Parses the changes. Throwing a `CommandFailure` reopens the editor with the error. */
  readonly changesIn: (text: string) => Fields;
  readonly send: (changes: Fields) => Promise<void>;
}

/** Bounds retries, because a scripted editor may repeat its mistake forever. */
const OPENED_MAX = 20;

/** Prefix of inserted error comments, which are stripped before parsing. */
const PROBLEM = "# ! ";

/**
 * Opens fields in the user's editor, then sends and returns the changes.
 *
 * @throws {CommandFailure} if nothing was sent; the message names the file with the user's edits
 */
export async function editText(io: Io, edit: TextEdit): Promise<Fields> {
  const { one, name, command, fields, changesIn, send } = edit;
  const editor = io.env.VISUAL || io.env.EDITOR || "vi";
  const file = join(configDirectory(io), "unsent", `${one}-${name.replaceAll(/[^\w.-]/g, "_")}-${io.nowMs()}.yaml`);
  const header =
    `# Editing ${one} "${name}". Save and close to apply your changes. Fields you remove keep their values.\n`;
  let opened = header + yamlOf(fields);
  let problem = "";
  for (let times = 1;; times++) {
    const text = await edited(io, { editor, file, opened: problem + opened });
    if (text === opened && problem === "") break;
    if (text === opened || times > OPENED_MAX) {
      throw new CommandFailure([
        `Edit canceled: ${problem.slice(PROBLEM.length, -1)}`,
        `Your changes are saved in "${file}"`,
      ]);
    }
    let changes: Fields;
    try {
      changes = changesIn(text);
    } catch (error) {
      problem = `${PROBLEM}${readable(error)}\n`;
      opened = text;
      continue;
    }
    if (Object.keys(changes).length === 0) break;
    try {
      await send(changes);
    } catch (error) { // Save only the changes, because other fields may be stale by the retry.
      io.writePrivateFile(file, yamlOf(changes));
      const lines = error instanceof CommandFailure ? error.message.split("\n") : [readable(error)];
      const retryHint = `Your changes are saved in "${file}". To retry: ${command} --file "${file}"`;
      throw new CommandFailure([...lines, retryHint], "failed", { cause: error });
    }
    io.removeFile(file);
    return changes;
  }
  io.removeFile(file);
  return {};
}

/** Runs the editor and returns the result without error comments. */
async function edited(io: Io, { editor, file, opened }: { editor: string; file: string; opened: string }) {
  io.writePrivateFile(file, opened);
  const code = await io.editFile(editor, file).catch((error) => {
    io.removeFile(file);
    throw new CommandFailure(`Cannot start the editor "${editor}": ${readable(error)}. Set EDITOR`, "failed", {
      cause: error,
    });
  });
  const text = io.readFile(file);
  if (code !== 0) {
    const isUntouched = text === opened;
    if (isUntouched) io.removeFile(file);
    const retryHint = isUntouched ? "Set EDITOR to a different editor" : `Your changes are saved in "${file}"`;
    throw new CommandFailure(`Edit canceled: editor "${editor}" exited with code ${code}. ${retryHint}`);
  }
  return text.startsWith(PROBLEM) ? text.slice(text.indexOf("\n") + 1) : text;
}

/** Serializes to YAML without folding long lines. */
export function yamlOf(fields: Fields): string {
  return dump(fields, { lineWidth: -1, noRefs: true });
}
