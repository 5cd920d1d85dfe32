/** Signed requests to an S3 provider, with retries, and errors that keep the provider's explanation. */

import { createHash } from "node:crypto";
import { AwsV4Signer } from "aws4fetch";
import { type Clock, pause, printable } from "../../../base/mod.ts";
import type { SnapshotConfig } from "../../../config/mod.ts";

/** How long a request is retried. restic gives up on a request that is silent for five minutes. */
const RETRY_MS = 4 * 60_000;
const FIRST_DELAY_MS = 200;
const DELAY_MS_MAX = 15_000;
/** Bounds one attempt, apart from a large response body, which is read at the pace of its client. */
const ATTEMPT_TIMEOUT_MS = 60_000;
/** The slowest upload that does not time out. */
const UPLOAD_BYTES_PER_MS = 50;
/** A response up to this size is received in full, so that it is also retried if the connection breaks. */
const BUFFERED_BYTES_MAX = 2 * 1024 * 1024;
const EXPLANATION_LENGTH_MAX = 300;
/** The errors with a status below 500 that are worth a retry, besides 408 and 429. */
const TRANSIENT_CODES = ["RequestTimeout", "OperationAborted", "IncompleteBody", "BadDigest", "SlowDown"];
const XML_ENTITIES: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** Dependencies of {@link S3Client}. */
export interface S3ClientDeps {
  readonly config: SnapshotConfig["s3"];
  /** PEM certificates of private CAs, trusted in addition to the default ones. */
  readonly caCerts: readonly string[];
  readonly clock: Clock;
  /** Ends all requests. */
  readonly signal: AbortSignal;
}

/** A request, and the responses that its caller expects. */
export interface S3Request {
  readonly method: "GET" | "PUT" | "DELETE";
  readonly url: string;
  readonly body?: Uint8Array<ArrayBuffer>;
  /** The value of the `Range` header. */
  readonly range?: string;
  /** The text with which a complete response ends. */
  readonly ending?: string;
  /** The error codes that are a result and not a failure, such as `NoSuchKey`. */
  readonly expectedCodes?: readonly string[];
  readonly signal?: AbortSignal;
}

/** A successful response, or the code of an expected error. */
export type S3Response =
  | { readonly code?: undefined; readonly length: number; readonly body: ReadableStream<Uint8Array> }
  | { readonly code: string };

/** A failure that a retry cannot fix, such as a wrong key. */
class PermanentError extends Error {}

/** The client of one bucket. */
export class S3Client implements Disposable {
  readonly #deps: S3ClientDeps;
  readonly #http: Deno.HttpClient;
  readonly #signingKeys = new Map<string, ArrayBuffer>();

  constructor(deps: S3ClientDeps) {
    this.#deps = deps;
    this.#http = Deno.createHttpClient({ caCerts: [...deps.caCerts] });
  }

  [Symbol.dispose](): void {
    this.#http.close();
  }

  /** Sends a request, with exponential backoff. If a timeout aborts the signal, the error is the last failure. */
  async send(request: S3Request): Promise<S3Response> {
    const { clock, config } = this.#deps, deadlineMs = clock.monotonicMs() + RETRY_MS;
    const signal = AbortSignal.any([this.#deps.signal, ...request.signal ? [request.signal] : []]);
    let failure = "the request timed out";
    for (let delayMs = FIRST_DELAY_MS; !signal.aborted; delayMs = Math.min(2 * delayMs, DELAY_MS_MAX)) {
      try {
        return await this.#attempt(request, signal);
      } catch (error) {
        if (signal.aborted) break;
        failure = explain(error as Error);
        const isUntrusted = failure.includes("invalid peer certificate");
        if (isUntrusted) failure += ". If its CA is private, set server.tls.ca_file";
        if (isUntrusted || error instanceof PermanentError || clock.monotonicMs() >= deadlineMs) break;
      }
      await pause(clock, delayMs * (0.5 + Math.random() / 2), signal);
    }
    if (signal.aborted && signal.reason?.name !== "TimeoutError") throw signal.reason;
    const verb = { GET: "read", PUT: "write to", DELETE: "delete from" }[request.method];
    throw new Error(`Cannot ${verb} the S3 bucket ${config.url}: ${failure}`);
  }

  async #attempt(request: S3Request, cancel: AbortSignal): Promise<S3Response> {
    const timeout = new AbortController(), signal = AbortSignal.any([cancel, timeout.signal]);
    const timeoutMs = ATTEMPT_TIMEOUT_MS + (request.body?.length ?? 0) / UPLOAD_BYTES_PER_MS;
    using cleanup = new DisposableStack();
    cleanup.defer(this.#deps.clock.after(timeoutMs, () => timeout.abort(new Error("the request timed out"))));
    let response = await this.#fetch(request, signal);
    // AWS redirects to a bucket's own endpoint for up to a day after its creation. That needs a new signature.
    const location = response.status === 307 && URL.parse(response.headers.get("Location") ?? "");
    if (location && location.protocol === new URL(request.url).protocol) {
      await response.body?.cancel();
      response = await this.#fetch({ ...request, url: location.href }, signal);
    }
    return response.ok ? await receive(request, response) : await interpretError(request, response);
  }

  async #fetch({ method, url, body, range }: S3Request, signal: AbortSignal): Promise<Response> {
    const { url: _, ...credentials } = this.#deps.config;
    const digest = await crypto.subtle.digest("SHA-256", body ?? new Uint8Array());
    const { headers } = await new AwsV4Signer({
      ...credentials,
      service: "s3",
      cache: this.#signingKeys,
      method,
      url,
      headers: {
        "X-Amz-Content-Sha256": new Uint8Array(digest).toHex(),
        // A bucket with Object Lock rejects an upload without a checksum. This is the one that all providers know.
        ...body && { "Content-MD5": createHash("md5").update(body).digest("base64") },
      },
    }).sign();
    // These are added after signing, because Google's front end rewrites Accept-Encoding before the signature is checked.
    headers.set("Accept-Encoding", "identity");
    if (range) headers.set("Range", range);
    return await fetch(url, { method, headers, body, signal, redirect: "manual", client: this.#http });
  }
}

/** Reads a leaf element of an XML document. */
export function xmlElement(xml: string, name: string): string | undefined {
  return new RegExp(`<${name}>([^<]*)</${name}>`).exec(xml)?.[1].replace(
    /&(?:#(x[\da-f]{1,5}|\d{1,6})|(amp|lt|gt|quot|apos));/g,
    (_, number, entity) => number ? String.fromCodePoint(Number(`0${number}`)) : XML_ENTITIES[entity],
  );
}

/** Checks that a successful response comes from S3. A proxy's maintenance page can have the status 200 too. */
async function receive({ range, ending }: S3Request, response: Response): Promise<S3Response> {
  const { status, headers, body } = response, length = Number(headers.get("Content-Length"));
  const isPage = status !== 204 && headers.get("Content-Length") !== "0" &&
    headers.get("Content-Type")?.startsWith("text/html");
  if (isPage || (range && status !== 206)) {
    await body?.cancel();
    throw new Error(`HTTP status ${status}, with ${isPage ? "a web page" : "the whole file instead of a range"}`);
  }
  if (length > BUFFERED_BYTES_MAX && !ending) return { length, body: body! };
  const bytes = await response.bytes();
  if (ending && !new TextDecoder().decode(bytes).trimEnd().endsWith(ending)) throw new Error("an incomplete listing");
  return { length: bytes.length, body: ReadableStream.from([bytes]) };
}

/** Only an error code shows that S3 itself has responded. A bare 404 or 403 is a proxy's, and so an outage. */
async function interpretError({ expectedCodes }: S3Request, response: Response): Promise<S3Response> {
  const { status, headers } = response, text = await response.text(), code = xmlElement(text, "Code");
  if (code !== undefined && expectedCodes?.includes(code)) return { code };
  const isMisdirected = status === 301 || code === "AuthorizationHeaderMalformed";
  const region = isMisdirected && (headers.get("x-amz-bucket-region") ?? xmlElement(text, "Region"));
  const details = code === undefined
    ? [text.replace(/<[^<>]*>/g, " "), headers.get("Location")]
    : [code, xmlElement(text, "Message"), xmlElement(text, "Details")]; // Google explains an error in Details.
  const explanation = [`HTTP status ${status}`, ...details].map((part) => part?.replace(/\s+/g, " ").trim())
    .filter(Boolean).join(": ").slice(0, EXPLANATION_LENGTH_MAX).replace(/\.$/, "");
  const remedy = region ? `. The bucket is in ${region}: correct server.snapshots.s3.url and region` : "";
  const isTransient = code === undefined
    ? status >= 400
    : TRANSIENT_CODES.includes(code) || [408, 429, 500, 502, 503, 504].includes(status);
  throw new (isTransient ? Error : PermanentError)(explanation + remedy);
}

/** Returns an error's innermost message, because `fetch` reports every network failure with the same text. */
function explain(error: Error): string {
  return error.cause instanceof Error ? explain(error.cause) : printable(error.message);
}
