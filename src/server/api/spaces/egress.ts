import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { Egress } from "../../../model/resources/mod.ts";
import {
  allowEgress,
  AllowRequest,
  Denial,
  effectivePolicyOf,
  explainDenial,
  hasGateway,
  templateEgressOf,
} from "../../../model/spaces/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { readBody } from "../request/body.ts";
import { ApiError } from "../response/api_error.ts";
import { respondUpdated } from "../response/respond.ts";
import { route } from "../route.ts";
import { callSpace } from "./connection.ts";
import { spaceIn } from "./spaces.ts";

const EgressBody = z.object({
  effective: Egress.describe("What both the template and the space allow"),
  template: Egress,
  space: Egress,
  denials: z.array(Denial).describe("The latest first. A restart of the space or a change of its list clears them"),
  denials_error: z.string().describe('Why the denials cannot be read, or ""'),
});

/** Routes under `/api/spaces/{id}/egress`. A space's own policy is a field of the space. */
export function egressRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const { node } = deps, access = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  return [
    route("GET /api/spaces/:id/egress", {
      access,
      summary: "Get a space's outbound access, and the destinations that it was denied",
      response: EgressBody,
    }, async (c) => {
      const space = spaceIn(c, deps);
      const lists = {
        effective: effectivePolicyOf(node, space),
        template: templateEgressOf(node, space),
        space: space.egress,
      };
      try {
        const found = hasGateway(node, space) ? await callSpace(c, deps, "usage", (host) => host.denials()) : [];
        const denials = found.map((denial) => explainDenial(deps, c.var.principal, space, denial));
        return { ...lists, denials, denials_error: "" };
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        return { ...lists, denials: [], denials_error: error.message }; // The lists are still useful.
      }
    }),
    route("POST /api/spaces/:id/egress/allow", {
      access,
      summary: "Add destinations to a space's list and, on request, to its template's",
      body: AllowRequest,
    }, async (c) => {
      const input = await readBody(c);
      return respondUpdated(c, await allowEgress(deps, c.var.principal, { space: spaceIn(c, deps), input }), "space");
    }),
  ];
}
