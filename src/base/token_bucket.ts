/** A bucket's capacity and refill rate, in tokens. */
export interface TokenBucketRate {
  readonly burst: number;
  readonly perSecond: number;
}

/** A token bucket rate limiter that starts full. Times are monotonic milliseconds. */
export class TokenBucket {
  readonly #burst: number;
  readonly #refillMs: number;
  #tokens: number;
  #updatedMs: number;

  constructor({ burst, perSecond }: TokenBucketRate, nowMs: number) {
    this.#burst = this.#tokens = burst;
    this.#refillMs = 1000 / perSecond;
    this.#updatedMs = nowMs;
  }

  /** Whether the bucket was full after the last operation. */
  get isFull(): boolean {
    return this.#tokens >= this.#burst;
  }

  /** Time from the last operation until a token is available. */
  get retryAfterMs(): number {
    return Math.max(0, 1 - this.#tokens) * this.#refillMs;
  }

  /** Takes a token, or returns false if none is available. */
  take(nowMs: number): boolean {
    this.#refill(nowMs);
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }

  /** Returns a token to the bucket. */
  refund(nowMs: number): void {
    this.#tokens++;
    this.#refill(nowMs);
  }

  #refill(nowMs: number): void {
    this.#tokens = Math.min(this.#burst, this.#tokens + Math.max(0, nowMs - this.#updatedMs) / this.#refillMs);
    this.#updatedMs = nowMs;
  }
}
