/** A byte stream over a WebSocket. */

import { type ByteStream, StreamError } from "./byte_stream.ts";
import { EndpointStream } from "./endpoint_stream.ts";

/** A WebSocket cannot pause its sender, so the stream is reset when this much is unread. */
const MAX_UNREAD_BYTES = 48 * 1024 * 1024;
/** Counted for each unread message, so that tiny messages are bounded too. */
const MESSAGE_OVERHEAD_BYTES = 1024;
/** Writes wait while this much is unsent. There is no drain event, so they poll with a growing delay. */
const MAX_UNSENT_BYTES = 1024 * 1024;
const MAX_POLL_MS = 100;
/** Close codes. Applications can only send 1000 and 3000 to 4999. */
const CLOSE_NORMAL = 1000, CLOSE_ERROR = 4000;
const MAX_CLOSE_REASON_BYTES = 123;

/**
 * Wraps a WebSocket, which may still be connecting. Each chunk is one message. There is no half-close: `closeWrite`
 * closes the socket. With `text`, chunks that are valid UTF-8 are sent as text messages.
 */
export function fromWebSocket(socket: WebSocket, { text = false }: { readonly text?: boolean } = {}): ByteStream {
  const unread: Uint8Array[] = [];
  let unreadBytes = 0;
  let hasEnded = false;
  let wakeReader: (() => void) | undefined;
  const opened = socket.readyState === WebSocket.CONNECTING
    ? new Promise((resolve) => socket.addEventListener("open", resolve))
    : undefined;
  const drainTo = async (bytes: number) => {
    await opened;
    for (let ms = 1; socket.readyState === WebSocket.OPEN && socket.bufferedAmount > bytes; ms *= 2) {
      await new Promise((resolve) => setTimeout(resolve, Math.min(ms, MAX_POLL_MS)));
    }
  };
  const stream: ByteStream = new EndpointStream({
    async read() {
      while (unread.length === 0 && !hasEnded) await new Promise<void>((resolve) => wakeReader = resolve);
      const chunk = unread.shift();
      if (chunk) unreadBytes -= chunk.length + MESSAGE_OVERHEAD_BYTES;
      else setTimeout(() => stream.reset(new StreamError("ended", "The WebSocket was closed"))); // After the reader has seen the end.
      return chunk;
    },
    async write(chunk) {
      await drainTo(MAX_UNSENT_BYTES);
      if (socket.readyState !== WebSocket.OPEN) return; // Unread messages must still be delivered.
      socket.send((text ? decodeUtf8(chunk) : undefined) ?? chunk as Uint8Array<ArrayBuffer>);
    },
    async closeWrite() {
      await drainTo(0);
      socket.close(CLOSE_NORMAL);
    },
    release(reason) {
      socket.onmessage = null;
      const close = () =>
        reason === undefined || reason.code === "ended"
          ? socket.close(CLOSE_NORMAL)
          : socket.close(CLOSE_ERROR, closeReason(reason));
      void Promise.resolve(opened).then(close);
    },
  });
  socket.binaryType = "arraybuffer";
  socket.onmessage = ({ data }: MessageEvent<string | ArrayBuffer>) => {
    const chunk = typeof data === "string" ? new TextEncoder().encode(data) : new Uint8Array(data);
    unread.push(chunk);
    unreadBytes += chunk.length + MESSAGE_OVERHEAD_BYTES;
    if (unreadBytes > MAX_UNREAD_BYTES) stream.reset(new StreamError("limit", "Data arrived faster than it was read"));
    wakeReader?.();
  };
  let wasOpen = opened === undefined;
  void opened?.then(() => wasOpen = true);
  socket.onerror = (event) => event.preventDefault(); // A close event follows.
  socket.onclose = ({ code, reason }) => {
    // Any other code ends the data, because some clients disconnect without a close frame.
    if (code === CLOSE_ERROR) stream.reset(new StreamError("failed", reason));
    if (!wasOpen) stream.reset(new StreamError("disconnected", "The WebSocket handshake failed"));
    hasEnded = true;
    wakeReader?.();
  };
  return stream;
}

function closeReason({ message }: StreamError): string {
  return message.slice(0, new TextEncoder().encodeInto(message, new Uint8Array(MAX_CLOSE_REASON_BYTES)).read);
}

function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
