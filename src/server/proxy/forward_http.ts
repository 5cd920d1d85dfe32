import type { Socket } from "node:net";
import type { Duplex, Readable } from "node:stream";
import { type Dispatcher, Pool } from "undici";
import { responseHeaders } from "./headers.ts";

/** Connections per pool. Each event stream holds one; further requests wait. */
const CONNECTIONS_MAX = 256;
/** Response bytes buffered for a slow client before the application is paused. */
const BUFFER_BYTES = 256 * 1024;
/** A response of known length up to this size is sent in one piece, which costs far less than a stream. */
const WHOLE_BODY_BYTES_MAX = 64 * 1024;
/** Applications with large cookies or policies exceed the default of 16 KiB. */
const HEADER_BYTES_MAX = 64 * 1024;
/** Only requests that last this long watch for a client's disconnect, because a request's signal costs 10% of the rate. */
const WATCH_CLIENT_AFTER_MS = 100;
const NULL_BODY_STATUSES = [204, 205, 304];

/** A request as it is sent to the application. */
export interface OutgoingRequest {
  readonly path: string;
  readonly headers: Record<string, string>;
  /** Called once when the exchange has ended, however it ended. */
  readonly onDone: () => void;
}

/** Creates a pool of HTTP/1.1 connections from `dial`. It has no timeouts: a request may sit at a breakpoint. */
export function createPool(dial: () => Promise<Duplex>): Pool {
  return new Pool("http://space", {
    connections: CONNECTIONS_MAX,
    headersTimeout: 0,
    bodyTimeout: 0,
    maxHeaderSize: HEADER_BYTES_MAX,
    connect: (_options, callback) =>
      void dial().then((socket) => callback(null, socket as Socket), (error) => callback(error, null)),
  });
}

/**
 * Forwards a request, streaming both bodies unchanged and with backpressure.
 *
 * @throws {Error} if the connection fails before the response begins
 */
export function forwardHttp(pool: Pool, request: Request, outgoing: OutgoingRequest): Promise<Response> {
  const { path, headers, onDone } = outgoing;
  const relay = new ResponseRelay(request, onDone);
  // undici accepts any async iterable, although its types do not say so.
  const body = request.body as unknown as Readable | null;
  if (body === null) delete headers["content-length"];
  pool.dispatch({ method: request.method, path, headers, body }, relay);
  return relay.response;
}

/** Turns undici's callbacks into a `Response`. */
class ResponseRelay implements Dispatcher.DispatchHandler {
  readonly #result = Promise.withResolvers<Response>();
  readonly response = this.#result.promise;
  readonly #request: Request;
  readonly #onDone: () => void;
  #init: ResponseInit = {};
  #whole: Uint8Array<ArrayBuffer> | null = null;
  #receivedBytes = 0;
  #stream: ReadableStreamDefaultController<Uint8Array> | undefined;
  #watchTimer: ReturnType<typeof setTimeout> | undefined;
  #isDone = false;

  constructor(request: Request, onDone: () => void) {
    this.#request = request;
    this.#onDone = onDone;
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    const abort = () => this.#isDone || controller.abort(new Error("The client disconnected"));
    this.#watchTimer ??= setTimeout(() => {
      const { signal } = this.#request;
      if (signal.aborted) abort();
      else signal.addEventListener("abort", abort);
    }, WATCH_CLIENT_AFTER_MS);
  }

  onResponseStart(
    controller: Dispatcher.DispatchController,
    status: number,
    headers: Record<string, string | string[] | undefined>,
  ): void {
    if (status < 200) return;
    this.#init = { status, headers: responseHeaders(headers) };
    if (this.#request.method === "HEAD" || NULL_BODY_STATUSES.includes(status)) {
      // Responds now, because undici later rejects a 304 that states a length, which RFC 9110 §8.6 allows.
      return this.#result.resolve(new Response(null, this.#init));
    }
    const length = Number(headers["content-length"]);
    if (length <= WHOLE_BODY_BYTES_MAX) {
      this.#whole = new Uint8Array(length);
      return;
    }
    const body = new ReadableStream<Uint8Array>({
      start: (stream) => void (this.#stream = stream),
      pull: () => controller.resume(),
      cancel: () => void (this.#isDone || controller.abort(new Error("The client disconnected"))),
    }, new ByteLengthQueuingStrategy({ highWaterMark: BUFFER_BYTES }));
    this.#result.resolve(new Response(body, this.#init));
  }

  onResponseData(controller: Dispatcher.DispatchController, chunk: Uint8Array): void {
    if (this.#stream === undefined) {
      this.#whole?.set(chunk, this.#receivedBytes);
      this.#receivedBytes += chunk.length;
    } else if (chunk.length > 0) {
      this.#stream.enqueue(chunk);
      if (this.#stream.desiredSize! <= 0) controller.pause();
    }
  }

  onResponseEnd(): void {
    if (this.#stream === undefined) this.#result.resolve(new Response(this.#whole, this.#init));
    else this.#stream.close();
    this.#finish();
  }

  onResponseError(_controller: Dispatcher.DispatchController, error: Error): void {
    this.#result.reject(error);
    this.#stream?.error(error);
    this.#finish();
  }

  #finish(): void {
    clearTimeout(this.#watchTimer);
    if (!this.#isDone) this.#onDone();
    this.#isDone = true;
  }
}
