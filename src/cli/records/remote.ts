import { printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io.ts";
import { ANSWER_TIMEOUT_MS, bearer, reached } from "../reach.ts";
import { type Connection, currentConnection, serverIn } from "./connection.ts";

/** A record, or a part of one, by the names of the API. */
export type Fields = Readonly<Record<string, unknown>>;

/** One request to the API. */
export interface Call {
  readonly method?: "GET" | "HEAD" | "POST" | "PUT" | "DELETE";
  readonly path: string;
  /** How a failure begins: `Cannot show user "ann"`. */
  readonly tried: string;
  /** Sent as JSON. */
  readonly json?: unknown;
  /** Sent as it is. */
  readonly yaml?: string;
  /** Sent as it is, for as long as it takes. */
  readonly bytes?: {
    readonly type: string;
    readonly open: () => ReadableStream<Uint8Array>;
    /**
     * Sent before it, to where the answer comes from the same place. A server that refuses does not read on: what it says would be lost, and
     * what was read of standard input, too.
     */
    readonly first: Omit<Call, "bytes" | "tried">;
  };
  readonly headers?: Readonly<Record<string, string>>;
  /** What to do where the server has no such record. */
  readonly ifMissing?: string;
  /** The answer's body is read as it comes, for as long as the server sends. */
  readonly isStream?: true;
}

/** A server's REST API. */
export interface Remote {
  /** @throws {CommandFailure} for every answer that is no success: says what the server said, and the way out */
  call(call: Call): Promise<Response>;
  /** The same, for an answer in JSON. */
  read<T = Fields>(call: Call): Promise<T>;
  /** The same, with the answer's status and headers. */
  readWhole<T = Fields>(call: Call): Promise<{ readonly body: T; readonly response: Response }>;
  /** The same, for the address of the server that answered: what lies in a space is to be had on its own server alone. */
  serverFor(call: Call): Promise<string>;
}

/** An empty name in a path, as of a variable that is not set, "." and "..": they would lead elsewhere. */
const NO_NAME = /\/\.{0,2}(?:\/|$)/;

/**
 * Talks to the connected server, or to that of another connection; without a token only what is open to everybody answers.
 *
 * @throws {CommandFailure} where there is no connection
 */
export function remoteOf(
  io: Io,
  { server: home, token, ca }: Omit<Connection, "token"> & { token?: string } = currentConnection(io),
): Remote {
  const ask = async (asked: Call, server = home): Promise<{ response: Response; server: string }> => {
    const { method = "GET", path, json, yaml, bytes, headers, isStream, ...told } = asked;
    if (NO_NAME.test(path.split("?")[0])) {
      throw new CommandFailure(`${told.tried}: the name cannot be used in a URL: use the ID`, "usage");
    }
    const authorization = token === undefined ? undefined : bearer(token);
    const body = bytes?.open() ?? yaml ?? (json === undefined ? undefined : JSON.stringify(json));
    const response = await reached(io, server, () =>
      io.fetch(`${server}${path}`, {
        method,
        headers: {
          Accept: "application/json",
          ...(authorization !== undefined && { Authorization: authorization }),
          ...(body !== undefined && { "Content-Type": typeOf(asked) }),
          ...headers,
        },
        body,
        caCerts: ca === undefined ? [] : [ca],
        timeoutMs: isStream || bytes ? undefined : ANSWER_TIMEOUT_MS,
      }));
    printWarnings(io, response);
    if (response.ok) return { response, server };
    const other = response.headers.get("Knot-Server") ?? "";
    if (response.status === 421 && server === home && isAsSafe(other, home)) {
      return await ask(asked, serverIn(other));
    }
    throw new CommandFailure(await refusal(response, { server, hasToken: token !== undefined, ...told }));
  };
  const call = async (asked: Call) => {
    const { bytes, tried } = asked;
    if (bytes === undefined) return (await ask(asked)).response;
    const { response, server } = await ask({ ...bytes.first, tried });
    await response.body?.cancel();
    return (await ask(asked, server)).response;
  };
  const readWhole = async <T>(asked: Call) => {
    const response = await call(asked);
    try {
      return { response, body: await response.json() as T };
    } catch {
      throw new CommandFailure(`${asked.tried}: the response from ${home} is not JSON. Is this a knot server?`);
    }
  };
  return {
    call,
    serverFor: async (asked) => (await ask(asked)).server,
    read: async <T>(asked: Call) => (await readWhole<T>(asked)).body,
    readWhole,
  };
}

function typeOf({ yaml, bytes }: Call): string {
  return bytes?.type ?? (yaml === undefined ? "application/json" : "application/yaml");
}

/** Where another server has to be asked, the token goes there, but never in the open after it was sealed. */
export function isAsSafe(other: string, home: string): boolean {
  return /^https:\/\//i.test(other) || (/^http:\/\//i.test(other) && !/^https:/i.test(home));
}

interface Told {
  readonly server: string;
  readonly hasToken: boolean;
  readonly tried: string;
  readonly ifMissing?: string;
}

/** What a server refused, and the way out: a line for each field that is wrong. */
async function refusal(response: Response, { server, hasToken, tried, ifMissing }: Told): Promise<string[]> {
  const { status, headers } = response;
  const { error, fields } = await response.json().catch(() => ({})) as { error?: unknown; fields?: object };
  if (typeof error !== "string") return [`${tried}: ${server} returned ${status}. Is this a knot server?`];
  if (status === 401 && hasToken) {
    return [`${tried}: ${server} no longer accepts the token. Run knot connect ${server}`];
  }
  if (status === 400 && fields) {
    return Object.entries(fields).map(([field, why]) => printable(`${tried}: ${field} ${why}${wayOut(field)}`));
  }
  const contested = status === 412 && fields ? ` (${Object.keys(fields).join(", ")})` : "";
  const wait = headers.get("Retry-After");
  const next = status === 404 && ifMissing ? `. ${ifMissing}` : wait ? `. Try again in ${wait} s` : "";
  return [printable(`${tried}: ${error}${contested}${next}`)];
}

/** The one field that nobody would think of. */
function wayOut(field: string): string {
  return field === "current_password" ? ": add --secret current_password" : "";
}

/** The records in the answer of a list: some come bare, others beside their number. */
export function rowsOf(answer: unknown): readonly Fields[] {
  const rows = Array.isArray(answer) ? answer : Object.values(Object(answer)).find(Array.isArray);
  return (rows ?? []) as readonly Fields[];
}

/** Prints the entries of the `Knot-Warnings` header, a JSON array of strings. */
function printWarnings(io: Io, response: Response): void {
  for (const [, warning] of response.headers.get("Knot-Warnings")?.matchAll(/"((?:[^"\\]|\\.)*)"/g) ?? []) {
    io.stderr(`Warning: ${printable(warning.replace(/\\(.)/g, "$1"))}\n`);
  }
}
