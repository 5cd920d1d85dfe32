import { HttpConnection, type HttpResponse } from "../http_connection.ts";

/** The outcome of a request. */
export type Outcome =
  | { readonly kind: "responded"; readonly response: HttpResponse }
  /** The connection failed, so the request was never sent. */
  | { readonly kind: "not_sent"; readonly reason: string }
  /** The request was at least partly sent but got no response, so it may still take effect. */
  | { readonly kind: "unknown"; readonly reason: string };

/**
 * A connection that sends each request at most once. `fetch` silently retries when a keep-alive connection breaks, and
 * reports only the second attempt.
 */
export class AtMostOnceConnection implements Disposable {
  readonly #to: { readonly url: string; readonly token?: string };
  readonly #timeoutMs: number;
  #connection: HttpConnection | undefined;

  constructor({ url, token }: { url: string; token?: string }, { timeoutMs }: { timeoutMs: number }) {
    this.#to = { url, token };
    this.#timeoutMs = timeoutMs;
  }

  get url(): string {
    return this.#to.url;
  }

  /** Sends a request. Calls must not overlap. */
  async request(method: string, path: string, body?: unknown): Promise<Outcome> {
    try {
      this.#connection ??= await HttpConnection.open(this.#to);
    } catch (error) {
      return { kind: "not_sent", reason: String(error) };
    }
    const timer = setTimeout(() => this[Symbol.dispose](), this.#timeoutMs); // Ends the wait with an error.
    try {
      return { kind: "responded", response: await this.#connection.request(method, path, body) };
    } catch (error) {
      this[Symbol.dispose]();
      return { kind: "unknown", reason: String(error) };
    } finally {
      clearTimeout(timer);
    }
  }

  [Symbol.dispose](): void {
    this.#connection?.[Symbol.dispose]();
    this.#connection = undefined;
  }
}
