import { on } from "node:events";
// @ts-types="@types/ws"
import WebSocket from "ws";

const HANDSHAKE_TIMEOUT_MS = 30_000;
/** Load balancers commonly close a connection after 60 s without traffic. */
const PING_INTERVAL_MS = 20_000;
/** The schedulers send at most 32 KiB of output per message. */
const MESSAGE_BYTES_MAX = 1024 * 1024;
/** Reading from the network pauses while this many messages are unread. */
const QUEUED_MESSAGES_MAX = 32;
const ERROR_LENGTH_MAX = 4096;

/** A WebSocket with backpressure in both directions, which Deno's own client lacks when it uses a private CA. */
export interface MessageSocket {
  /** Ends when the connection closes or breaks. */
  readonly messages: AsyncIterable<Uint8Array>;
  /** The reason in the peer's close frame, once `messages` has ended. */
  closeReason(): string;
  /** Resolves once the message was handed to the operating system. */
  send(message: Uint8Array | string): Promise<void>;
  close(): void;
}

/** The outcome of a WebSocket handshake. */
export type Handshake =
  | { readonly kind: "open"; readonly socket: MessageSocket }
  | { readonly kind: "rejected"; readonly status: number; readonly body: string };

/** Request headers, subprotocol and PEM contents for a handshake. */
export interface SocketOptions {
  readonly headers: Readonly<Record<string, string>>;
  readonly protocol?: string;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

/** Connects to `url`. @throws {Error} if the server is unreachable */
export function openSocket(url: URL, { protocol, ...options }: SocketOptions): Promise<Handshake> {
  const socket = new WebSocket(url, protocol ?? [], {
    ...options,
    handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    maxPayload: MESSAGE_BYTES_MAX,
    perMessageDeflate: false,
  });
  return new Promise((resolve, reject) => {
    socket.on("error", reject);
    socket.once("open", () => resolve({ kind: "open", socket: adapt(socket) }));
    socket.once("unexpected-response", (_request, response) => {
      let body = "";
      response.on("data", (chunk) => body = (body + chunk).slice(0, ERROR_LENGTH_MAX));
      response.once("close", () => {
        resolve({ kind: "rejected", status: response.statusCode ?? 0, body });
        socket.terminate();
      });
    });
  });
}

function adapt(socket: WebSocket): MessageSocket {
  const events = on(socket, "message", { close: ["close"], highWaterMark: QUEUED_MESSAGES_MAX });
  const pings = setInterval(() => socket.ping(), PING_INTERVAL_MS);
  let closeReason = "";
  socket.once("close", (_code, reason) => {
    closeReason = reason.toString();
    clearInterval(pings);
  });
  async function* messages(): AsyncGenerator<Uint8Array> {
    try {
      for await (const [message] of events) yield new Uint8Array(message.buffer, message.byteOffset, message.length);
    } catch (error) {
      closeReason = (error as Error).message;
    }
  }
  return {
    messages: messages(),
    closeReason: () => closeReason,
    send: (message) =>
      new Promise((resolve, reject) => socket.send(message, (error) => error ? reject(error) : resolve())),
    close() {
      clearInterval(pings);
      socket.terminate();
    },
  };
}
