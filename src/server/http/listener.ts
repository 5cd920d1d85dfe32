import type { CancelTimer, Clock, Logger } from "../../base/mod.ts";
import { silenceLegacyAbortNotice } from "./legacy_abort.ts";
import { disableNagle } from "./no_delay.ts";

/** Delay before restarting a failed listener. */
const RELISTEN_MS = 1_000;

/** A certificate with its chain, and its private key, in PEM. */
export interface TlsPair {
  readonly cert: string;
  readonly key: string;
}

/** Options for {@link Listener}. */
export interface ListenerOptions {
  readonly hostname: string;
  /** 0 selects a free port. */
  readonly port: number;
  /** If absent, the listener serves plain HTTP. */
  readonly tls?: TlsPair;
  readonly handler: Deno.ServeHandler<Deno.NetAddr>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** An HTTP listener that rebinds its port after failures and certificate changes. */
export class Listener {
  readonly hostname: string;
  /** The resolved listen address. */
  readonly address: string;
  readonly port: number;
  readonly #options: ListenerOptions;
  #tls: TlsPair | undefined;
  #http: Deno.HttpServer<Deno.NetAddr>;
  /** Replaced servers that are draining their requests. */
  readonly #retired = new Map<Deno.HttpServer, Promise<void>>();
  #cancelRelisten: CancelTimer = () => {};

  /** @throws {Error} if the address cannot be bound or the certificate is invalid */
  constructor(options: ListenerOptions) {
    silenceLegacyAbortNotice();
    this.#options = options;
    this.hostname = options.hostname;
    this.#tls = options.tls;
    this.#http = this.#listen(options.port);
    this.port = this.#http.addr.port;
    this.address = this.#http.addr.hostname;
    this.#watch();
  }

  /**
   * Switches to a new certificate. In-flight requests finish, WebSockets close with 1001, and new connections are
   * refused for a few milliseconds.
   */
  renew(tls: TlsPair): void {
    this.#tls = tls;
    this.#retire();
    this.#relistenAfter(0);
  }

  /** Resolves once all requests finish. Open event streams can delay this indefinitely. */
  async shutdown(): Promise<void> {
    this.#cancelRelisten();
    this.#retire();
    await Promise.all(this.#retired.values());
  }

  #listen(port: number): Deno.HttpServer<Deno.NetAddr> {
    const { hostname, handler, log } = this.#options;
    // Routes log their own failures. What arrives here is a response stream that was cut off, usually by a space.
    const onError = (error: unknown) => {
      log.debug("Response aborted", { error });
      return new Response(null, { status: 500 });
    };
    // The start is logged when everything is up.
    const http = Deno.serve({ hostname, port, onListen: () => {}, onError, ...this.#tls }, handler);
    if (this.#tls) disableNagle(http.addr.port);
    return http;
  }

  #retire(): void {
    const http = this.#http;
    this.#retired.set(http, http.shutdown().catch(() => {}).finally(() => this.#retired.delete(http)));
  }

  /** Restarts the listener if the runtime stops accepting, as it does when file descriptors run out. */
  #watch(): void {
    const http = this.#http;
    http.finished.catch((error) => {
      if (this.#retired.has(http)) return;
      this.#options.log.error("HTTP listener failed; restarting it", { reason: (error as Error).message });
      this.#relistenAfter(RELISTEN_MS);
    });
  }

  /** Rebinds with exponential backoff, because the port is not released immediately. */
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
