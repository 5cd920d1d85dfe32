import {
  type ByteStream,
  closeStream,
  Condition,
  type IncomingChannel,
  Multiplexer,
  sendJson,
} from "../../channels/mod.ts";
import type { Platform } from "./platform.ts";
import { listeningPorts } from "./ports.ts";
import { type AgentStatus, BRIDGE_KEEPALIVE_MS, type BridgeRequest, UNCAUGHT_ERROR_LENGTH_MAX } from "./protocol.ts";
import { SessionRegistry } from "./sessions/registry.ts";
import { serveSocketRequest } from "./socket_requests.ts";
import { serveTerminal } from "./terminal/remote.ts";

/** Changes within this time share a status. */
const STATUS_INTERVAL_MS = 1_000;

/** The callbacks of an {@link Agent}. */
export interface AgentEvents {
  /** A terminal or session is about to start, and none exists. */
  readonly onFirstLogin?: () => void;
}

/** The agent's end of the bridge, and the sessions that outlive it. */
export class Agent {
  readonly #platform: Platform;
  readonly #events: AgentEvents;
  readonly #sessions: SessionRegistry;
  readonly #changed = new Condition();
  #bridge: Multiplexer | undefined;
  #hasProcesses = false;
  #wasActive = false;
  #uncaught: AgentStatus["uncaught"];

  constructor(platform: Platform, events: AgentEvents = {}) {
    this.#events = events;
    this.#platform = platform;
    this.#sessions = new SessionRegistry(platform, {
      onChange: () => this.#changed.notify(),
      onActivity: () => this.recordActivity(),
    });
  }

  /** Whether exiting would affect neither a server nor a user. */
  get isUnused(): boolean {
    return !this.#bridge && !this.#status().isOccupied;
  }

  /** Serves a bridge until it closes. It replaces the previous one, which a crashed server may have left open. */
  async serve(stream: ByteStream, options: { readonly reuseWriteBuffer?: boolean } = {}): Promise<void> {
    this.#bridge?.close();
    const bridge = this.#bridge = new Multiplexer(stream, {
      ...options,
      role: "server",
      keepaliveMs: BRIDGE_KEEPALIVE_MS,
      onChannel: async (incoming) => void await this.#handle(incoming),
    });
    await bridge.closed;
    if (this.#bridge === bridge) this.#bridge = undefined;
  }

  /** Postpones the space's idle stop. */
  recordActivity(): void {
    this.#wasActive = true;
    this.#changed.notify();
  }

  /** Keeps an uncaught error for the server's log. If no server is connected, the next one receives it. */
  recordUncaughtError(thrown: unknown): void {
    const text = thrown instanceof Error ? thrown.stack ?? thrown.message : Deno.inspect(thrown);
    const { error = text.slice(0, UNCAUGHT_ERROR_LENGTH_MAX), count = 0 } = this.#uncaught ?? {};
    this.#uncaught = { error, count: count + 1 };
    this.#changed.notify();
  }

  /** Records whether processes that sessions started still run. */
  setHasProcesses(hasProcesses: boolean): void {
    if (hasProcesses !== this.#hasProcesses) this.#changed.notify();
    this.#hasProcesses = hasProcesses;
  }

  async #handle(incoming: IncomingChannel): Promise<unknown> {
    const request = incoming.request as BridgeRequest; // The server is trusted.
    const { accept } = incoming, sessions = this.#sessions;
    const isLogin = request.kind === "terminal" || (request.kind === "session" && request.create?.login !== undefined);
    if (isLogin && sessions.owners.length === 0) this.#events.onFirstLogin?.();
    switch (request.kind) {
      case "ports":
        return await closeStream(accept(await listeningPorts()));
      case "status":
        return await this.#sendStatuses(accept());
      case "session":
        return await sessions.session(request).attach(accept());
      case "terminal": {
        const terminal = await sessions.attachTerminal(request);
        return await serveTerminal(accept(), terminal);
      }
      case "terminals":
        return await closeStream(accept(await sessions.listTerminals(request.userId)));
      case "revoke":
        return await closeStream(accept(await sessions.revoke(request.owner, request.reason)));
      case "notify":
        return await closeStream(accept(await sessions.notify(request.text)));
      default:
        return await serveSocketRequest(request, accept, this.#platform);
    }
  }

  async #sendStatuses(stream: ByteStream): Promise<never> {
    while (true) {
      const changed = this.#changed.wait(), status = this.#status();
      await sendJson(stream, status);
      if (status.wasActive) this.#wasActive = false;
      if (status.uncaught === this.#uncaught) this.#uncaught = undefined;
      await new Promise<void>((resolve) => this.#platform.clock.after(STATUS_INTERVAL_MS, resolve));
      await changed;
    }
  }

  #status(): AgentStatus {
    const { owners, terminalCount } = this.#sessions;
    const isOccupied = owners.length > 0 || this.#hasProcesses;
    return { owners, terminalCount, isOccupied, wasActive: this.#wasActive, uncaught: this.#uncaught };
  }
}
