import { z } from "zod";
import { DRIVER_TITLES, DriverError } from "../driver.ts";
import { type Endpoint, type EngineAddress, engineAddress } from "./address.ts";
import type { EngineName } from "./engine.ts";
import { ResponseError, sanitize } from "./errors.ts";
import { type RawConnection, upgrade } from "./upgrade.ts";

/** Most requests take milliseconds, but an engine that starts many containers is slower. */
const TIMEOUT_MS = 60_000;
/** `/version` involves no work. */
const VERSION_MS_MAX = 10_000;
/** Ten times the size of a list of 500 containers. */
const RESPONSE_BYTES_MAX = 32 * 1024 * 1024;
/** The client supports API versions from 1.41 to this one. */
const API_MINOR_MAX = 44;
/** Podman's native API has its own version numbers. */
const LIBPOD_PREFIX = "/v4.0.0";

const VERSION = z.object({
  Version: z.string().default(""),
  ApiVersion: z.string(),
  MinAPIVersion: z.string().optional(),
});
const ERROR_BODY = z.object({ message: z.string() });

/** One request to an engine. */
export interface Call {
  /** Completes "Docker cannot …". */
  readonly operation: string;
  readonly method?: "GET" | "HEAD" | "POST" | "PUT" | "DELETE";
  /** Relative to the API version prefix. */
  readonly path: string;
  /** Omits the prefix, so that the engine responds in its newest API version. */
  readonly isUnversioned?: boolean;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** A stream is sent as it is, anything else as JSON. */
  readonly body?: unknown;
  /** Timeout for the response: its headers with {@link EngineClient.open}, otherwise all of it. */
  readonly timeoutMs?: number;
  /** Timeout for the body with {@link EngineClient.open}. Omitted for endless streams. */
  readonly bodyTimeoutMs?: number;
  readonly signal?: AbortSignal;
}

/** Resolves to undefined if `task` fails with one of `statuses`. */
export async function ignoreStatus<T>(statuses: readonly number[], task: Promise<T>): Promise<T | undefined> {
  try {
    return await task;
  } catch (error) {
    if (error instanceof ResponseError && statuses.includes(error.status)) return undefined;
    throw error;
  }
}

/** Compares engine versions, such as "4.9.4-rhel" and "4.6". */
export function isAtLeast(version: string, minimum: string): boolean {
  return version.localeCompare(minimum, "en", { numeric: true }) >= 0;
}

/** An HTTP client for Docker's API. All methods fail with {@link DriverError}. */
export class EngineClient implements Disposable {
  readonly name: EngineName;
  /** The engine's version, or "" before its first response. */
  version = "";
  /** A copy of `EngineInfo.idRange`, so set only for rootless Podman. It is added to the errors that it explains. */
  idRange: string | undefined;
  readonly #findEndpoints: () => readonly Endpoint[];
  /** The endpoint being tried, or in use. */
  #current: { readonly endpoint: Endpoint; readonly address: EngineAddress } | undefined;
  /** An endpoint has responded. The client keeps it, because another engine would have different containers. */
  #isPinned = false;
  #prefix: Promise<string> | undefined;
  /** Keeps responses alive, because Deno drops the abort signal of a `fetch` whose response was garbage collected. */
  readonly #responses = new WeakMap<ReadableStream, Response>();

  constructor(name: EngineName, findEndpoints: () => readonly Endpoint[]) {
    this.name = name;
    this.#findEndpoints = findEndpoints;
  }

  /** Sends a request and discards the response body. */
  async done(call: Call): Promise<void> {
    await this.#exchange(await this.#path(call), call, (response) => response.body?.cancel() ?? Promise.resolve());
  }

  /** Returns the response headers. */
  async head(call: Call): Promise<Headers> {
    return await this.#exchange(await this.#path(call), call, ({ headers }) => Promise.resolve(headers));
  }

  async json<Schema extends z.ZodType>(schema: Schema, call: Call): Promise<z.output<Schema>> {
    const text = await this.#exchange(await this.#path(call), call, textOf);
    return this.parse(schema, text, call);
  }

  /** Streams the response body with backpressure. A truncated body is an error. */
  async open(call: Call): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
    const overdue = new AbortController();
    const signal = call.signal ? AbortSignal.any([call.signal, overdue.signal]) : overdue.signal;
    const response = await this.#exchange(await this.#path(call), { ...call, signal }, (head) => Promise.resolve(head));
    const reader = (response.body ?? ReadableStream.from([])).getReader();
    const { bodyTimeoutMs } = call;
    if (bodyTimeoutMs !== undefined) {
      const timer = setTimeout(() => overdue.abort(timeoutError(bodyTimeoutMs)), bodyTimeoutMs);
      reader.closed.catch(() => {}).finally(() => clearTimeout(timer));
    }
    const stream = new ReadableStream<Uint8Array<ArrayBuffer>>({
      pull: async (controller) => {
        try {
          const { done, value } = await reader.read();
          call.signal?.throwIfAborted();
          if (done) controller.close();
          else controller.enqueue(value);
        } catch (error) {
          controller.error(this.#failure(call, error));
        }
      },
      cancel: (reason) => reader.cancel(reason),
    }, { highWaterMark: 0 });
    this.#responses.set(stream, response);
    return stream;
  }

  /** Upgrades a request to a raw connection. */
  async upgrade(call: Call): Promise<RawConnection> {
    const path = await this.#path(call);
    return await this.#within(call, async (signal) => {
      const outcome = await upgrade(this.#address, { path, body: JSON.stringify(call.body ?? {}), signal });
      if (outcome.kind === "upgraded") return outcome.raw;
      throw this.#responseError(call, outcome.status, outcome.body);
    });
  }

  /** Parses and validates JSON. */
  parse<Schema extends z.ZodType>(schema: Schema, text: string, call: Call): z.output<Schema> {
    let value: unknown;
    try {
      value = JSON.parse(text);
    } catch {
      throw this.invalidResponse(call, "it is not JSON");
    }
    const result = schema.safeParse(value);
    if (result.success) return result.data;
    const { path, message } = result.error.issues[0];
    throw this.invalidResponse(call, `${path.join(".") || "it"}: ${message}`);
  }

  /** Creates the error for a malformed response. */
  invalidResponse(call: Call, reason: string): DriverError {
    return new DriverError(
      "unavailable",
      `${this.#description} sent an invalid response to the request to ${call.operation}: ${reason}`,
    );
  }

  /** Creates the error for a failure reported inside a successful response. */
  streamError(call: Call, reason: string): DriverError {
    return this.#responseError(call, 500, reason);
  }

  [Symbol.dispose](): void {
    this.#current?.address[Symbol.dispose]();
  }

  get #description(): string {
    const { host, source } = this.#current!.endpoint;
    return `${DRIVER_TITLES[this.name]} at ${host}${source ? ` (${source})` : ""}`;
  }

  get #address(): EngineAddress {
    return this.#current!.address;
  }

  /** Finds the endpoint and returns the API's path prefix. The error names every endpoint that was tried. */
  async #connect(): Promise<string> {
    if (this.#isPinned) {
      this.#reloadCertificates();
      return await this.#negotiateVersion();
    }
    const failures: DriverError[] = [];
    for (const endpoint of this.#configure(this.#findEndpoints)) {
      this.#use(endpoint);
      try {
        const prefix = await this.#negotiateVersion();
        this.#isPinned = true;
        return prefix;
      } catch (error) {
        failures.push(error as DriverError);
      }
    }
    throw failures.length === 1
      ? failures[0]
      : new DriverError("unavailable", failures.map(({ message }) => message).join("; "));
  }

  #use(endpoint: Endpoint): void {
    const address = this.#configure(() => engineAddress(endpoint), ` at ${endpoint.host}`);
    this.#current?.address[Symbol.dispose]();
    this.#current = { endpoint, address };
  }

  /** Picks up renewed TLS files after a connection has failed. */
  #reloadCertificates(): void {
    const { host, tls } = this.#current!.endpoint;
    const latest = tls && this.#configure(this.#findEndpoints).find((endpoint) => endpoint.host === host);
    if (latest?.tls && JSON.stringify(latest.tls) !== JSON.stringify(tls)) this.#use(latest);
  }

  #configure<T>(step: () => T, location = ""): T {
    try {
      return step();
    } catch (cause) {
      throw new DriverError(
        "unavailable",
        `Cannot connect to ${DRIVER_TITLES[this.name]}${location}: ${reasonOf(cause)}`,
        { cause },
      );
    }
  }

  async #path({ path, query = {}, isUnversioned }: Call): Promise<string> {
    this.#prefix ??= this.#connect().catch((error) => {
      this.#prefix = undefined;
      throw error;
    });
    const search = new URLSearchParams(query).toString();
    const negotiated = await this.#prefix, prefix = isUnversioned ? "" : negotiated;
    return `${path.startsWith("/libpod/") ? LIBPOD_PREFIX : prefix}${path}${search === "" ? "" : `?${search}`}`;
  }

  /** Negotiates the API version. Docker 29 rejects versions before 1.44, and old engines reject newer ones. */
  async #negotiateVersion(): Promise<string> {
    const call = { operation: "report its version", path: "/version", timeoutMs: VERSION_MS_MAX };
    const { Version, ApiVersion, MinAPIVersion = "" } = this.parse(
      VERSION,
      await this.#exchange(call.path, call, textOf),
      call,
    );
    this.version = Version;
    const minor = (version: string) => Number(/^1\.(\d+)$/.exec(version)?.[1] ?? 0);
    return `/v1.${Math.max(minor(MinAPIVersion), Math.min(minor(ApiVersion) || API_MINOR_MAX, API_MINOR_MAX))}`;
  }

  #exchange<T>(path: string, call: Call, read: (response: Response) => Promise<T>): Promise<T> {
    const isStream = call.body instanceof ReadableStream;
    return this.#within(call, async (signal) => {
      const response = await fetch(`${this.#address.url}${path}`, {
        client: this.#address.client,
        method: call.method,
        headers: { "content-type": isStream ? "application/x-tar" : "application/json", ...call.headers },
        body: call.body instanceof ReadableStream ? call.body : JSON.stringify(call.body),
        signal,
      });
      if (response.ok) return await read(response);
      throw this.#responseError(call, response.status, await textOf(response));
    });
  }

  async #within<T>(call: Call, task: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { timeoutMs = TIMEOUT_MS, signal } = call;
    const overdue = new AbortController();
    const timer = setTimeout(() => overdue.abort(timeoutError(timeoutMs)), timeoutMs);
    try {
      return await task(signal ? AbortSignal.any([signal, overdue.signal]) : overdue.signal);
    } catch (error) {
      throw this.#failure(call, overdue.signal.aborted ? overdue.signal.reason : error);
    } finally {
      clearTimeout(timer);
    }
  }

  #responseError(call: Call, status: number, body: string): ResponseError {
    if (status === 400) this.#prefix = undefined; // The engine may have been upgraded.
    let reason = body.trim();
    try {
      reason = ERROR_BODY.parse(JSON.parse(body)).message;
    } catch {
      // A proxy in between may respond with text or HTML.
    }
    const subject = `${DRIVER_TITLES[this.name]} cannot ${call.operation}`;
    return new ResponseError(status, { subject, reason, idRange: this.idRange });
  }

  #failure(call: Call, error: unknown): DriverError {
    if (error instanceof DriverError) return error;
    if (call.signal?.aborted && !isTimeout(call.signal.reason)) {
      return new DriverError("transient", `The request to ${call.operation} was cancelled`);
    }
    if (this.#isPinned) this.#prefix = undefined; // The engine may return with another version.
    const problem = isTimeout(error) ? `did not respond to the request to ${call.operation}` : "is unreachable";
    return new DriverError("unavailable", `${this.#description} ${problem}: ${sanitize(reasonOf(error))}`, {
      cause: error,
    });
  }
}

async function textOf(response: Response): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  let bytes = 0;
  for await (const chunk of response.body ?? []) {
    bytes += chunk.length;
    if (bytes > RESPONSE_BYTES_MAX) throw new Error(`the response has more than ${RESPONSE_BYTES_MAX} bytes`);
    text += decoder.decode(chunk, { stream: true });
  }
  return text + decoder.decode();
}

/** Returns the innermost cause, without the placeholder URL that Deno prepends. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.cause instanceof Error) return reasonOf(error.cause);
  return error.message.replace(/^error sending request for url \([^)]*\): /, "").replace(/^client error \(\w+\): /, "");
}

function timeoutError(ms: number): DOMException {
  return new DOMException(`timed out after ${ms / 1000} s`, "TimeoutError");
}

function isTimeout(reason: unknown): boolean {
  return reason instanceof DOMException && reason.name === "TimeoutError";
}
