import { proxyFor } from "../../base/mod.ts";
import { CommandFailure, readable } from "../failure.ts";
import type { Io } from "../io/io.ts";

/** Default response timeout. */
export const RESPONSE_TIMEOUT_MS = 10_000;

/** Explanations for the runtime's certificate errors. */
const CERTIFICATE_PROBLEMS = [
  ["UnknownIssuer", "its certificate is signed by an unknown CA (trust it with --ca-file)"],
  ["CaUsedAsEndEntity", "it presents a CA certificate: issue a server certificate signed by that CA"],
  ["NotValidForName", "its certificate does not match the hostname"],
  ["Expired", "its certificate has expired"],
  ["NotValidYet", "its certificate is not valid yet, or this machine's clock is wrong"],
] as const;

/** Matches a failure to read a local file that is being uploaded. */
const FILE_READ_ERROR = /^E[A-Z]+: ([^,]+), \w+ '(.+)'$/;

/** Returns the `Authorization` value. Validates the token first, because the runtime's error would print it. */
export function bearer(token: string): string {
  if (/^[!-~]+$/.test(token.trim())) return `Bearer ${token.trim()}`;
  throw new CommandFailure("The token is malformed or incomplete. Copy it again", "usage");
}

/**
 * Sends a request to `server`.
 *
 * @throws {CommandFailure} if the URL is invalid, redirects or is unreachable
 */
export async function sendRequest(io: Io, server: string, request: () => Promise<Response>): Promise<Response> {
  if (!/^https?:\/\//i.test(server) || !URL.canParse(server)) {
    throw new CommandFailure(`Invalid server "${server}": must be a URL that starts with http:// or https://`, "usage");
  }
  const response = await sendOrExplain(io, server, request);
  const next = URL.parse(response.headers.get("Location") ?? "", server);
  if (response.status < 300 || response.status >= 400 || next === null) return response;
  throw new CommandFailure(
    `${server} redirects to ${next.origin}. Use that URL if you trust it`,
  );
}

/** Checks whether {@link sendRequest} failed while connecting, so that the server cannot have seen the request. */
export function wasNeverSent(failure: Error): boolean {
  return readable(innermost(failure.cause)).includes("client error (Connect)");
}

async function sendOrExplain(io: Io, server: string, request: () => Promise<Response>): Promise<Response> {
  try {
    return await request();
  } catch (error) {
    const [, reason, file] = FILE_READ_ERROR.exec(readable(innermost(error))) ?? [];
    if (file !== undefined) throw new CommandFailure(`Cannot read "${file}": ${reason}`, "failed", { cause: error });
    const cause = causeOf(error);
    const likelyScheme = /^http:/i.test(server) && /invalid HTTP version/i.test(cause)
      ? "https://"
      : /^https:/i.test(server) && /InvalidContentType/.test(cause)
      ? "http://"
      : undefined;
    const hint = likelyScheme === undefined ? "" : ` (did you mean ${likelyScheme}?)`;
    const routeHint = proxyHint(io, server) || await resolutionHint(io, server);
    throw new CommandFailure(`Cannot reach ${server}: ${cause}${hint}${routeHint}`, "failed", { cause: error });
  }
}

/**
 * Describes what the hostname resolves to, which may be surprising: 127.0.1.1 on Debian, or a stale /etc/hosts entry.
 */
async function resolutionHint(io: Io, server: string): Promise<string> {
  const { hostname } = new URL(server);
  const addresses = await io.addressesOf(hostname);
  return addresses.length === 0 || addresses.includes(hostname)
    ? ""
    : ` (${hostname} resolves to ${addresses.join(", ")})`;
}

/** Describes the proxy in use, if any, since it may have caused the error. */
export function proxyHint(io: Io, server: string): string {
  const proxy = proxyFor(server, io.env);
  if (proxy === undefined) return "";
  const { hostname } = new URL(server);
  return ` (via proxy ${proxy.host} from ${proxy.variable}; to bypass it, set NO_PROXY=${hostname})`;
}

function innermost(error: unknown): unknown {
  return error instanceof TypeError && error.cause instanceof Error ? innermost(error.cause) : error;
}

/** Extracts the root cause from the runtime's nested errors. */
function causeOf(outer: unknown): string {
  const error = innermost(outer);
  if (error instanceof DOMException && error.name === "TimeoutError") {
    return `no response within ${RESPONSE_TIMEOUT_MS / 1000} s`;
  }
  const message = readable(error);
  const [, problem] = CERTIFICATE_PROBLEMS.find(([name]) => message.includes(name)) ?? [];
  return problem ?? message.split(": ").at(-1)!;
}
