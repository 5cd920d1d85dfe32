import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { type DeletedSpace, otherServers, RETENTION_MS } from "../../../model/spaces/mod.ts";
import { UNUSED_REASONS } from "../../../runtime/volumes/mod.ts";
import { attachmentHeaders } from "../../http/mod.ts";
import { respondCreated } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { throwAsApiError } from "./connection.ts";
import { WRITE_QUERY, writeOptions } from "../request/write_options.ts";
import { route } from "../route.ts";
import { SPACE_CREATED } from "./spaces.ts";

const text = z.string();
const DeletedSpaceBody = z.object({
  space_id: text,
  name: text,
  description: text,
  user_id: text,
  username: text,
  template_id: text,
  node_hostname: text,
  volumes: z.array(text),
  seconds_left: z.number().describe("Server uptime remaining until the volumes are purged"),
});
const UnusedVolumeBody = z.object({
  name: text,
  engine: text,
  size_bytes: z.number().nullable(),
  space_id: text,
  space_name: text,
  user_id: text,
  username: text,
  node_hostname: text,
  is_deleted: z.boolean(),
  seconds_left: z.number().nullable().describe("Null if the volume does not expire"),
  reason: text,
  message: text,
  is_restricted: z.boolean().describe("Has a former owner's files, so the caller can neither download nor delete it"),
});
const OtherServers = z.array(z.object({ hostname: text, url: text })).describe("Servers to query separately");

/** `GET /api/spaces/deleted` and `POST /api/spaces/{id}/undelete`, for volumes retained on this server. */
export function deletedSpaceRoutes(
  { spaces: { service }, resources: { users }, node }: ApiDeps,
  auth: AuthMiddleware,
) {
  const access = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  const body = ({ space_id, space, volumes, deleted_ms }: DeletedSpace) => ({
    space_id,
    name: space.name,
    description: space.description,
    user_id: space.user_id,
    username: users.nameOf(space.user_id) ?? "",
    template_id: space.template_id,
    node_hostname: hostnameOf(node),
    volumes: Object.values(volumes),
    seconds_left: Math.round((RETENTION_MS - deleted_ms) / 1_000),
  });

  return [
    route("GET /api/spaces/deleted", {
      access,
      summary: "List deleted spaces whose volumes are still on this server",
      response: z.object({ count: z.number(), spaces: z.array(DeletedSpaceBody), other_servers: OtherServers }),
    }, (c) => {
      const deleted = service.deletedSpaces(c.var.principal);
      return { count: deleted.length, spaces: deleted.map(body), other_servers: otherServers(node) };
    }),
    route("POST /api/spaces/:id/undelete", {
      access,
      summary: "Undelete a space from its volumes",
      query: WRITE_QUERY,
      ...SPACE_CREATED,
    }, async (c) => {
      const outcome = await service.undelete(c.var.principal, c.req.param("id"), writeOptions(c));
      if (outcome.kind === "not_found") {
        throw new ApiError(
          404,
          "not_found",
          "Deleted space not found on this server: send the request to the server that hosted it",
        );
      }
      if (outcome.kind !== "created") throw rejectionError(outcome, "space");
      return respondCreated(c, "space_id", outcome);
    }),
  ];
}

/** Routes under `/api/volumes/unused`: the caller's unused volumes on this server, or all with Manage Spaces. */
export function unusedVolumeRoutes(
  { spaces: { unusedVolumes }, resources: { users }, node }: ApiDeps,
  auth: AuthMiddleware,
) {
  const access = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  return [
    route("GET /api/volumes/unused", {
      access,
      summary: "List unused volumes on this server",
      response: z.object({ count: z.number(), volumes: z.array(UnusedVolumeBody), other_servers: OtherServers }),
    }, async (c) => {
      const unused = (await unusedVolumes.list(c.var.principal).catch(throwAsApiError)).map((volume) => ({
        ...volume,
        size_bytes: volume.size_bytes ?? null,
        seconds_left: volume.seconds_left ?? null,
        message: UNUSED_REASONS[volume.reason],
        username: users.nameOf(volume.user_id) ?? "",
        node_hostname: hostnameOf(node),
      }));
      return { count: unused.length, volumes: unused, other_servers: otherServers(node) };
    }),
    route("GET /api/volumes/unused/:name/download", {
      access: auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces], secret: true }),
      summary: "Download an unused volume as tar",
      media: "application/octet-stream",
    }, async (c) => {
      const name = c.req.param("name");
      const outcome = await unusedVolumes.download(c.var.principal, name, c.req.raw.signal);
      if (outcome.kind === "not_found") throw new ApiError(404, "not_found", "Unused volume not found on this server");
      if (outcome.kind !== "download") throw rejectionError(outcome, "volume");
      const isHead = c.req.method === "HEAD";
      if (isHead) await outcome.body.cancel();
      return c.newResponse(isHead ? null : outcome.body, 200, attachmentHeaders(`${name}.tar`));
    }),
    route("DELETE /api/volumes/unused/:name", { access, summary: "Delete an unused volume" }, async (c) => {
      const outcome = await unusedVolumes.remove(c.var.principal, c.req.param("name"));
      if (outcome.kind === "not_found") throw new ApiError(404, "not_found", "Unused volume not found on this server");
      if (outcome.kind !== "removed") throw rejectionError(outcome, "volume");
      return c.body(null, 200);
    }),
  ];
}

function hostnameOf(node: ApiDeps["node"]): string {
  return node.status().members.find(({ self }) => self)?.metadata?.hostname ?? "";
}
