import { dirname } from "node:path";
import type { Hono } from "hono";
import { type Logger, silentLogger, systemClock, withTimeout } from "../../base/mod.ts";
import { AdminError } from "./admin.ts";
import { chooseSocketPath, findSocketPaths, forgetSocketPath } from "./socket_path.ts";

/** Grace period for in-flight requests at shutdown. */
const DRAIN_MS = 2_000;

/** The listening socket; disposing lets running requests finish and removes it. */
export interface AdminSocket extends AsyncDisposable {
  /** The actual path, which is in a temporary directory if the requested one was too long. */
  readonly path: string;
}

/**
 * Serves `app` on a Unix socket with mode 600, replacing a stale socket. If `path` is too long, the socket is created
 * in a private temporary directory recorded in `<path>.path`.
 *
 * @throws {AdminError} if the socket is in use or the path is unusable
 */
export async function serveAdminSocket({ path, app, log = silentLogger }: {
  path: string;
  app: Hono;
  log?: Logger;
}): Promise<AdminSocket> {
  let socket = path;
  try {
    await removeStale(path);
    socket = await chooseSocketPath(path);
    const server = listen({ socket, app, log });
    log.debug("Admin socket listening", { path: socket });
    return {
      path: socket,
      async [Symbol.asyncDispose]() {
        await withTimeout(systemClock, DRAIN_MS, server.shutdown());
        await removeSocket(socket);
        await forgetSocketPath({ path, socket });
      },
    };
  } catch (cause) {
    if (cause instanceof AdminError) throw cause;
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new AdminError(
      `Cannot listen on admin socket "${socket}": ${reason}. Make sure the user that runs knot owns ` +
        `"${dirname(socket)}"`,
      { cause },
    );
  }
}

/** Binds the socket. The umask is process-wide, so it is changed only for this synchronous call. */
function listen({ socket, app, log }: { socket: string; app: Hono; log: Logger }): Deno.HttpServer<Deno.UnixAddr> {
  const before = Deno.umask(0o177);
  try {
    return Deno.serve({
      path: socket,
      onListen: () => {},
      onError(cause) {
        log.error("Admin request failed", { cause });
        return Response.json({ error: "Internal server error; see the server log for details" }, { status: 500 });
      },
    }, (request) => app.fetch(request));
  } finally {
    Deno.umask(before);
  }
}

/** Removes a stale socket. Throws if a process is still listening. */
async function removeStale(path: string): Promise<void> {
  for (const socket of await findSocketPaths(path)) {
    const found = await Deno.lstat(socket).catch(() => undefined);
    if (found && !found.isSocket) throw new Error("the path exists and is not a socket");
    if (found && await isResponding(socket)) {
      throw new AdminError(
        `Cannot listen on admin socket "${socket}": it is in use by another knot server. Stop that server first`,
      );
    }
    if (found) await removeSocket(socket);
    await forgetSocketPath({ path, socket });
  }
}

async function isResponding(socket: string): Promise<boolean> {
  try {
    (await Deno.connect({ transport: "unix", path: socket })).close();
    return true;
  } catch {
    return false;
  }
}

async function removeSocket(socket: string): Promise<void> {
  try {
    await Deno.remove(socket);
  } catch (cause) {
    if (!(cause instanceof Deno.errors.NotFound)) throw cause; // The runtime removes it too when it stops listening.
  }
}
