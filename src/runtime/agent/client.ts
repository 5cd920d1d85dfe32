import { type ByteStream, messagesOf, Multiplexer, type OpenedChannel, type StreamError } from "../../channels/mod.ts";
import {
  type AgentStatus,
  BRIDGE_KEEPALIVE_MS,
  type BridgeRequest,
  MAX_PORTS,
  SESSION_ACTIONS,
  type SessionGrant,
  type SessionOwner,
  type TerminalGrant,
  UNCAUGHT_ERROR_LENGTH_MAX,
} from "./protocol.ts";
import type { SessionService } from "./sessions/registry.ts";
import { isPort, SocketClient } from "./socket_requests.ts";
import { isTerminalInfo, type TerminalAttachment, type TerminalInfo } from "./terminal/attachment.ts";
import { RemoteTerminal } from "./terminal/remote.ts";
import { TERMINALS_PER_USER_MAX } from "./terminal/terminals.ts";

/** Covers the agent's start in a CPU-limited space, and dialing a host that drops packets. */
const REQUEST_TIMEOUT_MS = 60_000;
/** Enough for the sessions of several hundred users. */
const STATUS_BYTES_MAX = 64 * 1024;

/** The server's end of a bridge. The agent is untrusted. All methods throw {@link StreamError}. */
export class AgentClient extends SocketClient implements SessionService {
  readonly #channels: Multiplexer;
  /** Resolves once the agent has exited or violated the protocol, or the bridge has been closed. */
  readonly closed: Promise<StreamError>;

  constructor(bridge: ByteStream) {
    super();
    this.#channels = new Multiplexer(bridge, { role: "client", keepaliveMs: BRIDGE_KEEPALIVE_MS });
    this.closed = this.#channels.closed;
  }

  /** Whether any channel is open, apart from the one for {@link statuses}. */
  get isInUse(): boolean {
    return this.#channels.channelCount > 1;
  }

  async ports(): Promise<number[]> {
    return listOf(await this.#call({ kind: "ports" }), isPort).slice(0, MAX_PORTS);
  }

  /** Yields the current status, and another after each change. */
  async *statuses(): AsyncGenerator<AgentStatus> {
    for await (const message of messagesOf((await this.open({ kind: "status" })).stream, STATUS_BYTES_MAX)) {
      const status = Object(message.kind === "json" && message.value);
      const owners = listOf(status.owners, isOwner).map(({ userId, action }) => ({ userId, action }));
      const count = Number.isInteger(status.terminalCount) ? Math.max(0, status.terminalCount) : 0;
      yield {
        owners,
        terminalCount: Math.min(count, owners.length * TERMINALS_PER_USER_MAX),
        isOccupied: status.isOccupied === true,
        wasActive: status.wasActive === true,
        ...uncaughtOf(status.uncaught),
      };
    }
  }

  async attachSession(grant: SessionGrant): Promise<ByteStream> {
    return (await this.open({ kind: "session", ...grant })).stream;
  }

  async attachTerminal(grant: TerminalGrant): Promise<TerminalAttachment> {
    return new RemoteTerminal((await this.open({ kind: "terminal", ...grant })).stream);
  }

  async listTerminals(userId: string): Promise<TerminalInfo[]> {
    return listOf(await this.#call({ kind: "terminals", userId }), isTerminalInfo).slice(0, TERMINALS_PER_USER_MAX);
  }

  async revoke(owner: SessionOwner, reason: string): Promise<void> {
    await this.#call({ kind: "revoke", owner, reason });
  }

  async notify(text: string): Promise<void> {
    await this.#call({ kind: "notify", text });
  }

  /** Closes the bridge. The agent's sessions only detach. */
  close(reason?: unknown): void {
    this.#channels.close(reason);
  }

  protected override async open(request: BridgeRequest): Promise<OpenedChannel> {
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(`The ${request.kind} request timed out`), REQUEST_TIMEOUT_MS);
    try {
      return await this.#channels.open(request, { signal: timeout.signal });
    } finally {
      clearTimeout(timer);
    }
  }

  async #call(request: BridgeRequest): Promise<unknown> {
    const { stream, response } = await this.open(request);
    stream.reset();
    return response;
  }
}

function listOf<T>(value: unknown, isValid: (item: unknown) => item is T): T[] {
  return Array.isArray(value) ? value.filter(isValid) : [];
}

function uncaughtOf(value: unknown): Pick<AgentStatus, "uncaught"> {
  const { error, count } = Object(value);
  if (typeof error !== "string" || !Number.isSafeInteger(count)) return {};
  return { uncaught: { error: error.slice(0, UNCAUGHT_ERROR_LENGTH_MAX), count } };
}

function isOwner(value: unknown): value is SessionOwner {
  const { userId, action } = Object(value);
  return typeof userId === "string" && SESSION_ACTIONS.includes(action);
}
