/** Operations on one file at a time. They run as the space's user and need only a shell, not the agent. */
import type { Buffer } from "node:buffer";
import { describeExit, NoAnswerError, runScript } from "../drivers/mod.ts";
import { ConnectError, type SpaceOperations } from "./connection.ts";
import { shellScript } from "../../base/mod.ts";
import deleteScript from "./scripts/delete_file.sh" with { type: "text" };

/** These operations hold the whole file in memory. Larger files need the archive routes or SFTP. */
const MAX_FILE_MIB = 32;
/** Ends an operation on a named pipe or a hanging mount. */
const TIMEOUT_MS = 5 * 60_000;

/** Expands `~/`, and keeps a relative path from being read as an option. */
const PROLOGUE = `set -e; umask 022
case $1 in /*) file=$1 ;; "~/"*) file=$HOME/\${1#??} ;; *) file=./$1 ;; esac`;
const CREATE_PARENT = `mkdir -p "\${file%/*}/"`;
const WRITE = {
  overwrite: `cat >"$file"`,
  append: `cat >>"$file"`,
  // Copying back keeps the file's owner and mode. If that fails, the temporary file holds the contents.
  prepend: `: >>"$file"; (umask 077; cat - "$file" >"$file.$$"); cat "$file.$$" >"$file"; rm "$file.$$"`,
};

type Shell = Pick<SpaceOperations, "exec">;

/** A path in a space. A relative one starts at `workdir`. */
export interface FileTarget {
  readonly path: string;
  readonly workdir?: string;
}

/** The contents and metadata for {@link writeFile}. */
export interface FileWrite extends FileTarget {
  readonly content: Uint8Array;
  readonly mode?: keyof typeof WRITE;
  readonly permissions?: number;
  readonly modifiedAtMs?: number;
}

/** Reads a file. Like all functions here, throws a `rejected` {@link ConnectError} if the operation fails. */
export function readFile(space: Shell, target: FileTarget): Promise<Buffer> {
  return run(space, target, { script: `cat "$file"` });
}

/** Writes a file, creating missing directories. */
export async function writeFile(space: Shell, write: FileWrite): Promise<void> {
  const { content: input, mode = "overwrite", permissions, modifiedAtMs } = write;
  const steps = [CREATE_PARENT, WRITE[mode]];
  if (permissions !== undefined) steps.push(`chmod ${permissions.toString(8)} "$file"`);
  if (modifiedAtMs !== undefined) steps.push(`touch -d @${Math.floor(modifiedAtMs / 1000)} "$file"`);
  await run(space, write, { script: steps.join("\n"), input });
}

/** Creates a symbolic link, replacing a file or link at its path. */
export async function writeSymlink(space: Shell, target: FileTarget, destination: string): Promise<void> {
  await run(space, target, { script: `${CREATE_PARENT}; rm -f "$file"; ln -s -- "$2" "$file"`, args: [destination] });
}

/** Deletes a path and returns the number of entries removed, which is 0 if it does not exist. */
export async function deleteFile(
  space: Shell,
  target: FileTarget,
  { recursive }: { recursive: boolean },
): Promise<number> {
  const script = shellScript(deleteScript), args = recursive ? ["recursive"] : [];
  const path = target.path.replace(/(?<=[^/])\/+$/, ""); // A trailing slash would follow a symbolic link.
  return Number(await run(space, { ...target, path }, { script, args })) || 0;
}

async function run(
  space: Shell,
  { path, workdir }: FileTarget,
  { script, args = [], input }: { script: string; args?: readonly string[]; input?: Uint8Array },
): Promise<Buffer> {
  const operation = `access "${path}"`;
  try {
    const { exitCode, stdout, stderr } = await runScript(
      (request) => space.exec({ ...request, workdir }),
      `${PROLOGUE}\n${script}`,
      {
        operation,
        args: [path, ...args],
        input: input && [input],
        timeoutMs: TIMEOUT_MS,
        stdoutBytesMax: MAX_FILE_MIB * 1024 * 1024,
      },
    );
    if (exitCode === 0) return stdout;
    throw new ConnectError("rejected", stderr || `Cannot ${operation}: the script ${describeExit(exitCode)}`);
  } catch (cause) {
    if (!(cause instanceof NoAnswerError)) throw cause;
    // The operation may have been applied in part, so clients must not repeat it automatically.
    if (cause.ending !== "too_much_output") {
      throw new ConnectError("rejected", cause.message, { cause, apiCode: "outcome_unknown" });
    }
    const message = `"${path}" is larger than ${MAX_FILE_MIB} MiB. Use scp or sftp`;
    throw new ConnectError("rejected", message, { cause, apiCode: "file_too_large" });
  }
}
