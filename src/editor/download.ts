import { createHash } from "node:crypto";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createZstdDecompress } from "node:zlib";
import { Unzip } from "fflate";
import { unpackTar } from "modern-tar/fs";
import type { PinnedPackage, Release } from "./release.ts";

/** Per package; the largest one then needs 50 kB/s. */
const DOWNLOAD_TIMEOUT_MS = 15 * 60_000;
/** Headers, manuals, static libraries and npm are not needed to run the editor. */
const NEEDED = /^(?:bin\/node$|lib\/[^/]+\.so[.\d]*$|share\/code-server\/|share\/licenses\/)/;

/** Where a release comes from and where it goes. */
export interface DownloadOptions {
  /** Base URL of the conda-forge channel. */
  readonly mirror: string;
  readonly cacheDir: string;
  readonly signal: AbortSignal;
  readonly onProgress: (percent: number) => void;
}

/**
 * Downloads and unpacks a release unless it is cached, and returns its directory. Each package is verified before it
 * is unpacked, and the directory appears only when it is complete. Must not run concurrently for one `cacheDir`.
 *
 * @throws {Error} if a download fails or does not match its pinned digest
 */
export async function downloadRelease(release: Release, options: DownloadOptions): Promise<string> {
  const directory = join(options.cacheDir, `code-server-${release.version}-${release.machine}`);
  if (await Deno.stat(directory).then(() => true, () => false)) return directory;
  const partial = `${directory}.partial`;
  const removePartial = () => Deno.remove(partial, { recursive: true }).catch(() => {});
  const totalBytes = release.packages.reduce((sum, { bytes }) => sum + bytes, 0);
  let doneBytes = 0;
  await removePartial();
  await Deno.mkdir(partial, { recursive: true });
  try {
    for (const pinned of release.packages) {
      const archive = await fetchVerified(pinned, options, (bytes) => {
        doneBytes += bytes;
        options.onProgress(Math.floor(100 * doneBytes / totalBytes));
      });
      await unpackConda(archive, partial, options.signal);
    }
    await Deno.rename(partial, directory);
    return directory;
  } finally {
    await removePartial();
  }
}

async function fetchVerified(
  { path, bytes, sha256 }: PinnedPackage,
  { mirror, signal }: DownloadOptions,
  onChunk: (bytes: number) => void,
): Promise<Uint8Array> {
  const limit = { signal: AbortSignal.any([signal, AbortSignal.timeout(DOWNLOAD_TIMEOUT_MS)]) };
  const response = await fetch(`${mirror.replace(/\/+$/, "")}/${path}`, limit);
  if (!response.ok || response.body === null) {
    await response.body?.cancel();
    throw new Error(`the mirror responded with status ${response.status} for ${path}`);
  }
  const archive = new Uint8Array(bytes);
  const hash = createHash("sha256");
  let offset = 0;
  // After a garbage collection, the signal of `fetch` no longer aborts a pending read.
  for await (const chunk of response.body.pipeThrough(new TransformStream<Uint8Array, Uint8Array>(), limit)) {
    if (offset + chunk.length > bytes) throw new Error(`${path} is larger than its pinned size of ${bytes} bytes`);
    archive.set(chunk, offset);
    hash.update(chunk);
    offset += chunk.length;
    onChunk(chunk.length);
  }
  const actual = hash.digest("hex");
  if (actual !== sha256) throw new Error(`${path} has SHA-256 ${actual}, but ${sha256} is pinned`);
  return archive;
}

/** A `.conda` file is an uncompressed ZIP archive whose `pkg-*.tar.zst` holds the files. */
async function unpackConda(archive: Uint8Array, directory: string, signal: AbortSignal): Promise<void> {
  const payload: Uint8Array[] = [];
  // `unzipSync` misreads the ZIP64 sizes of these archives.
  new Unzip((file) => {
    if (!file.name.startsWith("pkg-")) return;
    file.ondata = (_error, chunk) => payload.push(chunk);
    file.start();
  }).push(archive, true);
  const unpack = unpackTar(directory, { filter: ({ name }) => NEEDED.test(name) });
  await pipeline(Readable.from(payload), createZstdDecompress(), unpack, { signal });
}
