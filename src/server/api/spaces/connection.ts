import type { Context } from "hono";
import { ConnectError, type SpaceConnection } from "../../../runtime/connect/mod.ts";
import { DriverError } from "../../../runtime/drivers/mod.ts";
import type { ConnectAction } from "../../../model/spaces/mod.ts";
import { ApiError } from "../response/api_error.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { spaceIn } from "./spaces.ts";
import type { ErrorCode } from "../../../base/mod.ts";

/** The media type of newline-delimited JSON. */
export const JSON_LINES = "application/x-ndjson";

/**
 * The status and code of each connection failure. Hosts of every release report these same failures over their links. A
 * stopped space is 400, as in upstream knot.
 */
const FAILURES = {
  not_found: [404, "not_found"],
  forbidden: [403, "permission_denied"],
  not_running: [400, "space_not_running"],
  rejected: [400, "rejected_by_space"],
  misdirected: [421, "wrong_server"],
  connection_refused: [503, "connection_refused"],
  unavailable: [503, "space_unreachable"],
  closed: [503, "space_unreachable"],
} as const;

/**
 * The rejections that only their text identifies. Container engines, the programs in a space and hosts of any release
 * send no finer code than `rejected`, so the text is matched here once instead of in every client.
 */
const REJECTIONS: ReadonlyArray<readonly [RegExp, ErrorCode]> = [
  [/no such file or directory|could not find the file/i, "file_not_found"],
  [/\. Wait for the \w+ to finish/, "operation_conflict"],
  [/Upgrade that server$/, "upgrade_required"],
  [/^The space has no volumes/, "no_files"],
];

/** What a route does in a space. `files` only reads, and `write_files` is the same action for routes that change files. */
export type RouteAction = ConnectAction | "write_files";

/**
 * Connects to the space that the path names and runs `use`. The connection is closed if `use` throws; otherwise `use`
 * must close it, or hand it to a stream that does.
 *
 * @throws {ApiError}
 */
export async function withConnection<T>(
  c: Context<SignedIn>,
  deps: ApiDeps,
  action: RouteAction,
  use: (connection: SpaceConnection) => T | Promise<T>,
): Promise<T> {
  const space = spaceIn(c, deps);
  let connection: SpaceConnection | undefined;
  try {
    const isWrite = action === "write_files";
    connection = await deps.spaces.connector.connect(c.var.principal, space, isWrite ? "files" : action, { isWrite });
    return await use(connection);
  } catch (error) {
    connection?.close();
    if (!(error instanceof ConnectError) || error.code !== "misdirected") throwAsApiError(error);
    const { hostname = space.node_id, apiEndpoint: server = "" } = deps.node.status().members.find(({ id }) =>
      id === space.node_id
    )?.metadata ?? {};
    throw new ApiError(
      421,
      "wrong_server",
      `This space runs on "${hostname}". Send the request to ${server || "that server"}`,
      {
        server,
      },
    );
  }
}

/** Like {@link withConnection}, but closes the connection when `call` has finished. */
export function callSpace<T>(
  c: Context<SignedIn>,
  deps: ApiDeps,
  action: RouteAction,
  call: (connection: SpaceConnection) => Promise<T>,
): Promise<T> {
  return withConnection(c, deps, action, (connection) => call(connection).finally(() => connection.close()));
}

/** Rethrows an error, converting connection and driver failures to API errors. */
export function throwAsApiError(error: unknown): never {
  if (!(error instanceof ConnectError || error instanceof DriverError)) throw error;
  throw connectionError(error);
}

/** Converts any failure of a connection to a space. Its `body` also reports failures after a response has begun. */
export function connectionError(error: unknown): ApiError {
  const failure = ConnectError.from(error), [status, code] = FAILURES[failure.code];
  const [, recognized] = failure.code === "rejected" && REJECTIONS.find(([text]) => text.test(failure.message)) || [];
  return new ApiError(status, failure.apiCode ?? recognized ?? code, failure.message);
}

/** Streams a response body, and closes the connection when the body ends, fails or is cancelled. */
export function streamResponse(
  c: Context,
  connection: SpaceConnection,
  source: AsyncIterable<Uint8Array>,
  headers: Record<string, string>,
): Response {
  if (c.req.method === "HEAD") { // The body would be dropped without being cancelled.
    connection.close();
    return c.body(null, 200, headers);
  }
  const chunks = source[Symbol.asyncIterator]();
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      try {
        const { done, value } = await chunks.next();
        if (!done) return controller.enqueue(value);
        controller.close();
      } catch (error) {
        controller.error(error);
      }
      connection.close();
    },
    cancel: () => connection.close(),
  });
  return c.body(body, 200, headers);
}

/** Responds with one JSON object per line (NDJSON). A failure becomes the last line: `{"error", "code"}`. */
export function streamLines(c: Context, connection: SpaceConnection, items: AsyncIterable<object>): Response {
  const encoder = new TextEncoder();
  const encode = (value: object) => encoder.encode(`${JSON.stringify(value)}\n`);
  async function* lines(): AsyncGenerator<Uint8Array> {
    try {
      for await (const item of items) yield encode(item);
    } catch (error) {
      yield encode(connectionError(error).body);
    }
  }
  return streamResponse(c, connection, lines(), { "Content-Type": JSON_LINES, "X-Accel-Buffering": "no" });
}
