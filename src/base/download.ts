/** A 130 MB file then needs about 75 kB/s. */
const DOWNLOAD_TIMEOUT_MS = 30 * 60_000;

/** Options of {@link downloadVerified}. */
export interface DownloadOptions {
  /** Path of the file to create, in an existing directory. */
  readonly target: string;
  /** Expected SHA-256 of the file, in hex. */
  readonly sha256: string;
  /** Limits both the response body and the file. */
  readonly maxBytes: number;
  /** Converts the response body to the file's contents. Its input is not yet verified. */
  readonly extract?: (body: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;
  readonly signal?: AbortSignal;
  /** `totalBytes` is undefined if the response has no Content-Length. */
  readonly onProgress?: (receivedBytes: number, totalBytes: number | undefined) => void;
}

/**
 * Streams a URL to a file, following redirects. The file appears only after it has been verified. Must not run
 * concurrently for one target.
 *
 * @throws {Error} if the request fails, times out or is aborted, or if the file is too large or has another digest
 */
export async function downloadVerified(url: string, options: DownloadOptions): Promise<void> {
  const { target, sha256, maxBytes, extract = (body) => body } = options;
  // Loaded on demand, because every command imports this module.
  const hash = (await import("node:crypto")).createHash("sha256");
  const partial = `${target}.partial`;
  async function* contents(): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const chunk of extract(fetchBody(url, options))) {
      bytes += chunk.length;
      if (bytes > maxBytes) throw new Error(`the extracted file exceeds ${maxBytes} bytes`);
      hash.update(chunk);
      yield chunk;
    }
  }
  try {
    const file = await Deno.create(partial);
    await ReadableStream.from(contents()).pipeTo(file.writable);
    const actual = hash.digest("hex");
    if (actual !== sha256) throw new Error(`the file's SHA-256 is ${actual}, expected ${sha256}`);
    await Deno.rename(partial, target);
  } catch (error) {
    await Deno.remove(partial).catch(() => {});
    throw error;
  }
}

async function* fetchBody(url: string, options: DownloadOptions): AsyncGenerator<Uint8Array> {
  const timeout = AbortSignal.timeout(DOWNLOAD_TIMEOUT_MS);
  const signal = options.signal ? AbortSignal.any([options.signal, timeout]) : timeout;
  const { ok, status, headers, body } = await fetch(url, { signal });
  if (!ok || body === null) {
    await body?.cancel();
    throw new Error(`HTTP status ${status} for ${new URL(url).pathname}`);
  }
  const totalBytes = Number(headers.get("Content-Length")) || undefined;
  let receivedBytes = 0;
  // After a garbage collection, the signal of `fetch` no longer aborts a pending read.
  for await (const chunk of body.pipeThrough(new TransformStream<Uint8Array, Uint8Array>(), { signal })) {
    receivedBytes += chunk.length;
    if (receivedBytes > options.maxBytes) throw new Error(`the download exceeds ${options.maxBytes} bytes`);
    options.onProgress?.(receivedBytes, totalBytes);
    yield chunk;
  }
}
