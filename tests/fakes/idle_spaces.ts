import { systemEntropy } from "../../src/base/mod.ts";
import { createSpaces, type HostedSpaces, type SpacesDeps } from "../../src/app/hosting.ts";

type RequiredDeps = "node" | "resources" | "accounts" | "clock" | "log";

/** Creates the spaces subsystem without starting it. It has no engine by default. */
export function idleSpaces(deps: Pick<SpacesDeps, RequiredDeps> & Partial<SpacesDeps>): HostedSpaces {
  return createSpaces({
    nodeId: deps.node.status().nodeId,
    engines: [],
    entropy: systemEntropy,
    server: { url: "http://127.0.0.1:3000", zone: "au", timezone: "UTC" },

    announce: () => {},
    ...deps,
  });
}
