import { type Random, shuffled } from "../../src/base/mod.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import type { Simulation } from "./simulation.ts";

/** Maximum servers that join during the fault phase. */
export const LATECOMERS_MAX = 3;
/** Maximum time for which a new server's links stay slow, so that other events overlap its initial sync. */
const SLOW_MS_MAX = 20_000;
/** Maximum configured peers of a new server, besides the first server. */
const PEERS_MAX = 2;

/**
 * Adds empty servers during the fault phase. Records deleted or purged during their initial sync must not reappear, and
 * records that they still lack must not count as deleted.
 */
export class Latecomers {
  readonly #simulation: Simulation;
  readonly #random: Random;
  /** Virtual times of the remaining joins, latest first. */
  readonly #dueMs: number[];

  /** @param durationMs remaining length of the fault phase */
  constructor(
    simulation: Simulation,
    { random, count, durationMs }: { random: Random; count: number; durationMs: number },
  ) {
    this.#simulation = simulation;
    this.#random = random;
    const nowMs = simulation.clock.monotonicMs();
    this.#dueMs = Array.from({ length: count }, () => nowMs + random.float() * durationMs).sort((a, b) => b - a);
  }

  /** Virtual time of the next join, or Infinity if there is none. */
  get nextMs(): number {
    return this.#dueMs.at(-1) ?? Infinity;
  }

  /** Starts the servers that are due. */
  async joinDue(): Promise<void> {
    while (this.nextMs <= this.#simulation.clock.monotonicMs()) {
      this.#dueMs.pop();
      await this.#join();
    }
  }

  async #join(): Promise<void> {
    const simulation = this.#simulation;
    // The first server never moves, whereas the others may have moved or be down.
    const [first, ...others] = simulation.servers;
    const known = shuffled(others, this.#random).slice(0, this.#random.below(PEERS_MAX + 1));
    const server = simulation.add({ peers: [first, ...known].map(({ address }) => address) });
    simulation.log.line("run", "info", "A new server joins", { server: server.name });
    if (this.#random.below(2) === 0) this.#slowDown(server);
    await simulation.start(server);
  }

  /** Temporarily gives a server's links low bandwidth and high latency. */
  #slowDown({ index }: SimulatedServer): void {
    const { conditions, servers, clock } = this.#simulation;
    const condition = {
      ...conditions.baseline,
      delayMs: 50 + this.#random.below(400),
      jitterMs: this.#random.below(200),
      bytesPerSecond: 1_000 + this.#random.below(20_000),
    };
    const links = servers.filter((other) => other.index !== index)
      .flatMap((other): Array<[number, number]> => [[index, other.index], [other.index, index]]);
    clock.after(this.#random.float() * SLOW_MS_MAX, conditions.degrade(links, condition));
  }
}
