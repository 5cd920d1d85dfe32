import { READY_FILE } from "../../../runtime/connect/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import { route } from "../route.ts";
import { shellScript } from "../../../base/mod.ts";
import upstreamAgentScript from "./upstream_agent.sh" with { type: "text" };

const SCRIPT = `#!/bin/sh\n${shellScript(upstreamAgentScript, { READY_FILE })}\n`;
/** ZIP's external attributes of a regular file with mode 755, and its code for Unix. */
const EXECUTABLE = { attrs: 0o100755 << 16, os: 3 };

/** Serves the archive that the entrypoint of upstream's images downloads and runs as the main process. */
export function upstreamAgentRoutes(auth: AuthMiddleware) {
  return (["amd64", "arm64"] as const).map((architecture) =>
    route(`GET /agents/knot_agent_linux_${architecture}.zip`, {
      access: auth.open,
      summary: "The archive that upstream's images run at startup",
      media: "application/zip",
    }, async (c) => {
      const { strToU8, zipSync } = await import("fflate");
      const archive = new Uint8Array(zipSync({ knot: [strToU8(SCRIPT), EXECUTABLE] }));
      return c.body(archive, 200, { "Content-Type": "application/zip" });
    })
  );
}
