/** Maximum number of tracked keys (about 2 MB). The least recently used is evicted. */
const KEYS_MAX = 10_000;

/** Token bucket capacity and refill rate. */
export interface AttemptLimits {
  readonly burst: number;
  /** Time to refill one attempt. */
  readonly refillMs: number;
}

/**
 * In-memory, per-server rate limiter with one token bucket per key, such as an address or account.
 *
 * Take a token before checking an attempt and refund it on success, so concurrent attempts cannot exceed the limit.
 */
export class AttemptLimiter {
  readonly #limits: AttemptLimits;
  readonly #monotonicMs: () => number;
  readonly #buckets = new Map<string, { left: number; atMs: number }>();

  constructor(limits: AttemptLimits, monotonicMs: () => number) {
    this.#limits = limits;
    this.#monotonicMs = monotonicMs;
  }

  /** Takes a token. Returns 0 on success, otherwise the seconds until one is available. */
  take(key: string): number {
    const left = this.#leftOf(key);
    if (left < 1) return Math.ceil((1 - left) * this.#limits.refillMs / 1000);
    this.#put(key, left - 1);
    return 0;
  }

  /** Refunds a token. */
  giveBack(key: string): void {
    this.#put(key, Math.min(this.#limits.burst, this.#leftOf(key) + 1));
  }

  #leftOf(key: string): number {
    const bucket = this.#buckets.get(key);
    if (!bucket) return this.#limits.burst;
    return Math.min(this.#limits.burst, bucket.left + (this.#monotonicMs() - bucket.atMs) / this.#limits.refillMs);
  }

  #put(key: string, left: number): void {
    this.#buckets.delete(key); // Reinsert to keep the map in LRU order.
    if (left >= this.#limits.burst) return; // A full bucket needs no entry.
    this.#buckets.set(key, { left, atMs: this.#monotonicMs() });
    if (this.#buckets.size > KEYS_MAX) this.#buckets.delete(this.#buckets.keys().next().value!);
  }
}

/** Returns the rate limit key for an address. IPv6 is grouped by /64, which one customer controls (RFC 6177). */
export function addressKey(ip: string): string {
  if (!ip.includes(":")) return ip;
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(ip);
  if (mapped) return mapped[1];
  const [head, tail] = ip.toLowerCase().replace(/%.*$/, "").split("::");
  const first = head === "" ? [] : head.split(":");
  const last = tail === undefined || tail === "" ? [] : tail.split(":");
  const zeros = tail === undefined ? 0 : Math.max(0, 8 - first.length - last.length);
  const groups = [...first, ...Array(zeros).fill("0"), ...last].map((group) => group.replace(/^0+(?=.)/, ""));
  return `${groups.slice(0, 4).join(":")}::/64`;
}
