import { formatBytes, type Logger } from "../../base/mod.ts";
import {
  architectureOf,
  directoryTool,
  type EditorStatus,
  ensureTool,
  type LocalSpace,
  type Tool,
} from "../connect/mod.ts";
import { runScript, scriptTest } from "../drivers/mod.ts";
import { launchScript, NOT_INSTALLED, START_TIMEOUT_S } from "./launch_script.ts";
import { PINNED_RELEASES, type Release } from "./release.ts";

/** Enough for an error message. The space controls the output. */
const OUTPUT_LENGTH_MAX = 1_000;

const REMEDY = "Install code-server in the image, or ask an administrator to set server.code_server_dir.";
const STARTING = "Starting code-server…";

/** Options of {@link Editors}. */
export interface EditorsOptions {
  /** `server.code_server_dir`, or "". */
  readonly dir: string;
  /** `server.code_server_mirror`, or "". */
  readonly mirror: string;
  /** Where the download is kept. */
  readonly cacheDir: string;
  readonly log: Logger;
}

/** A copy of code-server on this server, which may still be loading. */
interface Installation {
  readonly tool: Promise<Tool>;
  readonly progress: () => string;
}

/** Starts code-server in spaces: the image's own, else the configured directory, else the pinned download. */
export class Editors implements Disposable {
  readonly #options: EditorsOptions;
  readonly #closing = new AbortController();
  /** By space ID: starts in progress, and results that no caller has seen yet. */
  readonly #starts = new Map<string, () => EditorStatus>();
  /** By release; `undefined` stands for the configured directory. */
  readonly #installations = new Map<Release | undefined, Installation>();

  constructor(options: EditorsOptions) {
    this.#options = options;
  }

  /** Starts the editor and returns without waiting. A result is reported once, so the call after it tries again. */
  ensureStarted(local: LocalSpace): EditorStatus {
    const spaceId = local.space.space_id;
    if (!this.#starts.has(spaceId)) {
      const report = (state: EditorStatus["state"], message: () => string) =>
        void this.#starts.set(spaceId, () => ({ state, message: message() }));
      report("preparing", () => STARTING);
      this.#start(local, (message) => report("preparing", message)).then(
        () => report("ready", () => STARTING),
        (error: Error) => {
          this.#options.log.warn("Cannot start the browser editor", { spaceId, reason: error.message });
          report("failed", () => error.message);
        },
      );
    }
    const status = this.#starts.get(spaceId)!();
    if (status.state !== "preparing") this.#starts.delete(spaceId);
    return status;
  }

  /** Cancels a download in progress. Running editors are unaffected. */
  [Symbol.dispose](): void {
    this.#closing.abort();
  }

  async #start(local: LocalSpace, onProgress: (message: () => string) => void): Promise<void> {
    if (await launch(local)) return;
    const release = this.#options.dir === "" ? await this.#selectRelease(local) : undefined;
    const installation = this.#installations.get(release) ?? this.#prepare(release);
    onProgress(installation.progress);
    const tool = await installation.tool;
    // An administrator can update `server.code_server_dir` while the server runs.
    if (release === undefined) this.#installations.delete(release);
    onProgress(() => "Installing code-server in the space. The first time, this can take a minute.");
    const toolDir = await ensureTool(local, tool).catch((error) => {
      this.#installations.delete(release); // The download may have been removed from the cache.
      throw error;
    });
    onProgress(() => STARTING);
    if (await launch(local, toolDir)) return;
    this.#installations.delete(release);
    throw new Error("server.code_server_dir contains neither bin/code-server nor share/code-server.");
  }

  async #selectRelease(local: LocalSpace): Promise<Release> {
    const missing = "The image has no code-server";
    if (this.#options.mirror === "") throw new Error(`${missing}, and the download is disabled. ${REMEDY}`);
    const machine = await architectureOf(local);
    const release = PINNED_RELEASES.get(machine);
    if (!release) throw new Error(`${missing}, and knot pins none for ${machine}. ${REMEDY}`);
    if (!await scriptTest(local.exec, `[ -e ${release.loader} ]`, { operation: "check the image for glibc" })) {
      throw new Error(`${missing} and no glibc. Use an image with glibc 2.28 or later, or install code-server in it.`);
    }
    return release;
  }

  /** Starts loading an installation. A failure is not cached. */
  #prepare(release: Release | undefined): Installation {
    let message = "Preparing code-server…";
    const tool = this.#loadTool(release, (progress) => message = progress).catch((error) => {
      this.#installations.delete(release);
      throw error;
    });
    const installation = { tool, progress: () => message };
    this.#installations.set(release, installation);
    return installation;
  }

  async #loadTool(release: Release | undefined, report: (message: string) => void): Promise<Tool> {
    const { dir, mirror, cacheDir } = this.#options;
    try {
      if (!release) return await directoryTool("code-server", dir);
      const { downloadRelease } = await import("./download.ts");
      const onProgress = (bytes: number, total?: number) =>
        report(`Downloading code-server: ${total ? `${Math.floor(100 * bytes / total)}%` : formatBytes(bytes)}`);
      const { signal } = this.#closing;
      const directory = await downloadRelease(release, { mirror, cacheDir, signal, onProgress });
      return await directoryTool(`code-server-${release.platform}`, directory);
    } catch (cause) {
      const operation = release ? `download code-server from ${new URL(mirror).host}` : "read server.code_server_dir";
      throw new Error(`Cannot ${operation}: ${(cause as Error).message}. ${REMEDY}`, { cause });
    }
  }
}

/** Returns false if there is no code-server to run. @throws {Error} if it does not start */
async function launch(local: LocalSpace, toolDir?: string): Promise<boolean> {
  const script = launchScript(local.space.space_id, toolDir);
  const { exitCode, stdout, stderr } = await runScript(local.exec, script, {
    operation: "start code-server",
    timeoutMs: 2 * START_TIMEOUT_S * 1000,
  });
  if (exitCode === 0 || exitCode === NOT_INSTALLED) return exitCode === 0;
  const output = `${stdout}${stderr}`.slice(0, OUTPUT_LENGTH_MAX).trim();
  throw new Error(`code-server did not start. It needs glibc 2.28 or later and about 500 MB of memory.\n\n${output}`);
}
