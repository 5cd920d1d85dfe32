import { SESSION_COOKIE } from "../../src/server/http/mod.ts";

const READ_BYTES = 64 * 1024;
/** Far above any expected response size. */
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;
const CRLF = "\r\n";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** A response with its body as a string. */
export interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

/**
 * A minimal HTTP/1.1 keep-alive client for sequential requests. Benchmarks use it because `fetch` costs the client more
 * CPU time than the server needs to respond.
 */
export class HttpConnection implements Disposable {
  readonly #connection: Deno.TcpConn;
  readonly #head: string;
  #buffer = new Uint8Array(READ_BYTES);
  #filled = 0;
  #previous: Promise<unknown> = Promise.resolve();

  private constructor(connection: Deno.TcpConn, head: string) {
    this.#connection = connection;
    this.#head = head;
  }

  /**
   * Connects to an `http:` URL. With `cookie`, the token is sent as a session cookie.
   *
   * @throws if the connection fails
   */
  static async open(
    { url, token, cookie = false, headers }: {
      readonly url: string;
      readonly token?: string;
      readonly cookie?: boolean;
      readonly headers?: Readonly<Record<string, string>>;
    },
  ): Promise<HttpConnection> {
    const { hostname, port, host } = new URL(url);
    const connection = await Deno.connect({ hostname, port: Number(port) });
    connection.setNoDelay(true);
    const proof = cookie ? `Cookie: ${SESSION_COOKIE}=${token}` : `Authorization: Bearer ${token}`;
    const authorization = token === undefined ? "" : `${CRLF}${proof}`;
    const lines = Object.entries({ Host: host, Accept: "application/json", ...headers }).map((pair) => pair.join(": "));
    return new HttpConnection(connection, `${lines.join(CRLF)}${authorization}${CRLF}`);
  }

  /**
   * Sends a request after any that are in flight.
   *
   * @throws if the connection breaks
   */
  request(method: string, path: string, body?: unknown): Promise<HttpResponse> {
    const turn = this.#previous.then(() => this.#exchange(method, path, body));
    this.#previous = turn.catch(() => undefined);
    return turn;
  }

  [Symbol.dispose](): void {
    this.#connection.close();
  }

  async #exchange(method: string, path: string, body: unknown): Promise<HttpResponse> {
    const payload = body === undefined ? "" : JSON.stringify(body);
    const bodyHeaders = body === undefined
      ? ""
      : `Content-Type: application/json${CRLF}Content-Length: ${encoder.encode(payload).length}${CRLF}`;
    await this.#write(encoder.encode(`${method} ${path} HTTP/1.1${CRLF}${this.#head}${bodyHeaders}${CRLF}${payload}`));
    const headBytes = await this.#readUntil(() => endOfHead(this.#buffer.subarray(0, this.#filled)));
    const head = decoder.decode(this.#buffer.subarray(0, headBytes));
    const length = Number(/^content-length: (\d+)/im.exec(head)?.[1] ?? 0);
    const whole = headBytes + length;
    await this.#readUntil(() => this.#filled >= whole ? whole : undefined);
    const response = {
      status: Number(head.slice(9, 12)),
      body: decoder.decode(this.#buffer.subarray(headBytes, whole)),
    };
    this.#buffer.copyWithin(0, whole, this.#filled);
    this.#filled -= whole;
    return response;
  }

  async #write(bytes: Uint8Array): Promise<void> {
    for (let sent = 0; sent < bytes.length;) sent += await this.#connection.write(bytes.subarray(sent));
  }

  /** Reads until `position` returns an offset. */
  async #readUntil(position: () => number | undefined): Promise<number> {
    for (;;) {
      const found = position();
      if (found !== undefined) return found;
      if (this.#filled === this.#buffer.length) this.#grow();
      const count = await this.#connection.read(this.#buffer.subarray(this.#filled));
      if (count === null) throw new Error("The server closed the connection during a response");
      this.#filled += count;
    }
  }

  #grow(): void {
    const length = this.#buffer.length * 2;
    if (length > RESPONSE_BYTES_MAX) throw new Error(`The response exceeds ${RESPONSE_BYTES_MAX} bytes`);
    const larger = new Uint8Array(length);
    larger.set(this.#buffer);
    this.#buffer = larger;
  }
}

/** Returns the offset of the body, or undefined while the headers are incomplete. */
function endOfHead(bytes: Uint8Array): number | undefined {
  for (let at = 3; at < bytes.length; at++) {
    if (bytes[at] === 10 && bytes[at - 1] === 13 && bytes[at - 2] === 10 && bytes[at - 3] === 13) return at + 1;
  }
  return undefined;
}
