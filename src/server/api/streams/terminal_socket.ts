import {
  CONTROL_PREFIX,
  decodeControl,
  PING_INTERVAL_MS,
  type ServerMessage,
  WINDOW_BYTES,
} from "../../../../static/terminal_protocol.js";
import { type Clock, withTimeout } from "../../../base/mod.ts";
import {
  ConnectError,
  type SpaceConnection,
  type TerminalAttachment,
  type TerminalRequest,
} from "../../../runtime/connect/mod.ts";
import { connectionError } from "../spaces/connection.ts";

/** Limit of the socket's send buffer. Upstream's clients acknowledge nothing, and other clients are untrusted. */
const BUFFERED_BYTES_MAX = 256 * 1024;
/** A WebSocket has no drain event, so its buffer is polled. */
const DRAIN_POLL_MS = 10;
/** Messages held while the session is being attached. */
const EARLY_BYTES_MAX = 1024 * 1024;

/** Options of {@link TerminalSocket}. */
export interface TerminalSocketOptions {
  /** Closed together with the socket. */
  readonly connection: SpaceConnection;
  readonly request: TerminalRequest;
  readonly clock: Clock;
}

/** Serves the protocol of `static/terminal_protocol.js` on a WebSocket that has been upgraded but is not open yet. */
export class TerminalSocket {
  readonly #socket: WebSocket;
  readonly #options: TerminalSocketOptions;
  readonly #isResumable: boolean;
  readonly #early: Array<string | ArrayBuffer> = [];
  #earlyBytes = 0;
  #terminal: TerminalAttachment | undefined;
  #sentBytes = 0;
  #ackedBytes = 0;
  #isPongPending = false;
  #wake = () => {};

  constructor(socket: WebSocket, options: TerminalSocketOptions) {
    this.#socket = socket;
    this.#options = options;
    this.#isResumable = options.request.name !== undefined;
    socket.binaryType = "arraybuffer";
    socket.onopen = () => void this.#forwardEvents().catch((error) => this.#fail(error)).finally(() => this.close());
    socket.onmessage = ({ data }) => void this.#receive(data).catch(() => this.close());
    socket.onclose = socket.onerror = () => options.connection.close();
  }

  /** Closes the socket. The client may reattach. */
  close(): void {
    this.#options.connection.close();
    if (this.#socket.readyState <= WebSocket.OPEN) this.#socket.close();
  }

  async #forwardEvents(): Promise<void> {
    const { connection, request, clock } = this.#options;
    const attaching = connection.terminal(request);
    while (!await withTimeout(clock, PING_INTERVAL_MS / 2, attaching)) this.#sendMessage({ type: "waiting" });
    this.#terminal = await attaching;
    for (const data of this.#early.splice(0)) this.#receive(data).catch(() => this.close());
    for await (const event of this.#terminal.events) {
      if (event instanceof Uint8Array) {
        await this.#sendOutput(event);
        continue;
      }
      this.#sendMessage(event);
      if (event.type === "opened") this.#sentBytes = this.#ackedBytes = event.from;
      else if (event.type !== "started") return;
    }
    connection.closed.throwIfAborted();
  }

  /** Reports a permanent error. After a temporary one the socket just closes, and the client reconnects. */
  #fail(error: unknown): void {
    const failure = ConnectError.from(this.#options.connection.closed.reason ?? error), { code } = failure;
    if (code === "closed" || (code === "unavailable" && this.#isResumable)) return;
    this.#sendMessage({ type: "refused", reason: failure.message, code: connectionError(failure).code });
  }

  async #sendOutput(bytes: Uint8Array): Promise<void> {
    const { clock, connection } = this.#options;
    this.#send(new Uint8Array(bytes));
    this.#sentBytes += bytes.length;
    const isWindowFull = () => this.#isResumable && this.#sentBytes - this.#ackedBytes > WINDOW_BYTES;
    while (!connection.closed.aborted && (this.#isBufferFull || isWindowFull())) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        clock.after(DRAIN_POLL_MS, resolve);
      });
    }
  }

  async #receive(data: string | ArrayBuffer): Promise<void> {
    const bytes = typeof data === "string" ? new TextEncoder().encode(data) : new Uint8Array(data);
    const terminal = this.#terminal;
    if (terminal === undefined) {
      this.#earlyBytes += bytes.length + 1;
      return this.#earlyBytes > EARLY_BYTES_MAX ? this.close() : void this.#early.push(data);
    }
    if (typeof data === "string" || bytes[0] !== CONTROL_PREFIX) return terminal.write(bytes);
    const message = decodeControl(bytes);
    if (message === undefined) return;
    if ("cols" in message) return terminal.resize({ columns: message.cols, rows: message.rows });
    if ("seen" in message) {
      this.#ackedBytes = Math.min(this.#sentBytes, Math.max(this.#ackedBytes, message.seen));
      return this.#wake();
    }
    if (this.#isBufferFull || this.#isPongPending) return;
    this.#isPongPending = true;
    this.#sendMessage({ type: "pong", ping: message.ping, typed: await terminal.inputCount() });
    this.#isPongPending = false;
  }

  get #isBufferFull(): boolean {
    return this.#socket.bufferedAmount > BUFFERED_BYTES_MAX;
  }

  #sendMessage(message: ServerMessage): void {
    if (this.#isResumable) this.#send(JSON.stringify(message));
    else if (message.type === "refused") this.#send(`\r\nknot: ${message.reason}\r\n`);
  }

  #send(data: string | Uint8Array<ArrayBuffer>): void {
    if (this.#socket.readyState === WebSocket.OPEN) this.#socket.send(data);
  }
}
