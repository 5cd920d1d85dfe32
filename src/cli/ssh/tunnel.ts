import { printable } from "../../base/mod.ts";
import { type ByteStream, fromWebSocket, Multiplexer, StreamError } from "../../channels/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { dialSpace, HandshakeFailure } from "../client/dial.ts";
import { remoteOf } from "../client/remote.ts";

/** Detects a dead connection within about a minute. */
const KEEPALIVE_MS = 15_000;

/** A WebSocket to one of a space's tunnel routes. It carries any number of connections, and reconnects on demand. */
export class Tunnel implements Disposable {
  readonly #io: Io;
  readonly #space: string;
  readonly #path: string;
  readonly #errorPrefix: string;
  #channels: Promise<Multiplexer> | undefined;
  #hasConnected = false;

  constructor(io: Io, { space, target }: { space: string; target: "ssh" | "exec" | `port/${number}` }) {
    this.#io = io;
    this.#space = space;
    this.#path = `/proxy/spaces/${encodeURIComponent(space)}/${target}`;
    this.#errorPrefix = `Cannot connect to space "${space}"`;
  }

  /** Whether a handshake has succeeded, so that the server may have acted on a request. */
  get hasConnected(): boolean {
    return this.#hasConnected;
  }

  /** Checks access without upgrading, which unlike a WebSocket handshake reports the reason. @throws {CommandFailure} */
  async check(): Promise<void> {
    await remoteOf(this.#io).read({ path: this.#path, errorPrefix: this.#errorPrefix });
  }

  /** Opens a connection. @throws {CommandFailure} */
  async open(request: object = {}): Promise<ByteStream> {
    const channels = await (this.#channels ??= this.#connect());
    try {
      return (await channels.open(request)).stream;
    } catch (error) {
      const { code, message } = StreamError.from(error);
      if (code === "disconnected") await this.check();
      throw new CommandFailure(printable(`${this.#errorPrefix}: ${message}`));
    }
  }

  [Symbol.dispose](): void {
    this.#channels?.then((channels) => channels.close(), () => {}); // `open` reports the failure.
  }

  async #connect(): Promise<Multiplexer> {
    try {
      const streams = new Map<WebSocket, ByteStream>();
      const onSocket = (socket: WebSocket) => streams.set(socket, fromWebSocket(socket));
      const { socket } = await dialSpace(this.#io, {
        space: this.#space,
        path: `${this.#path}?multiplex=true`,
        onSocket,
      });
      this.#hasConnected = true;
      const channels = new Multiplexer(streams.get(socket)!, { role: "client", keepaliveMs: KEEPALIVE_MS });
      void channels.closed.then(() => this.#channels = undefined);
      return channels;
    } catch (error) {
      this.#channels = undefined;
      if (!(error instanceof HandshakeFailure)) throw error;
      await this.check();
      throw new CommandFailure(
        `${this.#errorPrefix}: ${error.message}. Check that any proxy in front of the server forwards WebSockets`,
      );
    }
  }
}
