import type { Context } from "hono";
import type { ContentfulStatusCode } from "hono/utils/http-status";
import type { DeleteOutcome, Replicated, UpdateOutcome } from "../../../model/accounts/mod.ts";
import { forEachYielding } from "../../../base/mod.ts";
import type { ApiError } from "./api_error.ts";
import { MESSAGE_PACK, packMessage } from "../request/message_pack.ts";
import { rejectionError } from "./rejection_error.ts";

/** Shorter lists are serialized in one step. */
const LONG_LIST = 200;

/** Responds with JSON, or with MessagePack if the client accepts only that. Upstream's client accepts both. */
export function respond(c: Context, value: unknown, status: ContentfulStatusCode = 200): Response {
  if (!wantsMessagePack(c)) return c.json(value as object, status);
  return c.body(packMessage(value), status, { "Content-Type": MESSAGE_PACK });
}

/** Checks whether the response is sent as MessagePack. */
export function wantsMessagePack(c: Context): boolean {
  const accepted = (c.req.header("Accept") ?? "").split(",").map((part) => part.split(";")[0].trim().toLowerCase());
  return accepted.includes(MESSAGE_PACK) && !accepted.includes("application/json");
}

/** Responds with `{…rest, <name>: items}`, serializing in time slices to avoid blocking other requests. */
export async function respondList<T>(
  c: Context,
  { name, items, shown, rest }: {
    readonly name: string;
    readonly items: readonly T[];
    readonly shown: (item: T) => unknown;
    readonly rest: Readonly<Record<string, unknown>>;
  },
): Promise<Response> {
  if (items.length < LONG_LIST || wantsMessagePack(c)) {
    return respond(c, { ...rest, [name]: items.map(shown) });
  }
  const texts: string[] = [];
  await forEachYielding(items, (item) => texts.push(JSON.stringify(shown(item))));
  const begin = JSON.stringify({ ...rest, [name]: [] }).slice(0, -2); // Everything before the first item.
  return c.body(`${begin}${texts.join(",")}]}`, 200, { "Content-Type": "application/json" });
}

/** Responds with 201 and `{"status": true, "<kind>_id": id}`. For tokens, the ID is the bearer value. */
export function respondCreated(
  c: Context,
  idName: string,
  outcome: { readonly id: string; readonly secret?: string } & Replicated,
): Response {
  setCopiesHeader(c, outcome);
  return respond(c, { status: true, [idName]: outcome.secret ?? outcome.id }, 201);
}

/** Responds with 200 and no body, as upstream does for updates and deletions. */
export function respondOk(c: Context, outcome: Replicated): Response {
  setCopiesHeader(c, outcome);
  return c.body(null, 200);
}

/** Responds to an update or deletion like {@link respondOk}, or throws its rejection. `subject` is a noun: "space". */
export function respondUpdated(c: Context, outcome: UpdateOutcome | DeleteOutcome, subject: string): Response {
  if (outcome.kind !== "updated" && outcome.kind !== "deleted") throw rejectionError(outcome, subject);
  return respondOk(c, outcome);
}

/** Sets `Knot-Copies`: `2/3` means that two of three live servers, including this one, have the change. */
export function setCopiesHeader(c: Context, { copies, members }: Replicated): void {
  c.header("Knot-Copies", `${copies}/${members}`);
}

/** Responds with an error's status, headers and body. */
export function respondError(c: Context, error: ApiError): Response {
  if (error.retryAfterSeconds !== undefined) c.header("Retry-After", String(error.retryAfterSeconds));
  if (error.server) c.header("Knot-Server", error.server);
  return respond(c, error.body, error.status);
}
