/** The client's end of `runtime/agent/sessions/relay_protocol.ts`. */
import { systemClock } from "../../base/mod.ts";
import {
  type ByteStream,
  EndpointStream,
  fromWebSocket,
  messagesOf,
  sendBytes,
  sendJson,
  StreamError,
} from "../../channels/mod.ts";
import {
  type Carrier,
  CLIENT_HEARTBEAT_MS,
  type RelayHello,
  type RelayMessage,
  type RelayRequest,
  type RelayText,
} from "../../runtime/agent/mod.ts";
import { RESPONSE_TIMEOUT_MS } from "../client/request.ts";
import type { ClientSocket } from "../io/io.ts";

/** Receives the messages that a server sends beside a carrier's bytes. */
export interface CarrierEvents {
  readonly onText?: (text: RelayText) => void;
  readonly onSftpConflict?: (reason: string | undefined) => void;
}

/** A connection to one server, which can become a session's carrier. */
export class RelaySocket {
  readonly #webSocket: ClientSocket;
  readonly #socket: ByteStream;
  readonly #messages: ReturnType<typeof messagesOf<RelayMessage>>;
  readonly #finished = Promise.withResolvers<unknown>();
  /** Resolves once the carrier's last bytes have been sent, or can no longer be. */
  readonly finished: Promise<unknown> = this.#finished.promise;

  constructor(webSocket: ClientSocket) {
    this.#webSocket = webSocket;
    const socket = this.#socket = fromWebSocket(webSocket);
    this.#messages = messagesOf(socket);
    void socket.closed.then(this.#finished.resolve);
  }

  /** Reads the server's first message. Returns undefined, and closes the socket, if it offers no session. */
  async hello(): Promise<RelayHello | undefined> {
    const cancelTimeout = systemClock.after(RESPONSE_TIMEOUT_MS, () => this.#socket.reset());
    const { value: message } = await this.#messages.next().finally(cancelTimeout);
    if (message?.kind === "json" && message.value.type === "hello") return message.value;
    this.#socket.reset();
    if (!message) throw disconnected();
  }

  /** Turns the socket into a carrier. The request goes out with the first write, so an unused carrier has no effect. */
  carrier(request: RelayRequest, { onText, onSftpConflict }: CarrierEvents = {}): Carrier {
    const socket = this.#socket;
    let requested: Promise<void> | undefined, heardAtMs = systemClock.monotonicMs(), answeredAtMs = heardAtMs;
    const stream = new EndpointStream({
      read: async () => {
        for (let next = await this.#messages.next(); !next.done; next = await this.#messages.next()) {
          heardAtMs = systemClock.monotonicMs();
          // The server's own heartbeats take the place of a timer.
          if (requested !== undefined && heardAtMs - answeredAtMs >= CLIENT_HEARTBEAT_MS) {
            answeredAtMs = heardAtMs;
            sendJson(socket, { type: "heartbeat" }).catch(() => {}); // The next read gets the same error.
          }
          if (next.value.kind === "bytes") return next.value.bytes;
          const message = next.value.value;
          if (message.type === "error") throw new StreamError(message.code, message.message);
          if (message.type === "sftp_conflict") onSftpConflict?.(message.reason);
          if ("text" in message) onText?.(message);
        }
        throw disconnected();
      },
      async write(chunk) {
        if (requested === undefined) onSftpConflict?.(undefined);
        await (requested ??= sendJson(socket, request));
        await sendBytes(socket, chunk);
      },
      closeWrite: () => socket.closeWrite().then(this.#finished.resolve),
      release: (reason) => socket.reset(reason),
    });
    // On a slow path, one message of a download takes longer than the silence that counts as an outage.
    const silentMs = () => systemClock.monotonicMs() - Math.max(heardAtMs, this.#webSocket.receivedAtMs ?? 0);
    return { stream, silentMs };
  }
}

function disconnected(): StreamError {
  return new StreamError("disconnected", "The server closed the connection");
}
