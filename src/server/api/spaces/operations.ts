import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { OperationReport } from "../../../model/spaces/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { ApiError } from "../response/api_error.ts";
import { respondUpdated } from "../response/respond.ts";
import { route } from "../route.ts";
import { spaceIn } from "./spaces.ts";

/** Creates the routes that list and cancel long-running work of any kind. */
export function spaceOperationRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const { operations } = deps.spaces;
  const access = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  return [
    route("GET /api/spaces/:id/operations", {
      access,
      summary: "List the space's latest move, snapshot, restore and setup, starting with those in progress",
      response: z.object({ operations: z.array(OperationReport) }),
    }, async (c) => ({ operations: await operations.report(spaceIn(c, deps)) })),
    route("DELETE /api/spaces/:id/operations/:operation", {
      access,
      summary: "Request the cancellation of an operation",
    }, async (c) => {
      const space = spaceIn(c, deps),
        outcome = await operations.cancel(c.var.principal, space, c.req.param("operation")!);
      if (outcome.kind !== "not_found") return respondUpdated(c, outcome, "space");
      const message = `Space "${space.name}" has no operation with this ID. A later one may have replaced it`;
      throw new ApiError(404, "operation_not_found", message);
    }),
  ];
}
