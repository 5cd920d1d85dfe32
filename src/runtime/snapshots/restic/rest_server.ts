/**
 * restic's REST protocol (https://restic.readthedocs.io/en/stable/REST_backend.html) for one client and one repository.
 * A worker is untrusted: it can delete or replace nothing, and its uploads only reach the inbox. The snapshot server's
 * own restic may also write to the repository.
 */

import { createHash } from "node:crypto";
import { basename } from "node:path";
import type { ReserveBytes } from "../backend.ts";
import type { ByteRange, DirectoryStorage, Storage } from "./storage.ts";

const ROUTE = /^\/(?:config|(data|index|keys|locks|snapshots)\/([\da-f]{64})?)$/;
const FILE_NAME = /^[\da-f]{64}$/;
/** Twice restic's largest pack. */
const UPLOAD_BYTES_MAX = 256 * 1024 * 1024;
/** The least that a file counts against the size limits, which thereby also bound the number of files. */
const RESERVED_BYTES_MIN = 64 * 1024;

/** What a client may do. */
export interface RestGrant {
  readonly id: string;
  readonly storage: Storage;
  /** Its files appear as part of the repository. */
  readonly inbox?: DirectoryStorage;
  /** Permits uploads to the inbox. */
  readonly reserve?: ReserveBytes;
  /** Permits every change to the repository itself. */
  readonly isOwner?: boolean;
  /** Ends the storage's retries. */
  readonly signal?: AbortSignal;
}

/** A listener on a private Unix socket, which speaks HTTP/1.1 and HTTP/2. */
export interface RestListener extends AsyncDisposable {
  readonly path: string;
}

/** Serves a grant. `onError` should end the client, which does not learn why a request has failed. */
export async function listenRest(grant: RestGrant, onError: (error: unknown) => void): Promise<RestListener> {
  await using stack = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "knot-restic-" }), path = `${directory}/socket`;
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  const closing = new AbortController();
  const respond = (request: Request) =>
    handleRest({ ...grant, signal: closing.signal }, request).catch((error) => {
      onError(error);
      return status(403); // restic would retry any status from 500 up for 15 minutes.
    });
  stack.use(Deno.serve({ path, onListen() {} }, respond));
  stack.defer(() => closing.abort()); // The server waits for its requests to end.
  const resources = stack.move();
  return { path, [Symbol.asyncDispose]: () => resources.disposeAsync() };
}

/** Responds to one request. Throws if the storage fails or an upload is rejected. */
export async function handleRest(grant: RestGrant, request: Request): Promise<Response> {
  const route = ROUTE.exec(new URL(request.url).pathname);
  if (route === null) return status(grant.isOwner && request.url.endsWith("/?create=true") ? 200 : 404);
  const [, type, name] = route;
  // The snapshot server serializes the access of workers itself, so their locks are acknowledged and dropped.
  if (type === "locks" && !grant.isOwner) {
    await request.body?.pipeTo(new WritableStream());
    return name ? status(200) : listing([]);
  }
  const path = [grant.id, type ?? "config", type === "data" && name?.slice(0, 2), name].filter(Boolean).join("/");
  if (grant.isOwner && (name || !type) && ["POST", "DELETE"].includes(request.method)) {
    const { storage, signal } = grant;
    if (request.method === "DELETE") await storage.removeFile(path, signal);
    else await storage.write(path, name ? ReadableStream.from(verified(request.body!, name)) : request.body!, signal);
    return status(200);
  }
  if (request.method === "POST" && name && type !== "keys") return await upload(grant, path, request);
  if (request.method !== "GET" && request.method !== "HEAD") return status(403);
  return type && !name ? await list(grant, path) : await download(grant, path, request);
}

async function list({ storage, inbox, signal }: RestGrant, directory: string): Promise<Response> {
  const sizes = new Map<string, number>();
  for (const source of [inbox, storage]) {
    for await (const { path, size } of source?.list(directory, signal) ?? []) sizes.set(basename(path), size);
  }
  return listing([...sizes].filter(([name]) => FILE_NAME.test(name)).map(([name, size]) => ({ name, size })));
}

async function download({ storage, inbox, signal }: RestGrant, path: string, request: Request): Promise<Response> {
  const range = parseRange(request.headers.get("Range"));
  const file = await inbox?.read(path, range) ?? await storage.read(path, range, signal);
  if (file === undefined) return status(404);
  const init = { status: range ? 206 : 200, headers: { "Content-Length": String(file.length) } };
  if (request.method === "GET") return new Response(file.body, init);
  await file.body.cancel();
  return new Response(null, init);
}

async function upload(
  { storage, inbox, reserve }: RestGrant,
  path: string,
  { headers, body }: Request,
): Promise<Response> {
  if (inbox === undefined || reserve === undefined) return status(403);
  const length = Number(headers.get("Content-Length")); // The HTTP server enforces it.
  if (body === null || !(length > 0)) return status(411);
  if (length > UPLOAD_BYTES_MAX) return status(413);
  reserve(Math.max(length, RESERVED_BYTES_MIN));
  await storage.verify(); // The inbox is on the same disk.
  await inbox.write(path, ReadableStream.from(verified(body, basename(path))));
  return status(200);
}

/** Files are named after their SHA-256, so one in the inbox cannot hide a different one in the repository. */
async function* verified(chunks: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Uint8Array> {
  const hash = createHash("sha256");
  for await (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
  if (hash.digest("hex") !== name) throw new Error(`The uploaded file ${name} does not match its checksum`);
}

function parseRange(header: string | null): ByteRange | undefined {
  const match = /^bytes=(\d{1,15})-(\d{0,15})$/.exec(header ?? "");
  return match ? { start: Number(match[1]), end: match[2] ? Number(match[2]) + 1 : Infinity } : undefined;
}

function listing(files: readonly { name: string; size: number }[]): Response {
  return Response.json(files, { headers: { "Content-Type": "application/vnd.x.restic.rest.v2" } });
}

function status(code: number): Response {
  return new Response(null, { status: code });
}
