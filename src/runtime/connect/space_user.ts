import { shellScript } from "../../base/mod.ts";
import switchUserScript from "./scripts/switch_user.sh" with { type: "text" };

/** Created by the stand-in for upstream's agent, as the user that the image's entrypoint has set up. */
export const READY_FILE = "/tmp/.knot-agent-started";

const SWITCH_USER = shellScript(switchUserScript, { READY_FILE });

/**
 * Wraps a script for `sh -c`, so that it runs as `KNOT_USER`. Upstream's images start as root and create that user in
 * their entrypoint. In other images the script runs unchanged.
 */
export function asSpaceUser(script: string): string {
  return `knot_script='${script.replaceAll("'", "'\\''")}'\n${SWITCH_USER}\neval "$knot_script"`;
}
