import type { Hono } from "hono";
import { type Clock, decodeText, isLoopback, type Logger, withTimeout } from "../../base/mod.ts";
import { parseCertificate } from "./certificate.ts";
import { createRequestFilter } from "./request_filter.ts";
import { Listener } from "./listener.ts";

/** Grace period for in-flight requests, which keeps the whole shutdown under 5 s. */
const SHUTDOWN_MS_MAX = 2_500;

/** Listen address, TLS and proxy settings. */
export interface WebOptions {
  /** As configured, for messages. */
  readonly listen: string;
  /** Name of the setting that `listen` came from. Default: `server.listen`. */
  readonly configKey?: string;
  /** Empty for all interfaces. */
  readonly host: string;
  /** 0 selects a free port. */
  readonly port: number;
  /** PEM files. If absent, the server uses plain HTTP. */
  readonly tls?: { readonly certFile: string; readonly keyFile: string };
  /** Addresses and CIDR ranges whose `X-Forwarded-For` is trusted. */
  readonly trustedProxies: readonly string[];
  readonly clock: Clock;
  readonly log: Logger;
}

/** Host names that share the listener with knot but serve untrusted content. */
export interface VirtualHosts {
  /** Responds to a request for one of these hosts; returns undefined for any other host. */
  handle(request: Request, clientIp: string): Response | Promise<Response> | undefined;
  /** Whether these hosts could plant cookies for the request's host, which must then use `__Host-` cookies. */
  needsHostCookies(request: Request): boolean;
}

/** The HTTP server. Binds on creation, so a port conflict is reported early in startup. */
export interface WebServer {
  readonly port: number;
  /**
   * A random path at which this listener describes the request that it received, under any host name. `knot doctor`
   * learns the path over the admin socket, and requests it to prove that a URL leads to this very process.
   */
  readonly probePath: string;
  /** Routes requests to `app` from now on, except those that `virtualHosts` handles. */
  serve(app: Hono, virtualHosts?: VirtualHosts): void;
  /**
   * Reloads the certificate and key, and returns whether they changed.
   *
   * @throws {Error} if the files are invalid or expired; the previous certificate stays in use
   */
  renewCertificate(): boolean;
  shutdown(): Promise<void>;
}

/**
 * Serves `app` until {@link WebServer.serve} replaces it. The resolved client address is in
 * `c.env.remoteAddr.hostname`.
 *
 * @throws {Error} if the address cannot be bound
 */
export function serveWeb(
  first: Hono,
  { listen, configKey = "server.listen", host, port, tls, trustedProxies, clock, log }: WebOptions,
): WebServer {
  let warned = false;
  const filter = createRequestFilter({
    trustedProxies,
    onUntrusted(peer) {
      if (warned) return;
      warned = true;
      log.warn(
        "Ignoring X-Forwarded-For from an address not in server.trusted_proxies; all clients behind that proxy " +
          "share one rate limit",
        { address: peer },
      );
    },
  });
  const readText = (path: string) => decodeText(Deno.readFileSync(path));
  const readTls = () => tls && { cert: readText(tls.certFile), key: readText(tls.keyFile) };
  let pair = readTls();
  let app = first;
  const probePath = `/.knot-probe/${crypto.randomUUID()}`;
  let virtualHosts: VirtualHosts | undefined;
  const handler: Deno.ServeHandler<Deno.NetAddr> = (request, { remoteAddr }) => {
    const entered = filter.enter(request, remoteAddr.hostname);
    if (typeof entered !== "string") return entered;
    if (request.url.endsWith(probePath)) {
      const forwarded = request.headers.get("X-Forwarded-For");
      return Response.json({ host: new URL(request.url).host, client: entered, forwarded_for: forwarded });
    }
    return virtualHosts?.handle(request, entered) ?? app.fetch(request, {
      remoteAddr: { ...remoteAddr, hostname: entered },
      hostCookies: virtualHosts?.needsHostCookies(request),
    });
  };
  const listenOn = (hostname: string, port: number) => new Listener({ hostname, port, tls: pair, handler, clock, log });
  let listeners: readonly Listener[];
  try {
    listeners = host === "" ? listenEverywhere(port, listenOn) : [listenOn(host, port)];
  } catch (error) {
    throw new Error(`Cannot listen on "${listen}" (${configKey}): ${reasonOf(error, port)}`, { cause: error });
  }
  const [{ address }] = listeners;
  if (isLoopback(address) && !isLoopback(host)) { // Debian, for example, resolves the machine's own hostname to 127.0.1.1.
    const reason = `"${host}" resolves to ${address}: set server.listen to ":${port}" to listen on all interfaces`;
    log.warn("The web UI and API are only reachable from this machine", { listen, reason });
  }
  return {
    port: listeners[0].port,
    probePath,
    serve(ready, hosts) {
      virtualHosts = hosts;
      app = ready;
    },
    renewCertificate() {
      const renewed = readTls();
      if (renewed === undefined || JSON.stringify(renewed) === JSON.stringify(pair)) return false;
      // Validate the certificate on a spare port before replacing the listener.
      Deno.listenTls({ hostname: listeners[0].hostname, port: 0, ...renewed }).close();
      const { validTo } = parseCertificate(renewed.cert);
      if (Date.parse(validTo) < clock.wallMs()) throw new Error(`the new certificate expired on ${validTo}`);
      pair = renewed;
      for (const listener of listeners) listener.renew(renewed);
      return true;
    },
    async shutdown() {
      await withTimeout(clock, SHUTDOWN_MS_MAX, Promise.all(listeners.map((listener) => listener.shutdown())));
    },
  };
}

/** Listens on all interfaces: one dual-stack socket, two under `net.ipv6.bindv6only`, or IPv4 only. */
function listenEverywhere(port: number, listenOn: (hostname: string, port: number) => Listener): readonly Listener[] {
  if (port !== 0) checkPortIsFree(port);
  let both: Listener;
  try {
    both = listenOn("::", port);
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) throw error;
    return [listenOn("0.0.0.0", port)];
  }
  try {
    return [both, listenOn("0.0.0.0", both.port)];
  } catch {
    return [both]; // The socket is dual-stack.
  }
}

/**
 * Detects conflicts that binding `::` would miss: an IPv4-only listener looks like dual-stack support, and on macOS a
 * loopback listener shares the port and receives the local requests.
 */
function checkPortIsFree(port: number): void {
  for (const hostname of ["0.0.0.0", "127.0.0.1", "::1"]) {
    try {
      Deno.listen({ hostname, port }).close();
    } catch (error) {
      if (error instanceof Deno.errors.AddrInUse) throw error;
    }
  }
}

function reasonOf(error: unknown, port: number): string {
  if (error instanceof Deno.errors.AddrInUse) {
    return "the port is already in use; stop the other process or choose another port";
  }
  if (error instanceof Deno.errors.AddrNotAvailable) {
    return `the address is not assigned to this machine; use a local address, or ":${port}" for all interfaces`;
  }
  if (error instanceof Deno.errors.PermissionDenied) {
    return "ports below 1024 require root or CAP_NET_BIND_SERVICE";
  }
  return (error as Error).message;
}
