/** Conversion of a {@link ByteStream} to a Node.js stream. */

// deno-lint-ignore-file no-process-global -- importing node:process would load the Node.js streams eagerly
import type { Duplex } from "node:stream";
import type { ByteStream } from "./byte_stream.ts";

/**
 * Exposes a stream as a Node.js `Duplex`. A reset destroys it with an `error` event.
 *
 * With `readableObjectMode`, `read()` returns one chunk at a time instead of concatenating all buffered chunks.
 */
export function toDuplex(stream: ByteStream, options: { readonly readableObjectMode?: boolean } = {}): Duplex {
  // Loaded on demand, because the agent imports this module and never needs Node.js streams.
  const { Duplex } = process.getBuiltinModule("node:stream");
  const { Buffer } = process.getBuiltinModule("node:buffer");
  const duplex: Duplex = new Duplex({
    ...options.readableObjectMode && { readableObjectMode: true, readableHighWaterMark: 2 },
    read() {
      stream.read()
        .then((chunk) => duplex.push(chunk ? Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length) : null))
        .catch((error) => duplex.destroy(error));
    },
    write: (chunk, _encoding, done) => void stream.write(chunk).then(() => done(), done),
    writev: (chunks, done) =>
      void stream.write(Buffer.concat(chunks.map(({ chunk }) => chunk))).then(() => done(), done),
    final: (done) => void stream.closeWrite().then(() => done()),
    destroy(error, done) {
      stream.reset(error ?? undefined);
      done(error);
    },
  });
  void stream.closed.then((reason) => reason && reason.code !== "ended" && duplex.destroy(reason));
  return duplex;
}
