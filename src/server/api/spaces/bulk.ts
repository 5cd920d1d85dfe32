import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { BulkRequest, BulkResult } from "../../../model/spaces/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { readBody } from "../request/body.ts";
import { WRITE_QUERY, writeOptions } from "../request/write_options.ts";
import { ApiError } from "../response/api_error.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { respondList } from "../response/respond.ts";
import { route } from "../route.ts";

/** Builds the route under `/api/spaces` that acts on many spaces. */
export function bulkRoutes({ spaces: { service } }: ApiDeps, auth: AuthMiddleware) {
  return [route("POST /api/spaces/bulk", {
    access: auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] }),
    summary: "Stop or update many spaces, or preview that; the status is 200 even if some of them fail",
    query: WRITE_QUERY,
    body: BulkRequest,
    response: z.object({ count: z.number(), failed: z.number(), results: z.array(BulkResult) }),
  }, async (c) => {
    const write = writeOptions(c);
    // Ignoring `?dry_run=true` would discard files.
    const misplaced = Object.keys(c.req.query()).find((name) => !WRITE_QUERY.includes(name));
    if (misplaced !== undefined) {
      throw new ApiError(400, "invalid_request", `Send "${misplaced}" in the request body, not in the query`);
    }
    const outcome = await service.bulk(c.var.principal, await readBody(c), write);
    if (outcome.kind !== "done") throw rejectionError(outcome, "request");
    const { results } = outcome, failed = results.filter(({ result }) => result === "failed").length;
    const rest = { count: results.length, failed };
    return await respondList(c, { name: "results", items: results, shown: (result) => result, rest });
  })];
}
