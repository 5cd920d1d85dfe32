/** Runs restic in a temporary workload, which reaches its repository through stdin and stdout. */

import { existsSync } from "node:fs";
import { posix } from "node:path";
import { chunksOf, StreamError } from "../../../channels/mod.ts";
import {
  architectureOf,
  createTool,
  ensureTool,
  hostFile,
  LOADER,
  readInterpreter,
  type Tool,
} from "../../connect/mod.ts";
import { type Command, type Driver, type Process, scriptOutput, type WorkerSpec } from "../../drivers/mod.ts";
import {
  type Omission,
  type RepositoryAccess,
  type RestoreMode,
  type SnapshotWorker,
  type SnapshotWorkers,
  type Upload,
  VOLUMES_ROOT,
} from "../backend.ts";
import type { ResticExecutables } from "./executable.ts";
import { Diagnosis, parseOutput, type ResticMessage } from "./output.ts";
import { literalPattern } from "./purge.ts";
import { shellScript } from "../../../base/mod.ts";
import workerScript from "./worker.sh" with { type: "text" };

/** restic's exit code for a snapshot that lacks unreadable files. */
const EXIT_INCOMPLETE = 3;
/** A worker without traffic or progress for this long is stopped, because it holds up the host's other spaces. */
const STALL_TIMEOUT_MS = 15 * 60_000;
/** What a distribution's restic may link to. Official builds are static. */
const LIBRARIES = ["libc.so.6", "libpthread.so.0", "libresolv.so.2"];

/** The extended attributes that mean the same on every host. */
const PORTABLE_ATTRIBUTES = ["user.*", "system.posix_acl_*", "security.capability"];

const SCRIPT = shellScript(workerScript, { VOLUMES_ROOT });

/** Starts restic with a subcommand and its arguments. */
type Launch = (args: readonly string[]) => Promise<Process>;

/** Implements {@link SnapshotWorkers} with restic. */
export class ResticWorkers implements SnapshotWorkers {
  readonly #executables: ResticExecutables;

  constructor(executables: ResticExecutables) {
    this.#executables = executables;
  }

  async prepare(): Promise<void> {
    await this.#executables.find();
  }

  async start(driver: Driver, spec: WorkerSpec): Promise<SnapshotWorker> {
    await using stack = new AsyncDisposableStack();
    const { instance } = stack.use(await driver.volumes.startWorker(spec));
    const exec = (command: Command) => driver.exec(instance, command);
    const tool = await resticTool(await this.#executables.find(await architectureOf({ exec })));
    const directory = await ensureTool({ driver, instance, exec, space: { name: spec.workload.spaceName } }, tool);
    const hasLoader = tool.entries.some(({ name }) => name === LOADER);
    const program = [
      ...hasLoader ? [`${directory}/${LOADER}`, "--library-path", directory] : [],
      `${directory}/restic`,
    ];
    const launch: Launch = (args) => exec({ command: ["sh", "-c", SCRIPT, args[0], ...program, ...args] });
    const resources = stack.move();
    return {
      backUp: (access, parentId) => backUp(launch, access, parentId),
      async restore(access, resticId, mode) {
        if (await restore(launch, access, { resticId, mode })) return;
        if (mode === "merge") throw new StreamError("not_found", "The snapshot does not contain the requested files");
        // restic only deletes beside files that it restores.
        if (mode === "mirror") await remove(exec, access.paths);
      },
      [Symbol.asyncDispose]: () => resources.disposeAsync(),
    };
  }
}

/** Packages an executable so that it runs in any image. */
async function resticTool(executable: string): Promise<Tool> {
  const files = new Map([["restic", executable]]);
  const interpreter = await readInterpreter(executable);
  if (interpreter !== undefined) {
    const loader = await Deno.realPath(interpreter.path);
    files.set(LOADER, loader);
    for (const name of LIBRARIES) {
      const path = posix.join(posix.dirname(loader), name);
      if (existsSync(path)) files.set(name, path);
    }
  }
  return createTool("restic", await Array.fromAsync(files, ([name, path]) => hostFile(name, path)));
}

async function backUp(launch: Launch, access: RepositoryAccess, parentId: string | undefined): Promise<Upload> {
  const { paths, excluded = [] } = access;
  // An excluded volume keeps its root, so that a restore still gives it its owner and mode.
  const excludes = excluded.map((path) => `--exclude=${literalPattern(path)}${paths.includes(path) ? "/*" : ""}`);
  const args = ["backup", "--host", "knot", ...parentId ? ["--parent", parentId] : ["--force"], ...excludes, ...paths];
  // A running space deletes files between their listing and their reading.
  const { exitCode, summary, errors, diagnosis } = await run(
    launch,
    args,
    access,
    ({ error }) => error.message.endsWith("no such file or directory"),
  );
  if (!summary?.snapshot_id || (exitCode !== 0 && exitCode !== EXIT_INCOMPLETE)) throw diagnosis.toError(exitCode);
  const { snapshot_id: uploadId, total_files_processed: files, total_bytes_processed: bytes } = summary;
  return { uploadId, files, bytes, isComplete: exitCode === 0 || errors === "harmless" };
}

/** Returns false if the snapshot has none of the paths. */
async function restore(
  launch: Launch,
  access: RepositoryAccess,
  { resticId, mode }: { resticId: string; mode: RestoreMode },
): Promise<boolean> {
  const args = [
    "restore",
    `${resticId}:${VOLUMES_ROOT}`, // From the parent, so that each volume's root gets its owner and mode.
    `--target=${mode === "rehearse" || mode === "measure" ? "rehearsal" : VOLUMES_ROOT}`,
    ...mode === "measure" ? ["--dry-run"] : [],
    ...access.isAttributePass
      ? ["--overwrite=if-changed", ...PORTABLE_ATTRIBUTES.map((name) => `--include-xattr=${name}`)]
      : [],
    "--sparse",
    ...mode === "mirror" ? ["--delete"] : [],
    ...access.paths.map((path) => `--include=${literalPattern(path.slice(VOLUMES_ROOT.length))}`),
    // restic rejects `--exclude` beside `--include`, but accepts negated patterns.
    ...(access.excluded ?? []).map((path) => `--include=!${literalPattern(path.slice(VOLUMES_ROOT.length))}`),
  ];
  const { exitCode, summary, errors, diagnosis } = await run(
    launch,
    args,
    access,
    ({ error: { message }, item }) => {
      // A worker that may not run as root cannot change a mount point.
      if (/^\/[^/]*$/.test(item) && !message.startsWith("xattr.") && message.endsWith("operation not permitted")) {
        return true;
      }
      // SELinux keeps a worker from removing the label that a new file gets on this host.
      if (/^xattr\.LRemove .* security\.\S+: /s.test(message)) return true;
      const omission = omissionOf(message, VOLUMES_ROOT + item);
      if (omission !== undefined) access.onOmission?.(omission);
      return omission !== undefined;
    },
  );
  if (!summary || (exitCode !== 0 && !(exitCode === 1 && errors === "harmless"))) throw diagnosis.toError(exitCode);
  if (mode === "measure") access.onProgress({ done_bytes: 0, total_bytes: summary.total_bytes });
  return exitCode !== 0 || summary.files_restored + summary.files_skipped > 0;
}

/** Recognizes restic's errors about what a worker may not create, as opposed to contents that it failed to write. */
function omissionOf(message: string, path: string): Omission | undefined {
  const [, attribute] = /^xattr\.LSet .* (\S+): [^:]+$/s.exec(message) ?? [];
  if (attribute !== undefined) return { kind: "attribute", subject: attribute };
  if (/^mknod .*: operation not permitted$/s.test(message)) return { kind: "device", subject: path };
  // A user namespace rejects the IDs that it lacks as invalid.
  if (/^lchown .*: (invalid argument|operation not permitted)$/s.test(message)) return { kind: "owner", subject: path };
}

async function remove(exec: (command: Command) => Promise<Process>, paths: readonly string[]): Promise<void> {
  const options = { operation: "delete the restored files", args: paths, timeoutMs: STALL_TIMEOUT_MS };
  await scriptOutput(exec, 'rm -rf "$@"', options);
}

interface Outcome {
  exitCode?: number;
  summary?: Extract<ResticMessage, { message_type: "summary" }>;
  /** The worst of the errors about single files. */
  errors?: "harmless" | "serious";
  readonly diagnosis: Diagnosis;
}

/** Runs restic to its end. Throws the reason if the repository's stream is reset first. */
async function run(
  launch: Launch,
  args: readonly string[],
  access: RepositoryAccess,
  isHarmless: (error: Extract<ResticMessage, { message_type: "error" }>) => boolean,
): Promise<Outcome> {
  const { stream, onProgress } = access;
  using cleanup = new DisposableStack();
  cleanup.defer(() => stream.reset());
  const process = cleanup.adopt(await launch(args), (process) => process.close());
  let failure: StreamError | undefined, isActive = false, seenBytes = 0;
  void stream.closed.then((reason) => {
    failure = reason;
    process.close();
  });
  const watchdog = setInterval(() => {
    if (!isActive) stream.reset(new Error("restic stopped making progress"));
    isActive = false;
  }, STALL_TIMEOUT_MS);
  cleanup.defer(() => clearInterval(watchdog));

  const outcome: Outcome = { diagnosis: new Diagnosis() };
  for await (const message of parseOutput(relay(process, access, () => isActive = true))) {
    if (message.message_type === "status") {
      const done_bytes = message.bytes_done + message.bytes_restored;
      isActive ||= done_bytes !== seenBytes;
      seenBytes = done_bytes;
      onProgress({ done_bytes, total_bytes: message.total_bytes });
    } else if (message.message_type === "summary") outcome.summary = message;
    else if (message.message_type === "error" && isHarmless(message)) outcome.errors ??= "harmless";
    else {
      if (message.message_type === "error") outcome.errors = "serious";
      outcome.diagnosis.add(message);
    }
  }
  if (failure !== undefined) throw failure;
  return { ...outcome, exitCode: await process.exitCode() };
}

/** Joins the stdin and stdout of a process to the repository's stream, and yields its stderr. */
async function* relay(
  process: Process,
  { stream, password }: RepositoryAccess,
  onTraffic: () => void,
): AsyncGenerator<Uint8Array> {
  const feed = async () => {
    await process.write(new TextEncoder().encode(`${password}\n`));
    for await (const chunk of chunksOf(stream)) await process.write(chunk);
    await process.closeInput();
  };
  feed().catch(() => {}); // The stream or the exit code reports the cause.
  for await (const chunk of process.output) {
    if (chunk.stream === "stderr") yield chunk.bytes;
    else await stream.write(chunk.bytes).then(onTraffic);
  }
}
