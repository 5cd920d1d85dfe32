import type { Context } from "hono";
import { flushAfterBursts, systemClock } from "../../../base/mod.ts";
import { type ByteStream, closeStream, fromWebSocket } from "../../../channels/mod.ts";
import type { SpaceConnection } from "../../../runtime/connect/mod.ts";
import { respond } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";

/** Clients are pinged at half of this, which keeps reverse proxies from closing a quiet connection. */
const IDLE_TIMEOUT_S = 100;

/** Describes a route that upgrades to a WebSocket. */
export function webSocket(summary: string): { summary: string; statuses: number[] } {
  return { summary: `${summary} (WebSocket)`, statuses: [101] };
}

/** Options of {@link Sockets.upgrade}. */
export interface UpgradeOptions {
  /** Closed with the socket. Closing it, as revoking access does, closes the socket. */
  readonly connection?: SpaceConnection;
  /** Sends valid UTF-8 as text messages. */
  readonly text?: boolean;
}

/** The open WebSockets of the stream routes. */
export class Sockets {
  readonly #open = new Set<ByteStream>();

  /**
   * Upgrades an authorized request and runs `serve`, after which the socket closes. A plain GET gets 200 instead:
   * clients use it to learn why a handshake failed.
   */
  upgrade(c: Context, { connection, text }: UpgradeOptions, serve: (stream: ByteStream) => Promise<unknown>): Response {
    using cleanup = new DisposableStack();
    cleanup.use(connection);
    if (c.req.header("Upgrade")?.toLowerCase() !== "websocket") return respond(c, { status: true });
    const { socket, response } = upgradeRequest(c.req.raw, { idleTimeout: IDLE_TIMEOUT_S });
    const stream = fromWebSocket(socket, { text });
    this.#open.add(stream);
    cleanup.defer(() => this.#open.delete(stream));
    const resources = cleanup.move();
    void stream.closed.then(() => resources.dispose());
    connection?.closed.addEventListener("abort", () => stream.reset(connection.closed.reason));
    serve(stream).then(() => closeStream(stream), (error) => stream.reset(error));
    return response;
  }

  close(): void {
    for (const stream of this.#open) stream.reset("The server is stopping");
  }
}

/** Upgrades a request to a WebSocket. @throws {ApiError} 400 if its handshake is invalid. */
export function upgradeRequest(request: Request, options: Deno.UpgradeWebSocketOptions): Deno.WebSocketUpgrade {
  try {
    const upgrade = Deno.upgradeWebSocket(request, options);
    flushAfterBursts(upgrade.socket, systemClock);
    return upgrade;
  } catch (error) {
    throw new ApiError(400, "invalid_handshake", `Invalid WebSocket handshake: ${(error as Error).message}`);
  }
}
