import { z } from "zod";
import { EngineClient } from "./client.ts";
import { type EngineSettings, findEndpoints, systemEnvironment } from "./discovery.ts";
import { networkCalls } from "./networks.ts";
import { commandCalls } from "./process.ts";
import { containerCalls } from "./containers.ts";
import type { Engine } from "./engine.ts";
import { eventCalls } from "./events.ts";
import { fileCalls } from "./files.ts";
import { imageCalls } from "./images.ts";
import { logCalls } from "./logs.ts";
import { toolInstaller } from "./tools.ts";
import { usageCalls } from "./usage.ts";
import { volumeArchiveCalls } from "./volume_archives.ts";
import { volumeCalls } from "./volumes.ts";

/** Asked to find out whether the engine is there at all. */
const INFO_MS_MAX = 10_000;

const INFO = z.object({
  ServerVersion: z.string(),
  NCPU: z.number(),
  MemTotal: z.number(),
  Name: z.string().optional(),
  DockerRootDir: z.string().optional(),
});

/**
 * The engine at `host`: `unix:///path`, `tcp://host:port`, `http://…` or `https://…`. It need not run yet: each call finds out anew.
 *
 * @example
 * ```ts
 * using engine = openEngine({ name: "podman", host: "unix:///run/podman/podman.sock" });
 * console.log((await engine.info()).version);
 * ```
 * @throws {TypeError} if `host` has another form
 */
export function openEngine(settings: EngineSettings): Engine & Disposable {
  const { name } = settings;
  const client = new EngineClient(name, () => findEndpoints(settings, systemEnvironment()));
  return {
    name,
    async info() {
      const { ServerVersion, NCPU, MemTotal, Name = "", DockerRootDir = "" } = await client.json(INFO, {
        aim: "tell of itself",
        path: "/info",
        answerMsMax: INFO_MS_MAX,
      });
      return {
        version: ServerVersion,
        cpus: NCPU,
        memoryBytes: MemTotal,
        place: DockerRootDir && `${Name}:${DockerRootDir}`,
      };
    },
    ...containerCalls(client),
    ...imageCalls(client),
    ...volumeCalls(client),
    ...volumeArchiveCalls(client),
    ...commandCalls(client),
    ...logCalls(client),
    ...usageCalls(client),
    ...fileCalls(client),
    ...eventCalls(client),
    ...networkCalls(client),
    installTool: toolInstaller(client),
    [Symbol.dispose]: () => client[Symbol.dispose](),
  };
}
