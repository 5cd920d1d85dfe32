import { Hono } from "hono";
import { Permission, type Rejection } from "../../../model/accounts/mod.ts";
import { DrainInput, DrainReport, ServerReport } from "../../../runtime/maintenance/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { readBody } from "../request/body.ts";
import { ApiError } from "../response/api_error.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { respond } from "../response/respond.ts";

/** The OpenAPI descriptions of {@link serverRoutes}. */
export const SERVER_ROUTES = {
  "GET /api/servers/{id}": { summary: "Describe a server, by ID or hostname, and its spaces", response: ServerReport },
  "POST /api/servers/{id}/cordon": { summary: "Stop placing spaces on a server", response: ServerReport },
  "POST /api/servers/{id}/uncordon": {
    summary: "Lift a server's cordon, and cancel its drain",
    response: ServerReport,
  },
  "POST /api/servers/{id}/drain": {
    summary: "Cordon a server, and start moving its spaces and users' volumes to other servers",
    body: DrainInput,
    response: DrainReport,
  },
  "GET /api/servers/{id}/drain": { summary: "Get the status of the server's latest drain", response: DrainReport },
  "DELETE /api/servers/{id}/drain": {
    summary: "Cancel the server's drain, and keep its cordon",
    response: DrainReport,
  },
};

/** Creates the routes under `/api/servers`. */
export function serverRoutes({ spaces: { maintenance } }: ApiDeps, auth: AuthMiddleware): Hono<SignedIn> {
  const manage = auth.permit(Permission.ManageSpaces);
  const routes = new Hono<SignedIn>();
  routes.get("/:id", manage, (c) => respond(c, valueOf(maintenance.describe(c.var.principal, c.req.param("id")))));
  for (const [path, isCordoned] of [["/:id/cordon", true], ["/:id/uncordon", false]] as const) {
    routes.post(
      path,
      manage,
      async (c) => respond(c, valueOf(await maintenance.setCordon(c.var.principal, c.req.param("id"), { isCordoned }))),
    );
  }
  routes.post("/:id/drain", manage, async (c) => {
    const input = await readBody(c);
    return respond(c, valueOf(await maintenance.drain(c.var.principal, c.req.param("id"), input)));
  });
  routes.on(["GET", "DELETE"], "/:id/drain", manage, async (c) => {
    const cancel = c.req.method === "DELETE";
    const report = valueOf(await maintenance.drainStatus(c.var.principal, c.req.param("id"), { cancel }));
    if (report === null) throw new ApiError(404, "The server has not been drained since it last started");
    return respond(c, report);
  });
  return routes;
}

function valueOf<T>(result: { readonly kind: "ok"; readonly value: T } | Rejection): T {
  if (result.kind !== "ok") throw rejectionError(result, "server");
  return result.value;
}
