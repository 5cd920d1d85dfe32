import type { SpaceConnection } from "../connect/mod.ts";

/** Current resource usage of a space. */
export type Usage = Awaited<ReturnType<SpaceConnection["usage"]>>;

/** An evicted space is simply measured again. */
const CACHED_SPACES_MAX = 1_000;

/** Caches the usage of spaces, because measuring takes a second or two and pages must not wait for it. */
export class UsageWatch {
  readonly #latest = new Map<string, Usage>();
  readonly #measuring = new Set<string>();

  /** Returns the last measurement, if any, and starts the next one. */
  latest(spaceId: string, connect: () => Promise<SpaceConnection>): Usage | undefined {
    if (!this.#measuring.has(spaceId)) void this.#measure(spaceId, connect);
    return this.#latest.get(spaceId);
  }

  async #measure(spaceId: string, connect: () => Promise<SpaceConnection>): Promise<void> {
    this.#measuring.add(spaceId);
    if (this.#latest.size > CACHED_SPACES_MAX) this.#latest.clear();
    try {
      using connection = await connect();
      this.#latest.set(spaceId, await connection.usage());
    } catch {
      this.#latest.delete(spaceId); // The space has stopped, or its host is unreachable.
    } finally {
      this.#measuring.delete(spaceId);
    }
  }
}
