import type { Context } from "hono";
import { z } from "zod";
import { OPERATOR, type Principal } from "../../../model/accounts/mod.ts";
import {
  apiPath,
  BODY_BYTES_MAX,
  type Collection,
  idName,
  inputSchema,
  type Kind,
  longTextLength,
  type ResourceMetadata,
} from "../../../model/resources/mod.ts";
import { respond, respondCreated, respondList, respondOk, respondUpdated } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import type { AwaitedRecords } from "../request/awaited_records.ts";
import { readBody } from "../request/body.ts";
import { editBaseOf, etag } from "../request/conditional.ts";
import { type AuthMiddleware, createAuthMiddleware, staleAccessError } from "../auth/auth_middleware.ts";
import { requestedOwner } from "../request/requested_owner.ts";
import type { ApiDeps } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import type { ServedVersions } from "../response/served_versions.ts";
import { createSerializer, type ExtraFields, responseSchema } from "../response/serializer.ts";
import { reviewKeys, sendWarnings } from "../response/warnings.ts";
import { idempotencyKey, readWaitMs, WRITE_QUERY, writeOptions } from "../request/write_options.ts";
import { type Route, route } from "../route.ts";

/** Maximum page size. */
const LIMIT_MAX = 1_000;
/** Estimated JSON bytes per character of stored text, allowing for escapes. */
const ESCAPED_BYTES = 2;

/** Dependencies shared by all collection routes. */
export interface CollectionRouteDeps {
  readonly deps: ApiDeps;
  readonly served: ServedVersions;
  readonly awaited: AwaitedRecords;
}

/** Kind-specific route hooks. */
export interface CollectionHooks<T> {
  /** Called once per response, so lookups can be shared between records. */
  readonly more?: () => ExtraFields<T>;
  /** Returns the schema of the fields that `more` adds. */
  readonly moreSchema?: (context: { readonly isListed: boolean }) => z.ZodRawShape;
  /** The query parameters that filter the list, and a function that builds the filter from them. */
  readonly filter?: { readonly query: readonly string[]; where(c: Context): ((item: T) => boolean) | undefined };
  /** Returns warnings about a record that was just saved. */
  readonly warnings?: (item: T) => Promise<readonly string[]>;
}

/** Creates a kind's CRUD routes. Access rules and response shapes are derived from its definition. */
export function collectionRoutes<T extends ResourceMetadata>(
  collection: Collection<T>,
  { deps, served, awaited }: CollectionRouteDeps,
  { more, moreSchema, filter, warnings }: CollectionHooks<T> = {},
) {
  const { kind } = collection;
  const { permission, many } = kind;
  const one = kind.api?.one ?? kind.one;
  const access = accessTo(kind, createAuthMiddleware(deps, permission));
  const fieldsOf = createSerializer<T>(kind);
  const shown = (principal: Principal, context: { readonly isListed: boolean }) => {
    const moreOf = more?.();
    return (item: T) =>
      moreOf ? { ...fieldsOf(item, context), ...moreOf(item, principal, context) } : fieldsOf(item, context);
  };
  const missing = () =>
    deps.node.isStale(kind.records[0])
      ? staleAccessError()
      : new ApiError(404, "not_found", `No ${one} found with this ID or name`);
  const warn = async (c: Context, id: string, ignored: readonly string[]) => {
    const item = warnings && collection.get(OPERATOR, id);
    sendWarnings(c, [...ignored, ...(item && await warnings?.(item) || [])]);
  };
  const path = `/api/${apiPath(kind)}` as const;
  const schema = (context: { isListed: boolean }) => responseSchema(kind, { ...context, more: moreSchema?.(context) });
  const items = z.array(schema({ isListed: true }));
  const page = z.object({ count: z.number(), [many]: items, next_cursor: z.string().optional() });

  const list = route(`GET ${path}`, {
    access: access.list,
    summary: `List ${many}`,
    query: permission === undefined ? ["user_id"] : ["limit", "cursor", ...filter?.query ?? []],
    response: (permission === undefined ? items : page) as z.ZodType,
  }, async (c) => {
    const { principal } = c.var;
    const matches = filter?.where(c);
    const limit = limitOf(c);
    const listed = shown(principal, { isListed: true });
    if (permission === undefined) {
      return respond(c, (await collection.list(principal, { owner: requestedOwner(c, deps) })).map(listed));
    }
    if (limit === undefined) {
      const all = await collection.list(principal);
      const items = matches === undefined ? all : all.filter(matches);
      return await respondList(c, { name: many, items, shown: listed, rest: { count: items.length } });
    }
    const query = { itemsMax: limit, after: c.req.query("cursor") || undefined, where: matches };
    const { items, matching, next } = await collection.page(principal, query);
    return respond(c, { count: matching, [many]: items.map(listed), ...(next !== undefined && { next_cursor: next }) });
  });

  const create = route(`POST ${path}`, {
    access: access.create,
    summary: `Create a ${kind.one}`,
    query: WRITE_QUERY,
    body: inputSchema(kind, "create"),
    statuses: [201],
    response: z.object({ status: z.boolean(), [idName(kind)]: z.string() }),
  }, async (c) => {
    const write = writeOptions(c);
    const input = await readBody(c, kind.bodyBytesMax);
    const ignored = reviewKeys(kind, input);
    const options = { write, key: idempotencyKey(c), isKeyStrict: true };
    const outcome = await collection.create(c.var.principal, input, options);
    if (outcome.kind !== "created") throw rejectionError(outcome, one);
    await warn(c, outcome.id, ignored);
    return respondCreated(c, idName(kind), outcome);
  });

  const read = route(`GET ${path}/:id`, {
    access: access.read,
    summary: `Get a ${kind.one} by ID or name`,
    query: ["wait"],
    response: schema({ isListed: false }),
  }, async (c) => {
    const { principal } = c.var;
    const lookup = () => collection.get(principal, idIn(c));
    const waitMs = readWaitMs(c);
    let item = lookup();
    if (item === undefined && waitMs > 0) {
      await awaited.wait(lookup, { waitMs, signal: c.req.raw.signal });
      c.var.reauthorize();
      item = collection.get(c.var.principal, idIn(c));
    }
    if (item === undefined) throw missing();
    // Cache the unredacted record, since other callers may see more fields.
    served.remember(collection.get(OPERATOR, item.id) ?? item);
    c.header("ETag", etag(item.version));
    return respond(c, shown(principal, { isListed: false })(item));
  });

  const update = route(`PUT ${path}/:id`, {
    access: access.change,
    summary: `Update a ${kind.one}`,
    query: WRITE_QUERY,
    body: inputSchema(kind, "edit"),
  }, async (c) => {
    const { principal } = c.var;
    const write = writeOptions(c);
    const id = idIn(c);
    const item = collection.get(principal, id);
    if (item === undefined) throw missing();
    const bytesMax = Math.max(kind.bodyBytesMax, BODY_BYTES_MAX + ESCAPED_BYTES * longTextLength(kind, item));
    const input = await readBody(c, bytesMax);
    const ignored = reviewKeys(kind, input, shown(principal, { isListed: false })(item));
    const read = editBaseOf(c, { served, item: collection.get(principal, id) });
    const outcome = await collection.update(c.var.principal, id, input, { read, write });
    if (outcome.kind !== "updated") throw rejectionError(outcome, one);
    if (outcome.version !== undefined) c.header("ETag", etag(outcome.version));
    const after = collection.get(principal, item.id);
    if (after?.version === outcome.version && after !== undefined) served.remember(after);
    await warn(c, item.id, ignored);
    return respondOk(c, outcome);
  });

  const remove = route(
    `DELETE ${path}/:id`,
    {
      access: access.delete,
      summary: `Delete a ${kind.one}`,
      query: WRITE_QUERY,
    },
    async (c) => respondUpdated(c, await collection.delete(c.var.principal, idIn(c), { write: writeOptions(c) }), one),
  );
  // The names are hidden from `ApiResponses`, where the pattern `GET /api/${string}` would absorb every other route.
  return [list, create, ...permission === undefined ? [] : [read], update, remove] as Route<never, never>[];
}

function idIn(c: Context): string {
  return c.req.param("id") ?? "";
}

/** Returns the auth middleware for each CRUD route. */
function accessTo({ permission, listedFor, readFor }: Kind, auth: AuthMiddleware) {
  const anyUser = auth.signedIn();
  if (permission === undefined) {
    return { list: anyUser, create: anyUser, read: anyUser, change: anyUser, delete: anyUser };
  }
  const manage = auth.permit(permission);
  const self = auth.selfOrPermit(permission);
  return {
    list: listedFor === "everybody" ? anyUser : auth.permit(permission, { or: listedFor }),
    read: readFor === "everybody" ? anyUser : readFor === "self" ? self : manage,
    change: readFor === "self" ? self : manage,
    create: manage,
    delete: manage,
  };
}

/** Parses `?limit=`. Undefined means no limit. */
export function limitOf(c: Context): number | undefined {
  const text = c.req.query("limit") ?? "";
  if (text === "") return undefined;
  if (/^[1-9]\d{0,8}$/.test(text)) return Math.min(Number(text), LIMIT_MAX);
  throw new ApiError(400, "invalid_request", "Invalid request: limit must be a positive integer", {
    fields: { limit: "must be a positive integer" },
  });
}
