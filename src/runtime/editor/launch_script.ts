import { shellScript } from "../../base/mod.ts";
import script from "./launch.sh" with { type: "text" };

/** Exit code of {@link launchScript} when it finds no code-server to run. */
export const NOT_INSTALLED = 90;
/** How long the script waits for the socket. */
export const START_TIMEOUT_S = 120;

/**
 * Returns the path of the editor's socket inside a space. The editor has no TCP port, so port forwarding cannot bypass
 * its permission. `/dev/shm` is writable on a read-only root, and is emptied when the container restarts.
 */
export function editorSocket(spaceId: string): string {
  return `/dev/shm/knot-editor-${spaceId.replace(/[^\w-]/g, "")}/socket`;
}

/**
 * Returns a POSIX shell script that starts code-server in the background, unless it is running, and waits for its socket.
 * On failure the script prints the end of the editor's log.
 *
 * @param toolDir an injected installation; defaults to the `code-server` on the image's PATH
 */
export function launchScript(spaceId: string, toolDir?: string): string {
  return shellScript(script, {
    SOCKET: editorSocket(spaceId),
    TOOL_DIR: toolDir ?? "",
    NOT_INSTALLED,
    START_TIMEOUT_S,
  });
}
