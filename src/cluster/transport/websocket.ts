import type { Handler } from "hono";
import { type Clock, directClient, type Logger, proxyFor } from "../../base/mod.ts";
import { type ClusterUrl, clusterUrl, formatHostPort } from "./address.ts";
import { type Admission, isToken } from "./admission.ts";
import { fetchChallenge } from "./cluster_challenge.ts";
import { clusterRoute } from "./cluster_route.ts";
import { runGuarded } from "./delivery.ts";
import { describeLoopbackName } from "./loopback.ts";
import { Dials } from "./dials.ts";
import { type ConnectionSlot, UnauthenticatedConnections } from "./unauthenticated.ts";
import {
  type Address,
  DialError,
  type Stream,
  type StreamHandlers,
  type Transport,
  type TransportHandlers,
} from "./transport.ts";
import { systemResolver } from "./resolver.ts";
import { openUnverifiedRelay, type UnverifiedRelay } from "./unverified_relay.ts";
import { openWebsocket } from "./websocket_dial.ts";
import { WebsocketStream } from "./websocket_stream.ts";

/** Options of {@link websocketTransport}. */
export interface WebsocketOptions {
  /** `server.cluster.advertise_addr`. */
  readonly advertiseAddr: Address;
  readonly admission: Admission;
  /** PEM certificates of private CAs, trusted in addition to the default ones (`server.tls.ca_file`). */
  readonly caCerts?: readonly string[];
  /** Disables certificate verification (`server.tls.skip_verify`). */
  readonly skipVerify?: boolean;
  /** Uses the proxy from the environment (`server.cluster.use_proxy`). */
  readonly useProxy?: boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Streams over websockets, which peers open at a route of this server's own web application. */
export interface WebsocketTransport extends Transport {
  /**
   * Handler of GET /cluster. Mount it before any middleware that authenticates or changes responses. Returns 503
   * before `start` and after disposal. Dispose of the transport before shutting down the web server, which waits for
   * open WebSockets.
   */
  readonly clusterRoute: Handler;
  /** Replaces the private CAs (PEM) for future connections. */
  trust(caCerts: readonly string[]): void;
}

/** Creates a transport that carries streams over WebSockets. It has no datagrams. */
export function websocketTransport(options: WebsocketOptions): WebsocketTransport {
  return new Websockets(options);
}

/** The route to a peer: an HTTP client, plus a relay if certificates are not verified. */
interface PeerRoute {
  readonly url: ClusterUrl;
  readonly client: Deno.HttpClient;
  readonly relay: UnverifiedRelay | undefined;
  close(): void;
}

class Websockets implements WebsocketTransport {
  readonly address: Address;
  readonly packetBytesMax = 0;
  readonly clusterRoute: Handler;
  readonly #options: WebsocketOptions;
  readonly #unauthenticated: UnauthenticatedConnections;
  readonly #dials: Dials;
  readonly #streams = new Map<WebsocketStream, () => void>();
  #client: Deno.HttpClient | undefined;
  #handlers: TransportHandlers | undefined;
  #stopped = false;

  constructor(options: WebsocketOptions) {
    this.#options = options;
    this.address = options.advertiseAddr;
    this.#unauthenticated = new UnauthenticatedConnections(options);
    this.#dials = new Dials(options.clock);
    this.clusterRoute = clusterRoute({
      admission: options.admission,
      unauthenticated: this.#unauthenticated,
      clock: options.clock,
      log: options.log,
      serving: () => this.#handlers !== undefined && !this.#stopped,
      upgraded: (socket, remote, slot) => this.#accept(socket, remote, slot),
    });
  }

  // deno-lint-ignore require-await -- Other transports have to wait.
  async start(handlers: TransportHandlers): Promise<void> {
    this.#client = this.#createClient(this.#options.caCerts ?? []);
    this.#handlers = handlers;
  }

  sendPacket(to: Address, payload: Uint8Array): void {
    this.#options.log.debug("Dropped a packet: the WebSocket transport has no datagrams", {
      to,
      bytes: payload.length,
    });
  }

  async dial(to: Address, handlers: StreamHandlers, theirKey?: Uint8Array): Promise<Stream> {
    const stream = await this.#dials.run(to, (signal) => this.#connect(to, theirKey, signal));
    if (this.#stopped) {
      stream.abort("this server is stopping");
      throw new DialError(`Cannot connect to "${to}": this server is stopping`, { reason: "stopped" });
    }
    stream.start(handlers);
    return stream;
  }

  trust(caCerts: readonly string[]): void {
    const before = this.#client;
    if (before === undefined || this.#stopped) return;
    this.#client = this.#createClient(caCerts);
    before.close(); // Its websockets stay open.
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#dials.stop();
    await Promise.all(
      [...this.#streams.keys()].map((stream) =>
        new Promise<void>((resolve) => {
          this.#streams.set(stream, resolve);
          stream.close();
        })
      ),
    );
    this.#client?.close();
  }

  /** Adds a hint to a dial error if the name resolves to loopback or the environment configures a proxy. */
  async #withHint(error: unknown, url: ClusterUrl): Promise<unknown> {
    if (!(error instanceof DialError) || !["unreachable", "unresolved", "not_knot"].includes(error.reason)) {
      return error;
    }
    const host = unbracketed(url.http.hostname);
    const reason = describeLoopbackName(host, await systemResolver.addresses(host).catch(() => []));
    if (reason !== undefined) {
      return new DialError(`${error.message}; ${reason}`, { reason: error.reason, cause: error });
    }
    const proxy = proxyFor(url.http.href, Deno.env.toObject());
    if (proxy === undefined) return error;
    const route = this.#options.useProxy
      ? `through the proxy ${proxy.host} of ${proxy.variable}`
      : `directly: the proxy of ${proxy.variable} is used only with server.cluster.use_proxy = true`;
    return new DialError(`${error.message} (${route})`, { reason: error.reason, cause: error });
  }

  #createClient(caCerts: readonly string[]): Deno.HttpClient {
    const options = { ...CLIENT, caCerts: [...caCerts] };
    return this.#options.useProxy ? Deno.createHttpClient(options) : directClient(options);
  }

  async #connect(to: Address, theirKey: Uint8Array | undefined, signal: AbortSignal): Promise<WebsocketStream> {
    const route = await this.#openRoute(to);
    try {
      const request = { to, url: route.url, client: route.client, signal };
      const response = this.#respond(to, await fetchChallenge(request), theirKey);
      const adopt = (socket: WebSocket) => this.#adoptDialled(socket, route);
      const outcome = await openWebsocket({ url: route.url, client: route.client, signal, response, adopt });
      if (outcome.kind === "opened") return outcome.stream;
      await fetchChallenge({ ...request, response });
      throw new DialError(`Cannot connect to "${to}": the WebSocket handshake failed: ${outcome.cause}`);
    } catch (error) {
      const failure = route.relay?.failure;
      route.close();
      if (failure !== undefined && !signal.aborted) throw new Error(failure, { cause: error });
      throw await this.#withHint(error, clusterUrl(to)!);
    }
  }

  async #openRoute(to: Address): Promise<PeerRoute> {
    const url = clusterUrl(to);
    if (!url) {
      throw new DialError(`Cannot connect to "${to}": it is not a URL like wss://host/`, { reason: "bad_address" });
    }
    if (!this.#client) throw new DialError(`Cannot connect to "${to}": the transport was not started`);
    if (!url.tls || !this.#options.skipVerify) return { url, client: this.#client, relay: undefined, close() {} };
    const relay = await openUnverifiedRelay({ host: unbracketed(url.http.hostname), port: portOf(url) });
    const client = clientThrough(relay);
    let closed = false;
    return {
      url: withoutTls(url),
      client,
      relay,
      close() { // Called from an event of a websocket, where an exception would end the process.
        if (closed) return;
        closed = true;
        relay.close();
        client.close();
      },
    };
  }

  #respond(to: Address, challenge: string, theirKey: Uint8Array | undefined): string {
    const response = this.#options.admission.respond(challenge, theirKey);
    if (isToken(response)) return response;
    throw new DialError(`Cannot connect to "${to}": its challenge is malformed`, { reason: "not_knot" });
  }

  #accept(socket: WebSocket, remote: string, slot: ConnectionSlot): (reason: string) => void {
    const stream = this.#adopt(socket, {
      remote,
      role: "accepted",
      releaseSlot: () => slot.release(),
      released: () => {},
    });
    socket.onopen = () => {
      const { log } = this.#options;
      if (this.#stopped) return stream.abort("this server is stopping");
      const hasStarted = runGuarded(log, "accepted", () => stream.start(this.#handlers!.accepted(stream)));
      if (!hasStarted) stream.abort("the accept handler failed");
    };
    return (reason) => stream.abort(reason);
  }

  #adoptDialled(socket: WebSocket, route: PeerRoute): WebsocketStream {
    const remote = formatHostPort(unbracketed(route.url.http.hostname), portOf(route.url));
    return this.#adopt(socket, { remote, role: "dialled", releaseSlot: () => {}, released: () => route.close() });
  }

  #adopt(
    socket: WebSocket,
    { remote, role, releaseSlot, released }: {
      remote: string;
      role: "dialled" | "accepted";
      releaseSlot: () => void;
      released: () => void;
    },
  ): WebsocketStream {
    const { clock, log } = this.#options;
    const stream: WebsocketStream = new WebsocketStream(socket, {
      clock,
      log,
      remote,
      role,
      markAuthenticated: releaseSlot,
      released: () => {
        releaseSlot();
        released();
        const onReleased = this.#streams.get(stream);
        this.#streams.delete(stream);
        onReleased?.();
      },
    });
    this.#streams.set(stream, () => {});
    return stream;
  }
}

/** The WebSocket upgrade requires HTTP/1.1, and has no use for pooled connections. */
const CLIENT = { http2: false, poolMaxIdlePerHost: 0 } as const;

/** Creates a client that sends every request to the relay, regardless of the URL's host. */
function clientThrough(relay: UnverifiedRelay): Deno.HttpClient {
  return directClient({ ...CLIENT, proxy: { transport: "tcp", hostname: "127.0.0.1", port: relay.port } });
}

function portOf(url: ClusterUrl): number {
  return url.http.port === "" ? (url.tls ? 443 : 80) : Number(url.http.port);
}

function unbracketed(hostname: string): string {
  return hostname.replace(/^\[(.*)\]$/, "$1");
}

/** Converts a URL to its plaintext scheme for the relay, keeping the host and port that the peer expects. */
function withoutTls(url: ClusterUrl): ClusterUrl {
  const port = portOf(url);
  const on = (scheme: string) => new URL(`${scheme}://${url.http.hostname}:${port}${url.http.pathname}`);
  return { http: on("http"), websocket: on("ws"), tls: false };
}
