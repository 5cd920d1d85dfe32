import { systemEntropy } from "../../src/base/mod.ts";
import { createSpaces, type Spaces, type SpacesDeps } from "../../src/hosting/mod.ts";

type Needed = "node" | "resources" | "accounts" | "clock" | "log";

/** Spaces of a server that has no engine unless `parts` say so, and that nobody looks after until they are started. */
export function idleSpaces(parts: Pick<SpacesDeps, Needed> & Partial<SpacesDeps>): Spaces {
  return createSpaces({
    nodeId: parts.node.status().nodeId,
    engines: [],
    entropy: systemEntropy,
    server: { url: "http://127.0.0.1:3000", zone: "au", timezone: "UTC" },

    announce: () => {},
    ...parts,
  });
}
