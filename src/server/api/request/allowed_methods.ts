import type { Hono } from "hono";
import { TrieRouter } from "hono/router/trie-router";

/** Longer than any valid path. Bounds the cost of pattern matching. */
const PATH_CHARACTERS_MAX = 2_048;

/** Returns a function that lists a path's methods for the `Allow` header (RFC 9110 §10.2.1). */
export function allowedMethods(app: Pick<Hono, "routes">): (path: string) => string[] {
  const router = new TrieRouter<string>();
  for (const { method, path } of app.routes) if (method !== "ALL") router.add("ALL", path, method);
  return (path) => {
    if (path.length > PATH_CHARACTERS_MAX) return [];
    const [matches] = router.match("ALL", path);
    return [...new Set(matches.map(([method]) => method))].sort();
  };
}
