import type { CancelTimer, Clock, Logger } from "../base/mod.ts";

/** Pause before the server listens again after it could not accept any more, in ms. */
const RELISTEN_MS = 1_000;

/** A certificate with its chain, and its private key, in PEM. */
export interface TlsPair {
  readonly cert: string;
  readonly key: string;
}

/** What a {@link Listener} needs. */
export interface ListenerOptions {
  readonly hostname: string;
  /** 0 for a free one. */
  readonly port: number;
  /** Without it the listener speaks plain HTTP. */
  readonly tls?: TlsPair;
  readonly answer: Deno.ServeHandler<Deno.NetAddr>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** One listening socket of the web server. It keeps its port until it is shut down, whatever happens in between. */
export class Listener {
  readonly hostname: string;
  /** What the hostname led to. */
  readonly address: string;
  readonly port: number;
  readonly #options: ListenerOptions;
  #tls: TlsPair | undefined;
  #http: Deno.HttpServer<Deno.NetAddr>;
  /** Servers that accept nothing more, while their last requests run. */
  readonly #retired = new Map<Deno.HttpServer, Promise<void>>();
  #cancelRelisten: CancelTimer = () => {};

  /** @throws {Error} when the address or the port cannot be had, or the certificate is unusable */
  constructor(options: ListenerOptions) {
    this.#options = options;
    this.hostname = options.hostname;
    this.#tls = options.tls;
    this.#http = this.#listen(options.port);
    this.port = this.#http.addr.port;
    this.address = this.#http.addr.hostname;
    this.#watch();
  }

  /**
   * New connections get this certificate. Requests under way finish on the old one; the runtime closes websockets (1001),
   * and whoever is behind one connects anew. For some milliseconds between, connections are refused.
   */
  renew(tls: TlsPair): void {
    this.#tls = tls;
    this.#retire();
    this.#relistenAfter(0);
  }

  /** Resolves when the last request is answered, which may be never: an event stream has no end. */
  async shutdown(): Promise<void> {
    this.#cancelRelisten();
    this.#retire();
    await Promise.all(this.#retired.values());
  }

  #listen(port: number): Deno.HttpServer<Deno.NetAddr> {
    const { hostname, answer, log } = this.#options;
    // Routes log their own failures. What arrives here is a response stream that was cut off, usually by a space.
    const onError = (error: unknown) => {
      log.debug("Response aborted", { error });
      return new Response(null, { status: 500 });
    };
    return Deno.serve({ hostname, port, onListen: () => {}, onError, ...this.#tls }, answer); // The start is logged when everything is up.
  }

  #retire(): void {
    const http = this.#http;
    this.#retired.set(http, http.shutdown().catch(() => {}).finally(() => this.#retired.delete(http)));
  }

  /** The runtime gives up accepting when it runs out of open files; a server must not stay deaf when that is over. */
  #watch(): void {
    const http = this.#http;
    http.finished.catch((error) => {
      if (this.#retired.has(http)) return;
      this.#options.log.error("HTTP listener failed; restarting it", { reason: (error as Error).message });
      this.#relistenAfter(RELISTEN_MS);
    });
  }

  /** The port is free a moment after the last server was retired: the pause doubles until then. */
  #relistenAfter(pauseMs: number): void {
    this.#cancelRelisten();
    this.#cancelRelisten = this.#options.clock.after(pauseMs, () => {
      try {
        this.#http = this.#listen(this.port);
      } catch {
        return this.#relistenAfter(Math.min(pauseMs * 2 || 1, RELISTEN_MS));
      }
      this.#watch();
    });
  }
}
