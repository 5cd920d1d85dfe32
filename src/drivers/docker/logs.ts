import type { LogLine } from "../driver.ts";
import type { OutputChunk } from "../process.ts";
import type { EngineClient } from "./client.ts";
import { named } from "./containers.ts";
import type { Engine } from "./engine.ts";
import { frames } from "./stream.ts";

/** Engines keep logs of 100 MB and more. */
const LOG_MS_MAX = 10 * 60 * 1000;

/** Reads what containers have written. */
export function logCalls(client: EngineClient): Pick<Engine, "logs"> {
  return {
    async *logs(id, { tail, follow = false, signal } = {}) {
      const call = {
        aim: `read the log of container ${named(id)}`,
        path: `/containers/${id}/logs`,
        query: {
          stdout: "true",
          stderr: "true",
          timestamps: "true",
          follow: String(follow),
          tail: tail === undefined ? "all" : String(tail),
        },
        bodyMsMax: follow ? undefined : LOG_MS_MAX,
        signal,
      };
      try {
        for await (const frame of frames(await client.open(call), client, call)) yield logLine(frame);
      } catch (error) {
        if (!signal?.aborted) throw error;
      }
    },
  };
}

/** Each frame is one line, or a piece of a long one, behind its time. */
function logLine({ stream, bytes }: OutputChunk): LogLine {
  const text = new TextDecoder().decode(bytes).replace(/\r?\n$/, "");
  const space = text.indexOf(" ");
  return { stream, time: text.slice(0, Math.max(space, 0)), text: text.slice(space + 1) };
}
