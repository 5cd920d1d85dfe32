import { logger } from "../../../base/mod.ts";
import { BuiltImage } from "./built_image.ts";
import { EngineClient } from "./client.ts";
import { type EngineSettings, findEndpoints, systemEnvironment } from "./discovery.ts";
import { networkCalls } from "./networks.ts";
import { commandCalls } from "./process.ts";
import { containerCalls } from "./containers.ts";
import { GATEWAY_IMAGE } from "./egress/containers.ts";
import type { Engine } from "./engine.ts";
import { eventCalls } from "./events.ts";
import { fileCalls } from "./files.ts";
import { imageCalls } from "./images.ts";
import { infoCalls } from "./info.ts";
import { logCalls } from "./logs.ts";
import { toolInstaller } from "./tools.ts";
import { usageCalls } from "./usage.ts";
import { volumeArchiveCalls } from "./volume_archives.ts";
import { volumeCalls } from "./volumes.ts";
import { withRunners } from "./runner/engine.ts";

/** Creates a client for an engine, which need not be running yet. Discovery happens on first use. */
export function openEngine(settings: EngineSettings): Engine & Disposable {
  const { name } = settings;
  const client = new EngineClient(name, () => findEndpoints(settings, systemEnvironment()));
  const engine = withRunners(client, {
    name,
    ...infoCalls(client),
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
  });
  return new BuiltImage(client, GATEWAY_IMAGE, logger("egress")).addTo(engine);
}
