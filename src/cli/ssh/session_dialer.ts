import { systemClock, withTimeout } from "../../base/mod.ts";
import { StreamError } from "../../channels/mod.ts";
import { DETACH_TIMEOUT_MS, type RelayHello, SessionClient } from "../../runtime/agent/mod.ts";
import { type DialOptions, dialSpace, HandshakeFailure } from "../client/dial.ts";
import type { Io } from "../io/io.ts";
import { type CarrierEvents, RelaySocket } from "./relay_socket.ts";
import { rejectionOf } from "./rejection.ts";

/** Bounds the delay between the network's return and the next attempt. */
const REDIAL_OVERLAP_MS = 750;
/** Bounds the number of overlapping attempts. */
const REDIAL_TIMEOUT_MS = 8_000;
/** How long the command's exit waits for the end of the session to be sent. */
const CLOSE_TIMEOUT_MS = 1_000;

/** A space, and for a port forward the port. Without a port, the session is for SSH. */
export interface SessionTarget {
  readonly space: string;
  readonly port?: number;
}

/** Options of {@link SessionDialer.start}. */
export interface StartOptions extends CarrierEvents {
  /** The fingerprint of the user's SSH key. */
  readonly key?: string;
  readonly onResume: () => void;
  readonly probe?: () => Promise<void>;
}

interface Route {
  readonly server: string;
  readonly socket: RelaySocket;
  readonly hello: RelayHello;
}

/** Keeps one session connected, through whichever member is reachable. Disposing of it ends the session. */
export class SessionDialer implements AsyncDisposable {
  readonly hello: RelayHello;
  readonly #io: Io;
  readonly #target: SessionTarget;
  readonly #first: RelaySocket;
  readonly #sockets = new Set<RelaySocket>();
  /** The latest server that accepted a carrier, until the session has resumed. It may be cut off from the host. */
  #unconfirmedServer: string | undefined;
  #session: SessionClient | undefined;

  /**
   * Connects to a server. Returns undefined if it offers no session; a `Tunnel` then works or explains why not.
   *
   * @throws {CommandFailure} if no server is reachable
   */
  static async connect(io: Io, target: SessionTarget): Promise<SessionDialer | undefined> {
    const route = await dial(io, target);
    return route.kind === "open" ? new SessionDialer(io, target, route) : undefined;
  }

  private constructor(io: Io, target: SessionTarget, { socket, hello }: Route) {
    this.#io = { ...io, stderr() {} }; // Reports of failovers would garble the user's terminal.
    this.#target = target;
    this.#first = socket;
    this.hello = hello;
  }

  /** Creates the session. */
  start({ key, onResume, probe, ...events }: StartOptions): SessionClient {
    const id = crypto.randomUUID();
    const carrierOf = (socket: RelaySocket, isNew: boolean) => {
      this.#sockets.add(socket);
      void socket.finished.then(() => this.#sockets.delete(socket));
      return socket.carrier({ id, isNew, key }, events);
    };
    return this.#session = new SessionClient(carrierOf(this.#first, true), {
      probe,
      onResume: () => {
        this.#unconfirmedServer = undefined;
        onResume();
      },
      clock: systemClock,
      overlapMs: REDIAL_OVERLAP_MS,
      timeoutMs: DETACH_TIMEOUT_MS,
      redial: async () => carrierOf(await this.#redial(), false),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#session?.close();
    await withTimeout(
      systemClock,
      CLOSE_TIMEOUT_MS,
      Promise.all(this.#sockets.values().map(({ finished }) => finished)),
    );
  }

  /**
   * Prefers the host even if its connection was the one that failed, because the cause is usually the client's own
   * network. Uses the space's ID, because it may have been renamed.
   */
  async #redial(): Promise<RelaySocket> {
    const { spaceId } = this.hello, { port } = this.#target;
    const signal = AbortSignal.timeout(REDIAL_TIMEOUT_MS);
    const route = await dial(this.#io, this.#target, {
      spaceId,
      signal,
      isUrgent: true,
      avoid: this.#unconfirmedServer,
    });
    if (route.kind !== "failed") this.#unconfirmedServer = route.server;
    if (route.kind === "open") return route.socket;
    if (route.kind === "unsupported") {
      throw new StreamError("rejected", `${route.server} does not allow resuming this session`);
    }
    // Unlike the session route, these exist on members that have not been upgraded.
    const path = `/proxy/spaces/${encodeURIComponent(spaceId)}/${port === undefined ? "ssh" : `port/${port}`}`;
    const rejection = await rejectionOf(this.#io, path);
    throw new StreamError(rejection ? "forbidden" : "disconnected", rejection ?? "No server is reachable");
  }
}

async function dial(
  io: Io,
  { space, port }: SessionTarget,
  { spaceId = space, ...options }: { spaceId?: string } & Pick<DialOptions, "avoid" | "isUrgent" | "signal"> = {},
): Promise<({ kind: "open" } & Route) | { kind: "unsupported"; server: string } | { kind: "failed" }> {
  const path = `/proxy/spaces/${encodeURIComponent(spaceId)}/session${port === undefined ? "" : `/${port}`}`;
  const sockets = new Map<WebSocket, RelaySocket>();
  const onSocket = (socket: WebSocket) => sockets.set(socket, new RelaySocket(socket));
  try {
    const { socket: webSocket, server } = await dialSpace(io, { ...options, space, path, onSocket });
    const socket = sockets.get(webSocket)!, hello = await socket.hello();
    return hello ? { kind: "open", server, socket, hello } : { kind: "unsupported", server };
  } catch (error) {
    if (error instanceof HandshakeFailure || error instanceof StreamError) return { kind: "failed" };
    throw error;
  }
}
