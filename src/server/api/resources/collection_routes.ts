import { type Context, Hono } from "hono";
import { OPERATOR, type Principal } from "../../../model/accounts/mod.ts";
import {
  BODY_BYTES_MAX,
  type Collection,
  idName,
  type Kind,
  longTextLength,
  type ResourceMetadata,
} from "../../../model/resources/mod.ts";
import { respond, respondCreated, respondList, respondOk } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import type { AwaitedRecords } from "../request/awaited_records.ts";
import { readBody } from "../request/body.ts";
import { editBaseOf, etag } from "../request/conditional.ts";
import { type AuthMiddleware, createAuthMiddleware, staleAccessError } from "../auth/auth_middleware.ts";
import { requestedOwner } from "../request/requested_owner.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import type { ServedVersions } from "../response/served_versions.ts";
import { createSerializer, type ExtraFields } from "../response/serializer.ts";
import { reviewKeys, sendWarnings } from "../response/warnings.ts";
import { idempotencyKey, readWaitMs, writeOptions } from "../request/write_options.ts";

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
  /** Builds a list filter from the query string. */
  readonly where?: (c: Context) => ((item: T) => boolean) | undefined;
  /** Returns warnings about a record that was just saved. */
  readonly warnings?: (item: T) => Promise<readonly string[]>;
}

/** Creates a kind's CRUD routes. Access rules and response shapes are derived from its definition. */
export function collectionRoutes<T extends ResourceMetadata>(
  collection: Collection<T>,
  { deps, served, awaited }: CollectionRouteDeps,
  { more, where, warnings }: CollectionHooks<T> = {},
): Hono<SignedIn> {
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
    deps.node.isStale(kind.records[0]) ? staleAccessError() : new ApiError(404, `No ${one} found with this ID or name`);
  const warn = async (c: Context, id: string, ignored: readonly string[]) => {
    const item = warnings && collection.get(OPERATOR, id);
    sendWarnings(c, [...ignored, ...(item && await warnings?.(item) || [])]);
  };
  const routes = new Hono<SignedIn>();

  routes.get("/", access.list, async (c) => {
    const { principal } = c.var;
    const matches = where?.(c);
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

  routes.post("/", access.create, async (c) => {
    const write = writeOptions(c);
    const input = await readBody(c, kind.bodyBytesMax);
    const ignored = reviewKeys(kind, input);
    const options = { write, key: idempotencyKey(c), isKeyStrict: true };
    const outcome = await collection.create(c.var.principal, input, options);
    if (outcome.kind !== "created") throw rejectionError(outcome, one);
    await warn(c, outcome.id, ignored);
    return respondCreated(c, idName(kind), outcome);
  });

  if (permission !== undefined) {
    routes.get("/:id", access.read, async (c) => {
      const { principal } = c.var;
      const lookup = () => collection.get(principal, c.req.param("id"));
      const waitMs = readWaitMs(c);
      let item = lookup();
      if (item === undefined && waitMs > 0) {
        await awaited.wait(lookup, { waitMs, signal: c.req.raw.signal });
        c.var.reauthorize();
        item = collection.get(c.var.principal, c.req.param("id"));
      }
      if (item === undefined) throw missing();
      // Cache the unredacted record, since other callers may see more fields.
      served.remember(collection.get(OPERATOR, item.id) ?? item);
      c.header("ETag", etag(item.version));
      return respond(c, shown(principal, { isListed: false })(item));
    });
  }

  routes.put("/:id", access.change, async (c) => {
    const { principal } = c.var;
    const write = writeOptions(c);
    const { id } = c.req.param();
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

  routes.delete("/:id", access.delete, async (c) => {
    const outcome = await collection.delete(c.var.principal, c.req.param("id"), { write: writeOptions(c) });
    if (outcome.kind !== "deleted") throw rejectionError(outcome, one);
    return respondOk(c, outcome);
  });
  return routes;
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
  throw new ApiError(400, "Invalid request: limit must be a positive integer", {
    fields: { limit: "must be a positive integer" },
  });
}
