import { Hono } from "hono";
import type { Gate } from "../gate.ts";
import type { ApiParts, SignedIn } from "../parts.ts";
import { messageRoutes } from "./messages.ts";
import { Sockets } from "./sockets.ts";
import { tunnelRoutes } from "./tunnels.ts";

/** Builds the WebSocket routes for SSH, ports, logs, commands and file copies. */
export function streamRoutes(parts: ApiParts, gate: Gate): { routes: Hono<SignedIn>; close(): void } {
  const sockets = new Sockets();
  const routes = new Hono<SignedIn>().route("/", tunnelRoutes(parts, gate, sockets)).route(
    "/",
    messageRoutes(parts, gate, sockets),
  );
  return { routes, close: () => sockets.close() };
}
