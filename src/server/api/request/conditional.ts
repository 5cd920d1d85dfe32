import type { Context } from "hono";
import type { EditBase } from "../../../model/resources/mod.ts";
import { ApiError } from "../response/api_error.ts";
import type { ServedVersions, Versioned } from "../response/served_versions.ts";

/** Formats a version as an entity tag (RFC 9110 §8.8.3). Responses include unversioned data, so 304 is never sent. */
export function etag(version: string): string {
  return `"${version}"`;
}

/** Parses `If-Match`, undoing proxy rewrites: `W/"…"` from nginx, `"…-gzip"` from Apache and Caddy. */
function versionsIn(header: string): string[] {
  return [...header.matchAll(/"([0-9a-f]{16})(?:[-;/]\w+)?"/g)].map(([, version]) => version);
}

/**
 * Returns the merge base that `If-Match` names, or undefined if the header is absent or `*`.
 *
 * @throws {ApiError} 412 if none of its versions is known
 */
export function editBaseOf(
  c: Context,
  { served, item }: { served: ServedVersions; item: Versioned | undefined },
): EditBase | undefined {
  const header = c.req.header("If-Match");
  if (header === undefined || header.trim() === "*" || item === undefined) return undefined;
  for (const version of versionsIn(header)) {
    const read = version === item.version ? item : served.find(item.id, version);
    if (read) return { ...read };
  }
  throw new ApiError(412, "version_expired", "The version in If-Match has expired: fetch the record again and retry");
}
