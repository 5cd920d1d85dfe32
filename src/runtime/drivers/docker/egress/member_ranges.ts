import { lookup } from "node:dns/promises";
import { BoundedMap, type Clock, withTimeout } from "../../../../base/mod.ts";

const REFRESH_MS = 5 * 60_000;
/** A slow resolver delays the start of a restricted space by at most this much. Its answer still counts later. */
const LOOKUP_WAIT_MS = 2_000;
const HOSTS_MAX = 1_024, ADDRESSES_PER_HOST_MAX = 32;

/**
 * Resolves the advertised addresses of cluster members, which restricted spaces must not reach even if they are public.
 * A host keeps its earlier addresses, so that neither a failed lookup nor round-robin DNS changes the result.
 */
export class MemberRanges {
  readonly #clock: Clock;
  readonly #known = new BoundedMap<string, { ranges: string[]; checkedAtMs: number; done: Promise<void> }>(HOSTS_MAX);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the IPv4 CIDRs of addresses such as `203.0.113.7:3001` and `wss://knot.example.com`. */
  async resolve(addresses: readonly string[]): Promise<string[]> {
    const hosts = addresses.flatMap((text) => URL.parse(text.includes("://") ? text : `tcp://${text}`)?.hostname || []);
    return (await Promise.all(hosts.map((host) => this.#resolveHost(host)))).flat();
  }

  async #resolveHost(host: string): Promise<string[]> {
    const entry = this.#known.get(host) ?? { ranges: [], checkedAtMs: -Infinity, done: Promise.resolve() };
    this.#known.set(host, entry);
    if (this.#clock.monotonicMs() - entry.checkedAtMs >= REFRESH_MS) {
      entry.checkedAtMs = this.#clock.monotonicMs();
      const update = lookup(host, { all: true, family: 4 }).then((found) => {
        const ranges = new Set([...found.map(({ address }) => `${address}/32`), ...entry.ranges]);
        entry.ranges = [...ranges].slice(0, ADDRESSES_PER_HOST_MAX);
      });
      entry.done = withTimeout(this.#clock, LOOKUP_WAIT_MS, update).catch(() => {}); // It may have no IPv4 address.
    }
    await entry.done;
    return entry.ranges;
  }
}
