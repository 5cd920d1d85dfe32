/**
 * The interfaces behind which restic runs, so that the simulator can replace it.
 *
 * Failures are `StreamError`s, which keep their code across links: `damaged` for a corrupt repository, `limit` for an
 * exceeded size limit, and `not_found` for a missing path.
 */

import { type ByteStream, StreamError } from "../../channels/mod.ts";
import type { Driver, WorkerSpec } from "../drivers/mod.ts";

/** The directory under which workers mount volumes, and therefore the root of every snapshot. */
export const VOLUMES_ROOT = "/volumes";

/** The prefix of the ID of a storage that is not on any server's own disk, such as an S3 bucket. */
export const REMOTE_STORAGE_PREFIX = "s3-";

/** A repository and its password. */
export interface RepositoryKey {
  readonly id: string;
  readonly password: string;
}

/** An absolute path in a stored snapshot. */
export interface StoredPath {
  readonly resticId: string;
  readonly path: string;
}

/** Absolute paths to look for in stored snapshots. */
export interface PathQuery {
  readonly resticIds: readonly string[];
  readonly paths: readonly string[];
}

/** An entry of a snapshot, in the names of the REST API. */
export interface SnapshotFile {
  readonly name: string;
  readonly type: "file" | "directory" | "symlink" | "other";
  readonly size: number;
  /** RFC 3339. */
  readonly modified_at: string;
}

/** An entry, with its children if it is a directory. */
export interface FileListing {
  readonly entry: SnapshotFile;
  readonly files: readonly SnapshotFile[];
  readonly is_truncated: boolean;
}

/**
 * A callback that counts bytes against the size limits before they are stored. It throws `limit` if they do not fit.
 */
export type ReserveBytes = (bytes: number) => void;

/** What the record of a repository says about its place. */
export interface KnownRepository {
  readonly storage_id: string;
  readonly location: string;
}

/**
 * The repositories of a snapshot server. The caller serializes the changes to each. During an outage of the storage, a
 * method keeps retrying for minutes, unless its `signal` aborts.
 */
export interface RepositoryStore {
  /**
   * Returns the ID that the storage should have, which is the same on all servers that reach it. `repositories` are the
   * ones that this server has written.
   */
  open(repositories: readonly KnownRepository[]): Promise<string>;
  /** Throws within seconds if the storage is unusable. A `write` test also stores, reads and deletes a file. */
  test(access: "read" | "write"): Promise<void>;
  /** Returns the value of restic's `--repo` option. */
  locationOf(id: string): string;
  create(key: RepositoryKey, signal?: AbortSignal): Promise<void>;
  remove(id: string): Promise<void>;
  sizeOf(id: string, signal?: AbortSignal): Promise<number>;
  /** Returns the free space of the disk that receives uploads. */
  freeBytes(): Promise<number>;
  readCatalog(id: string, signal?: AbortSignal): Promise<string | undefined>;
  /** Replaces the catalog, atomically and durably. */
  writeCatalog(id: string, text: string): Promise<void>;
  /**
   * Serves a worker's requests for a repository until `stream` closes. Access is read-only unless `reserve` is given,
   * which lets the worker upload to the repository's inbox.
   */
  serve(id: string, stream: ByteStream, reserve?: ReserveBytes): Promise<void>;
  /** Returns the IDs of the finished uploads in the inbox. */
  uploadsOf(id: string): Promise<string[]>;
  /** Verifies a snapshot of the inbox, copies it into the repository and returns its ID there. Empties the inbox. */
  admit(key: RepositoryKey, uploadId: string, signal?: AbortSignal): Promise<string>;
  discardInbox(id: string): Promise<void>;
  /** Deletes snapshots, and the data that no other one uses. */
  prune(key: RepositoryKey, resticIds: readonly string[]): Promise<void>;
  /** Frees enough disk space to write the catalog and to purge, even on a full disk. Empties the inbox. */
  makeRoom(id: string): Promise<void>;
  /** Deletes all snapshots except the given ones. Unlike {@link prune}, it leaves no unused data, or else throws. */
  purge(key: RepositoryKey, keptResticIds: readonly string[]): Promise<void>;
  /** Returns those of the snapshots that contain any of the paths. Throws unless it could read all of them. */
  find(key: RepositoryKey, query: PathQuery, signal?: AbortSignal): Promise<string[]>;
  /** Verifies the structure and a percentage of the data. */
  check(key: RepositoryKey, percent: number): Promise<void>;
  list(key: RepositoryKey, at: StoredPath, signal?: AbortSignal): Promise<FileListing>;
  /** Streams a file's contents, or a directory as tar. */
  dump(key: RepositoryKey, at: StoredPath, signal?: AbortSignal): AsyncIterable<Uint8Array>;
}

/** The progress of an upload or download, in the names of the REST API. */
export interface ByteProgress {
  readonly done_bytes: number;
  /** Grows while the files are being counted. */
  readonly total_bytes: number;
}

/** A worker's access to one repository. */
export interface RepositoryAccess {
  /** The connection to {@link RepositoryStore.serve} on the snapshot server. The worker closes it. */
  readonly stream: ByteStream;
  readonly password: string;
  /** Absolute paths under {@link VOLUMES_ROOT}. */
  readonly paths: readonly string[];
  /** Paths within those, which are neither saved nor changed by a restore. An excluded volume is saved as empty. */
  readonly excluded?: readonly string[];
  readonly onProgress: (progress: ByteProgress) => void;
  readonly onOmission?: (omission: Omission) => void;
  /** Makes a restore skip unchanged contents, and the extended attributes that belong to a host, such as labels. */
  readonly isAttributePass?: boolean;
}

/** Something that a worker may not restore on its host. The restore continues without it. */
export interface Omission {
  readonly kind: "device" | "attribute" | "owner";
  /** The name of an extended attribute, or else a path under {@link VOLUMES_ROOT}. */
  readonly subject: string;
}

/** An uploaded snapshot that the snapshot server has yet to admit. The figures come from the untrusted worker. */
export interface Upload {
  readonly uploadId: string;
  readonly files: number;
  readonly bytes: number;
  /** False if some files were unreadable. */
  readonly isComplete: boolean;
}

/**
 * How to restore. `merge` overwrites files and keeps additional ones, which `mirror` deletes. `rehearse` only proves
 * that the files can be restored, and changes no volume. `measure` only reports their size as progress.
 */
export type RestoreMode = "merge" | "mirror" | "rehearse" | "measure";

/** A temporary workload that moves files between volumes and repositories. */
export interface SnapshotWorker extends AsyncDisposable {
  /** Uploads the paths. Files that are unchanged since the snapshot `parentId` are not read. */
  backUp(access: RepositoryAccess, parentId: string | undefined): Promise<Upload>;
  /** Restores the paths and flushes them to disk. */
  restore(access: RepositoryAccess, resticId: string, mode: RestoreMode): Promise<void>;
}

/** The factory that starts a host's workers. */
export interface SnapshotWorkers {
  /** Downloads the programs that workers need ahead of time, so that a later recovery does not depend on a download. */
  prepare(): Promise<void>;
  start(driver: Driver, spec: WorkerSpec): Promise<SnapshotWorker>;
}

/** Creates the error for a corrupt repository. */
export function damagedError(cause: string): StreamError {
  return new StreamError("damaged", `The snapshot repository is damaged (${cause})`);
}
