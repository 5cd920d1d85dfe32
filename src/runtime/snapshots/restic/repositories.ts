/** A snapshot server's repositories, which only its own restic writes. */

import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { type ByteStream, fromConn, pipe, StreamError } from "../../../channels/mod.ts";
import type {
  FileListing,
  KnownRepository,
  PathQuery,
  RepositoryKey,
  RepositoryStore,
  ReserveBytes,
  SnapshotFile,
  StoredPath,
} from "../backend.ts";
import type { ResticExecutables } from "./executable.ts";
import { Diagnosis, parseOutput } from "./output.ts";
import { DeletionReserve, eraseSnapshots, findInSnapshots } from "./purge.ts";
import { listenRest } from "./rest_server.ts";
import { DirectoryStorage, type Storage } from "./storage.ts";

/** restic ignores this file in a repository. */
const CATALOG_FILE = "knot.json";
/** Keeps a listing within one link message. */
const LISTED_FILES_MAX = 2_000;
/** With less free disk space, a purge reads the bucket without a cache. */
const CACHE_ROOM_BYTES = 1024 * 1024 * 1024;
const COMMAND_TIMEOUT_MS = 12 * 3_600_000;
/** The time that restic gets to remove its lock and exit after SIGTERM. */
const EXIT_GRACE_MS = 5_000;
/** Long enough for a few retries, so that a hiccup of the storage is not reported as a problem. */
const TEST_TIMEOUT_MS = 10_000;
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
  readonly #reserve: DeletionReserve;
  /** Unique, because several servers may share a bucket. */
  readonly #testFile = `write-test-${crypto.randomUUID()}`;

  constructor(deps: ResticRepositoriesDeps) {
    this.#deps = deps;
    this.#storage = deps.storage;
    this.#inbox = new DirectoryStorage(join(deps.directory, "inbox"));
    this.#reserve = new DeletionReserve(deps.directory);
  }

  open(repositories: readonly KnownRepository[]): Promise<string> {
    return this.#storage.identify(repositories);
  }

  async test(access: "read" | "write"): Promise<void> {
    const storage = this.#storage, path = this.#testFile;
    await storage.verify();
    await this.#deps.executables.find();
    await Deno.mkdir(this.#deps.directory, { recursive: true, mode: 0o700 });
    const signal = AbortSignal.timeout(TEST_TIMEOUT_MS), text = crypto.randomUUID();
    await Array.fromAsync(storage.list(path, signal));
    if (access === "read") return;
    await storage.write(path, text, signal);
    const file = await storage.read(path, undefined, signal), isIntact = await new Response(file?.body).text() === text;
    await storage.removeFile(path, signal);
    if (!isIntact) throw new Error(`The test file ${storage.locationOf(path)} was written, but reads differently`);
  }

  locationOf(id: string): string {
    return this.#storage.locationOf(id);
  }

  create(key: RepositoryKey, signal?: AbortSignal): Promise<void> {
    return this.#run(key, ["init", "--no-cache"], signal);
  }

  async remove(id: string): Promise<void> {
    await this.discardInbox(id);
    await this.#storage.remove(id);
  }

  async sizeOf(id: string, signal?: AbortSignal): Promise<number> {
    let bytes = 0;
    for await (const { size } of this.#storage.list(id, signal)) bytes += size;
    return bytes;
  }

  async freeBytes(): Promise<number> {
    // The reserve is part of the space that uploads leave free.
    return await this.#reserve.availableBytes() + await this.#reserve.heldBytes();
  }

  async readCatalog(id: string, signal?: AbortSignal): Promise<string | undefined> {
    const file = await this.#storage.read(`${id}/${CATALOG_FILE}`, undefined, signal);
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

  async uploadsOf(id: string): Promise<string[]> {
    await this.#storage.verify();
    return await Array.fromAsync(this.#inbox.list(`${id}/snapshots`), ({ path }) => basename(path));
  }

  async admit(key: RepositoryKey, uploadId: string, signal?: AbortSignal): Promise<string> {
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(() => this.discardInbox(key.id));
    await this.#removeStaleLocks(key, signal);
    const before = await this.#namesIn(`${key.id}/snapshots`, signal), failure = new AbortController();
    const grant = { id: key.id, storage: this.#storage, inbox: this.#inbox };
    await using source = await listenRest(grant, (error) => failure.abort(error));
    // `copy` decrypts and hashes every new blob, and writes packs and indexes of its own.
    const copy = ["copy", ...this.#cacheOption(key), "--no-lock", "--from-repo", `rest:http+unix://${source.path}:/`];
    await this.#run(key, [...copy, uploadId], AbortSignal.any([failure.signal, ...signal ? [signal] : []]));
    const added = (await this.#namesIn(`${key.id}/snapshots`)).find((name) => !before.includes(name));
    if (added === undefined) throw new Error("The upload contains no new snapshot");
    try {
      // `copy` overlooks blobs that were never uploaded, and such a snapshot would block all pruning.
      await this.#run(key, ["stats", ...this.#cacheOption(key), "--no-lock", "--mode", "raw-data", added]);
    } catch (error) {
      await this.#run(key, ["forget", "--no-cache", added]);
      throw error;
    }
    await this.#reserve.hold();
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

  async makeRoom(id: string): Promise<void> {
    await this.discardInbox(id);
    await this.#reserve.releaseIfNeeded();
  }

  async purge(key: RepositoryKey, keptResticIds: readonly string[]): Promise<void> {
    const { isLocal } = this.#storage;
    await this.makeRoom(key.id);
    await this.#removeStaleLocks(key);
    // restic ignores the temporary files that it leaves in a directory when it is killed.
    for await (const { path } of isLocal ? this.#storage.list(key.id) : []) {
      if (/\/[\da-f]{64}-tmp-\d+$/.test(path)) await this.#storage.remove(path);
    }
    const resticIds = (await this.#namesIn(`${key.id}/snapshots`)).filter((name) => !keptResticIds.includes(name));
    const hasRoom = await this.#reserve.availableBytes() >= CACHE_ROOM_BYTES;
    const cache = !isLocal && hasRoom ? this.#cacheOption(key) : ["--no-cache"];
    const freeBytes = () => isLocal ? this.#reserve.availableBytes() : Promise.resolve(Infinity);
    await eraseSnapshots((args) => this.#stream(key, [...args, ...cache]), { resticIds, freeBytes })
      .finally(() => this.discardInbox(key.id));
    await this.#reserve.hold();
  }

  find(key: RepositoryKey, query: PathQuery, signal?: AbortSignal): Promise<string[]> {
    return findInSnapshots((args) => this.#stream(key, args, signal), query);
  }

  check(key: RepositoryKey, percent: number): Promise<void> {
    return this.#run(key, ["check", "--no-lock", `--read-data-subset=${percent}%`]);
  }

  async list(key: RepositoryKey, { resticId, path }: StoredPath, signal?: AbortSignal): Promise<FileListing> {
    let entry: SnapshotFile | undefined;
    const files: SnapshotFile[] = [];
    const output = this.#stream(key, ["ls", "--no-cache", "--no-lock", resticId, path], signal);
    for await (const node of parseOutput(output)) {
      if (node.message_type !== "node") continue;
      const { name, size, mtime: modified_at } = node;
      const file = { name, size, modified_at, type: FILE_TYPES.get(node.type) ?? "other" };
      if (node.path === path) entry = file;
      else if (files.push(file) > LISTED_FILES_MAX) break;
    }
    if (entry === undefined) throw new StreamError("not_found", `The snapshot does not contain "${path}"`);
    return { entry, files: files.slice(0, LISTED_FILES_MAX), is_truncated: files.length > LISTED_FILES_MAX };
  }

  dump(key: RepositoryKey, { resticId, path }: StoredPath, signal?: AbortSignal): AsyncIterable<Uint8Array> {
    const source = [`${resticId}:${dirname(path)}`, `/${basename(path)}`];
    return this.#stream(key, ["dump", "--no-cache", "--no-lock", ...source], signal);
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

  async #removeStaleLocks(key: RepositoryKey, signal?: AbortSignal): Promise<void> {
    const locks = await this.#namesIn(`${key.id}/locks`, signal);
    if (locks.length > 0) await this.#run(key, ["unlock", "--no-cache"], signal);
  }

  #namesIn(directory: string, signal?: AbortSignal): Promise<string[]> {
    return Array.fromAsync(this.#storage.list(directory, signal), ({ path }) => basename(path));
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
    const storage = this.#storage, failure = new AbortController();
    const signal = AbortSignal.any([
      this.#deps.signal,
      failure.signal,
      AbortSignal.timeout(COMMAND_TIMEOUT_MS),
      ...cancel ? [cancel] : [],
    ]);
    const executable = await this.#deps.executables.find();
    await storage.verify();
    signal.throwIfAborted();
    // restic reaches a bucket through this server, because its own S3 client takes a proxy's 404 for a missing file and
    // gives up at the first 403. A check reads a directory in the same way, so that a failed read ends it as an outage.
    await using listener = storage.isLocal && args[0] !== "check"
      ? undefined
      : await listenRest({ id: key.id, storage, isOwner: true }, (error) => failure.abort(error));
    const repository = listener ? `rest:http+unix://${listener.path}:/` : this.locationOf(key.id);
    await using child = new Deno.Command(executable, {
      args: ["--repo", repository, "--json", "--quiet", ...args],
      clearEnv: true,
      env: {
        TMPDIR: tmpdir(),
        RESTIC_PASSWORD: key.password,
        RESTIC_FROM_PASSWORD: key.password,
      },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
      signal,
    }).spawn();
    signal.addEventListener("abort", () => killAfterGrace(child));
    using _ending = { [Symbol.dispose]: () => failure.abort() }; // Covers a caller that leaves its loop early.
    const diagnosis = diagnose(child.stderr);
    yield* child.stdout;
    const { success, code } = await child.status;
    signal.throwIfAborted();
    await storage.verify();
    if (!success || (await diagnosis).hasSkippedSnapshots) throw (await diagnosis).toError(code);
  }
}

/** Kills a process that outlives SIGTERM. For example, `restic check` can deadlock when it is interrupted. */
function killAfterGrace(child: Deno.ChildProcess): void {
  const timer = setTimeout(() => {
    try {
      child.kill("SIGKILL");
    } catch {
      // The process has exited just now.
    }
  }, EXIT_GRACE_MS);
  child.status.finally(() => clearTimeout(timer));
}

async function diagnose(stderr: AsyncIterable<Uint8Array>): Promise<Diagnosis> {
  const diagnosis = new Diagnosis();
  for await (const message of parseOutput(stderr)) diagnosis.add(message);
  return diagnosis;
}
