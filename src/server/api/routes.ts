import { Hono } from "hono";
import { Permission } from "../../model/accounts/mod.ts";
import { apiPath } from "../../model/resources/mod.ts";
import { respondError } from "./response/respond.ts";
import { ApiError } from "./response/api_error.ts";
import { auditLogRoutes } from "./status/audit_logs.ts";
import { authRoutes } from "./auth/auth.ts";
import { AwaitedRecords } from "./request/awaited_records.ts";
import { collectionRoutes } from "./resources/collection_routes.ts";
import { clusterInfoRoutes } from "./status/cluster_info.ts";
import { deletedSpaceRoutes, unusedVolumeRoutes } from "./spaces/deleted_spaces.ts";
import { eventRoutes } from "./resources/events.ts";
import { assertAccessDeclared, createAuthMiddleware } from "./auth/auth_middleware.ts";
import { healthRoutes } from "./status/health.ts";
import { memberListVersion, memberRoutes } from "./status/members.ts";
import { createMetrics, metricsRoutes } from "./metrics/metrics.ts";
import { allowedMethods } from "./request/allowed_methods.ts";
import { openApiRoutes } from "./openapi/openapi.ts";
import type { ApiDeps, SignedIn } from "./deps.ts";
import { searchRoutes } from "./resources/search.ts";
import { securityHeaders } from "./response/security_headers.ts";
import { ServedVersions } from "./response/served_versions.ts";
import { serverInfoRoutes } from "./status/server_info.ts";
import { serverRoutes } from "./status/servers.ts";
import { sessionRoutes } from "./auth/sessions.ts";
import { setupRoutes } from "./auth/setup.ts";
import { spaceFileRoutes } from "./spaces/files.ts";
import { streamRoutes } from "./streams/routes.ts";
import { templateRoutes } from "./resources/templates.ts";
import { operationRoutes } from "./spaces/operations.ts";
import { spaceMoveRoutes } from "./spaces/moves.ts";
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

/** The REST API. */
export interface Api {
  /**
   * Serves `/api`, `/proxy`, the health probes and `/metrics`. Mount it first at "/", so that it counts all requests.
   */
  readonly app: Hono;
  /** Closes event streams and waiting reads, which would delay shutdown. */
  close(): void;
}

/** Creates the API. `app.fetch` needs the connection info from `Deno.serve` as its second argument. */
export function apiRoutes(deps: ApiDeps): Api {
  const auth = createAuthMiddleware(deps);
  const awaited = new AwaitedRecords(deps);
  const shared = { deps, served: new ServedVersions(), awaited };
  const events = eventRoutes(deps, auth);
  const streams = streamRoutes(deps, createAuthMiddleware(deps, Permission.UseSpaces));
  const terminals = terminalRoutes(deps, createAuthMiddleware(deps, Permission.UseSpaces));
  const app = new Hono({ getPath: normalizedPath });

  const metrics = createMetrics(deps);
  app.use("*", metrics.count);
  app.use("/api/*", securityHeaders, memberListVersion(deps.node));
  app.use("/api/*", async (c, next) => {
    await next();
    if (c.req.method === "HEAD") await c.res.body?.cancel(); // An unread stream would stay open.
  });
  app.route("/metrics", metricsRoutes(metrics, createAuthMiddleware(deps, Permission.ViewClusterInfo)));
  app.route("/", healthRoutes(deps, auth));
  app.route("/agents", upstreamAgentRoutes(auth));
  app.route("/api/auth", authRoutes(deps, auth));
  app.route("/api/setup", setupRoutes(deps, auth));
  app.route("/api", serverInfoRoutes(deps, auth));
  app.route("/api/members", memberRoutes(deps, auth));
  app.route("/api/cluster-info", clusterInfoRoutes(deps, auth));
  app.route("/api/servers", serverRoutes(deps, auth));
  app.route("/api/users", whoamiRoutes(deps, createAuthMiddleware(deps, Permission.ManageUsers)));
  const { users, templates } = deps.resources;
  const own = new Map<unknown, Hono<SignedIn>>([
    [users, userRoutes(shared)],
    [templates, templateRoutes(shared)],
  ]);
  for (const collection of deps.resources.all) {
    app.route(`/api/${apiPath(collection.kind)}`, own.get(collection) ?? collectionRoutes(collection, shared));
  }
  const spaces = createAuthMiddleware(deps, Permission.UseSpaces);
  app.route("/api/spaces", deletedSpaceRoutes(deps, spaces));
  app.route("/api/volumes", unusedVolumeRoutes(deps, spaces));
  app.route("/api/spaces", operationRoutes(deps, spaces));
  app.route("/api/spaces", spaceMoveRoutes(deps, spaces));
  app.route("/api/spaces", volumeLossRoutes(deps, spaces));
  app.route("/api", snapshotRoutes(deps, spaces));
  app.route("/api/spaces", bulkRoutes(deps, spaces));
  app.route("/api/spaces", sharingRoutes(deps, spaces));
  app.route("/api/spaces", spaceRoutes(deps, spaces, shared.served));
  app.route("/proxy/spaces", terminals.routes);
  app.route("/api/spaces", spaceFileRoutes(deps, spaces));
  app.route("/", streams.routes);
  app.route("/api/sessions", sessionRoutes(deps, auth));
  app.route("/api/audit-logs", auditLogRoutes(deps, auth));
  app.route("/api/search", searchRoutes(deps, auth));
  app.route("/api/events", events.routes);
  app.route("/api/openapi.json", openApiRoutes(deps.version, auth));
  assertAccessDeclared(app);

  const methodsAt = allowedMethods(app);
  app.all("/api/*", (c) => {
    const methods = methodsAt(c.req.path);
    if (methods.length === 0) return respondError(c, new ApiError(404, "Route not found"));
    c.header("Allow", methods.join(", "));
    return respondError(c, new ApiError(405, `Method ${c.req.method} is not allowed: use ${methods.join(", ")}`));
  });
  // Pages have no WebSockets, and would reject the upgrade as a cross-site request.
  app.use("*", async (c, next) => {
    if (c.req.header("Upgrade")?.toLowerCase() === "websocket") throw new ApiError(404, "Route not found");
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
    return respondError(c, new ApiError(500, "Internal server error; see the server log for details"));
  });
  return {
    app,
    close() {
      events.close();
      terminals.close();
      streams.close();
      awaited.close();
    },
  };
}
