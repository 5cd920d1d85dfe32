import { z } from "zod";
import { type Kind, type ResourceMetadata, valueOf } from "../../../model/resources/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { searchSpaces } from "../spaces/list.ts";
import { route } from "../route.ts";

/** Maximum results per kind, as in upstream. */
const HITS_MAX = 5;
/** Longer than any name. */
const QUERY_CHARACTERS_MAX = 256;

/** `GET /api/search?q=`: searches visible records. Kinds without results are omitted. */
export function searchRoutes({ resources, spaces }: ApiDeps, auth: AuthMiddleware) {
  const hits = z.array(z.object({ id: z.string(), name: z.string(), description: z.string().optional() })).optional();
  const byKind = Object.fromEntries(resources.all.map(({ kind }) => [kind.many, hits]));
  return [route("GET /api/search", {
    access: auth.signedIn(),
    summary: "Search records",
    query: ["q"],
    response: z.object({ query: z.string(), ...byKind, spaces: hits }),
  }, async (c) => {
    const { principal } = c.var;
    const query = (c.req.query("q") ?? "").trim().slice(0, QUERY_CHARACTERS_MAX);
    const found: Record<string, object[]> = {};
    for (const collection of query === "" ? [] : resources.all) {
      const { permission, readFor, many } = collection.kind;
      if (permission !== undefined && readFor !== "everybody" && !principal.can(permission)) continue;
      const hits = await collection.search(principal, query, HITS_MAX);
      if (hits.length > 0) found[many] = hits.map((item) => hitOf(collection.kind, item));
    }
    const hits = query === "" ? [] : searchSpaces(spaces.service.list(principal), query).slice(0, HITS_MAX);
    if (hits.length > 0) found.spaces = hits.map(({ space_id: id, name, description }) => ({ id, name, description }));
    return { query, ...found };
  })];
}

function hitOf({ nameField, searched: [field] = [] }: Kind, item: ResourceMetadata) {
  const hit = { id: item.id, name: valueOf(item, nameField) };
  if (field === undefined) return hit;
  const detail = valueOf(item, field);
  return { ...hit, description: Array.isArray(detail) ? detail.join(", ") || `All ${field}` : detail };
}
