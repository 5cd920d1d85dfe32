import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { MoveInput } from "../../../runtime/moves/mod.ts";
import { respondUpdated } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { readBody } from "../request/body.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { spaceIn } from "./spaces.ts";
import { route } from "../route.ts";

const text = z.string();
const server = z.object({ node_id: text, hostname: text, zone: text });
const volumes = z.array(z.object({ name: text, directory: text.optional() }));

/** Creates the move routes under `/api/spaces`. */
export function spaceMoveRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const { moves } = deps.spaces;
  const access = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  return [
    route("GET /api/spaces/:id/move/plan", {
      access,
      summary: "Describe what a move would take along and leave behind",
      query: ["zone", "node_id"],
      response: z.object({
        from: server,
        to: server,
        volumes: z.object({ moving: volumes, staying: volumes }).nullable(),
        not_preserved: z.array(text),
        verification_warning: text,
      }),
    }, async (c) => {
      const outcome = await moves.plan(c.var.principal, spaceIn(c, deps), c.req.query());
      if (outcome.kind !== "planned") throw rejectionError(outcome, "move");
      return outcome.plan;
    }),
    route("POST /api/spaces/:id/move", {
      access,
      summary: "Request a move of the space and its volumes to another server",
      body: MoveInput,
      response: z.object({ move_id: text }),
    }, async (c) => {
      const input = await readBody(c);
      const outcome = await moves.request(c.var.principal, spaceIn(c, deps), input);
      if (outcome.kind !== "requested") throw rejectionError(outcome, "move");
      return { move_id: outcome.id };
    }),
    route("GET /api/spaces/:id/move", {
      access,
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
    }, async (c) => {
      const space = spaceIn(c, deps);
      const report = await moves.report(space);
      if (!report) {
        throw new ApiError(404, "operation_not_found", `No move of space "${space.name}" has been requested`);
      }
      return report;
    }),
    route("DELETE /api/spaces/:id/move", { access, summary: "Cancel the move in progress" }, async (c) => {
      return respondUpdated(c, await moves.cancel(c.var.principal, spaceIn(c, deps)), "space");
    }),
  ];
}
