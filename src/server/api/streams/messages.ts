/** The text WebSockets behind upstream's `knot space logs`, `run` and `copy`. */
import { Buffer } from "node:buffer";
import type { Context } from "hono";
import { z } from "zod";
import { Permission } from "../../../model/accounts/mod.ts";
import { check, type Clock, withTimeout } from "../../../base/mod.ts";
import { type ByteStream, chunksOf, StreamError } from "../../../channels/mod.ts";
import { ConnectError, readFile, type SpaceConnection, writeFile } from "../../../runtime/connect/mod.ts";
import type { LogLine } from "../../../runtime/drivers/mod.ts";
import { BODY_VALUES_MAX, JsonChunks } from "../request/body_values.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { connectionError, type RouteAction, withConnection } from "../spaces/connection.ts";
import { type Sockets, webSocket } from "./sockets.ts";
import { route } from "../route.ts";

/** Ends a command's output, or the past lines of a log. */
const END = "\0";
const LOG_HISTORY_LINES = 1000;
const DEFAULT_TIMEOUT_S = 30;
const MAX_TIMEOUT_S = 24 * 60 * 60;

const word = z.string().max(64 * 1024).regex(/^[^\0]*$/, "must not contain NUL characters");
const workdir = word.nullish().transform((path) => path || undefined);
const RunRequest = z.object({
  command: word.min(1),
  args: z.array(word).nullish(),
  timeout: z.number().min(0).max(MAX_TIMEOUT_S).nullish(),
  workdir,
});
const CopyRequest = z.discriminatedUnion("direction", [
  z.object({ direction: z.literal("to_space"), dest_path: word.min(1), content: z.string().nullish(), workdir }),
  z.object({ direction: z.literal("from_space"), source_path: word.min(1), workdir }),
]);

type Protocol = (socket: ByteStream, space: SpaceConnection, clock: Clock) => Promise<void>;

/** Builds the routes. */
export function messageRoutes(deps: ApiDeps, auth: AuthMiddleware, sockets: Sockets) {
  const serve = (action: RouteAction, protocol: Protocol) => (c: Context<SignedIn>) =>
    withConnection(
      c,
      deps,
      action,
      (connection) =>
        sockets.upgrade(c, { connection, text: true }, (socket) => protocol(socket, connection, deps.clock)),
    );
  return [
    route("GET /logs/:id/stream", {
      access: auth.permit(Permission.ViewLogs),
      ...webSocket("Stream a space's log"),
    }, serve("logs", streamLogs)),
    route("GET /space-io/:id/run", {
      access: auth.permit(Permission.RunCommands, { secret: true }),
      ...webSocket("Run a shell line in a space"),
    }, serve("exec", runCommand)),
    route("GET /space-io/:id/copy", {
      access: auth.permit(Permission.CopyFiles, { secret: true }),
      ...webSocket("Copy one file to or from a space"),
    }, serve("write_files", copyFile)),
  ];
}

/** Sends the past lines, END, and then new lines. */
async function streamLogs(socket: ByteStream, space: SpaceConnection): Promise<void> {
  void discardInput(socket);
  const format = ({ time, text }: LogLine) => `${time.replace(/\.\d+/, "")} ${text}\r\n`;
  const identify = ({ time, stream }: LogLine) => `${time} ${stream}`;
  const sent = new Set<string>();
  for await (const line of await space.logs({ tail: LOG_HISTORY_LINES })) {
    sent.add(identify(line));
    await send(socket, format(line));
  }
  await send(socket, END);
  // Overlaps with the first request, so that no line is lost between the two.
  for await (const line of await space.logs({ tail: LOG_HISTORY_LINES, follow: true })) {
    if (!sent.has(identify(line))) await send(socket, format(line));
  }
}

/** Runs a shell line and sends its output, an error line if it failed, and END. */
async function runCommand(socket: ByteStream, space: SpaceConnection, clock: Clock): Promise<void> {
  try {
    const { command, args, timeout, workdir } = await receive(socket, RunRequest);
    const process = await space.exec({ command: [command, ...args ?? []].join(" "), workdir });
    const run = async () => {
      await process.closeInput().catch(() => {}); // The command may have exited already.
      for await (const { bytes } of process.output) {
        if (bytes.length > 1 || bytes[0] !== 0) await socket.write(bytes); // A lone NUL would be read as END.
      }
      return { exitCode: await process.exitCode() };
    };
    const result = await withTimeout(clock, (timeout || DEFAULT_TIMEOUT_S) * 1000, run());
    process.close();
    if (!result) await send(socket, "Error: Command timed out\r\n");
    else if (result.exitCode !== 0) await send(socket, `Error: exit status ${result.exitCode ?? "unknown"}\r\n`);
  } catch (error) {
    await send(socket, `Error: ${StreamError.from(error).message}\r\n`);
  }
  await send(socket, END);
}

/** Copies one file, as base64 in one JSON message. */
async function copyFile(socket: ByteStream, space: SpaceConnection): Promise<void> {
  const copy = async () => {
    const request = await receive(socket, CopyRequest);
    const { workdir } = request;
    if (request.direction === "from_space") {
      return {
        success: true,
        content: (await readFile(space, { path: request.source_path, workdir })).toString("base64"),
      };
    }
    const content = Uint8Array.fromBase64(request.content ?? "");
    await writeFile(space, { path: request.dest_path, workdir, content });
    return { success: true, message: `Copied ${content.length} bytes` };
  };
  const response = await copy().catch((error) => ({ success: false, ...connectionError(error).body }));
  await send(socket, JSON.stringify(response));
}

function send(socket: ByteStream, message: string): Promise<void> {
  return socket.write(Buffer.from(message));
}

/** Reads the client's only message. */
async function receive<T>(socket: ByteStream, schema: z.ZodType<T>): Promise<T> {
  const json = new JsonChunks();
  json.add(await socket.read() ?? new Uint8Array());
  void discardInput(socket);
  if (json.values > BODY_VALUES_MAX) throw new ConnectError("rejected", "The request has too many values");
  const request = check(schema, json.parse());
  if (request.ok) return request.value;
  const problems = Object.entries(request.fields).map(([field, problem]) => `${field} ${problem}`);
  throw new ConnectError("rejected", `Invalid request: ${problems.join("; ")}`);
}

/** Reads to the end, which is how a disconnect is noticed. Never rejects. */
async function discardInput(socket: ByteStream): Promise<void> {
  try {
    for await (const _ of chunksOf(socket));
  } catch {
    // The next write fails too.
  }
}
