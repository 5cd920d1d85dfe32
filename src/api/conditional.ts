import type { Context } from "hono";
import type { Read } from "../resources/mod.ts";
import { ApiError } from "./api_error.ts";
import type { ServedVersions, Versioned } from "./served_versions.ts";

/** A version as the `ETag` and `If-Match` headers have it (RFC 9110 §8.8.3). Answers also tell of what is in no version, so none is a 304. */
export function etag(version: string): string {
  return `"${version}"`;
}

/** The versions that `If-Match` names. Proxies that compress mark them: `W/"…"` for nginx, `"…-gzip"` for Apache and Caddy. */
function versionsIn(header: string): string[] {
  return [...header.matchAll(/"([0-9a-f]{16})(?:[-;/]\w+)?"/g)].map(([, version]) => version);
}

/**
 * What a client had read before its edit: with `If-Match` what that version held, so that only what the author changed counts, whoever edited
 * meanwhile; without, or with `*`, undefined.
 *
 * @throws {ApiError} 412 when no version of the header is known
 */
export function readBefore(
  c: Context,
  { served, item }: { served: ServedVersions; item: Versioned | undefined },
): Read | undefined {
  const header = c.req.header("If-Match");
  if (header === undefined || header.trim() === "*" || item === undefined) return undefined;
  for (const version of versionsIn(header)) {
    const read = version === item.version ? item : served.find(item.id, version);
    if (read) return { ...read };
  }
  throw new ApiError(412, "The version in If-Match has expired: fetch the record again and retry");
}
