import type { Context } from "hono";
import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import {
  editableFields,
  extendSpace,
  FILTER_NAMES,
  IdleExtension,
  type LifecycleAction,
  mergeSpaceEdit,
  NewSpace,
  rebuildDevContainer,
  RebuildRequest,
  retrySetup,
  type Space,
  SpaceChange,
} from "../../../model/spaces/mod.ts";
import { respondCreated, respondOk, respondUpdated } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { readBody } from "../request/body.ts";
import { editBaseOf, etag } from "../request/conditional.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import type { ServedVersions } from "../response/served_versions.ts";
import { CustomField, ListedSpaceBody, SpaceBody, spaceBody } from "./body.ts";
import { listSpaces } from "./list.ts";
import { ignoredSpaceKeys, sendWarnings } from "../response/warnings.ts";
import { idempotencyKey, WRITE_QUERY, writeOptions } from "../request/write_options.ts";
import { route } from "../route.ts";

/** The description of a route's response that names a new space. */
export const SPACE_CREATED = { statuses: [201], response: z.object({ status: z.boolean(), space_id: z.string() }) };

/** Routes under `/api/spaces`, with upstream-compatible responses. */
export function spaceRoutes(deps: ApiDeps, auth: AuthMiddleware, served: ServedVersions) {
  const { service } = deps.spaces;
  const access = auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] });
  const found = (c: Context<SignedIn>) => spaceIn(c, deps);
  const lifecycleRoute = <Action extends LifecycleAction>(action: Action, summary: string) =>
    route(`POST /api/spaces/:id/${action}`, { access, summary, query: WRITE_QUERY }, async (c: Context<SignedIn>) => {
      return respondUpdated(c, await service.act(c.var.principal, found(c).space_id, action, writeOptions(c)), "space");
    });

  return [
    route("GET /api/spaces", {
      access,
      summary: "List your spaces in this zone, or all users' spaces with Manage Spaces; filters search all zones",
      query: ["user_id", "all_zones", "q", ...FILTER_NAMES, "limit", "cursor"],
      response: z.object({ count: z.number(), spaces: z.array(ListedSpaceBody), next_cursor: z.string().optional() }),
    }, (c) => listSpaces(c, deps)),
    route("POST /api/spaces", {
      access,
      summary: "Create a space",
      query: WRITE_QUERY,
      body: NewSpace,
      ...SPACE_CREATED,
    }, async (c) => {
      const options = { write: writeOptions(c), key: idempotencyKey(c), isKeyStrict: true };
      const input = await readBody(c);
      const outcome = await service.create(c.var.principal, input, options);
      if (outcome.kind !== "created") throw rejectionError(outcome, "space");
      sendWarnings(c, ignoredSpaceKeys(input));
      return respondCreated(c, "space_id", outcome);
    }),
    route("GET /api/spaces/:id", { access, summary: "Get a space by ID or name", response: SpaceBody }, (c) => {
      const space = found(c);
      served.remember(editableFields(space));
      c.header("ETag", etag(space.version));
      return spaceBody(deps, space);
    }),
    route(
      "PUT /api/spaces/:id",
      { access, summary: "Update a space", query: WRITE_QUERY, body: SpaceChange },
      async (c) => {
        const write = writeOptions(c);
        const input = await readBody(c);
        const space = found(c), item = editableFields(space), { principal } = c.var;
        const read = editBaseOf(c, { served, item });
        const outcome = await mergeSpaceEdit(service, principal, { id: item.id, input, read, write });
        if (outcome.kind !== "updated") throw rejectionError(outcome, "space");
        sendWarnings(c, ignoredSpaceKeys(input, spaceBody(deps, space)));
        const after = service.get(principal, item.id);
        if (after !== undefined) served.remember(editableFields(after));
        if (outcome.version !== undefined) c.header("ETag", etag(outcome.version));
        return respondOk(c, outcome);
      },
    ),
    route("DELETE /api/spaces/:id", { access, summary: "Delete a stopped space", query: WRITE_QUERY }, async (c) => {
      const outcome = await service.delete(c.var.principal, found(c).space_id, { write: writeOptions(c) });
      return respondUpdated(c, outcome, "space");
    }),
    lifecycleRoute("start", "Start a space; 423 if its template requires an update first"),
    lifecycleRoute("stop", "Stop a space"),
    lifecycleRoute("restart", "Restart a space"),
    lifecycleRoute("update", "Start or restart a space with the latest version of its template"),
    route("POST /api/spaces/:id/setup", { access, summary: "Retry the setup of a running space" }, async (c) => {
      return respondUpdated(c, await retrySetup(deps, c.var.principal, found(c)), "space");
    }),
    route("POST /api/spaces/:id/rebuild", {
      access,
      summary: "Rebuild the dev container of a running space",
      body: RebuildRequest,
    }, async (c) => {
      const input = await readBody(c);
      return respondUpdated(c, await rebuildDevContainer(deps, c.var.principal, found(c), input), "space");
    }),
    route("POST /api/spaces/:id/extend", {
      access,
      summary: "Postpone a space's idle stop",
      body: IdleExtension,
    }, async (c) => {
      const input = await readBody(c);
      return respondUpdated(c, await extendSpace(deps, c.var.principal, found(c), input), "space");
    }),
    route("POST /api/spaces/:id/stop-for-user", {
      access,
      summary: "Stop all of a user's spaces in this zone",
      query: WRITE_QUERY,
    }, async (c) => {
      const userId = deps.resources.users.idOf(c.req.param("id"));
      const rejected = await service.stopAll(c.var.principal, userId, writeOptions(c));
      if (rejected !== undefined) throw rejectionError(rejected, "user");
      return c.body(null, 200);
    }),
    route("GET /api/spaces/:id/custom-field/:name", {
      access,
      summary: "Get the value of a custom field",
      response: CustomField,
    }, (c) => {
      const field = service.customFieldsOf(found(c)).find(({ name }) => name === c.req.param("name"));
      if (field === undefined) {
        throw new ApiError(404, "custom_field_not_found", "The space's template has no custom field with this name");
      }
      return field;
    }),
    route("PUT /api/spaces/:id/custom-field", {
      access,
      summary: "Set the value of a custom field",
      query: WRITE_QUERY,
      body: CustomField,
    }, async (c) => {
      const write = writeOptions(c);
      const field = await readBody(c);
      const space = found(c);
      const others = space.custom_fields.filter(({ name }) => name !== Object(field).name);
      const input = { custom_fields: [...others, field] };
      const outcome = await service.update(c.var.principal, space.space_id, input, { version: space.version, write });
      return respondUpdated(c, outcome, "space");
    }),
  ];
}

/**
 * Returns the space named in the path.
 *
 * @throws {ApiError} 404 if it is missing or not visible
 */
export function spaceIn(c: Context<SignedIn>, { spaces: { service } }: ApiDeps): Space {
  const space = service.get(c.var.principal, c.req.param("id") ?? "");
  if (space === undefined) throw spaceNotFound();
  return space;
}

/** Creates the 404 error for a missing or invisible space. */
export function spaceNotFound(): ApiError {
  return new ApiError(404, "not_found", "No space found with this ID or name");
}
