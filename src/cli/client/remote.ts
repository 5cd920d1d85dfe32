import { type ErrorCode, printable, safeOrigin } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { bearer, RESPONSE_TIMEOUT_MS, sendRequest, wasNeverSent } from "./request.ts";
import type { Connection } from "./connection.ts";
import { failoverOf, type Reply } from "./failover.ts";
import type { ApiResponses } from "../../server/api/mod.ts";
import { errorCodeOf, type ErrorResponse } from "./error_code.ts";

/**
 * The JSON response of a route, derived from the schema that the server declares for it. The type describes this
 * release: an older server omits the fields that were added since.
 */
export type ResponseOf<Name extends keyof ApiResponses> = ApiResponses[Name];

/** The fields of a record whose kind is known only at run time, by their API names. */
export type Fields = Readonly<Record<string, unknown>>;

/** One request to the API. */
export interface Call {
  readonly method?: "GET" | "HEAD" | "POST" | "PUT" | "DELETE";
  readonly path: string;
  /** Error message prefix: `Cannot show user "ann"`. */
  readonly errorPrefix: string;
  /** Sent as JSON. */
  readonly json?: unknown;
  /** Raw YAML body. */
  readonly yaml?: string;
  /** Streamed body, without a timeout. */
  readonly bytes?: {
    readonly type: string;
    readonly open: () => ReadableStream<Uint8Array>;
    /**
     * A preflight request to the same server. Rejecting the upload itself would lose both the error response and any
     * consumed standard input.
     */
    readonly first: Omit<Call, "bytes" | "errorPrefix">;
  };
  readonly headers?: Readonly<Record<string, string>>;
  /** Hint to append to a 404 error. */
  readonly notFoundHint?: string;
  /** Streams the response without a timeout. */
  readonly isStream?: true;
  /** Cancels a streamed request. */
  readonly signal?: AbortSignal;
}

/** The parameters in a route's name: `{ id, port }` for `PUT /api/spaces/:id/ports/:port`. */
type PathParameters<Name> = Name extends `${string}:${infer Parameter}/${infer Rest}`
  ? Record<Parameter, string> & PathParameters<Rest>
  : Name extends `${string}:${infer Parameter}` ? Record<Parameter, string>
  : unknown;

/** A request to a declared route: its path parameters, its query, and the options of a {@link Call}. */
export type RouteCall<Name> = PathParameters<Name> & Omit<Call, "method" | "path"> & {
  /** Undefined values are omitted. */
  readonly query?: Readonly<Record<string, string | undefined>>;
};

/** An error response of the API. */
export class ApiFailure extends CommandFailure {
  constructor(
    readonly status: number,
    /** Undefined for the error pages of proxies and captive portals, and for some errors of servers before 0.5. */
    readonly code: ErrorCode | undefined,
    lines: readonly string[],
  ) {
    super(lines);
  }
}

/** Checks whether an error is an API error with one of the codes. */
export function hasCode(error: unknown, ...codes: readonly ErrorCode[]): error is ApiFailure {
  return error instanceof ApiFailure && codes.some((code) => code === error.code);
}

/** Checks whether a request failed because the server's release lacks the route. */
export function isUnknownRoute(error: unknown): boolean {
  return hasCode(error, "route_not_found", "method_not_allowed");
}

/** Checks whether the token, the permission or the object is gone, in which case a retry is pointless. */
export function isAccessDenied(error: unknown): error is ApiFailure {
  return error instanceof ApiFailure && error.code !== undefined && [401, 403, 404].includes(error.status);
}

/** A REST API client. */
export interface Remote {
  /**
   * Calls a route and returns its JSON response.
   *
   * @example const { ports } = await remote.request("GET /api/spaces/:id/ports", { id: name, errorPrefix });
   */
  request<Name extends keyof ApiResponses>(name: Name, call: RouteCall<Name>): Promise<ResponseOf<Name>>;
  /** Sends a request. Throws a `CommandFailure` for any error response. */
  call(call: Call): Promise<Response>;
  /** Like `request`, for the routes of resource kinds, whose paths are computed. */
  read<T = Fields>(call: Call): Promise<T>;
  /** Like `read`, but also returns the status and headers. */
  readWithResponse<T = Fields>(call: Call): Promise<{ readonly body: T; readonly response: Response }>;
}

/** Matches empty, "." and ".." path segments, which would address a different route. */
const INVALID_SEGMENT = /\/\.{0,2}(?:\/|$)/;

/** A server, with a token unless the requests are anonymous. */
type Endpoint = Omit<Connection, "token"> & { readonly token?: string };

/**
 * Creates a client for the current connection, which fails over between members, or for exactly the given endpoint.
 *
 * @throws {CommandFailure} if there is no connection
 */
export function remoteOf(io: Io, fixed?: Endpoint): Remote {
  const failover = fixed ? undefined : failoverOf(io);
  const endpoint = fixed ?? failoverOf(io).members.connection;
  const { server: configuredServer, token } = endpoint;
  const route = async (request: Call, pinnedServer?: string): Promise<Reply> => {
    const send = (server: string, headers = {}) =>
      sendCall(io, { ...endpoint, server }, { ...request, headers: { ...headers, ...request.headers } });
    if (failover && pinnedServer === undefined) return await failover.send({ send, isWrite: isWrite(request) });
    const server = pinnedServer ?? configuredServer;
    return { server, response: await send(server) };
  };
  const sendChecked = async (request: Call, pinnedServer?: string): Promise<Reply> => {
    const { path, errorPrefix, notFoundHint } = request;
    if (INVALID_SEGMENT.test(path.split("?")[0])) {
      throw new CommandFailure(`${errorPrefix}: the name cannot be used in a URL: use the ID`, "usage");
    }
    const { response, server } = await route(request, pinnedServer);
    printWarnings(io, response);
    if (response.ok) return { response, server };
    const host = safeOrigin(response.headers.get("Knot-Server") ?? "", { from: configuredServer });
    if (response.status === 421 && failover && pinnedServer === undefined && host !== undefined) {
      return await sendChecked(request, await failover.verified(host));
    }
    throw await failureOf(response, { server, hasToken: token !== undefined, errorPrefix, notFoundHint });
  };
  const call = async (request: Call) => {
    const { bytes, errorPrefix } = request;
    if (bytes === undefined) return (await sendChecked(request)).response;
    const { response, server } = await sendChecked({ ...bytes.first, errorPrefix });
    await response.body?.cancel();
    return (await sendChecked(request, server)).response;
  };
  const readWithResponse = async <T>(request: Call) => {
    const response = await call(request);
    try {
      return { response, body: await response.json() as T };
    } catch {
      throw new CommandFailure(
        `${request.errorPrefix}: the response from ${configuredServer} is not JSON. Is this a knot server?`,
      );
    }
  };
  const read = async <T>(request: Call) => (await readWithResponse<T>(request)).body;
  return {
    call,
    read,
    readWithResponse,
    request: (name, options) => read({ ...options, ...resolveRoute(name, options) }),
  };
}

/** Fills in a route's path parameters and query. */
function resolveRoute(name: string, options: RouteCall<string>): Pick<Call, "method" | "path"> {
  const [method, pattern] = name.split(" ");
  const path = pattern.replace(/:(\w+)/g, (_, parameter) => encodeURIComponent(Reflect.get(options, parameter)));
  const query = Object.entries(options.query ?? {}).flatMap(([key, value]) =>
    value === undefined ? [] : [[key, value]]
  );
  return { method: method as Call["method"], path: query.length > 0 ? `${path}?${new URLSearchParams(query)}` : path };
}

/**
 * Creates a client for server-local data, which never fails over. `url` defaults to the configured server.
 *
 * @throws {CommandFailure} if the server is unreachable or not a verified member
 */
export async function remoteAt(io: Io, url?: string): Promise<Remote> {
  const failover = failoverOf(io), { connection } = failover.members;
  return remoteOf(io, { ...connection, server: await failover.verified(url ?? connection.server) });
}

async function sendCall(io: Io, { server, token, ca }: Endpoint, call: Call): Promise<Response> {
  const { method = "GET", path, json, yaml, bytes, isStream, signal } = call;
  const authorization = token === undefined ? undefined : bearer(token);
  const body = bytes?.open() ?? yaml ?? (json === undefined ? undefined : JSON.stringify(json));
  const headers = {
    Accept: "application/json",
    ...(authorization !== undefined && { Authorization: authorization }),
    ...(body !== undefined && { "Content-Type": contentTypeOf(call) }),
    ...call.headers,
  };
  const caCerts = ca === undefined ? [] : [ca], timeoutMs = isStream || bytes ? undefined : RESPONSE_TIMEOUT_MS;
  const init = { method, headers, body, caCerts, timeoutMs, signal };
  try {
    return await sendRequest(io, server, () => io.fetch(server + path, init));
  } catch (error) {
    if (!(error instanceof CommandFailure) || !error.cause || !isWrite(call) || bytes || wasNeverSent(error)) {
      throw error;
    }
    const lines = [error.message, "The server may have applied the request. Check before you repeat it"];
    throw new CommandFailure(lines, "failed", { cause: error.cause });
  }
}

function isWrite({ method = "GET" }: Call): boolean {
  return method !== "GET" && method !== "HEAD";
}

function contentTypeOf({ yaml, bytes }: Call): string {
  return bytes?.type ?? (yaml === undefined ? "application/json" : "application/yaml");
}

interface ErrorContext {
  readonly server: string;
  readonly hasToken: boolean;
  readonly errorPrefix: string;
  readonly notFoundHint?: string;
}

/** Converts an error response to a failure with one line per invalid field. */
async function failureOf(
  response: Response,
  { server, hasToken, errorPrefix, notFoundHint }: ErrorContext,
): Promise<ApiFailure> {
  const { status, headers } = response;
  const body: ErrorResponse | undefined = await response.json().catch(() => undefined);
  if (typeof body?.error !== "string") {
    return new ApiFailure(status, undefined, [`${errorPrefix}: ${server} returned ${status}. Is this a knot server?`]);
  }
  const code = errorCodeOf(status, body), { error, fields } = body;
  const failure = (...causes: string[]) =>
    new ApiFailure(status, code, causes.map((cause) => printable(`${errorPrefix}: ${cause}`)));
  if (code === "unauthenticated" && hasToken) {
    return failure(`${server} no longer accepts the token. Run knot connect ${server}`);
  }
  if (status === 400 && fields) {
    return failure(...Object.entries(fields).map(([field, reason]) => `${field} ${reason}${remedyFor(field)}`));
  }
  const conflicts = code === "edit_conflict" && fields ? ` (${Object.keys(fields).join(", ")})` : "";
  const wait = headers.get("Retry-After");
  const hint = status === 404 && notFoundHint ? `. ${notFoundHint}` : wait ? `. Try again in ${wait} s` : "";
  return failure(`${error}${conflicts}${hint}`);
}

/** Returns a hint for `current_password`, which users rarely expect. */
function remedyFor(field: string): string {
  return field === "current_password" ? ": add --secret current_password" : "";
}

/** Extracts the records from a list response, which may be a bare array or an object. */
export function rowsOf(body: unknown): readonly Fields[] {
  const rows = Array.isArray(body) ? body : Object.values(Object(body)).find(Array.isArray);
  return (rows ?? []) as readonly Fields[];
}

/** Every response repeats the warning that a single sign-on expires, but a command prints it once. */
const warnedOfExpiry = new WeakSet<Io>();

/** Prints the entries of the `Knot-Warnings` header, a JSON array of strings. */
function printWarnings(io: Io, response: Response): void {
  const expiry = response.headers.get("Knot-Sign-In-Warning");
  if (expiry !== null && !warnedOfExpiry.has(io)) {
    warnedOfExpiry.add(io);
    io.stderr(`Warning: ${printable(expiry)}\n`);
  }
  for (const [, warning] of response.headers.get("Knot-Warnings")?.matchAll(/"((?:[^"\\]|\\.)*)"/g) ?? []) {
    io.stderr(`Warning: ${printable(warning.replace(/\\(.)/g, "$1"))}\n`);
  }
}
