/** Conversions between {@link ByteStream}, Deno's connections and web streams. */

import { type ByteStream, closeStream } from "./byte_stream.ts";
import { EndpointStream } from "./endpoint_stream.ts";

/** Idle connections hold a small read buffer. It grows to the larger size once a read fills it. */
const READ_BYTES_MIN = 16 * 1024;
const READ_BYTES_MAX = 128 * 1024;

/** Wraps a TCP or Unix connection, or anything with the same four methods, and takes ownership of it. */
export function fromConn(conn: Pick<Deno.Conn, "read" | "write" | "closeWrite" | "close">): ByteStream {
  let buffer = new Uint8Array(READ_BYTES_MIN);
  return new EndpointStream({
    async read() {
      const length = await conn.read(buffer);
      if (length === null) return undefined;
      if (length < buffer.length) return buffer.slice(0, length);
      const chunk = buffer;
      buffer = new Uint8Array(READ_BYTES_MAX);
      return chunk;
    },
    async write(chunk) {
      for (let offset = 0; offset < chunk.length;) offset += await conn.write(chunk.subarray(offset));
    },
    // Shutting down fails if the peer has already closed, but its data can still be read.
    closeWrite: () => conn.closeWrite().catch(() => {}),
    release() {
      try {
        conn.close();
      } catch {
        // Already closed.
      }
    },
  });
}

/** Wraps a pair of web streams, such as the standard streams of a process. */
export function fromWebStreams(
  streams: { readonly readable: ReadableStream<Uint8Array>; readonly writable: WritableStream<Uint8Array> },
): ByteStream {
  const reader = streams.readable.getReader();
  const writer = streams.writable.getWriter();
  return new EndpointStream({
    read: async () => (await reader.read()).value,
    write: (chunk) => writer.write(chunk),
    closeWrite: () => writer.close(),
    release(reason) {
      if (reason) void Promise.allSettled([reader.cancel(reason), writer.abort(reason)]);
    },
  });
}

/** Exposes the incoming direction as a web stream, whose end or cancellation releases the whole stream. */
export function toReadableStream(stream: ByteStream): ReadableStream<Uint8Array> {
  return new ReadableStream({
    async pull(controller) {
      const chunk = await stream.read();
      if (chunk !== undefined) return controller.enqueue(chunk);
      controller.close();
      await closeStream(stream);
    },
    cancel: () => stream.reset(),
  }, { highWaterMark: 0 });
}

/** Creates two connected in-memory streams, like `socketpair(2)`. */
export function streamPair(): [ByteStream, ByteStream] {
  const buffering = new ByteLengthQueuingStrategy({ highWaterMark: READ_BYTES_MAX });
  const [up, down] = [0, 1].map(() => new TransformStream<Uint8Array, Uint8Array>({}, undefined, buffering));
  const a = fromWebStreams({ readable: down.readable, writable: up.writable });
  const b = fromWebStreams({ readable: up.readable, writable: down.writable });
  for (const [from, to] of [[a, b], [b, a]]) {
    void from.closed.then((reason) => reason && reason.code !== "ended" && to.reset(reason));
  }
  return [a, b];
}
