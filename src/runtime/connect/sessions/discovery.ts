import { type Clock, pause } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { findSpace } from "../../../model/spaces/mod.ts";
import { DriverError } from "../../drivers/mod.ts";
import type { Agents } from "../agent/agents.ts";
import type { LocalSpaces } from "../local_spaces.ts";

/** Lets drivers connect after a start, and spaces out the attempts for a runtime that is down. */
const ROUND_INTERVAL_MS = 2_000;

/** Dependencies of {@link AgentDiscovery}. */
export interface DiscoveryDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly localSpaces: LocalSpaces;
  readonly agents: Pick<Agents, "find">;
  readonly clock: Clock;
}

/**
 * Connects to the agents that this server did not start, after its own restart or a takeover. Until then it could
 * neither end the detached sessions of revoked users nor see the jobs that prevent an idle stop.
 */
export class AgentDiscovery {
  readonly #deps: DiscoveryDeps;
  readonly #hosted = new Set<string>();
  readonly #pending = new Set<string>();
  readonly #closed = new AbortController();
  #isRunning = false;

  constructor(deps: DiscoveryDeps) {
    this.#deps = deps;
  }

  /** Checks all running spaces of this server, and from then on each that becomes one. */
  start(): void {
    const { node } = this.#deps;
    this.#closed.signal.addEventListener("abort", node.onChange(({ kind, id }) => kind === "space" && this.#track(id)));
    for (const id of node.ids("space")) this.#track(id);
  }

  /** Looks for a space's agent soon. */
  enqueue(spaceId: string): void {
    this.#pending.add(spaceId);
    if (!this.#isRunning) void this.#run();
  }

  close(): void {
    this.#closed.abort();
  }

  #track(spaceId: string): void {
    const space = findSpace(this.#deps.node, spaceId);
    if (space?.node_id !== this.#deps.nodeId || space.state?.phase !== "running") this.#hosted.delete(spaceId);
    else if (!this.#hosted.has(spaceId)) {
      this.#hosted.add(spaceId);
      this.enqueue(spaceId);
    }
  }

  async #run(): Promise<void> {
    const { clock, agents, localSpaces } = this.#deps, { signal } = this.#closed;
    this.#isRunning = true;
    while (this.#pending.size > 0) {
      await pause(clock, ROUND_INTERVAL_MS, signal);
      for (const spaceId of [...this.#pending]) {
        if (signal.aborted) return;
        this.#pending.delete(spaceId);
        try {
          if (this.#hosted.has(spaceId)) await agents.find(localSpaces.running(spaceId));
        } catch (error) {
          if (!(error instanceof DriverError && error.kind === "rejected")) this.#pending.add(spaceId);
        }
      }
    }
    this.#isRunning = false;
  }
}
