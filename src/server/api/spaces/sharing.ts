import { type Context, Hono } from "hono";
import { z } from "zod";
import { Permission, type UpdateOutcome } from "../../../model/accounts/mod.ts";
import { ConnectError } from "../../../runtime/connect/mod.ts";
import { listPorts } from "../../proxy/mod.ts";
import {
  PortRequest,
  SHARE_WARNINGS,
  ShareRequest,
  type Space,
  statusOf,
  TransferRequest,
} from "../../../model/spaces/mod.ts";
import { respond, respondOk } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { readBody } from "../request/body.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { sendWarnings } from "../response/warnings.ts";
import { spaceIn } from "./spaces.ts";
import { writeOptions } from "../request/write_options.ts";

const text = z.string();

/** OpenAPI descriptions of {@link sharingRoutes}. */
export const SHARING_ROUTES = {
  "GET /api/spaces/{id}/share": {
    summary: "List the users and groups that a space is shared with",
    response: z.object({ shares: z.array(z.object({ kind: z.enum(["user", "group"]), id: text, name: text })) }),
  },
  "POST /api/spaces/{id}/share": {
    summary:
      "Share a space with more users or groups of its template; they also reach the ports of the owner's other spaces",
    body: ShareRequest,
  },
  "DELETE /api/spaces/{id}/share": {
    summary: "Remove the named shares; without a name, the owner removes all and a recipient leaves",
    query: ["user_id", "group_id"],
  },
  "POST /api/spaces/{id}/transfer": { summary: "Transfer a stopped space to another user", body: TransferRequest },
  "GET /api/spaces/{id}/ports": {
    summary: "List a space's declared, opened and listening ports",
    response: z.object({
      ports: z.array(
        PortRequest.required().extend({
          port: z.number(),
          name: text,
          protocol: text,
          host_header: text,
          declared: z.boolean(),
          listening: z.boolean(),
          url: text,
        }),
      ),
      max_visibility: text,
      discovery_error: text,
    }),
  },
  "PUT /api/spaces/{id}/ports/{port}": {
    summary: "Set the visibility, protocol or Host header of a web port",
    body: PortRequest,
  },
};

/** Builds the routes under `/api/spaces` for sharing, transfer and web ports. */
export function sharingRoutes(deps: ApiDeps, auth: AuthMiddleware): Hono<SignedIn> {
  const { sharing, service } = deps.spaces;
  const use = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  const routes = new Hono<SignedIn>();

  routes.get("/:id/share", use, (c) => respond(c, { shares: sharing.list(spaceIn(c, deps)) }));
  routes.post("/:id/share", use, async (c) => {
    const input = await readBody(c);
    const outcome = await sharing.share(c.var.principal, spaceIn(c, deps), input, writeOptions(c));
    if (outcome.kind === "updated") sendWarnings(c, SHARE_WARNINGS);
    return done(c, outcome);
  });
  routes.delete("/:id/share", use, async (c) => {
    const input = { shares: c.req.queries("user_id")?.filter(Boolean), groups: c.req.queries("group_id") };
    return done(c, await sharing.unshare(c.var.principal, spaceIn(c, deps), input, writeOptions(c)));
  });
  routes.post("/:id/transfer", use, async (c) => {
    const input = await readBody(c);
    const outcome = await service.transfer(c.var.principal, spaceIn(c, deps).space_id, input, writeOptions(c));
    if (outcome.kind === "name_taken") throw new ApiError(409, `The space's name ${outcome.fields.name}`);
    return done(c, outcome);
  });

  routes.get("/:id/ports", use, async (c) => {
    const space = spaceIn(c, deps);
    const { listening = [], error = "" } = await discoverPorts(c, deps, space);
    return respond(c, {
      ports: listPorts(deps, space, listening).map((port) => ({ ...port, url: port.url ?? "" })),
      max_visibility: sharing.allowedVisibilities(space).at(-1),
      discovery_error: error,
    });
  });
  routes.put("/:id/ports/:port", use, async (c) => {
    const request = { port: c.req.param("port"), input: await readBody(c), write: writeOptions(c) };
    return done(c, await sharing.configurePort(c.var.principal, spaceIn(c, deps), request));
  });
  return routes;
}

function done(c: Context<SignedIn>, outcome: UpdateOutcome): Response {
  if (outcome.kind !== "updated") throw rejectionError(outcome, "space");
  return respondOk(c, outcome);
}

async function discoverPorts(
  c: Context<SignedIn>,
  { spaces }: ApiDeps,
  space: Space,
): Promise<{ listening?: number[]; error?: string }> {
  if (statusOf(space) !== "running") return {};
  try {
    using connection = await spaces.connector.connect(c.var.principal, space, "forward");
    return { listening: await connection.ports() };
  } catch (error) {
    if (error instanceof ConnectError) return { error: error.message };
    throw error;
  }
}
