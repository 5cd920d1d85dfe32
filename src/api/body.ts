import type { Context } from "hono";
import { Buffer } from "node:buffer";
import { decodeText, nextTurn, NotTextError } from "../base/mod.ts";
import { BODY_BYTES_MAX, LONG_BODY_BYTES_MAX } from "../resources/mod.ts";
import { readParts, readWhole, WHOLE_BYTES_MAX } from "../web/mod.ts";
import { ApiError } from "./api_error.ts";
import { BODY_VALUES_MAX, hasMoreMessagePackValues, isTooDeep, JsonParts } from "./body_values.ts";
import { MESSAGE_PACK, unpackMessage, withJsonNames } from "./message_pack.ts";

/**
 * The file of a template, with job and volumes as long as they may be, and indented. A text that is made for it may need two hundred times
 * as much memory while it is read as YAML.
 */
export const TEMPLATE_FILE_CHARACTERS_MAX = 2 * 1024 * 1024;

/** {@link LONG_BODY_BYTES_MAX} over a line of 1 Mbit/s, with room to spare. */
const LONG_BODY_MS_MAX = 180_000;
/** Each waiting connection costs memory. */
const BODY_MS_MAX = 15_000;

/** Looked at in one turn of the event loop: some 3 ms. */
const TURN_BYTES_MAX = 1024 * 1024;

/**
 * The request's body as a plain value with the names of JSON, from JSON or MessagePack; without any, an object without fields.
 *
 * @throws {ApiError} 415 for another media type, 413 for too many bytes or values, 400 for what cannot be read
 */
export async function readBody(
  c: Context,
  bytesMax = BODY_BYTES_MAX,
  { binaryField }: { binaryField?: string } = {},
): Promise<unknown> {
  const type = mediaType(c);
  if (type === "" && await isEmpty(c)) return {}; // `curl -X POST` sends neither.
  if (type !== "application/json" && type !== MESSAGE_PACK) {
    throw new ApiError(415, "Unsupported content type: use application/json or application/msgpack");
  }
  const body = type === MESSAGE_PACK ? await messagePackOf(c, bytesMax, binaryField) : await jsonOf(c, bytesMax);
  if (isTooDeep(body)) throw new ApiError(400, "Request body is nested too deeply");
  return withJsonNames(body);
}

async function isEmpty(c: Context): Promise<boolean> {
  for await (const part of partsOf(c, BODY_BYTES_MAX)) if (part.length > 0) return false;
  return true;
}

async function jsonOf(c: Context, bytesMax: number): Promise<unknown> {
  const json = new JsonParts();
  for await (const part of partsOf(c, bytesMax)) {
    parsed("JSON", () => json.add(part));
    if (json.values > BODY_VALUES_MAX) throw TOO_MANY_VALUES;
  }
  return parsed("JSON", () => json.parse());
}

async function messagePackOf(c: Context, bytesMax: number, binaryField: string | undefined): Promise<unknown> {
  const bytes = Buffer.concat(await Array.fromAsync(partsOf(c, bytesMax)));
  if (hasMoreMessagePackValues(bytes, BODY_VALUES_MAX)) throw TOO_MANY_VALUES;
  const value = parsed("MessagePack", () => unpackMessage(bytes, binaryField));
  // The parser puts U+FFFD for what is no UTF-8, and says nothing.
  if (!isTooDeep(value) && !bytes.includes("\ufffd") && hasLostText(value)) {
    throw new ApiError(400, "Request body contains a string that is not UTF-8");
  }
  return value;
}

const TOO_MANY_VALUES = new ApiError(413, `Request body has more than ${BODY_VALUES_MAX} values`);

function parsed<T>(format: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) { // Parsers quote what they were given; the caller knows what it sent.
    if (error instanceof NotTextError) throw notText(error);
    throw new ApiError(400, `Request body is not valid ${format}`);
  }
}

function hasLostText(value: unknown): boolean {
  if (value instanceof Uint8Array) return false;
  if (typeof value === "string") return value.includes("\ufffd");
  return typeof value === "object" && value !== null && Object.values(value).some(hasLostText);
}

function notText({ message }: NotTextError): ApiError {
  return new ApiError(
    400,
    `Cannot read the request: ${message.replace(/^it is/, "the body is").replace("save", "send")}`,
  );
}

/**
 * The body as text of at most `charactersMax`: a JSON or MessagePack string, or plain YAML, as `curl --data-binary @file` sends it.
 *
 * @throws {ApiError} as {@link readBody}
 */
export async function readText(c: Context, charactersMax: number): Promise<string> {
  const isPlain = /^(application|text)\/(x-)?yaml$|^text\/plain$/.test(mediaType(c));
  const body = isPlain ? await plainTextOf(c) : await readBody(c, LONG_BODY_BYTES_MAX);
  if (typeof body !== "string") throw new ApiError(400, "Request body must be a string");
  if (body.length <= charactersMax) return body;
  throw new ApiError(413, `Request body has more than ${charactersMax} characters`);
}

async function plainTextOf(c: Context): Promise<string> {
  const bytes = Buffer.concat(await Array.fromAsync(partsOf(c, LONG_BODY_BYTES_MAX)));
  return parsed("text", () => decodeText(bytes));
}

export function mediaType(c: Context): string {
  return (c.req.header("Content-Type") ?? "").split(";")[0].trim().toLowerCase();
}

/**
 * The body's bytes as they come. Stops at the bound, whatever the length that was announced, and at the deadline. The end of a long one
 * comes when it is its turn to be worked on.
 *
 * @throws {ApiError} when not all of it comes
 */
async function* partsOf(c: Context, bytesMax: number): AsyncGenerator<Uint8Array> {
  const withinMs = bytesMax <= BODY_BYTES_MAX ? BODY_MS_MAX : LONG_BODY_MS_MAX;
  const announced = Number(c.req.header("Content-Length") ?? Infinity); // In chunks, when it is not said.
  const parts = announced > bytesMax && announced < Infinity
    ? ["too_long" as const]
    : announced <= WHOLE_BYTES_MAX
    ? [await readWhole(c.req.raw, { withinMs })]
    : readParts(c.req.raw.body, { bytesMax, withinMs });
  let bytesOfTurn = 0;
  for await (const part of parts) {
    switch (part) {
      case "too_long":
        throw new ApiError(413, `Request body has more than ${bytesMax} bytes`);
      case "late":
        throw new ApiError(408, `Request body was not received within ${withinMs / 1000} s`);
      case "broken_off": // Nobody is left to read this.
        throw new ApiError(400, "Request body is incomplete");
      default:
        yield part;
        bytesOfTurn += part.length;
    }
    if (bytesOfTurn > TURN_BYTES_MAX) {
      await nextTurn();
      bytesOfTurn = 0;
    }
  }
  if (!(announced <= WHOLE_BYTES_MAX)) await nextTurn();
  c.get("admitAgain")?.(); // It may have been on its way for minutes.
}
