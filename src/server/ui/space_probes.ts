import type { Principal } from "../../model/accounts/mod.ts";
import { type Clock, withTimeout } from "../../base/mod.ts";
import { ConnectError, type Connector, type SpaceConnection } from "../../runtime/connect/mod.ts";
import type { ConnectAction, Space } from "../../model/spaces/mod.ts";

/** An evicted space is simply read again. */
const CACHED_SPACES_MAX = 1_000;
/** Open pages poll every few seconds, which is too often to retry something as costly as installing the agent. */
const RETRY_AFTER_MS = 10_000;

/** The result of a probe. Both fields are absent until its first read has finished. */
export interface Reading<T> {
  readonly value?: T;
  readonly error?: string;
}

/** Current resource usage of a space. */
export type Usage = Awaited<ReturnType<SpaceConnection["usage"]>>;

interface ProbeDeps {
  readonly connector: Connector;
  readonly clock: Clock;
}

interface Entry<T> {
  reading: Reading<T>;
  pending?: Promise<void>;
  retryAtMs: number;
}

/** Caches one value from inside spaces, so that pages need not wait for the host. Callers authorize each use. */
class Probe<T> {
  readonly #deps: ProbeDeps;
  readonly #action: ConnectAction;
  readonly #read: (connection: SpaceConnection) => Promise<T>;
  readonly #isPerUser: boolean;
  readonly #entries = new Map<string, Entry<T>>();

  constructor(
    deps: ProbeDeps,
    action: ConnectAction,
    read: (connection: SpaceConnection) => Promise<T>,
    { isPerUser = false } = {},
  ) {
    this.#isPerUser = isPerUser;
    this.#deps = deps;
    this.#action = action;
    this.#read = read;
  }

  /** Returns the last reading and starts the next one. */
  latest(principal: Principal, space: Space): Reading<T> {
    return this.#refresh(principal, space).reading;
  }

  /** Waits up to `waitMs` for a new reading, and otherwise returns the last one. */
  async fresh(principal: Principal, space: Space, waitMs: number): Promise<Reading<T>> {
    const entry = this.#refresh(principal, space);
    if (entry.pending !== undefined) await withTimeout(this.#deps.clock, waitMs, entry.pending);
    return entry.reading;
  }

  #refresh(principal: Principal, space: Space): Entry<T> {
    const { connector, clock } = this.#deps;
    // Readings do not outlive a restart.
    const key = `${space.space_id} ${space.wanted.request} ${this.#isPerUser ? principal.userId : ""}`;
    if (this.#entries.size > CACHED_SPACES_MAX) this.#entries.clear();
    const entry = this.#entries.get(key) ?? { reading: {}, retryAtMs: -Infinity };
    this.#entries.set(key, entry);
    const read = async () => {
      try {
        using connection = await connector.connect(principal, space, this.#action);
        entry.reading = { value: await this.#read(connection) };
      } catch (error) {
        entry.reading = { error: ConnectError.from(error).message };
        entry.retryAtMs = clock.monotonicMs() + RETRY_AFTER_MS;
      }
    };
    if (clock.monotonicMs() >= entry.retryAtMs) entry.pending ??= read().finally(() => entry.pending = undefined);
    return entry;
  }
}

/** The values of spaces that pages show but the cluster does not replicate. */
export interface SpaceProbes {
  readonly usage: Probe<Usage>;
  readonly terminals: Probe<Awaited<ReturnType<SpaceConnection["terminals"]>>>;
  readonly denials: Probe<Awaited<ReturnType<SpaceConnection["denials"]>>>;
  readonly ports: Probe<number[]>;
  readonly pullProgress: Probe<Awaited<ReturnType<SpaceConnection["pullProgress"]>>>;
}

/** Creates the probes of one server. */
export function createSpaceProbes(deps: ProbeDeps): SpaceProbes {
  return {
    usage: new Probe(deps, "usage", (connection) => connection.usage()),
    terminals: new Probe(deps, "usage", (connection) => connection.terminals(), { isPerUser: true }),
    denials: new Probe(deps, "usage", (connection) => connection.denials()),
    ports: new Probe(deps, "forward", (connection) => connection.ports()),
    pullProgress: new Probe(deps, "usage", (connection) => connection.pullProgress()),
  };
}
