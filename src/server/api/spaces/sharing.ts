import type { Context } from "hono";
import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { ConnectError } from "../../../runtime/connect/mod.ts";
import { listPorts } from "../../proxy/mod.ts";
import {
  PortRequest,
  secretsWarning,
  SHARE_WARNINGS,
  ShareRequest,
  type Space,
  statusOf,
  TransferRequest,
} from "../../../model/spaces/mod.ts";
import { respondUpdated } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { readBody } from "../request/body.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { sendWarnings } from "../response/warnings.ts";
import { spaceIn } from "./spaces.ts";
import { WRITE_QUERY, writeOptions } from "../request/write_options.ts";
import { route } from "../route.ts";

const text = z.string();

const Share = z.object({ kind: z.enum(["user", "group"]), id: text, name: text });
const Port = PortRequest.required().extend({
  port: z.number(),
  name: text,
  protocol: text,
  host_header: text,
  declared: z.boolean(),
  listening: z.boolean(),
  url: text,
});

/** Builds the routes under `/api/spaces` for sharing, transfer and web ports. */
export function sharingRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const { sharing, service } = deps.spaces;
  const access = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  return [
    route("GET /api/spaces/:id/share", {
      access,
      summary: "List the users and groups that a space is shared with",
      response: z.object({ shares: z.array(Share) }),
    }, (c) => ({ shares: sharing.list(spaceIn(c, deps)) })),
    route("POST /api/spaces/:id/share", {
      access,
      summary:
        "Share a space with more users or groups of its template; they also reach the ports of the owner's other spaces",
      query: WRITE_QUERY,
      body: ShareRequest,
    }, async (c) => {
      const input = await readBody(c), space = spaceIn(c, deps);
      const outcome = await sharing.share(c.var.principal, space, input, writeOptions(c));
      const secrets = deps.resources.personalSecrets.namesForSpace(space.space_id);
      if (outcome.kind === "updated") sendWarnings(c, [...SHARE_WARNINGS, secretsWarning(secrets)]);
      return respondUpdated(c, outcome, "space");
    }),
    route("DELETE /api/spaces/:id/share", {
      access,
      summary: "Remove the named shares; without a name, the owner removes all and a recipient leaves",
      query: ["user_id", "group_id", ...WRITE_QUERY],
    }, async (c) => {
      const input = { shares: c.req.queries("user_id")?.filter(Boolean), groups: c.req.queries("group_id") };
      const outcome = await sharing.unshare(c.var.principal, spaceIn(c, deps), input, writeOptions(c));
      return respondUpdated(c, outcome, "space");
    }),
    route("POST /api/spaces/:id/transfer", {
      access,
      summary: "Transfer a stopped space to another user",
      query: WRITE_QUERY,
      body: TransferRequest,
    }, async (c) => {
      const input = await readBody(c);
      const outcome = await service.transfer(c.var.principal, spaceIn(c, deps).space_id, input, writeOptions(c));
      if (outcome.kind === "name_taken") {
        throw new ApiError(409, "name_taken", `The space's name ${outcome.fields.name}`);
      }
      return respondUpdated(c, outcome, "space");
    }),
    route("GET /api/spaces/:id/ports", {
      access,
      summary: "List a space's declared, opened and listening ports",
      response: z.object({ ports: z.array(Port), max_visibility: text, discovery_error: text }),
    }, async (c) => {
      const space = spaceIn(c, deps);
      const { listening = [], error = "" } = await discoverPorts(c, deps, space);
      return {
        ports: listPorts(deps, space, listening).map((port) => ({ ...port, url: port.url ?? "" })),
        max_visibility: sharing.allowedVisibilities(space).at(-1)!,
        discovery_error: error,
      };
    }),
    route("PUT /api/spaces/:id/ports/:port", {
      access,
      summary: "Set the visibility, protocol or Host header of a web port",
      query: WRITE_QUERY,
      body: PortRequest,
    }, async (c) => {
      const request = { port: c.req.param("port"), input: await readBody(c), write: writeOptions(c) };
      return respondUpdated(c, await sharing.configurePort(c.var.principal, spaceIn(c, deps), request), "space");
    }),
  ];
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
