import { ACCESS_ENDED } from "../../runtime/agent/mod.ts";
import { isAccessDenied, remoteOf } from "../client/remote.ts";
import type { Io } from "../io/io.ts";

/**
 * Finds out why a WebSocket route could not be opened again. Returns the message if a server denies access, and
 * undefined if another attempt may succeed.
 */
export async function rejectionOf(io: Io, path: string): Promise<string | undefined> {
  try {
    await remoteOf(io).read({ path, errorPrefix: ACCESS_ENDED });
  } catch (error) {
    // With 404 the space is deleted, or no longer shared.
    if (isAccessDenied(error)) return error.status === 404 ? ACCESS_ENDED : error.message;
  }
}
