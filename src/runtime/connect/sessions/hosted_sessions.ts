import { sessionEnded, SessionRegistry, type SessionService } from "../../agent/mod.ts";
import { withTimeout } from "../../../base/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import type { ActivitySink } from "../activity.ts";
import { agentError, type Agents, AgentStartError } from "../agent/agents.ts";
import { containerKey } from "../agent/container_key.ts";
import {
  ConnectError,
  type ConnectRequest,
  type LocalSpace,
  type SessionCarrier,
  type SessionRequest,
  type TerminalAttachment,
  type TerminalInfo,
  type TerminalRequest,
} from "../connection.ts";
import { AgentDiscovery, type DiscoveryDeps } from "./discovery.ts";
import { driverPlatform } from "./driver_platform.ts";
import { SessionSupervisor, type SupervisorDeps } from "./supervisor.ts";

/** How long shutdown waits for the shells of spaces without an agent to be hung up. */
const CLOSE_TIMEOUT_MS = 3_000;

/** Dependencies of {@link HostedSessions}. */
export interface HostedSessionsDeps extends SupervisorDeps, DiscoveryDeps {
  readonly agents: Pick<Agents, "find" | "ensure" | "of" | "onStatus">;
  readonly idle: ActivitySink;
  /** Rejects sessions whose SSH key only the client has verified. */
  readonly requiresServerSsh: boolean;
}

interface Backend<Service = SessionService> {
  readonly service: Service;
  /** Why the sessions end with this server. */
  readonly warning?: string;
}

/**
 * The terminals and resumable sessions of this server's spaces. They live in the space's agent or, if the space cannot
 * run one, in this server. Requests must already be authorized; a caller reaches only their own sessions.
 */
export class HostedSessions {
  readonly #deps: HostedSessionsDeps;
  readonly #supervisor: SessionSupervisor;
  readonly #discovery: AgentDiscovery;
  /** By container. One is used until its last session ends, even if the agent has started since. */
  readonly #fallbacks = new Map<string, Backend<SessionRegistry>>();

  constructor(deps: HostedSessionsDeps) {
    this.#deps = deps;
    this.#supervisor = new SessionSupervisor(deps);
    this.#discovery = new AgentDiscovery(deps);
    deps.agents.onStatus(({ instance: { spaceId } }, client, status) => {
      if (status?.wasActive) deps.idle.touch(spaceId);
      if (status?.isOccupied) this.#supervisor.update(client, { ...status, spaceId });
      else if (this.#supervisor.remove(client) && !status) this.#discovery.enqueue(spaceId);
    });
  }

  /** Number of terminals, attached or not. */
  get terminalCount(): number {
    return this.#supervisor.terminalCount;
  }

  /** Finds the sessions that have outlived a previous host. */
  start(): void {
    this.#discovery.start();
  }

  /** Attaches to one of the caller's terminals, or starts one. Waits for a starting space. @throws {ConnectError} */
  attachTerminal(access: ConnectRequest, request: TerminalRequest, signal: AbortSignal): Promise<TerminalAttachment> {
    return this.#inSpace(access, signal, async (local, userId) => {
      const login = await this.#deps.localSpaces.login(local, request.shell);
      return await this.#logIn(local, signal, ({ service, warning }) => {
        return service.attachTerminal({ userId, request, login, warning });
      });
    });
  }

  /** Lists the caller's terminals. Starts no agent. @throws {ConnectError} */
  listTerminals(access: ConnectRequest, signal: AbortSignal): Promise<TerminalInfo[]> {
    return this.#inSpace(
      access,
      signal,
      async (local, userId) => await (await this.#find(local))?.listTerminals(userId) ?? [],
    );
  }

  /** Opens a carrier to one of the caller's sessions, or to a new one. @throws {ConnectError} */
  attachSession(access: ConnectRequest, request: SessionRequest, signal: AbortSignal): Promise<SessionCarrier> {
    const { id, port, create, isClientSsh } = request;
    return this.#inSpace(access, signal, async (local, userId) => {
      if (isClientSsh && this.#deps.requiresServerSsh) {
        throw new ConnectError("forbidden", "The space's host has disabled resumable SSH (server.ssh.resumable)");
      }
      if (!create) {
        const service = await this.#find(local);
        if (!service) throw sessionEnded();
        return { stream: await service.attachSession({ userId, id, port }) };
      }
      const login = port === undefined ? await this.#deps.localSpaces.login(local) : undefined;
      return await this.#logIn(local, signal, async ({ service, warning }) => {
        return { stream: await service.attachSession({ userId, id, port, create: { ...create, login } }), warning };
      });
    });
  }

  /** Shows text in all terminals of a space whose agent is reachable. */
  notify(spaceId: string, text: string): void {
    void Promise.allSettled(this.#supervisor.servicesOf(spaceId).map((service) => service.notify(text)));
  }

  /** Ends the sessions that live in this server. */
  async close(): Promise<void> {
    this.#discovery.close();
    const closing = [...this.#fallbacks.values()].map(({ service }) => service.close("The space's host is stopping"));
    await withTimeout(this.#deps.clock, CLOSE_TIMEOUT_MS, Promise.all(closing));
    this.#supervisor.close();
  }

  async #inSpace<T>(
    { spaceId, caller }: ConnectRequest,
    signal: AbortSignal,
    use: (local: LocalSpace, userId: string) => Promise<T>,
  ): Promise<T> {
    const local = await this.#deps.localSpaces.whenRunning(spaceId, signal);
    return await use(local, caller?.userId ?? "").catch((cause) => Promise.reject(agentError(local, cause)));
  }

  /** Returns what holds a space's sessions, if anything does. A runtime's error does not prove that they have ended. */
  async #find(local: LocalSpace): Promise<SessionService | undefined> {
    try {
      return this.#fallbacks.get(containerKey(local))?.service ?? await this.#deps.agents.find(local);
    } catch (cause) {
      throw new ConnectError("unavailable", agentError(local, cause).message, { cause });
    }
  }

  /** Starts a terminal or session. Tries again if the agent exits, which it does to pick up a changed account. */
  async #logIn<T>(local: LocalSpace, signal: AbortSignal, start: (backend: Backend) => Promise<T>): Promise<T> {
    for (let isRetry = false;; isRetry = true) {
      const backend = await this.#backendFor(local);
      signal.throwIfAborted();
      try {
        return await start(backend);
      } catch (error) {
        if (isRetry || StreamError.from(error).code !== "disconnected") throw error;
      }
    }
  }

  async #backendFor(local: LocalSpace): Promise<Backend> {
    const { agents } = this.#deps;
    if (this.#fallbacks.has(containerKey(local))) return this.#fallbackFor(local);
    try {
      return { service: await agents.ensure(local) };
    } catch (error) {
      if (!(error instanceof AgentStartError)) throw error;
      return this.#fallbackFor(local, error.warning);
    }
  }

  #fallbackFor(local: LocalSpace, warning?: string): Backend {
    const key = containerKey(local), { spaceId } = local.instance;
    const existing = this.#fallbacks.get(key);
    if (existing) return existing;
    const service: SessionRegistry = new SessionRegistry(driverPlatform(spaceId, this.#deps), {
      onActivity: () => this.#deps.idle.touch(spaceId),
      onChange: () => {
        const { owners, terminalCount } = service;
        if (owners.length > 0) return this.#supervisor.update(service, { spaceId, owners, terminalCount });
        if (this.#supervisor.remove(service)) this.#fallbacks.delete(key);
      },
    });
    this.#fallbacks.set(key, { service, warning });
    return { service, warning };
  }
}
