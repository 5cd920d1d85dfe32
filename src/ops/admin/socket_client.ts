import { join } from "node:path";
import process from "node:process";
import { z } from "zod";
import { directClient } from "../../base/mod.ts";
import { type Admin, AdminError, CALLS } from "./admin.ts";
import { findSocketPaths, SOCKET_FILE } from "./socket_path.ts";

/** A running server responds immediately; otherwise it is suspended or hung. */
const PING_MS_MAX = 3_000;
/** Allows for password hashing and a slow disk. */
const RESPONSE_TIMEOUT_MS = 30_000;

/** A client for a running server's admin socket. */
export interface AdminClient extends AsyncDisposable {
  readonly admin: Admin;
  /** The server's process ID. */
  readonly pid: number;
  /** Requests a graceful shutdown and resolves once it has started. */
  stop(): Promise<void>;
  /** Streams a backup of the server's database. */
  backup(): Promise<AsyncIterable<Uint8Array>>;
}

/**
 * Connects to the server running in `dataDir`, or returns undefined if there is none.
 *
 * @throws {AdminError} if the server does not respond or access is denied
 */
export async function connectAdmin(dataDir: string): Promise<AdminClient | undefined> {
  const path = await findServed(await findSocketPaths(join(dataDir, SOCKET_FILE)));
  if (path === undefined) return undefined;
  const client = directClient({ proxy: { transport: "unix", path } });
  const call = async <T>(request: Request, responseSchema: z.ZodType<T>, withinMs = RESPONSE_TIMEOUT_MS) => {
    await checkOwner({ path, dataDir }); // Checked per request, because the client may reconnect.
    return await sendRequest({ client, path, request, responseSchema, withinMs });
  };
  try {
    const { pid } = await call(new Request(`${ORIGIN}/ping`), z.object({ pid: z.number() }), PING_MS_MAX);
    const calls: ReadonlyArray<[string, { outcome: z.ZodType; withinMs?: number }]> = Object.entries(CALLS);
    const admin = calls.map(([name, { outcome, withinMs }]) => [
      name,
      (input?: unknown) => call(send(name, input), outcome, withinMs),
    ]);
    return {
      pid,
      admin: Object.fromEntries(admin),
      stop: async () => void await call(send("stop"), z.object({})),
      async backup() {
        await checkOwner({ path, dataDir });
        const response = await fetch(send("backup"), { client });
        if (response.ok) return response.body!;
        throw new AdminError(`${errorOf(await response.json())}. Stop the server to back it up offline`);
      },
      [Symbol.asyncDispose]() {
        client.close();
        return Promise.resolve();
      },
    };
  } catch (cause) {
    client.close();
    throw cause;
  }
}

async function findServed(paths: readonly string[]): Promise<string | undefined> {
  for (const path of paths) {
    if (await isServed(path)) return path;
  }
}

/** Errors from a missing socket, a stale socket, or a path that is not a directory. */
const NOT_LISTENING = [Deno.errors.NotFound, Deno.errors.ConnectionRefused, Deno.errors.NotADirectory];

async function isServed(path: string): Promise<boolean> {
  try {
    (await Deno.connect({ transport: "unix", path })).close();
    return true;
  } catch (cause) {
    if (NOT_LISTENING.some((type) => cause instanceof type)) return false;
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new AdminError(
      `Cannot open admin socket "${path}": ${reason}. Run the command as the user that runs the server`,
      { cause },
    );
  }
}

/**
 * Requires the socket to be owned by root, the caller or the directory's owner. Requests contain passwords, and other
 * users may be able to replace the socket or its pointer file.
 */
async function checkOwner({ path, dataDir }: { path: string; dataDir: string }): Promise<void> {
  const ownerOf = async (file: string) => (await Deno.stat(file).catch(() => undefined))?.uid;
  const [socket, directory] = [await ownerOf(path), await ownerOf(dataDir)];
  if (Deno.build.os === "windows" || socket === undefined) return; // A missing socket fails at connect.
  if (socket === 0 || socket === directory || socket === process.geteuid?.()) return;
  throw new AdminError(
    `Cannot trust admin socket "${path}": it is owned by uid ${socket}, but data directory "${dataDir}" by uid ` +
      `${directory}. Nothing was sent. Remove the socket and restart the server`,
  );
}

async function sendRequest<T>({ client, path, request, responseSchema, withinMs }: {
  client: Deno.HttpClient;
  path: string;
  request: Request;
  responseSchema: z.ZodType<T>;
  withinMs: number;
}): Promise<T> {
  let response: Response, content: unknown;
  try {
    response = await fetch(request, { client, signal: AbortSignal.timeout(withinMs) });
    content = await response.json();
  } catch (cause) {
    const late = cause instanceof DOMException && cause.name === "TimeoutError";
    const problem = late
      ? `no response within ${withinMs / 1000} s`
      : "the connection closed before the response was complete";
    throw new AdminError(`Request to the server at "${path}" failed: ${problem}. See the server log for details`, {
      cause,
    });
  }
  if (!response.ok) {
    const remedy = response.status === 404 ? ". It is probably older than this command: upgrade and restart it" : "";
    throw new AdminError(`Request to the server at "${path}" failed: ${errorOf(content)}${remedy}`);
  }
  const checked = responseSchema.safeParse(content);
  if (checked.success) return checked.data;
  throw new AdminError(
    `Cannot parse the response from the server at "${path}": version mismatch. Use the same knot version as the ` +
      "server",
  );
}

function errorOf(content: unknown): string {
  const checked = z.object({ error: z.string() }).safeParse(content);
  return checked.success ? checked.data.error : "the request was rejected";
}

/** An IP address avoids a DNS lookup, which would fail without a network. */
const ORIGIN = "http://127.0.0.1";

function send(call: string, input?: unknown): Request {
  const headers = { "content-type": "application/json" };
  return new Request(`${ORIGIN}/${call}`, { method: "POST", headers, body: JSON.stringify(input) });
}
