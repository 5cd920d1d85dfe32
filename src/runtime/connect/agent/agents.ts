import type { AgentClient, AgentStatus } from "../../agent/mod.ts";
import {
  BoundedMap,
  type Clock,
  type Logger,
  pause,
  printable,
  rateLimited,
  type RateLimitedLogger,
} from "../../../base/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import { DriverError } from "../../drivers/mod.ts";
import { type AgentOperations, ConnectError, type LocalSpace } from "../connection.ts";
import { type AgentInstallation, type BridgeOutcome, openBridge } from "./bridge.ts";
import { containerKey } from "./container_key.ts";
import { type AgentPackage, type AgentRuntimeConfig, buildAgentPackage } from "./package.ts";
import { architectureOf, ensureTool } from "./tools.ts";

/** An agent without sessions that goes unused for this long exits, which returns its memory to the space. */
const IDLE_TIMEOUT_MS = 5 * 60_000;
/** A failed start is remembered for this long, because pages poll for ports. */
const RETRY_DELAY_MS = 3_000;
const FAILURES_MAX = 1_000;
/** Limits the work that an agent can cause by sending statuses. */
const STATUS_PAUSE_MS = 200;
/** An agent is untrusted, so its errors get one log line per space and minute. Spaces beyond the first 100 share one. */
const ERROR_LOG_LIMIT = { perKeyMs: 60_000, keysMax: 100 };

/** Dependencies of {@link Agents}. */
export interface AgentsDeps {
  readonly config: AgentRuntimeConfig;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Receives each status of an agent, and undefined when its bridge has closed. */
export type StatusListener = (space: LocalSpace, client: AgentClient, status: AgentStatus | undefined) => void;

/** The space has no agent and cannot run one, as opposed to having one that is unreachable. */
export class AgentStartError extends ConnectError {
  /** The notice for a user whose terminal or SSH connection runs through the driver instead. */
  readonly warning: string = `This session cannot resume after a server restart. ${this.message}`;

  constructor({ space }: LocalSpace, reason: string, options?: ErrorOptions) {
    super("unavailable", `Cannot start the agent in space "${space.name}": ${printable(reason)}`, options);
  }
}

/** The bridges to the agents of this server's spaces. An agent is installed and started on first use. */
export class Agents {
  readonly #deps: AgentsDeps;
  /** Open bridges and attempts in progress, by container. A second bridge would replace the first. */
  readonly #bridges = new Map<string, Promise<AgentClient | undefined>>();
  readonly #failures = new BoundedMap<string, { error: AgentStartError; untilMs: number }>(FAILURES_MAX);
  readonly #recentlyUsed = new WeakSet<AgentClient>();
  /** The packages that are being built, by architecture, so that a runtime is downloaded once. */
  readonly #packages = new Map<string, Promise<AgentPackage>>();
  readonly #errorLog: RateLimitedLogger;
  #onStatus: StatusListener | undefined;

  constructor(deps: AgentsDeps) {
    this.#deps = deps;
    this.#errorLog = rateLimited(deps.log, { ...ERROR_LOG_LIMIT, clock: deps.clock });
  }

  /** Sets the listener for the statuses of all agents. */
  onStatus(listener: StatusListener): void {
    this.#onStatus = listener;
  }

  /** Returns the agent's operations for a running space. The caller closes the streams and listeners that it opens. */
  of(space: LocalSpace): AgentOperations {
    const call = <T>(operation: (client: AgentClient) => Promise<T>): Promise<T> =>
      this.ensure(space).then(operation).catch((cause) => Promise.reject(agentError(space, cause)));
    return {
      dial: (address) => call((client) => client.dial(address)),
      listen: (address) => call((client) => client.listen(address)),
      sftp: () => call((client) => client.sftp()),
      ports: () => call((client) => client.ports()),
    };
  }

  /** Connects to a space's agent if it runs, which it may have done since before this server started. */
  find(space: LocalSpace): Promise<AgentClient | undefined> {
    return this.#connect(space, async () => {
      const outcome = await bridgeTo(space);
      return outcome.kind === "connected" ? outcome.client : undefined;
    });
  }

  /** Connects to a space's agent, starting it if necessary. @throws {AgentStartError} among others */
  async ensure(space: LocalSpace): Promise<AgentClient> {
    const failure = this.#failures.peek(containerKey(space));
    if (failure && this.#deps.clock.monotonicMs() < failure.untilMs) throw failure.error;
    let client = await this.find(space);
    while (!client) client = await this.#connect(space, () => this.#start(space));
    this.#recentlyUsed.add(client);
    return client;
  }

  /** Closes all bridges. Agents that have sessions continue. */
  close(): void {
    for (const bridge of this.#bridges.values()) bridge.then((client) => client?.close(), () => {});
  }

  #connect(space: LocalSpace, open: () => Promise<AgentClient | undefined>): Promise<AgentClient | undefined> {
    const key = containerKey(space), forget = () => this.#bridges.delete(key);
    let bridge = this.#bridges.get(key);
    if (bridge) return bridge;
    this.#bridges.set(key, bridge = open());
    bridge.then((client) => {
      if (!client) return forget();
      void client.closed.then(forget);
      void this.#supervise(space, client);
    }, forget);
    return bridge;
  }

  /** Forwards an agent's statuses, logs its errors, and closes its bridge once it is idle. Never rejects. */
  async #supervise(space: LocalSpace, client: AgentClient): Promise<void> {
    const { clock, log } = this.#deps, closed = new AbortController();
    const { spaceId } = space.instance;
    let isOccupied = false;
    const closeWhenIdle = async () => {
      do await pause(clock, IDLE_TIMEOUT_MS, closed.signal); while (
        !closed.signal.aborted && (this.#recentlyUsed.delete(client) || client.isInUse || isOccupied)
      );
      client.close();
    };
    void client.closed.then(() => closed.abort());
    void closeWhenIdle();
    try {
      for await (const status of client.statuses()) {
        isOccupied = status.isOccupied;
        if (status.uncaught) {
          const { error, count } = status.uncaught;
          this.#errorLog.warn("Agent reported an uncaught error", { spaceId, error: printable(error), count }, spaceId);
        }
        this.#onStatus?.(space, client, status);
        await pause(clock, STATUS_PAUSE_MS, closed.signal);
      }
      client.close();
    } catch (error) {
      client.close(error);
    }
    const { code, message } = await client.closed;
    if (code === "protocol") log.warn("Agent violated the protocol", { spaceId, error: message });
    this.#onStatus?.(space, client, undefined);
  }

  async #start(space: LocalSpace): Promise<AgentClient> {
    const { clock, log } = this.#deps;
    try {
      const { tool, startScript, hasLibraries } = await this.#package(await architectureOf(space));
      const outcome = await bridgeTo(space, { startScript, directory: await ensureTool(space, tool) });
      if (outcome.kind === "connected") return outcome.client;
      const hint = hasLibraries ? "" : ". On this server the image must provide glibc";
      throw new Error((outcome.diagnostic || "it exited without a message, as it does if memory runs out") + hint);
    } catch (cause) {
      if (cause instanceof ConnectError && cause.code === "not_running") throw cause;
      const error = new AgentStartError(space, StreamError.from(cause).message, { cause });
      log.warn("Agent failed to start", { spaceId: space.instance.spaceId, error: error.message });
      this.#failures.set(containerKey(space), { error, untilMs: clock.monotonicMs() + RETRY_DELAY_MS });
      throw error;
    }
  }

  /** Describes the host's files anew for each start, because a package update can replace its C libraries. */
  #package(architecture: string): Promise<AgentPackage> {
    const building = this.#packages.get(architecture) ??
      buildAgentPackage(architecture, this.#deps.config).finally(() => this.#packages.delete(architecture));
    this.#packages.set(architecture, building);
    return building;
  }
}

/** Converts the failure of a request to an agent, whose messages are untrusted. */
export function agentError({ space }: LocalSpace, cause: unknown): ConnectError {
  if (cause instanceof ConnectError || cause instanceof DriverError) return ConnectError.from(cause);
  const { code, message } = StreamError.from(cause);
  if (code === "refused") return new ConnectError("connection_refused", printable(message));
  if (code === "not_found" || code === "rejected") return new ConnectError(code, printable(message));
  return new ConnectError("unavailable", `The agent in space "${space.name}" failed: ${printable(message)}`);
}

/** The name keeps agents apart in containers that see each other's processes. */
function bridgeTo(space: LocalSpace, start?: AgentInstallation): Promise<BridgeOutcome> {
  return openBridge((command) => space.driver.exec(space.instance, command), containerKey(space), start);
}
