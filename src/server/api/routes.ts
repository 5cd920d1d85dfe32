import { Hono } from "hono";
import { Permission } from "../../model/accounts/mod.ts";
import { respondError } from "./response/respond.ts";
import { ApiError } from "./response/api_error.ts";
import { auditLogRoutes } from "./status/audit_logs.ts";
import { authRoutes } from "./auth/auth.ts";
import { AwaitedRecords } from "./request/awaited_records.ts";
import { collectionRoutes } from "./resources/collection_routes.ts";
import { clusterInfoRoutes } from "./status/cluster_info.ts";
import { deletedSpaceRoutes, unusedVolumeRoutes } from "./spaces/deleted_spaces.ts";
import { eventRoutes } from "./resources/events.ts";
import { createAuthMiddleware } from "./auth/auth_middleware.ts";
import { healthRoutes } from "./status/health.ts";
import { memberListVersion, memberRoutes } from "./status/members.ts";
import { createMetrics, type Metrics, metricsRoutes } from "./metrics/metrics.ts";
import { allowedMethods } from "./request/allowed_methods.ts";
import { withOpenApiRoute } from "./openapi/openapi.ts";
import type { ApiDeps } from "./deps.ts";
import { historyRoutes } from "./resources/history.ts";
import { hasHistory } from "../../model/resources/mod.ts";
import { searchRoutes } from "./resources/search.ts";
import { securityHeaders } from "./response/security_headers.ts";
import { ServedVersions } from "./response/served_versions.ts";
import { serverInfoRoutes } from "./status/server_info.ts";
import { serverRoutes } from "./status/servers.ts";
import { sessionRoutes } from "./auth/sessions.ts";
import { setupRoutes } from "./auth/setup.ts";
import { spaceFileRoutes } from "./spaces/files.ts";
import { execRoutes } from "./streams/exec.ts";
import { messageRoutes } from "./streams/messages.ts";
import { Sockets } from "./streams/sockets.ts";
import { terminalListRoutes } from "./streams/terminal_list.ts";
import { tunnelRoutes } from "./streams/tunnels.ts";
import { mountRoutes, type Route } from "./route.ts";
import { templateRoutes } from "./resources/templates.ts";
import { commandRoutes } from "./spaces/commands.ts";
import { spaceMoveRoutes } from "./spaces/moves.ts";
import { egressRoutes } from "./spaces/egress.ts";
import { bulkRoutes } from "./spaces/bulk.ts";
import { sharingRoutes } from "./spaces/sharing.ts";
import { spaceRoutes } from "./spaces/spaces.ts";
import { terminalRoutes } from "./streams/terminals.ts";
import { normalizedPath } from "../http/mod.ts";
import { upstreamAgentRoutes } from "./spaces/upstream_agent.ts";
import { userRoutes } from "./resources/users.ts";
import { whoamiRoutes } from "./auth/whoami.ts";
import { volumeLossRoutes } from "./spaces/volume_loss.ts";
import { snapshotRoutes } from "./spaces/snapshots.ts";
import { spaceOperationRoutes } from "./spaces/operations.ts";

/** The REST API. */
export interface Api {
  /**
   * Serves `/api`, `/proxy`, the health probes and `/metrics`. Mount it first at "/", so that it counts all requests.
   */
  readonly app: Hono;
  readonly routes: readonly Route[];
  /** Closes event streams and waiting reads, which would delay shutdown. */
  close(): void;
}

type DeclaredRoute = ReturnType<typeof declareRoutes>[number];

/** The type of each route's JSON response, by the route's name: `ApiResponses["GET /api/spaces/:id"]`. */
export type ApiResponses = {
  [One in DeclaredRoute as One["name"]]: One extends Route<infer _Name, infer Body> ? Body : never;
};

/** Lists every route. Whatever stays open after a request is registered in `closing`. */
function declareRoutes(deps: ApiDeps, metrics: Metrics, closing: DisposableStack) {
  const auth = createAuthMiddleware(deps);
  const spaces = createAuthMiddleware(deps, Permission.UseSpaces);
  const awaited = closing.adopt(new AwaitedRecords(deps), (awaited) => awaited.close());
  const sockets = closing.adopt(new Sockets(), (sockets) => sockets.close());
  const shared = { deps, served: new ServedVersions(), awaited };
  const { users, templates, all } = deps.resources;
  return [
    ...metricsRoutes(metrics, createAuthMiddleware(deps, Permission.ViewClusterInfo)),
    ...healthRoutes(deps, auth),
    ...upstreamAgentRoutes(auth),
    ...authRoutes(deps, auth),
    ...setupRoutes(deps, auth),
    ...serverInfoRoutes(deps, auth),
    ...memberRoutes(deps, auth),
    ...clusterInfoRoutes(deps, auth),
    ...serverRoutes(deps, auth),
    ...whoamiRoutes(deps, createAuthMiddleware(deps, Permission.ManageUsers)),
    ...userRoutes(shared),
    ...templateRoutes(shared),
    ...all.filter(({ kind }) => kind !== users.kind && kind !== templates.kind)
      .flatMap((collection) => collectionRoutes(collection, shared)),
    ...all.filter(({ kind }) => hasHistory(kind)).flatMap((collection) => historyRoutes(collection, deps)),
    ...deletedSpaceRoutes(deps, spaces),
    ...unusedVolumeRoutes(deps, spaces),
    ...commandRoutes(deps, spaces),
    ...spaceOperationRoutes(deps, spaces),
    ...spaceMoveRoutes(deps, spaces),
    ...egressRoutes(deps, spaces),
    ...volumeLossRoutes(deps, spaces),
    ...snapshotRoutes(deps, spaces),
    ...bulkRoutes(deps, spaces),
    ...sharingRoutes(deps, spaces),
    ...spaceRoutes(deps, spaces, shared.served),
    ...spaceFileRoutes(deps, spaces),
    ...terminalRoutes(deps, spaces, closing),
    ...terminalListRoutes(deps, spaces),
    ...tunnelRoutes(deps, spaces, sockets),
    ...execRoutes(deps, spaces, sockets),
    ...messageRoutes(deps, spaces, sockets),
    ...sessionRoutes(deps, auth),
    ...auditLogRoutes(deps, auth),
    ...searchRoutes(deps, auth),
    ...eventRoutes(deps, auth, closing),
  ];
}

/** Creates the API. `app.fetch` needs the connection info from `Deno.serve` as its second argument. */
export function apiRoutes(deps: ApiDeps): Api {
  const closing = new DisposableStack();
  const metrics = createMetrics(deps);
  const routes = withOpenApiRoute(declareRoutes(deps, metrics, closing), deps.version);
  const app = new Hono({ getPath: normalizedPath });
  app.use("*", metrics.count);
  app.use("/api/*", securityHeaders, memberListVersion(deps.node));
  app.use("/api/*", async (c, next) => {
    await next();
    if (c.req.method === "HEAD") await c.res.body?.cancel(); // An unread stream would stay open.
  });
  mountRoutes(app, routes);

  const methodsAt = allowedMethods(app);
  app.all("/api/*", (c) => {
    const methods = methodsAt(c.req.path);
    if (methods.length === 0) return respondError(c, new ApiError(404, "route_not_found", "Route not found"));
    c.header("Allow", methods.join(", "));
    return respondError(
      c,
      new ApiError(405, "method_not_allowed", `Method ${c.req.method} is not allowed: use ${methods.join(", ")}`),
    );
  });
  // Pages have no WebSockets, and would reject the upgrade as a cross-site request.
  app.use("*", async (c, next) => {
    if (c.req.header("Upgrade")?.toLowerCase() === "websocket") {
      throw new ApiError(404, "route_not_found", "Route not found");
    }
    await next();
  });
  app.onError((error, c) => {
    if (error instanceof ApiError) return respondError(c, error);
    deps.log.error("Request failed", {
      method: c.req.method,
      path: c.req.path,
      error: String(error),
      stack: error.stack,
    });
    return respondError(
      c,
      new ApiError(500, "internal_error", "Internal server error; see the server log for details"),
    );
  });
  return { app, routes, close: () => closing.dispose() };
}
