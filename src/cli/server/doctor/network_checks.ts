import { X509Certificate } from "node:crypto";
import { connect as connectTcp, isIP, type Socket } from "node:net";
import { checkServerIdentity, connect as connectTls, type PeerCertificate } from "node:tls";
import { z } from "zod";
import { isLoopback } from "../../../base/mod.ts";
import { parseHostPort } from "../../../config/mod.ts";
import { RESPONSE_TIMEOUT_MS, sendRequest } from "../../client/request.ts";
import { readable } from "../../failure.ts";
import { failed, NEEDS_SERVER, ok, type Result, skipped, type Subject, warning } from "./result.ts";

const CONNECT_TIMEOUT_MS = 5_000;
/** Automated renewals run about a month before expiry, so less time than this means that they fail. */
const EXPIRES_SOON_MS = 14 * 86_400_000;

/** The request as the server received it. */
const Echo = z.object({ host: z.string(), client: z.string(), forwarded_for: z.string().nullable() });

/** Checks that `server.url` leads to this server. */
export async function checkUrl(subject: Subject): Promise<Result[]> {
  const { url } = subject.settings, { protocol, hostname } = new URL(url);
  const results = [await probe(url, subject)];
  if (isLoopback(hostname)) {
    results.push(warning(`${url} works only on this machine`, "Set server.url to the address that users open."));
  } else if (protocol === "http:") {
    results.push(warning(`${url} sends passwords unencrypted`, "Use an https URL: see docs/certificates.md."));
  }
  return results;
}

/** Checks that an arbitrary name under the wildcard domain leads to this server. */
export async function checkWildcard(subject: Subject): Promise<Result[]> {
  const url = wildcardUrl(subject);
  if (url !== undefined) return [await probe(url.origin, subject, `*${subject.settings.wildcardDomain}`)];
  if (isLoopback(new URL(subject.settings.url).hostname)) return [skipped("Web ports use names under localhost")];
  return [warning(
    "Without a wildcard domain, spaces have no web ports and no browser editor",
    "Set server.wildcard_domain: see docs/editors-and-ports.md.",
  )];
}

/** Returns a URL like that of a web port. Its name is random, so that no single DNS record or cache can answer. */
function wildcardUrl({ settings: { url, wildcardDomain } }: Subject): URL | undefined {
  if (wildcardDomain === "") return undefined;
  const result = new URL(url);
  result.host = `doctor-${crypto.randomUUID().slice(0, 8)}${wildcardDomain}`; // Keeps the port unless it has its own.
  return result;
}

/** Requests the server's probe path through an origin, as a client would. */
async function probe(origin: string, subject: Subject, name = origin): Promise<Result> {
  const { io, running, settings: { listen, trustedProxies } } = subject, { host, hostname } = new URL(origin);
  const isResolved = (await io.addressesOf(unbracketed(hostname))).length > 0;
  const unresolved = failed(`${name} does not resolve`, "Add a DNS record that points at this server.");
  if (running === undefined) return isResolved ? skipped(`${name} resolves, but was not requested`) : unresolved;
  const remedy = `Point the name at this machine, let its port reach server.listen ("${listen}") through the ` +
    "firewall and any proxy, and use a certificate for that name. For a private CA, set server.tls.ca_file.";
  let response: Response;
  try {
    response = await get(origin, running.probePath, subject);
  } catch (error) {
    return isResolved ? failed(readable(error), remedy) : unresolved; // An HTTP proxy may resolve what we cannot.
  }
  const echo = Echo.safeParse(await response.json().catch(() => undefined)).data;
  if (echo === undefined) return failed(`${name} leads to another server (HTTP status ${response.status})`, remedy);
  if (URL.parse(`http://${echo.host}`)?.hostname !== hostname) {
    return failed(`A proxy changes the Host header from ${host} to ${echo.host}`, "Let the proxy pass it unchanged.");
  }
  if (echo.forwarded_for !== null && (trustedProxies.length === 0 || !echo.forwarded_for.includes(echo.client))) {
    const message = `${name} passes through a proxy that is not trusted, so all its clients share one rate limit`;
    return failed(message, `Add ${echo.client} to server.trusted_proxies.`);
  }
  return ok(`${name} reaches this server`);
}

function get(origin: string, path: string, { io, settings: { tls } }: Subject): Promise<Response> {
  const init = { caCerts: tls.caFile === "" ? [] : [io.readFile(tls.caFile)], timeoutMs: RESPONSE_TIMEOUT_MS };
  return sendRequest(io, origin, () => io.fetch(new URL(path, origin).href, init));
}

/** Checks names and validity of the certificate for each name under which the server is reached over TLS. */
export async function checkCertificate(subject: Subject): Promise<Result[]> {
  const { io, settings: { url, cluster, tls, trustedProxies, wildcardDomain } } = subject;
  const wildcard = wildcardUrl(subject);
  const urls = [new URL(url), httpUrl(cluster.advertiseAddr), httpUrl(cluster.websocketAddr), wildcard]
    .filter((one) => one?.protocol === "https:") as URL[];
  if (urls.length === 0) return [skipped("The server does not use HTTPS")];
  return await Promise.all([...new Map(urls.map((one) => [one.hostname, one])).values()].map(async (one) => {
    const host = unbracketed(one.hostname), name = one === wildcard ? `*${wildcardDomain.split(":")[0]}` : host;
    let certificate: X509Certificate;
    try {
      const pem = tls.certFile !== "" && trustedProxies.length === 0 ? io.readFile(tls.certFile) : undefined;
      certificate = new X509Certificate(
        pem?.slice(pem.indexOf("-----BEGIN CERTIFICATE")) ?? await fetchCertificate(one),
      );
    } catch (error) {
      return skipped(`Cannot obtain the certificate for ${name}: ${readable(error)}`);
    }
    // Clients ignore the common name. Deno's `certificate.checkHost()` would not match wildcards.
    if (checkServerIdentity(host, { subjectaltname: certificate.subjectAltName } as PeerCertificate) !== undefined) {
      const message = `The certificate does not cover ${name}, only ${certificate.subjectAltName ?? "a common name"}`;
      return failed(message, `Use a certificate that lists ${name}.`);
    }
    const [fromMs, toMs] = [certificate.validFrom, certificate.validTo].map(Date.parse);
    const day = (ms: number) => new Date(ms).toISOString().slice(0, 10), what = `The certificate for ${name}`;
    const remedy = "Renew the certificate. With ACME, check the server's log.";
    if (io.nowMs() < fromMs) return failed(`${what} is not valid before ${day(fromMs)}`, "Check the system clock.");
    if (io.nowMs() > toMs) return failed(`${what} expired on ${day(toMs)}`, remedy);
    const message = `${what} is valid until ${day(toMs)}`;
    return toMs - io.nowMs() < EXPIRES_SOON_MS ? warning(message, remedy) : ok(message);
  }));
}

/** Reads the certificate that a URL presents, even an invalid one. Nothing is sent over the connection. */
async function fetchCertificate(url: URL): Promise<Uint8Array> {
  const host = unbracketed(url.hostname), port = Number(url.port || 443);
  const socket = connectTls({ host, port, servername: isIP(host) ? undefined : host, rejectUnauthorized: false });
  return await onceConnected(socket, "secureConnect", () => socket.getPeerCertificate().raw);
}

/** Checks the paths to the other members, and the cluster addresses in the configuration. */
export async function checkPeers(subject: Subject): Promise<Result[]> {
  const { status, settings: { cluster: { advertiseAddr, websocketAddr, peers } } } = subject;
  if (advertiseAddr === "") return [skipped("This is a standalone server")];
  const others = status?.members.filter(({ self, state }) => !self && state === "alive") ?? [];
  const members = others.map(({ label, packetsBlocked, relayed }) =>
    relayed
      ? warning(`${label} is reached only through other servers`, "Unless both are behind NAT, open the cluster port.")
      : packetsBlocked
      ? warning(`UDP does not reach ${label}`, "Open the cluster port for UDP, or set server.cluster.tcp_only.")
      : ok(`${label} is alive`)
  );
  // A graceful stop is not a cluster problem, because every restart begins with one.
  const stopped = (status?.members ?? []).filter(({ self, state }) => !self && state === "leaving").map(({ label }) =>
    warning(`${label} is stopped`, 'Start it or, if it will not return, remove it with "knot cluster forget".')
  );
  // A member that has a path to the cluster works without these addresses, as a server behind NAT does.
  const report = others.length > 0 ? warning : failed;
  const own = [advertiseAddr, websocketAddr].filter(Boolean);
  const addresses = [...new Set([...own, ...peers])].map(async (address): Promise<Result> => {
    const isOwn = own.includes(address), name = `${isOwn ? "This server's cluster address" : "The peer"} ${address}`;
    if (address.startsWith("srv+")) return skipped(`${name} is an SRV name, which is not checked`);
    if (isOwn && subject.running === undefined) return NEEDS_SERVER;
    const problem = await dial(address, subject, { isOwn });
    if (problem === undefined) return ok(`${name} accepts connections`);
    const remedy = isOwn
      ? "Unless this server is behind NAT, correct the address in [server.cluster], its DNS record or the firewall."
      : "Start that server, open its port, or correct server.cluster.peers.";
    return report(`${name} is unreachable: ${problem}`, remedy);
  });
  return [...members, ...stopped, ...await Promise.all(addresses)];
}

/** Connects to a cluster address, and returns the reason if that fails. */
async function dial(address: string, subject: Subject, { isOwn }: { isOwn: boolean }): Promise<string | undefined> {
  const url = httpUrl(address);
  try {
    if (url === undefined) return await onceConnected(connectTcp(parseHostPort(address)!), "connect", () => undefined);
    const { ok, status } = await get(url.origin, isOwn ? subject.running!.probePath : "/healthz", subject);
    return ok ? undefined : `${isOwn ? "another server" : "it"} responds with HTTP status ${status}`;
  } catch (error) {
    return readable(error);
  }
}

function onceConnected<T>(socket: Socket, event: string, read: () => T): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const late = () => reject(new Error(`no response within ${CONNECT_TIMEOUT_MS / 1000} s`));
  const timer = setTimeout(late, CONNECT_TIMEOUT_MS);
  socket.on(event, resolve).on("error", reject);
  return promise.then(read).finally(() => {
    clearTimeout(timer);
    socket.destroy();
  });
}

/** Converts a WebSocket cluster address to the URL of its web server. Returns undefined for `host:port`. */
function httpUrl(address: string): URL | undefined {
  return address.includes("://") ? new URL(address.replace(/^ws/i, "http")) : undefined;
}

function unbracketed(hostname: string): string {
  return hostname.replace(/^\[|\]$/g, "");
}
