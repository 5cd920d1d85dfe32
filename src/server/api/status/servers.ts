import type { Context } from "hono";
import { Permission, type Rejection } from "../../../model/accounts/mod.ts";
import { DrainInput, DrainReport, ServerReport } from "../../../runtime/maintenance/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { readBody } from "../request/body.ts";
import { ApiError } from "../response/api_error.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { route } from "../route.ts";

/** Creates the routes under `/api/servers`. */
export function serverRoutes({ spaces: { maintenance } }: ApiDeps, auth: AuthMiddleware) {
  const access = auth.permit(Permission.ManageSpaces);
  const setCordon = (to: { isCordoned: boolean }) => async (c: Context<SignedIn>) =>
    valueOf(await maintenance.setCordon(c.var.principal, c.req.param("id")!, to));
  const drainStatus = (options: { cancel: boolean }) => async (c: Context<SignedIn>) => {
    const report = valueOf(await maintenance.drainStatus(c.var.principal, c.req.param("id")!, options));
    if (report === null) {
      throw new ApiError(404, "operation_not_found", "The server has not been drained");
    }
    return report;
  };
  return [
    route("GET /api/servers/:id", {
      access,
      summary: "Describe a server, by ID or hostname, and its spaces",
      response: ServerReport,
    }, (c) => valueOf(maintenance.describe(c.var.principal, c.req.param("id")))),
    route("POST /api/servers/:id/cordon", {
      access,
      summary: "Stop placing spaces on a server",
      response: ServerReport,
    }, setCordon({ isCordoned: true })),
    route("POST /api/servers/:id/uncordon", {
      access,
      summary: "Lift a server's cordon, and cancel its drain",
      response: ServerReport,
    }, setCordon({ isCordoned: false })),
    route("POST /api/servers/:id/drain", {
      access,
      summary: "Cordon a server, and start moving its spaces and users' volumes to other servers",
      body: DrainInput,
      response: DrainReport,
    }, async (c) => {
      const input = await readBody(c);
      return valueOf(await maintenance.drain(c.var.principal, c.req.param("id"), input));
    }),
    route("GET /api/servers/:id/drain", {
      access,
      summary: "Get the status of the server's latest drain",
      response: DrainReport,
    }, drainStatus({ cancel: false })),
    route("DELETE /api/servers/:id/drain", {
      access,
      summary: "Cancel the server's drain, and keep its cordon",
      response: DrainReport,
    }, drainStatus({ cancel: true })),
  ];
}

function valueOf<T>(result: { readonly kind: "ok"; readonly value: T } | Rejection): T {
  if (result.kind !== "ok") throw rejectionError(result, "server");
  return result.value;
}
