import { BoundedMap, TokenBucket, type TokenBucketRate } from "../../base/mod.ts";

/** The type of a reply. Each has its own token bucket, so that a flood of one does not starve the other. */
export type ReplyKind =
  /** Reply to a packet with an unknown association, which any sender can trigger. */
  | "lost"
  /** Reply to a hello. It costs 0.5 ms, and a removed server can still trigger it. */
  | "response";

/** Rates per address. A new peer needs one reply; the rest allows for loss and restarts. */
const RATE_PER_ADDRESS: Readonly<Record<ReplyKind, TokenBucketRate>> = {
  lost: { burst: 4, perSecond: 2 },
  response: { burst: 16, perSecond: 4 },
};

/** Global rates. When 1,000 servers start together, each receives a few hellos per second. */
const RATE_GLOBAL: Readonly<Record<ReplyKind, TokenBucketRate>> = {
  lost: { burst: 400, perSecond: 200 },
  response: { burst: 200, perSecond: 100 },
};

/** Maximum tracked addresses. An evicted address gets a new bucket, but the global limit still applies. */
const ADDRESSES_MAX = 4096;

/** Rate limits for replies to unauthenticated peers, per address and globally. */
export class ReplyLimits {
  readonly #global: Readonly<Record<ReplyKind, TokenBucket>>;
  readonly #perAddress: Readonly<Record<ReplyKind, BoundedMap<string, TokenBucket>>> = {
    lost: new BoundedMap(ADDRESSES_MAX),
    response: new BoundedMap(ADDRESSES_MAX),
  };

  constructor(nowMs: number) {
    this.#global = {
      lost: new TokenBucket(RATE_GLOBAL.lost, nowMs),
      response: new TokenBucket(RATE_GLOBAL.response, nowMs),
    };
  }

  /** Takes a token for a reply to `address`. Returns false if the reply must be dropped. */
  take(kind: ReplyKind, address: string, nowMs: number): boolean {
    let bucket = this.#perAddress[kind].get(address);
    if (bucket === undefined) {
      this.#perAddress[kind].set(address, bucket = new TokenBucket(RATE_PER_ADDRESS[kind], nowMs));
    }
    return bucket.take(nowMs) && this.#global[kind].take(nowMs);
  }
}
