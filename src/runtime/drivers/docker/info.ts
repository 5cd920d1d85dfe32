import { hostname } from "node:os";
import { z } from "zod";
import type { EngineClient } from "./client.ts";
import type { Engine, EngineInfo } from "./engine.ts";

/** `info` serves as the availability probe. */
const TIMEOUT_MS = 10_000;
/** Podman spends up to a second of CPU time on `/info`, so only `/_ping` is sent while the last response is recent. */
const INFO_AGE_MS_MAX = 5 * 60_000;

const INFO = z.object({
  ServerVersion: z.string(),
  NCPU: z.number(),
  MemTotal: z.number(),
  Name: z.string().optional(),
  DockerRootDir: z.string().optional(),
});

/** Implements {@link Engine.info}. An engine that was unavailable is read again, because it may have been replaced. */
export function infoCalls(client: EngineClient): Pick<Engine, "info"> {
  const call = { operation: "report its status", timeoutMs: TIMEOUT_MS };
  let cached: { readonly info: EngineInfo; readonly atMs: number } | undefined;
  return {
    async info() {
      try {
        if (cached && performance.now() - cached.atMs < INFO_AGE_MS_MAX) {
          const { info } = cached;
          await client.done({ ...call, path: "/_ping" });
          return info;
        }
        cached = { info: toInfo(await client.json(INFO, { ...call, path: "/info" })), atMs: performance.now() };
        return cached.info;
      } catch (error) {
        cached = undefined;
        throw error;
      }
    },
  };
}

function toInfo({ ServerVersion, NCPU, MemTotal, Name = "", DockerRootDir = "" }: z.output<typeof INFO>): EngineInfo {
  return {
    version: ServerVersion,
    cpus: NCPU,
    memoryBytes: MemTotal,
    identity: DockerRootDir && `${Name}:${DockerRootDir}`,
    ...DockerRootDir && { storage: { directory: DockerRootDir, isLocal: Name === hostname() } },
  };
}
