import type { Duplex } from "node:stream";
import { type ByteStream, StreamError } from "../../src/channels/byte_stream.ts";
import { EndpointStream } from "../../src/channels/endpoint_stream.ts";

/** Wraps a Node.js stream and takes ownership of it. Sockets need `allowHalfOpen`. */
export function fromDuplex(duplex: Duplex): ByteStream {
  const chunks: AsyncIterator<Uint8Array> = duplex.iterator({ destroyOnReturn: false });
  const stream = new EndpointStream({
    read: async () => (await chunks.next()).value,
    write: (chunk) =>
      new Promise((resolve, reject) => duplex.write(chunk, (error) => error ? reject(error) : resolve())),
    closeWrite: () => new Promise((resolve) => duplex.end(() => resolve())),
    release: () => duplex.destroy(),
  });
  duplex.on("error", (error) => stream.reset(error));
  duplex.on("close", () => {
    if (!duplex.readableEnded) stream.reset(new StreamError("disconnected", "The connection was closed"));
  });
  return stream;
}
