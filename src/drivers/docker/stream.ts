import type { z } from "zod";
import type { OutputChunk } from "../process.ts";
import type { Call, EngineClient } from "./client.ts";

/** Engines cut output into frames of 32 KiB at most, and events and progress are some hundred bytes. */
const ITEM_BYTES_MAX = 1024 * 1024;
const FRAME_HEADER_BYTES = 8;
/** The stream in which an engine tells why it breaks off. */
const ENGINE_ERRORS = 3;

/** Reads frames: a byte for the stream (1 output, 2 errors), three zeros, the length (big endian), then so many bytes. */
export async function* frames(
  pieces: AsyncIterable<Uint8Array<ArrayBuffer>>,
  client: EngineClient,
  call: Call,
): AsyncGenerator<OutputChunk> {
  let rest = new Uint8Array();
  for await (const piece of pieces) {
    rest = joined(rest, piece);
    while (rest.length >= FRAME_HEADER_BYTES) {
      const length = new DataView(rest.buffer, rest.byteOffset).getUint32(4);
      const stream = rest[0];
      if (stream > ENGINE_ERRORS || length > ITEM_BYTES_MAX) throw client.nonsense(call, "its output has no frames");
      if (rest.length < FRAME_HEADER_BYTES + length) break;
      const bytes = rest.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + length);
      rest = rest.subarray(FRAME_HEADER_BYTES + length);
      if (stream === ENGINE_ERRORS) throw client.refused(call, new TextDecoder().decode(bytes));
      yield { stream: stream === 2 ? "stderr" : "stdout", bytes };
    }
  }
  if (rest.length > 0) throw client.nonsense(call, "its output ends in the middle of a frame");
}

/** Reads one JSON value a line. */
export async function* jsonLines<Schema extends z.ZodType>(
  pieces: AsyncIterable<Uint8Array<ArrayBuffer>>,
  schema: Schema,
  client: EngineClient,
  call: Call,
): AsyncGenerator<z.output<Schema>> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const piece of pieces) {
    const lines = (rest + decoder.decode(piece, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    if (rest.length > ITEM_BYTES_MAX) throw client.nonsense(call, "a line does not end");
    for (const line of lines) if (line.trim() !== "") yield client.parse(schema, line, call);
  }
  if (rest.trim() !== "") yield client.parse(schema, rest, call);
}

function joined(first: Uint8Array<ArrayBuffer>, second: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  if (first.length === 0) return second;
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}
