/**
 * Just fits the server's 64 KiB read buffer. Other sizes make Deno 2.9 copy its backlog repeatedly, which slows uploads
 * 40-fold and blocks the server for seconds.
 */
export const CHUNK_BYTES = 65_000;

/** Rechunks a stream to {@link CHUNK_BYTES}. */
export function inChunks(): TransformStream<Uint8Array, Uint8Array> {
  let buffer = new Uint8Array(CHUNK_BYTES), filled = 0;
  return new TransformStream({
    transform(chunk, controller) {
      for (let at = 0; at < chunk.length;) {
        const part = chunk.subarray(at, at + CHUNK_BYTES - filled);
        buffer.set(part, filled);
        [at, filled] = [at + part.length, filled + part.length];
        if (filled < CHUNK_BYTES) continue;
        controller.enqueue(buffer);
        [buffer, filled] = [new Uint8Array(CHUNK_BYTES), 0];
      }
    },
    flush: (controller) => filled > 0 ? controller.enqueue(buffer.subarray(0, filled)) : undefined,
  });
}

/** Streams input as it becomes available. */
export function inputInChunks(input: { read(into: Uint8Array): Promise<number | null> }): ReadableStream<Uint8Array> {
  return new ReadableStream({
    async pull(controller) {
      const buffer = new Uint8Array(CHUNK_BYTES);
      const count = await input.read(buffer);
      if (count === null) controller.close();
      else controller.enqueue(buffer.subarray(0, count));
    },
  });
}
