import { join } from "node:path";
import process from "node:process";
import { z } from "zod";
import { directClient } from "../base/mod.ts";
import { type Admin, AdminError, CALLS } from "./admin.ts";
import { findSocketPaths, SOCKET_FILE } from "./socket_path.ts";

/** A server that is there answers at once; one that does not is stopped or stuck. */
const PING_MS_MAX = 3_000;
/** A password takes half a second to hash, a commit as long as the disk; nobody waits longer than this. */
const ANSWER_MS_MAX = 30_000;

/** Administration of a server in another process. */
export interface AdminClient extends AsyncDisposable {
  readonly admin: Admin;
  /** The server's process. */
  readonly pid: number;
  /** Asks the server to stop gracefully; resolves when it has begun. */
  stop(): Promise<void>;
  /** Streams a backup of the server's database. */
  backup(): Promise<AsyncIterable<Uint8Array>>;
}

/**
 * Connects to the server that runs in `dataDir`.
 *
 * @returns undefined where no server runs
 * @throws {AdminError} if a server is there but does not answer, or may not be asked by this user
 */
export async function connectAdmin(dataDir: string): Promise<AdminClient | undefined> {
  const path = await findServed(await findSocketPaths(join(dataDir, SOCKET_FILE)));
  if (path === undefined) return undefined;
  const client = directClient({ proxy: { transport: "unix", path } });
  const call = async <T>(request: Request, answer: z.ZodType<T>, withinMs = ANSWER_MS_MAX) => {
    await checkOwner({ path, dataDir }); // Each time: the client may connect anew for every request.
    return await ask({ client, path, request, answer, withinMs });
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

/** No socket, one that a killed process left, or a file in place of the folder. */
const NOBODY_THERE = [Deno.errors.NotFound, Deno.errors.ConnectionRefused, Deno.errors.NotADirectory];

async function isServed(path: string): Promise<boolean> {
  try {
    (await Deno.connect({ transport: "unix", path })).close();
    return true;
  } catch (cause) {
    if (NOBODY_THERE.some((type) => cause instanceof type)) return false;
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new AdminError(
      `Cannot open admin socket "${path}": ${reason}. Run the command as the user that runs the server`,
      { cause },
    );
  }
}

/**
 * What is sent holds passwords. The folder may be writable by others, and the pointer file may lead out of it: the socket
 * must be root's, the caller's, or that of the folder's owner.
 */
async function checkOwner({ path, dataDir }: { path: string; dataDir: string }): Promise<void> {
  const ownerOf = async (file: string) => (await Deno.stat(file).catch(() => undefined))?.uid;
  const [socket, folder] = [await ownerOf(path), await ownerOf(dataDir)];
  if (Deno.build.os === "windows" || socket === undefined) return; // One that is gone cannot be connected to either.
  if (socket === 0 || socket === folder || socket === process.geteuid?.()) return;
  throw new AdminError(
    `Cannot trust admin socket "${path}": it is owned by uid ${socket}, but data directory "${dataDir}" by uid ` +
      `${folder}. Nothing was sent. Remove the socket and restart the server`,
  );
}

async function ask<T>({ client, path, request, answer, withinMs }: {
  client: Deno.HttpClient;
  path: string;
  request: Request;
  answer: z.ZodType<T>;
  withinMs: number;
}): Promise<T> {
  let response: Response, content: unknown;
  try {
    response = await fetch(request, { client, signal: AbortSignal.timeout(withinMs) });
    content = await response.json();
  } catch (cause) {
    const late = cause instanceof DOMException && cause.name === "TimeoutError";
    const what = late
      ? `no response within ${withinMs / 1000} s`
      : "the connection closed before the response was complete";
    throw new AdminError(`Request to the server at "${path}" failed: ${what}. See the server log for details`, {
      cause,
    });
  }
  if (!response.ok) throw new AdminError(`Request to the server at "${path}" failed: ${errorOf(content)}`);
  const checked = answer.safeParse(content);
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

/** All goes to the socket; but a name would be looked up all the same, and that fails where the network does. */
const ORIGIN = "http://127.0.0.1";

function send(call: string, input?: unknown): Request {
  const headers = { "content-type": "application/json" };
  return new Request(`${ORIGIN}/${call}`, { method: "POST", headers, body: JSON.stringify(input) });
}
