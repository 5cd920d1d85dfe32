import type { LogLine } from "../driver.ts";
import type { OutputChunk } from "../process.ts";
import type { EngineClient } from "./client.ts";
import { named } from "./containers.ts";
import type { Engine } from "./engine.ts";
import { frames } from "./stream.ts";

/** Engines keep logs of 100 MB and more. */
const LOG_MS_MAX = 10 * 60 * 1000;

/** A longer line is passed on in parts, so that memory stays bounded. */
const PENDING_CHARACTERS_MAX = 128 * 1024;
const SPACE = 0x20, NEWLINE = 0x0a;

/** Reads the logs of containers. */
export function logCalls(client: EngineClient): Pick<Engine, "logs"> {
  return {
    async *logs(id, { tail, follow = false, signal } = {}) {
      const call = {
        operation: `read the log of container ${named(id)}`,
        path: `/containers/${id}/logs`,
        query: {
          stdout: "true",
          stderr: "true",
          timestamps: "true",
          follow: String(follow),
          tail: tail === undefined ? "all" : String(tail),
        },
        bodyTimeoutMs: follow ? undefined : LOG_MS_MAX,
        signal,
      };
      try {
        yield* joinLines(frames(await client.open(call), client, call));
      } catch (error) {
        if (!signal?.aborted) throw error;
      }
    },
  };
}

/** Reassembles lines. Engines split a long one into frames, each with a timestamp, even within a character. */
export async function* joinLines(chunks: AsyncIterable<OutputChunk>): AsyncGenerator<LogLine> {
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() };
  const pending = new Map<OutputChunk["stream"], LogLine>();
  for await (const { stream, bytes } of chunks) {
    const start = bytes.indexOf(SPACE) + 1, before = pending.get(stream);
    const time = before?.time ?? new TextDecoder().decode(bytes.subarray(0, start)).trimEnd();
    const text = (before?.text ?? "") + decoders[stream].decode(bytes.subarray(start), { stream: true });
    pending.delete(stream);
    if (bytes.at(-1) === NEWLINE) yield { stream, time, text: text.replace(/\r?\n$/, "") };
    else if (text.length >= PENDING_CHARACTERS_MAX) yield { stream, time, text, partial: true };
    else pending.set(stream, { stream, time, text });
  }
  yield* pending.values();
}
