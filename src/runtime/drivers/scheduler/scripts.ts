import { posix } from "node:path";
import { DriverError, type DriverFiles, type InstanceRef, type Usage } from "../driver.ts";
import type { Command, Process } from "../process.ts";
import { runScript, scriptTest } from "../script.ts";
import { shellScript } from "../../../base/mod.ts";
import usageScript from "./scripts/usage.sh" with { type: "text" };

const ERROR_LENGTH_MAX = 400;
const TAR_RECORD_BYTES = 10_240;
const STDERR_LENGTH_MAX = 64 * 1024;
/** GNU tar errors that lose no data: a running program changes files, or root owns the mount point. */
const HARMLESS_TAR_ERROR =
  /: (file changed as we read it|File removed before we read it|socket ignored|Cannot (utime|change mode to \S+): Operation not permitted|Exiting with failure status due to previous errors)$/;

const USAGE_SCRIPT = shellScript(usageScript);

/** Starts a command in an instance. */
export type Exec = (instance: InstanceRef, command: Command) => Promise<Process>;

/** Copies files with the image's `tar`, as the space's user. Schedulers have no file API. */
export function filesOverExec(exec: Exec): DriverFiles {
  return {
    async read(instance, path) {
      const script = `ls -d "$1" >/dev/null && LC_ALL=C tar -cf - -C "$2" -- "$3"`;
      const command = ["sh", "-c", script, "sh", path, posix.dirname(path), posix.basename(path) || "."];
      return await download(await exec(instance, { command }), `read "${path}"`);
    },
    async write(instance, directory, archive) {
      await upload(await exec(instance, extractCommand(directory)), orEmptyArchive(archive), `write to "${directory}"`);
    },
    isDirectory: (instance, path) =>
      scriptTest((command) => exec(instance, command), '[ -d "$1" ]', { operation: `inspect "${path}"`, args: [path] }),
  };
}

/** Replaces an empty stream, which Docker accepts and `tar` does not, with an archive without entries. */
function orEmptyArchive(archive: ReadableStream<Uint8Array>): ReadableStream<Uint8Array> {
  let isEmpty = true;
  return archive.pipeThrough(
    new TransformStream({
      transform(chunk, controller) {
        isEmpty &&= chunk.length === 0;
        controller.enqueue(chunk);
      },
      flush(controller) {
        if (isEmpty) controller.enqueue(new Uint8Array(TAR_RECORD_BYTES));
      },
    }),
  );
}

/** Returns a command that extracts its input and consumes any trailing padding. */
export function extractCommand(directory: string): Command {
  return {
    command: [
      "sh",
      "-c",
      `LC_ALL=C tar -xpf - --numeric-owner -C "$1" && cat >/dev/null`,
      "sh",
      directory,
    ],
  };
}

/**
 * Streams a command's stdout. The stream fails unless the command succeeds; an immediate failure rejects the call.
 *
 * @param cleanUp runs before the stream ends, fails or is cancelled
 */
export async function download(
  process: Process,
  operation: string,
  cleanUp?: () => Promise<void>,
): Promise<ReadableStream<Uint8Array>> {
  async function* read(): AsyncGenerator<Uint8Array, undefined> {
    try {
      yield* checkedStdout(process, operation);
    } finally {
      await cleanUp?.();
    }
  }
  const chunks = read();
  const first = await chunks.next();
  return new ReadableStream({
    start: (controller) => first.value && controller.enqueue(first.value),
    async pull(controller) {
      const { value } = await chunks.next();
      if (value === undefined) controller.close();
      else controller.enqueue(value);
    },
    async cancel() {
      process.close();
      await chunks.return(undefined);
    },
  });
}

/** Feeds `input` to a command. @throws unless all of it was read and the command succeeded */
export async function upload(process: Process, input: ReadableStream<Uint8Array>, operation: string): Promise<void> {
  const finished = new AbortController();
  // A write fails only when the command or the connection has ended, and then the output has the better error.
  const stdin = new WritableStream<Uint8Array>({
    write: (chunk) => process.write(chunk).catch(() => {}),
    close: () => process.closeInput().catch(() => {}),
  });
  const exit = async () => {
    for await (const _ of checkedStdout(process, operation));
  };
  try {
    await Promise.all([input.pipeTo(stdin, { signal: finished.signal }), exit()]);
  } finally {
    finished.abort();
    process.close();
  }
}

async function* checkedStdout(process: Process, operation: string): AsyncGenerator<Uint8Array> {
  let stderr = "";
  for await (const { stream, bytes } of process.output) {
    if (stream === "stdout") yield bytes;
    else stderr = (stderr + new TextDecoder().decode(bytes)).slice(0, STDERR_LENGTH_MAX);
  }
  const code = await process.exitCode();
  if (code === undefined) {
    throw new DriverError("transient", `Cannot ${operation}: the connection to the space was lost`);
  }
  const errors = stderr.trim().split("\n").filter((line) => !HARMLESS_TAR_ERROR.test(line));
  if (code === 0 || (code <= 2 && errors.length === 0 && stderr.length < STDERR_LENGTH_MAX)) return;
  const cause = errors.join("; ").slice(0, ERROR_LENGTH_MAX) || `exit code ${code}`;
  throw new DriverError("rejected", `Cannot ${operation}: ${cause}`);
}

/** Measures usage from the container's cgroup files, which needs no metrics server and no permission on nodes. */
export async function usageOverExec(exec: Exec, instance: InstanceRef): Promise<Usage> {
  const { stdout } = await runScript((command) => exec(instance, command), USAGE_SCRIPT, {
    operation: "measure usage",
  });
  return parseUsage(stdout.toString());
}

/** Parses the output of the usage script. @throws {DriverError} if the space cannot read its cgroup */
export function parseUsage(output: string): Usage {
  const rows = Map.groupBy(output.split("\n").map((line) => line.split(" ")), ([name]) => name);
  const value = (name: string, index = 0) => Number(rows.get(name)?.[index]?.[1]) || 0;
  const growth = (name: string) => value(name, 1) - value(name);
  if (!rows.has("used")) {
    throw new DriverError("rejected", "Cannot measure usage: the space cannot read /sys/fs/cgroup");
  }
  const cpuSeconds = growth("usage_nsec") / 1e9 + growth("usage_usec") / 1e6;
  return {
    cpuPercent: growth("uptime") > 0 ? 100 * cpuSeconds / growth("uptime") : 0,
    memoryBytes: Math.max(0, value("used") - value("inactive_file")),
    memoryLimitBytes: Number.isSafeInteger(value("limit")) ? value("limit") : 0, // "Unlimited" is about 2^63 in v1.
  };
}
