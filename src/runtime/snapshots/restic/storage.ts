/** The files of repositories, and their storage in a directory. */

import { dirname, join, resolve } from "node:path";
import { writeDurableFile } from "../../../base/mod.ts";
import type { KnownRepository } from "../backend.ts";
import { type DiskIdentity, ignoreMissing } from "./disk_identity.ts";

const READ_BYTES = 256 * 1024;

/** A stored file. Paths are relative to the storage. */
export interface StoredFile {
  readonly path: string;
  readonly size: number;
}

/** A range of bytes. `end` is exclusive, and may exceed the file. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** The part of a file that is within a requested range. */
export interface FileContents {
  readonly length: number;
  readonly body: ReadableStream<Uint8Array>;
}

/**
 * A directory or bucket, with one repository under each top-level name. A file is reported as missing only if the
 * storage itself has confirmed that, and any other failure throws. A `signal` ends the retries during an outage.
 */
export interface Storage {
  /** Whether restic can use the files directly. */
  readonly isLocal: boolean;
  /** Returns the ID that the storage should have, even if it is unusable now. */
  identify(repositories: readonly KnownRepository[]): Promise<string>;
  /** Throws if something else has taken the storage's place, such as the mount point of an unmounted disk. */
  verify(): Promise<void>;
  /** Returns a repository's location in restic's notation. */
  locationOf(id: string): string;
  /** Lists the files below a directory, at any depth. */
  list(directory: string, signal?: AbortSignal): AsyncIterable<StoredFile>;
  /** Returns undefined if the file does not exist. */
  read(path: string, range?: ByteRange, signal?: AbortSignal): Promise<FileContents | undefined>;
  /** Creates or replaces a file, atomically and durably. */
  write(path: string, contents: string | ReadableStream<Uint8Array>, signal?: AbortSignal): Promise<void>;
  /** Deletes a file. Idempotent. */
  removeFile(path: string, signal?: AbortSignal): Promise<void>;
  /** Deletes a directory. Idempotent. */
  remove(directory: string): Promise<void>;
}

/** Storage on this server's disk. Without an `identity`, as for an inbox, any disk will do. */
export class DirectoryStorage implements Storage {
  readonly isLocal = true;
  readonly #root: string;
  readonly #identity: DiskIdentity | undefined;

  constructor(root: string, identity?: DiskIdentity) {
    this.#root = resolve(root);
    this.#identity = identity;
  }

  identify(repositories: readonly KnownRepository[]): Promise<string> {
    return this.#identity!.identify(repositories);
  }

  async verify(): Promise<void> {
    await this.#identity?.verify();
  }

  locationOf(path: string): string {
    return join(this.#root, path);
  }

  async *list(directory: string): AsyncGenerator<StoredFile> {
    await this.verify();
    yield* this.#walk(directory);
    await this.verify();
  }

  async *#walk(directory: string): AsyncGenerator<StoredFile> {
    const entries = await Array.fromAsync(Deno.readDir(this.locationOf(directory))).catch(ignoreMissing);
    for (const { name, isDirectory } of entries ?? []) {
      const path = `${directory}/${name}`;
      if (isDirectory) yield* this.#walk(path);
      else {
        const info = await Deno.stat(this.locationOf(path)).catch(ignoreMissing);
        if (info !== undefined) yield { path, size: info.size };
      }
    }
  }

  async read(path: string, { start, end }: ByteRange = { start: 0, end: Infinity }): Promise<FileContents | undefined> {
    const info = await Deno.stat(this.locationOf(path)).catch(ignoreMissing);
    if (info === undefined) return await this.verify().then(() => undefined);
    const length = Math.max(0, Math.min(end, info.size) - start);
    return { length, body: ReadableStream.from(readRange(this.locationOf(path), start, length)) };
  }

  async write(path: string, contents: string | ReadableStream<Uint8Array>): Promise<void> {
    await this.verify();
    await Deno.mkdir(dirname(this.locationOf(path)), { recursive: true, mode: 0o700 });
    await writeDurableFile(this.locationOf(path), contents);
    await this.verify();
  }

  removeFile(path: string): Promise<void> {
    return this.remove(path);
  }

  async remove(path: string): Promise<void> {
    await this.verify();
    await Deno.remove(this.locationOf(path), { recursive: true }).catch(ignoreMissing);
  }
}

async function* readRange(path: string, start: number, length: number): AsyncGenerator<Uint8Array> {
  using file = await Deno.open(path);
  await file.seek(start, Deno.SeekMode.Start);
  for (let left = length; left > 0;) {
    const buffer = new Uint8Array(Math.min(left, READ_BYTES));
    const count = await file.read(buffer);
    if (count === null) throw new Error(`${path} was truncated while it was being read`);
    left -= count;
    yield buffer.subarray(0, count);
  }
}
