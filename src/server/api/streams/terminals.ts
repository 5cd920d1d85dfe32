import type { Context } from "hono";
import { DIMENSION_MAX } from "../../../../static/terminal_protocol.js";
import { Permission } from "../../../model/accounts/mod.ts";
import type { TerminalRequest } from "../../../runtime/connect/mod.ts";
import { SHELLS, statusOf } from "../../../model/spaces/mod.ts";
import { respond } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { withConnection } from "../spaces/connection.ts";
import { upgradeRequest, webSocket } from "./sockets.ts";
import { TerminalSocket } from "./terminal_socket.ts";
import { spaceIn } from "../spaces/spaces.ts";
import { route } from "../route.ts";

/** Clients are pinged at half this time, which keeps proxies from closing a quiet connection. */
const IDLE_TIMEOUT_S = 30;
/** Stands for the user's preferred shell in the path. */
const PREFERRED_SHELL = "auto";
const WRITER_CHARACTERS_MAX = 32;
const DEFAULT_SIZE = { columns: 80, rows: 24 };

/** `GET /proxy/spaces/{id}/terminal/{shell}`: the WebSocket that `static/terminal_protocol.js` describes. */
export function terminalRoutes(deps: ApiDeps, auth: AuthMiddleware, closing: DisposableStack) {
  const sockets = new Set<TerminalSocket>();
  closing.defer(() => sockets.forEach((socket) => socket.close()));
  return [route("GET /proxy/spaces/:id/terminal/:shell", {
    access: auth.permit(Permission.UseWebTerminal, { secret: true }),
    ...webSocket("Open a terminal"),
    query: ["name", "writer", "from", "cols", "rows"],
  }, (c) => {
    const request = parseRequest(c);
    return withConnection(c, deps, "terminal", (connection) => {
      const space = spaceIn(c, deps);
      const status = statusOf(space);
      // Resumable clients can wait for a start. Upstream's clients expect 404.
      if (status !== "running" && (status !== "starting" || request.name === undefined)) {
        const remedy = status === "starting" ? "Try again once it has started" : "Start it first";
        throw new ApiError(404, "space_not_running", `Space "${space.name}" is not running. ${remedy}`);
      }
      // A client cannot see why an upgrade failed, so it repeats the request without one.
      if (c.req.header("Upgrade")?.toLowerCase() !== "websocket") {
        connection.close();
        return respond(c, { status: true });
      }
      const { socket, response } = upgradeRequest(c.req.raw, { idleTimeout: IDLE_TIMEOUT_S });
      const terminal = new TerminalSocket(socket, { connection, request, clock: deps.clock });
      sockets.add(terminal);
      connection.closed.addEventListener("abort", () => sockets.delete(terminal));
      return response;
    });
  })];
}

function parseRequest(c: Context): TerminalRequest {
  const requested = c.req.param("shell");
  const shell = SHELLS.find((name) => name === requested);
  if (shell === undefined && requested !== PREFERRED_SHELL) {
    throw new ApiError(
      404,
      "invalid_request",
      `Unknown shell "${requested}": use ${SHELLS.join(", ")} or ${PREFERRED_SHELL}`,
    );
  }
  return {
    shell,
    name: c.req.query("name"),
    writer: c.req.query("writer")?.slice(0, WRITER_CHARACTERS_MAX),
    from: numberIn(c, "from", Number.MAX_SAFE_INTEGER),
    size: {
      columns: numberIn(c, "cols", DIMENSION_MAX) || DEFAULT_SIZE.columns,
      rows: numberIn(c, "rows", DIMENSION_MAX) || DEFAULT_SIZE.rows,
    },
  };
}

/** Parses a query parameter; undefined unless it is an integer from 0 to `max`. */
function numberIn(c: Context, name: string, max: number): number | undefined {
  const text = c.req.query(name) ?? "";
  return /^\d+$/.test(text) && Number(text) <= max ? Number(text) : undefined;
}
