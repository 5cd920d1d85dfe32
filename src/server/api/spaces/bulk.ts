import { Hono } from "hono";
import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { BulkRequest, BulkResult } from "../../../model/spaces/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { readBody } from "../request/body.ts";
import { writeOptions } from "../request/write_options.ts";
import { ApiError } from "../response/api_error.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { respondList } from "../response/respond.ts";

/** OpenAPI descriptions of {@link bulkRoutes}. */
export const BULK_ROUTES = {
  "POST /api/spaces/bulk": {
    summary: "Stop or update many spaces, or preview that; the status is 200 even if some of them fail",
    query: ["wait", "copies"],
    body: BulkRequest,
    response: z.object({ count: z.number(), failed: z.number(), results: z.array(BulkResult) }),
  },
};

/** Builds the route under `/api/spaces` that acts on many spaces. */
export function bulkRoutes({ spaces: { service } }: ApiDeps, auth: AuthMiddleware): Hono<SignedIn> {
  const use = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  return new Hono<SignedIn>().post("/bulk", use, async (c) => {
    const write = writeOptions(c);
    // Ignoring `?dry_run=true` would discard files.
    const misplaced = Object.keys(c.req.query()).find((name) => name !== "wait" && name !== "copies");
    if (misplaced !== undefined) throw new ApiError(400, `Send "${misplaced}" in the request body, not in the query`);
    const outcome = await service.bulk(c.var.principal, await readBody(c), write);
    if (outcome.kind !== "done") throw rejectionError(outcome, "request");
    const { results } = outcome, failed = results.filter(({ result }) => result === "failed").length;
    const rest = { count: results.length, failed };
    return await respondList(c, { name: "results", items: results, shown: (result) => result, rest });
  });
}
