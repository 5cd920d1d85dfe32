import { shortHash } from "../../../model/spaces/mod.ts";
import { REMOTE_STORAGE_PREFIX } from "../backend.ts";
import { type S3Client, xmlElement } from "./s3_client.ts";
import type { ByteRange, FileContents, Storage, StoredFile } from "./storage.ts";

/** Storage in an S3 bucket, addressed by path. */
export class S3Storage implements Storage {
  readonly isLocal = false;
  readonly #client: S3Client;
  readonly #url: string;
  readonly #bucketUrl: string;
  /** The start of every key. Empty, or ends with a slash. */
  readonly #prefix: string;

  constructor(url: string, client: S3Client) {
    const { origin, pathname } = new URL(url), [, bucket, ...prefix] = pathname.split("/");
    this.#url = origin + pathname;
    this.#bucketUrl = `${origin}/${bucket}`;
    this.#prefix = [...prefix, ""].join("/");
    this.#client = client;
  }

  identify(): Promise<string> {
    return Promise.resolve(REMOTE_STORAGE_PREFIX + shortHash(this.#url));
  }

  /** A URL always leads to the same bucket. */
  verify(): Promise<void> {
    return Promise.resolve();
  }

  locationOf(id: string): string {
    return `s3:${this.#url}/${id}`;
  }

  async *list(directory: string, signal?: AbortSignal): AsyncGenerator<StoredFile> {
    const firstUrl = `${this.#bucketUrl}?list-type=2&prefix=${encodeURIComponent(`${this.#prefix}${directory}/`)}`;
    for (let url = firstUrl;;) {
      const response = await this.#client.send({ method: "GET", url, ending: "</ListBucketResult>", signal });
      const page = "body" in response ? await new Response(response.body).text() : "";
      for (const [object] of page.matchAll(/<Contents>.*?<\/Contents>/gs)) {
        const path = xmlElement(object, "Key")!.slice(this.#prefix.length);
        // A provider's console represents a folder as an empty object whose key ends with a slash.
        if (!path.endsWith("/")) yield { path, size: Number(xmlElement(object, "Size")) };
      }
      if (xmlElement(page, "IsTruncated") !== "true") return;
      const token = xmlElement(page, "NextContinuationToken");
      if (!token) throw new Error(`Cannot list the S3 bucket ${this.#url}: the provider lacks ListObjectsV2`);
      url = `${firstUrl}&continuation-token=${encodeURIComponent(token)}`;
    }
  }

  async read(path: string, range?: ByteRange, signal?: AbortSignal): Promise<FileContents | undefined> {
    const { start, end } = range ?? { start: 0, end: Infinity };
    const response = await this.#client.send({
      method: "GET",
      url: `${this.#url}/${path}`,
      range: end !== Infinity ? `bytes=${start}-${end - 1}` : start > 0 ? `bytes=${start}-` : undefined,
      expectedCodes: ["NoSuchKey", "InvalidRange"],
      signal,
    });
    if (response.code === undefined) return response;
    return response.code === "NoSuchKey" ? undefined : { length: 0, body: ReadableStream.from([]) };
  }

  async write(path: string, contents: string | ReadableStream<Uint8Array>, signal?: AbortSignal): Promise<void> {
    // A retry needs the contents again. restic's files are about 16 MB at most.
    const body = await new Response(contents).bytes();
    await this.#client.send({ method: "PUT", url: `${this.#url}/${path}`, body, signal });
  }

  async removeFile(path: string, signal?: AbortSignal): Promise<void> {
    await this.#client.send({ method: "DELETE", url: `${this.#url}/${path}`, expectedCodes: ["NoSuchKey"], signal });
  }

  async remove(directory: string): Promise<void> {
    for await (const { path } of this.list(directory)) await this.removeFile(path);
  }
}
