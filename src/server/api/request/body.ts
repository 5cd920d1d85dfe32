import type { Context } from "hono";
import { Buffer } from "node:buffer";
import { decodeText, lookalikeHint, TextEncodingError, yieldToEventLoop } from "../../../base/mod.ts";
import { BODY_BYTES_MAX, LONG_BODY_BYTES_MAX } from "../../../model/resources/mod.ts";
import { readChunks, readSmallBody, SMALL_BODY_BYTES_MAX } from "../../http/mod.ts";
import { ApiError } from "../response/api_error.ts";
import { BODY_VALUES_MAX, hasMoreMessagePackValues, isTooDeep, JsonChunks } from "./body_values.ts";
import { MESSAGE_PACK, unpackMessage, withJsonNames } from "./message_pack.ts";

/** Fits the largest valid template. Kept low because crafted YAML can expand 200-fold in memory. */
export const TEMPLATE_FILE_CHARACTERS_MAX = 2 * 1024 * 1024;

/** Allows {@link LONG_BODY_BYTES_MAX} at 1 Mbit/s, with a margin. */
const LONG_BODY_MS_MAX = 180_000;
/** Each waiting connection costs memory. */
const BODY_MS_MAX = 15_000;

/** Bytes processed per event loop iteration, about 3 ms. */
const TURN_BYTES_MAX = 1024 * 1024;

/**
 * Parses a JSON or MessagePack body and normalizes its field names. An empty body yields `{}`.
 *
 * @throws {ApiError} 415 for other media types, 413 if too large, 400 if malformed
 */
export async function readBody(
  c: Context,
  bytesMax = BODY_BYTES_MAX,
  { binaryField }: { binaryField?: string } = {},
): Promise<unknown> {
  const type = mediaType(c);
  if (type === "" && await isEmpty(c)) return {}; // `curl -X POST` sends neither.
  if (type !== "application/json" && type !== MESSAGE_PACK) {
    throw new ApiError(
      415,
      "unsupported_media_type",
      "Unsupported content type: use application/json or application/msgpack",
    );
  }
  const body = type === MESSAGE_PACK ? await messagePackOf(c, bytesMax, binaryField) : await jsonOf(c, bytesMax);
  if (isTooDeep(body)) throw new ApiError(400, "malformed_body", "Request body is nested too deeply");
  return withJsonNames(body);
}

async function isEmpty(c: Context): Promise<boolean> {
  for await (const part of chunksOf(c, BODY_BYTES_MAX)) if (part.length > 0) return false;
  return true;
}

async function jsonOf(c: Context, bytesMax: number): Promise<unknown> {
  const json = new JsonChunks();
  for await (const part of chunksOf(c, bytesMax)) {
    parsed("JSON", () => json.add(part));
    if (json.values > BODY_VALUES_MAX) throw TOO_MANY_VALUES;
  }
  return parsed("JSON", () => json.parse(), json.text);
}

async function messagePackOf(c: Context, bytesMax: number, binaryField: string | undefined): Promise<unknown> {
  const bytes = Buffer.concat(await Array.fromAsync(chunksOf(c, bytesMax)));
  if (hasMoreMessagePackValues(bytes, BODY_VALUES_MAX)) throw TOO_MANY_VALUES;
  const value = parsed("MessagePack", () => unpackMessage(bytes, binaryField));
  // The parser silently replaces invalid UTF-8 with U+FFFD.
  if (!isTooDeep(value) && !bytes.includes("\ufffd") && hasLostText(value)) {
    throw new ApiError(400, "malformed_body", "Request body contains a string that is not UTF-8");
  }
  return value;
}

const TOO_MANY_VALUES = new ApiError(413, "body_too_large", `Request body has more than ${BODY_VALUES_MAX} values`);

function parsed<T>(format: string, parse: () => T, text = ""): T {
  try {
    return parse();
  } catch (error) { // Parser errors quote the input, so do not pass them on.
    if (error instanceof TextEncodingError) throw notText(error);
    throw new ApiError(400, "malformed_body", `Request body is not valid ${format}${lookalikeHint(text)}`);
  }
}

function hasLostText(value: unknown): boolean {
  if (value instanceof Uint8Array) return false;
  if (typeof value === "string") return value.includes("\ufffd");
  return typeof value === "object" && value !== null && Object.values(value).some(hasLostText);
}

function notText({ message }: TextEncodingError): ApiError {
  return new ApiError(
    400,
    "malformed_body",
    `Cannot read the request: ${message.replace(/^it is/, "the body is").replace("save", "send")}`,
  );
}

/**
 * Reads a body of at most `charactersMax` characters: a JSON or MessagePack string, or plain YAML as sent by `curl
 * --data-binary @file`.
 *
 * @throws {ApiError} as {@link readBody}
 */
export async function readText(c: Context, charactersMax: number): Promise<string> {
  const isPlain = /^(application|text)\/(x-)?yaml$|^text\/plain$/.test(mediaType(c));
  const body = isPlain ? await plainTextOf(c) : await readBody(c, LONG_BODY_BYTES_MAX);
  if (typeof body !== "string") throw new ApiError(400, "invalid_request", "Request body must be a string");
  if (body.length <= charactersMax) return body;
  throw new ApiError(413, "body_too_large", `Request body has more than ${charactersMax} characters`);
}

async function plainTextOf(c: Context): Promise<string> {
  const bytes = Buffer.concat(await Array.fromAsync(chunksOf(c, LONG_BODY_BYTES_MAX)));
  return parsed("text", () => decodeText(bytes));
}

export function mediaType(c: Context): string {
  return (c.req.header("Content-Type") ?? "").split(";")[0].trim().toLowerCase();
}

/**
 * Yields body chunks, enforcing the size limit and deadline regardless of `Content-Length`. Yields to the event loop
 * after a large body.
 *
 * @throws {ApiError} if the body is too large, late or incomplete
 */
async function* chunksOf(c: Context, bytesMax: number): AsyncGenerator<Uint8Array> {
  const withinMs = bytesMax <= BODY_BYTES_MAX ? BODY_MS_MAX : LONG_BODY_MS_MAX;
  const announced = Number(c.req.header("Content-Length") ?? Infinity); // Absent for chunked bodies.
  const parts = announced > bytesMax && announced < Infinity
    ? ["too_long" as const]
    : announced <= SMALL_BODY_BYTES_MAX
    ? [await readSmallBody(c.req.raw, { withinMs })]
    : readChunks(c.req.raw.body, { bytesMax, withinMs });
  let bytesOfTurn = 0;
  for await (const part of parts) {
    switch (part) {
      case "too_long":
        throw new ApiError(413, "body_too_large", `Request body has more than ${bytesMax} bytes`);
      case "late":
        throw new ApiError(408, "body_timeout", `Request body was not received within ${withinMs / 1000} s`);
      case "broken_off": // The client has disconnected.
        throw new ApiError(400, "malformed_body", "Request body is incomplete");
      default:
        yield part;
        bytesOfTurn += part.length;
    }
    if (bytesOfTurn > TURN_BYTES_MAX) {
      await yieldToEventLoop();
      bytesOfTurn = 0;
    }
  }
  if (!(announced <= SMALL_BODY_BYTES_MAX)) await yieldToEventLoop();
  c.get("reauthorize")?.(); // Permissions may have changed during a slow upload.
}
