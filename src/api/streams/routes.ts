import { Hono } from "hono";
import type { AuthMiddleware } from "../auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { messageRoutes } from "./messages.ts";
import { Sockets } from "./sockets.ts";
import { tunnelRoutes } from "./tunnels.ts";

/** Builds the WebSocket routes for SSH, ports, logs, commands and file copies. */
export function streamRoutes(deps: ApiDeps, auth: AuthMiddleware): { routes: Hono<SignedIn>; close(): void } {
  const sockets = new Sockets();
  const routes = new Hono<SignedIn>().route("/", tunnelRoutes(deps, auth, sockets)).route(
    "/",
    messageRoutes(deps, auth, sockets),
  );
  return { routes, close: () => sockets.close() };
}
