import { Buffer } from "node:buffer";
import type { Context } from "hono";
import { searchKey } from "../../../base/mod.ts";
import { FILTER_NAMES, type Space } from "../../../model/spaces/mod.ts";
import { respondList } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { limitOf } from "../resources/collection_routes.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { listBody } from "./body.ts";

type SortKey = Pick<Space, "name" | "space_id">;

/** Handles `GET /api/spaces`. A cursor holds the last sort key, so concurrent changes skip or repeat no other space. */
export function listSpaces(c: Context<SignedIn>, deps: ApiDeps): Promise<Response> {
  const { user_id: user, all_zones, q = "", cursor } = c.req.query(), limit = limitOf(c);
  const visible = deps.spaces.service.list(
    c.var.principal,
    user ? deps.resources.users.idOf(user) ?? user : undefined,
  );
  const filtered = deps.spaces.service.filter(c.var.principal, visible, c.req.query());
  if (!Array.isArray(filtered)) throw rejectionError(filtered, "filter");
  // Upstream's clients expect one zone. An inventory that omitted the others would mislead.
  const isAllZones = all_zones ? all_zones === "true" : FILTER_NAMES.some((name) => c.req.query(name));
  const matching = searchSpaces(filtered, q).filter(({ zone }) => isAllZones || zone === deps.zone).sort(compare);
  const after = cursor ? decodeCursor(cursor) : undefined;
  const remaining = after === undefined ? matching : matching.filter((space) => compare(space, after) > 0);
  const items = remaining.slice(0, limit);
  const rest = {
    count: matching.length,
    ...(items.length < remaining.length && { next_cursor: encodeCursor(items.at(-1)!) }),
  };
  const clusterStatus = deps.node.status();
  return respondList(c, { name: "spaces", items, shown: (space) => listBody(deps, space, clusterStatus), rest });
}

/** Keeps the spaces whose name, description or repository contains `text`. */
export function searchSpaces(spaces: readonly Space[], text: string): Space[] {
  const key = searchKey(text.trim());
  return spaces.filter(({ name, description, repo }) =>
    key === "" || searchKey(`${name} ${description} ${repo}`).includes(key)
  );
}

function compare(a: SortKey, b: SortKey): number {
  return a.name.localeCompare(b.name) || a.space_id.localeCompare(b.space_id);
}

function encodeCursor({ name, space_id }: SortKey): string {
  return Buffer.from(`${name}\n${space_id}`).toString("base64url");
}

function decodeCursor(cursor: string): SortKey {
  const [name, space_id] = Buffer.from(cursor, "base64url").toString().split("\n");
  if (space_id !== undefined) return { name, space_id };
  throw new ApiError(400, "invalid_request", "Cannot list spaces: the cursor is invalid", {
    fields: { cursor: "must be a next_cursor" },
  });
}
