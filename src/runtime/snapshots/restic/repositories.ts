/** A snapshot server's repositories, which only its own restic writes. */

import { statfs } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { type ByteStream, fromConn, pipe, StreamError } from "../../../channels/mod.ts";
import type {
  FileListing,
  RepositoryKey,
  RepositoryStore,
  ReserveBytes,
  SnapshotFile,
  StoredPath,
} from "../backend.ts";
import type { ResticExecutables } from "./executable.ts";
import { Diagnosis, parseOutput } from "./output.ts";
import { listenRest } from "./rest_server.ts";
import { DirectoryStorage, type Storage } from "./storage.ts";

/** restic ignores this file in a repository. */
const CATALOG_FILE = "knot.json";
/** Keeps a listing within one link message. */
const LISTED_FILES_MAX = 2_000;
const COMMAND_TIMEOUT_MS = 12 * 3_600_000;
const INHERITED_VARIABLE = /^((https?|no)_proxy|SSL_CERT_(FILE|DIR)|TMPDIR)$/i;
const FILE_TYPES = new Map<string, SnapshotFile["type"]>([["file", "file"], ["dir", "directory"], [
  "symlink",
  "symlink",
]]);

/** Dependencies of {@link ResticRepositories}. */
export interface ResticRepositoriesDeps {
  readonly storage: Storage;
  /** A local directory for inboxes. */
  readonly directory: string;
  readonly executables: ResticExecutables;
  /** Ends all running commands. */
  readonly signal: AbortSignal;
}

/** Implements {@link RepositoryStore} with restic. */
export class ResticRepositories implements RepositoryStore {
  readonly #deps: ResticRepositoriesDeps;
  readonly #storage: Storage;
  readonly #inbox: DirectoryStorage;

  constructor(deps: ResticRepositoriesDeps) {
    this.#deps = deps;
    this.#storage = deps.storage;
    this.#inbox = new DirectoryStorage(join(deps.directory, "inbox"));
  }

  async open(): Promise<string> {
    await this.#deps.executables.find();
    await Deno.mkdir(this.#deps.directory, { recursive: true, mode: 0o700 });
    return await this.#storage.open();
  }

  locationOf(id: string): string {
    return this.#storage.locationOf(id);
  }

  create(key: RepositoryKey): Promise<void> {
    return this.#run(key, ["init", "--no-cache"]);
  }

  async remove(id: string): Promise<void> {
    await this.discardInbox(id);
    await this.#storage.remove(id);
  }

  async sizeOf(id: string): Promise<number> {
    let bytes = 0;
    for await (const { size } of this.#storage.list(id)) bytes += size;
    return bytes;
  }

  async freeBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(this.#deps.directory);
    return bavail * bsize;
  }

  async readCatalog(id: string): Promise<string | undefined> {
    const file = await this.#storage.read(`${id}/${CATALOG_FILE}`);
    return file && await new Response(file.body).text();
  }

  writeCatalog(id: string, text: string): Promise<void> {
    return this.#storage.write(`${id}/${CATALOG_FILE}`, text);
  }

  async serve(id: string, stream: ByteStream, reserve?: ReserveBytes): Promise<void> {
    reserve?.(await this.#resumeInbox(id));
    const grant = { id, storage: this.#storage, inbox: reserve && this.#inbox, reserve };
    await using listener = await listenRest(grant, (error) => stream.reset(error));
    await pipe(stream, fromConn(await Deno.connect({ transport: "unix", path: listener.path })));
  }

  uploadsOf(id: string): Promise<string[]> {
    return Array.fromAsync(this.#inbox.list(`${id}/snapshots`), ({ path }) => basename(path));
  }

  async admit(key: RepositoryKey, uploadId: string): Promise<string> {
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(() => this.discardInbox(key.id));
    await this.#removeStaleLocks(key);
    const before = await this.#namesIn(`${key.id}/snapshots`), failure = new AbortController();
    const grant = { id: key.id, storage: this.#storage, inbox: this.#inbox };
    await using source = await listenRest(grant, (error) => failure.abort(error));
    // `copy` decrypts and hashes every new blob, and writes packs and indexes of its own.
    const copy = ["copy", ...this.#cacheOption(key), "--no-lock", "--from-repo", `rest:http+unix://${source.path}:/`];
    await this.#run(key, [...copy, uploadId], failure.signal);
    const added = (await this.#namesIn(`${key.id}/snapshots`)).find((name) => !before.includes(name));
    if (added === undefined) throw new Error("The upload contains no new snapshot");
    try {
      // `copy` overlooks blobs that were never uploaded, and such a snapshot would block all pruning.
      await this.#run(key, ["stats", ...this.#cacheOption(key), "--no-lock", "--mode", "raw-data", added]);
    } catch (error) {
      await this.#run(key, ["forget", "--no-cache", added]);
      throw error;
    }
    return added;
  }

  discardInbox(id: string): Promise<void> {
    return this.#inbox.remove(id);
  }

  async prune(key: RepositoryKey, resticIds: readonly string[]): Promise<void> {
    await this.#removeStaleLocks(key);
    // An interrupted run may have deleted some already.
    const present = (await this.#namesIn(`${key.id}/snapshots`)).filter((name) => resticIds.includes(name));
    const command = present.length > 0 ? ["forget", "--prune", ...present] : ["prune"];
    await this.#run(key, [...command, ...this.#cacheOption(key)]).finally(() => this.discardInbox(key.id));
  }

  check(key: RepositoryKey, percent: number): Promise<void> {
    return this.#run(key, ["check", "--no-lock", `--read-data-subset=${percent}%`]);
  }

  async list(key: RepositoryKey, { resticId, path }: StoredPath): Promise<FileListing> {
    let entry: SnapshotFile | undefined;
    const files: SnapshotFile[] = [];
    for await (const node of parseOutput(this.#stream(key, ["ls", "--no-cache", "--no-lock", resticId, path]))) {
      if (node.message_type !== "node") continue;
      const { name, size, mtime: modified_at } = node;
      const file = { name, size, modified_at, type: FILE_TYPES.get(node.type) ?? "other" };
      if (node.path === path) entry = file;
      else if (files.push(file) > LISTED_FILES_MAX) break;
    }
    if (entry === undefined) throw new StreamError("not_found", `The snapshot does not contain "${path}"`);
    return { entry, files: files.slice(0, LISTED_FILES_MAX), is_truncated: files.length > LISTED_FILES_MAX };
  }

  dump(key: RepositoryKey, { resticId, path }: StoredPath): AsyncIterable<Uint8Array> {
    return this.#stream(key, ["dump", "--no-cache", "--no-lock", `${resticId}:${dirname(path)}`, `/${basename(path)}`]);
  }

  /**
   * Prepares the inbox for another upload, and returns the size of what it keeps. restic can reuse the files of an
   * interrupted upload up to its last index, so only later files are removed.
   */
  async #resumeInbox(id: string): Promise<number> {
    const modifiedMs = async (path: string) => Number((await Deno.stat(this.#inbox.locationOf(path))).mtime);
    let indexedMs = 0, bytes = 0;
    for await (const { path } of this.#inbox.list(`${id}/index`)) {
      indexedMs = Math.max(indexedMs, await modifiedMs(path));
    }
    for await (const { path, size } of this.#inbox.list(id)) {
      if (await modifiedMs(path) <= indexedMs) bytes += size;
      else await this.#inbox.remove(path);
    }
    return bytes;
  }

  async #removeStaleLocks(key: RepositoryKey): Promise<void> {
    if ((await this.#namesIn(`${key.id}/locks`)).length > 0) await this.#run(key, ["unlock", "--no-cache"]);
  }

  #namesIn(directory: string): Promise<string[]> {
    return Array.fromAsync(this.#storage.list(directory), ({ path }) => basename(path));
  }

  /**
   * Returns the option for restic's cache, without which each directory of a snapshot costs a request to the storage.
   * The cache is discarded with the inbox, so that it cannot hide later damage to the repository.
   */
  #cacheOption({ id }: RepositoryKey): string[] {
    return ["--cache-dir", this.#inbox.locationOf(`${id}/cache`)];
  }

  async #run(key: RepositoryKey, args: readonly string[], signal?: AbortSignal): Promise<void> {
    for await (const _output of this.#stream(key, args, signal));
  }

  /** Yields a command's stdout, and throws if it fails. Leaving the loop early ends the command. */
  async *#stream(key: RepositoryKey, args: readonly string[], cancel?: AbortSignal): AsyncGenerator<Uint8Array> {
    const signal = AbortSignal.any([
      this.#deps.signal,
      AbortSignal.timeout(COMMAND_TIMEOUT_MS),
      ...cancel ? [cancel] : [],
    ]);
    const executable = await this.#deps.executables.find();
    signal.throwIfAborted();
    await using child = new Deno.Command(executable, {
      args: ["--repo", this.locationOf(key.id), "--json", "--quiet", ...args],
      clearEnv: true,
      env: {
        ...Object.fromEntries(Object.entries(Deno.env.toObject()).filter(([name]) => INHERITED_VARIABLE.test(name))),
        ...this.#storage.environment,
        RESTIC_PASSWORD: key.password,
        RESTIC_FROM_PASSWORD: key.password,
      },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
      signal,
    }).spawn();
    const diagnosis = diagnose(child.stderr);
    yield* child.stdout;
    const { success, code } = await child.status;
    signal.throwIfAborted();
    if (!success) throw (await diagnosis).toError(code);
  }
}

async function diagnose(stderr: AsyncIterable<Uint8Array>): Promise<Diagnosis> {
  const diagnosis = new Diagnosis();
  for await (const message of parseOutput(stderr)) diagnosis.add(message);
  return diagnosis;
}
