import { z } from "zod";
import { printable } from "../../base/mod.ts";
import { DriverError } from "../driver.ts";
import { type Endpoint, type EngineAddress, engineAddress } from "./address.ts";
import { ENGINE_TITLES, type EngineName } from "./engine.ts";
import { type RawLine, upgrade } from "./upgrade.ts";

/** Most answers take milliseconds. An engine that starts many containers at once is slower. */
const ANSWER_MS_MAX = 60_000;
/** What `/version` says is known by heart. */
const VERSION_MS_MAX = 10_000;
/** 500 containers with long labels are a tenth of this. */
const ANSWER_BYTES_MAX = 32 * 1024 * 1024;
/** Longer reasons are no help to people. */
const REASON_LENGTH_MAX = 1_000;
/** We are written for version 1.41 to this one. */
const API_MINOR_MAX = 44;

/** What engines, runtimes and registries say of mistakes. All else may pass: full disks, lines that are down, limits of a registry. */
const LASTING = new RegExp(
  [
    "not found|no such file|denied|unauthorized|invalid reference|manifest unknown|name unknown|no matching manifest",
    "must be lowercase|unknown capability|invalid volume|invalid mount|duplicate mount|unable to set memory limit",
    "cannot overwrite|file exists|not a directory|no command or entrypoint|no container with name|address already in use|port is already allocated",
    "forbidden|\\b40[134]\\b(?![.:/-]\\w)|authentication required|no basic auth|incorrect username|x509|no such host",
    "HTTP response to HTTPS|no image found|short-name|unsupported media type|exec format error|read-only file system",
    "unable to find (user|group)|could not select device driver|unknown runtime|cannot assign requested address",
  ].join("|"),
  "i",
);

const VERSION = z.object({ ApiVersion: z.string(), MinAPIVersion: z.string().optional() });
const REFUSAL = z.object({ message: z.string() });

/** One request to an engine. */
export interface Call {
  /** Completes "Docker cannot …". */
  readonly aim: string;
  readonly method?: "GET" | "HEAD" | "POST" | "PUT" | "DELETE";
  /** Below the version. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** A stream is sent as it is, anything else as JSON. */
  readonly body?: unknown;
  /** Until the answer begins; with {@link EngineClient.json} and {@link EngineClient.done} until it is complete. */
  readonly answerMsMax?: number;
  /** From then on until the end, with {@link EngineClient.open}. Left out where the answer has no end. */
  readonly bodyMsMax?: number;
  readonly signal?: AbortSignal;
}

/** What an engine said no to. */
export class Refusal extends DriverError {
  readonly status: number;

  constructor(status: number, message: string) {
    super(kindOf(status, message), message);
    this.status = status;
  }
}

/** 409 is about what a container does just now. 5xx can be anything, with Podman above all: there the words decide. */
function kindOf(status: number, message: string): DriverError["kind"] {
  if (status >= 500) return LASTING.test(message) ? "rejected" : "transient";
  return status === 409 || status === 429 ? "transient" : "rejected";
}

/** Undefined where the engine refuses `task` with one of `statuses`: then things are already as they should be. */
export async function unless<T>(statuses: readonly number[], task: Promise<T>): Promise<T | undefined> {
  try {
    return await task;
  } catch (error) {
    if (error instanceof Refusal && statuses.includes(error.status)) return undefined;
    throw error;
  }
}

/** Speaks Docker's REST API. Every method throws {@link DriverError} and nothing else. */
export class EngineClient implements Disposable {
  readonly name: EngineName;
  readonly #findEndpoints: () => readonly Endpoint[];
  /** The endpoint being tried, or in use. */
  #current: { readonly endpoint: Endpoint; readonly address: EngineAddress } | undefined;
  /** An endpoint has responded. The client keeps it, because another engine would have different containers. */
  #isPinned = false;
  #prefix: Promise<string> | undefined;
  /** Of open streams. Deno forgets the signal of a `fetch` whose response was collected as garbage: nothing could end the line then. */
  readonly #responses = new WeakMap<ReadableStream, Response>();

  constructor(name: EngineName, findEndpoints: () => readonly Endpoint[]) {
    this.name = name;
    this.#findEndpoints = findEndpoints;
  }

  /** Takes no notice of what a successful answer holds. */
  async done(call: Call): Promise<void> {
    await this.#exchange(await this.#path(call), call, (response) => response.body?.cancel() ?? Promise.resolve());
  }

  /** What an answer says of itself. */
  async head(call: Call): Promise<Headers> {
    return await this.#exchange(await this.#path(call), call, ({ headers }) => Promise.resolve(headers));
  }

  async json<Schema extends z.ZodType>(schema: Schema, call: Call): Promise<z.output<Schema>> {
    const text = await this.#exchange(await this.#path(call), call, textOf);
    return this.parse(schema, text, call);
  }

  /** The bytes of an answer. Who reads slowly slows the engine down. Breaks off with an error, never quietly. */
  async open(call: Call): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
    const overdue = new AbortController();
    const signal = call.signal ? AbortSignal.any([call.signal, overdue.signal]) : overdue.signal;
    const response = await this.#exchange(await this.#path(call), { ...call, signal }, (head) => Promise.resolve(head));
    const reader = (response.body ?? ReadableStream.from([])).getReader();
    const { bodyMsMax } = call;
    if (bodyMsMax !== undefined) {
      const timer = setTimeout(() => overdue.abort(tookTooLong(bodyMsMax)), bodyMsMax);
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

  /** Makes a raw connection of a request. */
  async upgrade(call: Call): Promise<RawLine> {
    const path = await this.#path(call);
    return await this.#within(call, async (signal) => {
      const outcome = await upgrade(this.#address, { path, body: JSON.stringify(call.body ?? {}), signal });
      if (outcome.kind === "upgraded") return outcome.line;
      throw this.#refusal(call, outcome.status, outcome.body);
    });
  }

  /** Reads JSON that should have a certain form. */
  parse<Schema extends z.ZodType>(schema: Schema, text: string, call: Call): z.output<Schema> {
    let value: unknown;
    try {
      value = JSON.parse(text);
    } catch {
      throw this.nonsense(call, "it is not JSON");
    }
    const result = schema.safeParse(value);
    if (result.success) return result.data;
    const { path, message } = result.error.issues[0];
    throw this.nonsense(call, `${path.join(".") || "it"}: ${message}`);
  }

  /** An answer that no engine gives. */
  nonsense(call: Call, why: string): DriverError {
    return new DriverError("unavailable", `${this.#place} answers nonsense when asked to ${call.aim}: ${why}`);
  }

  /** For an error that came inside an answer which began as a success. */
  refused(call: Call, why: string): DriverError {
    return new Refusal(500, `${ENGINE_TITLES[this.name]} cannot ${call.aim}: ${shown(why)}`);
  }

  [Symbol.dispose](): void {
    this.#current?.address[Symbol.dispose]();
  }

  get #place(): string {
    const { host, source } = this.#current!.endpoint;
    return `${ENGINE_TITLES[this.name]} at ${host}${source ? ` (${source})` : ""}`;
  }

  get #address(): EngineAddress {
    return this.#current!.address;
  }

  /** Finds the endpoint and returns the API's path prefix. The error names every endpoint that was tried. */
  async #connect(): Promise<string> {
    if (this.#isPinned) return await this.#askVersion();
    const failures: DriverError[] = [];
    for (const endpoint of this.#configure(this.#findEndpoints)) {
      const address = this.#configure(() => engineAddress(endpoint), ` at ${endpoint.host}`);
      this.#current?.address[Symbol.dispose]();
      this.#current = { endpoint, address };
      try {
        const prefix = await this.#askVersion();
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

  #configure<T>(step: () => T, location = ""): T {
    try {
      return step();
    } catch (cause) {
      throw new DriverError(
        "unavailable",
        `Cannot connect to ${ENGINE_TITLES[this.name]}${location}: ${reasonOf(cause)}`,
        { cause },
      );
    }
  }

  async #path({ path, query = {} }: Call): Promise<string> {
    this.#prefix ??= this.#connect().catch((error) => {
      this.#prefix = undefined;
      throw error;
    });
    const search = new URLSearchParams(query).toString();
    return `${await this.#prefix}${path}${search === "" ? "" : `?${search}`}`;
  }

  /** New engines refuse old versions (Docker 29 those before 1.44), and old engines new ones. */
  async #askVersion(): Promise<string> {
    const call = { aim: "tell its version", path: "/version", answerMsMax: VERSION_MS_MAX };
    const { ApiVersion, MinAPIVersion = "" } = this.parse(
      VERSION,
      await this.#exchange(call.path, call, textOf),
      call,
    );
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
      throw this.#refusal(call, response.status, await textOf(response));
    });
  }

  async #within<T>(call: Call, task: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { answerMsMax = ANSWER_MS_MAX, signal } = call;
    const overdue = new AbortController();
    const timer = setTimeout(() => overdue.abort(tookTooLong(answerMsMax)), answerMsMax);
    try {
      return await task(signal ? AbortSignal.any([signal, overdue.signal]) : overdue.signal);
    } catch (error) {
      throw this.#failure(call, overdue.signal.aborted ? overdue.signal.reason : error);
    } finally {
      clearTimeout(timer);
    }
  }

  #refusal(call: Call, status: number, body: string): Refusal {
    if (status === 400) this.#prefix = undefined; // Perhaps the engine was replaced by one that refuses our version.
    let reason = body.trim();
    try {
      reason = REFUSAL.parse(JSON.parse(body)).message;
    } catch {
      // Something in between, such as a proxy, answers with text or a page.
    }
    return new Refusal(
      status,
      `${ENGINE_TITLES[this.name]} cannot ${call.aim}: ${shown(reason) || `status ${status}`}`,
    );
  }

  #failure(call: Call, error: unknown): DriverError {
    if (error instanceof DriverError) return error;
    if (call.signal?.aborted && !isTimeout(call.signal.reason)) {
      return new DriverError("transient", `${ENGINE_TITLES[this.name]} was asked to ${call.aim}, and then to leave it`);
    }
    if (this.#isPinned) this.#prefix = undefined; // The engine that comes back may be another one.
    return new DriverError("unavailable", `${this.#place} does not answer: ${shown(reasonOf(error))}`, {
      cause: error,
    });
  }
}

async function textOf(response: Response): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  let bytes = 0;
  for await (const piece of response.body ?? []) {
    bytes += piece.length;
    if (bytes > ANSWER_BYTES_MAX) throw new Error(`its answer has more than ${ANSWER_BYTES_MAX} bytes`);
    text += decoder.decode(piece, { stream: true });
  }
  return text + decoder.decode();
}

/** The innermost cause, without the URL of our own making that the runtime puts in front. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.cause instanceof Error) return reasonOf(error.cause);
  return error.message.replace(/^error sending request for url \([^)]*\): /, "").replace(/^client error \(\w+\): /, "");
}

function tookTooLong(ms: number): DOMException {
  return new DOMException(`it took more than ${ms / 1000} s`, "TimeoutError");
}

function isTimeout(reason: unknown): boolean {
  return reason instanceof DOMException && reason.name === "TimeoutError";
}

/** Of no help to people: the options of a copy, as Podman tells them, and Docker's ids of a container in its network. */
const NOISE = / for copier\.request\{.*\}| on endpoint \S+ \([\da-f]+\)/s;

function shown(reason: string): string {
  return printable(reason.replace(NOISE, "").trim().slice(0, REASON_LENGTH_MAX));
}
