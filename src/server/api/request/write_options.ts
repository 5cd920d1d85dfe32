import type { Context } from "hono";
import type { WriteOptions } from "../../../cluster/node/mod.ts";
import { ApiError } from "../response/api_error.ts";

/** Maximum wait for replication, below common proxy timeouts. */
const WAIT_MS_MAX = 30_000;
const WAIT_MS_DEFAULT = 1_000;
/** Larger than any cluster. */
const COPIES_MAX = 1_000;
/** Maximum length of an idempotency key. */
const KEY_CHARACTERS_MAX = 255;

/** The query parameters that {@link writeOptions} reads. */
export const WRITE_QUERY = ["wait", "copies"];

/**
 * Parses `?wait=1s&copies=all|majority|N`, which delays the response until that many servers have the write or the time
 * is up. If only one is given, the other defaults to 1 s or all.
 *
 * @throws {ApiError} 400 for invalid values
 */
export function writeOptions(c: Context): WriteOptions | undefined {
  const wait = c.req.query("wait") || undefined;
  const copies = c.req.query("copies") || undefined;
  if (wait === undefined && copies === undefined) return undefined;
  return { waitMs: waitMs(wait), copies: parseCopies(copies) };
}

/**
 * Parses `?wait=` on a read: how long to wait for the record to replicate. Defaults to 0.
 *
 * @throws {ApiError} 400 for an invalid duration
 */
export function readWaitMs(c: Context): number {
  const wait = c.req.query("wait");
  return wait ? waitMs(wait) : 0;
}

/** Returns the `Idempotency-Key` header (draft-ietf-httpapi-idempotency-key-header), or "". */
export function idempotencyKey(c: Context): string {
  const key = (c.req.header("Idempotency-Key") ?? "").replace(/^"(.*)"$/, "$1"); // Many clients leave the quotes out.
  if (key.length <= KEY_CHARACTERS_MAX) return key;
  throw new ApiError(400, "invalid_request", `Idempotency-Key has more than ${KEY_CHARACTERS_MAX} characters`);
}

function waitMs(text: string | undefined): number {
  if (text === undefined) return WAIT_MS_DEFAULT;
  const match = /^(\d{1,6}(?:\.\d{1,3})?)(ms|s)$/.exec(text);
  if (!match) {
    throw new ApiError(
      400,
      "invalid_request",
      `Invalid wait time "${text}": use a duration such as 500ms or 1s (capped at ${WAIT_MS_MAX / 1_000}s)`,
      {
        fields: { wait: "must be a duration such as 500ms or 1s" },
      },
    );
  }
  return Math.min(WAIT_MS_MAX, Number(match[1]) * (match[2] === "s" ? 1_000 : 1));
}

function parseCopies(text: string | undefined): WriteOptions["copies"] {
  if (text === undefined || text === "all") return "all";
  if (text === "majority") return "majority";
  const count = Number(text);
  if (/^\d+$/.test(text) && count >= 1 && count <= COPIES_MAX) return count;
  throw new ApiError(
    400,
    "invalid_request",
    `Invalid number of copies "${text}": use all, majority or a positive integer`,
    {
      fields: { copies: "must be all, majority or a positive integer" },
    },
  );
}
