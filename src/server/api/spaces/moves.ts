import { Hono } from "hono";
import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { MoveInput } from "../../../runtime/moves/mod.ts";
import { respond, respondOk } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { readBody } from "../request/body.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { spaceIn } from "./spaces.ts";

const text = z.string();
const server = z.object({ node_id: text, hostname: text, zone: text });
const volumes = z.array(z.object({ name: text, directory: text.optional() }));

/** The OpenAPI descriptions of {@link spaceMoveRoutes}. */
export const MOVE_ROUTES = {
  "GET /api/spaces/{id}/move/plan": {
    summary: "Describe what a move would take along and leave behind",
    query: ["zone", "node_id"],
    response: z.object({
      from: server,
      to: server,
      volumes: z.object({ moving: volumes, staying: volumes }).nullable(),
      not_preserved: z.array(text),
      verification_warning: text,
    }),
  },
  "POST /api/spaces/{id}/move": {
    summary: "Request a move of the space and its volumes to another server",
    body: MoveInput,
    response: z.object({ move_id: text }),
  },
  "GET /api/spaces/{id}/move": {
    summary: "Get the status of the space's latest move",
    response: z.object({
      move_id: text,
      phase: z.enum(["pending", "preparing", "stopping", "copying", "done", "failed", "cancelled"]),
      reason: text,
      message: text,
      from: server,
      to: server,
      progress: z.object({ step: text, done_bytes: z.number(), total_bytes: z.number() }).nullable(),
    }),
  },
  "DELETE /api/spaces/{id}/move": { summary: "Cancel the move in progress" },
};

/** Creates the move routes under `/api/spaces`. */
export function spaceMoveRoutes(deps: ApiDeps, auth: AuthMiddleware): Hono<SignedIn> {
  const { moves } = deps.spaces;
  const use = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  const routes = new Hono<SignedIn>();
  routes.get("/:id/move/plan", use, async (c) => {
    const outcome = await moves.plan(c.var.principal, spaceIn(c, deps), c.req.query());
    if (outcome.kind !== "planned") throw rejectionError(outcome, "move");
    return respond(c, outcome.plan);
  });
  routes.post("/:id/move", use, async (c) => {
    const input = await readBody(c);
    const outcome = await moves.request(c.var.principal, spaceIn(c, deps), input);
    if (outcome.kind !== "requested") throw rejectionError(outcome, "move");
    return respond(c, { move_id: outcome.id });
  });
  routes.get("/:id/move", use, async (c) => {
    const space = spaceIn(c, deps);
    const report = await moves.report(space);
    if (!report) throw new ApiError(404, `No move of space "${space.name}" has been requested`);
    return respond(c, report);
  });
  routes.delete("/:id/move", use, async (c) => {
    const outcome = await moves.cancel(c.var.principal, spaceIn(c, deps));
    if (outcome.kind !== "updated") throw rejectionError(outcome, "space");
    return respondOk(c, outcome);
  });
  return routes;
}
