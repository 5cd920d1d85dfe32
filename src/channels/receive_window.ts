/** Flow control for the incoming direction of a channel. */

import { INITIAL_WINDOW_BYTES, protocolError } from "./frame.ts";

/** The largest window: about 60 MB/s at a round-trip time of 100 ms. */
export const WINDOW_BYTES_MAX = 8 * 1024 * 1024;
/**
 * Below OpenSSH's fixed window, a window already grows if a quarter of it is used per round trip. One that carries
 * another multiplexer, as a link carries a session, reaches only half of it, because both wait for credit in turn.
 */
const EAGER_GROWTH_BYTES = 2 * 1024 * 1024;
/**
 * A shorter path is limited by CPU, so eager growth would only build a queue. A relayed one always counts as this long,
 * because credit passes through several busy processes much more slowly than a ping.
 */
const LONG_ROUND_TRIP_MS = 5;

/** The state that the windows of one multiplexer share. */
export interface WindowPool {
  /** Bytes by which the windows may still grow in total. */
  availableBytes: number;
  /** The lowest round-trip time measured, which excludes queueing delay. */
  roundTripMs: number | undefined;
  /** Whether other multiplexers carry this one. */
  readonly isRelayed?: boolean;
}

/**
 * A window that grants credit for consumed bytes. It doubles only while it limits the throughput, because data beyond
 * the bandwidth-delay product queues up in front of other channels' keystrokes.
 */
export class ReceiveWindow {
  readonly #pool: WindowPool;
  #size = INITIAL_WINDOW_BYTES;
  #peerCredit = INITIAL_WINDOW_BYTES;
  #ungrantedBytes = 0;
  #sampleBytes = 0;
  #sampleStartMs = performance.now();

  constructor(pool: WindowPool) {
    this.#pool = pool;
  }

  /** Accounts for received bytes. Throws a `protocol` error if they exceed the credit. */
  receive(bytes: number): void {
    this.#peerCredit -= bytes;
    if (this.#peerCredit < 0) throw protocolError("data beyond the granted credit");
  }

  /** Accounts for consumed bytes and returns the credit to grant now, which may be 0. */
  consume(bytes: number): number {
    this.#ungrantedBytes += bytes;
    this.#sampleBytes += bytes;
    if (this.#ungrantedBytes < INITIAL_WINDOW_BYTES / 2) return 0;
    const credit = this.#ungrantedBytes + this.#grow();
    this.#ungrantedBytes = 0;
    this.#peerCredit += credit;
    return credit;
  }

  /** Returns the window's growth to the pool. */
  release(): void {
    this.#pool.availableBytes += this.#size - INITIAL_WINDOW_BYTES;
  }

  #grow(): number {
    if (this.#sampleBytes < this.#size) return 0;
    const nowMs = performance.now();
    const roundTripMs = Math.max(this.#pool.roundTripMs ?? 0, this.#pool.isRelayed ? LONG_ROUND_TRIP_MS : 0);
    const bytesPerRoundTrip = this.#sampleBytes / (nowMs - this.#sampleStartMs) * roundTripMs;
    this.#sampleStartMs = nowMs;
    this.#sampleBytes = 0;
    const usedShareMin = roundTripMs >= LONG_ROUND_TRIP_MS && this.#size < EAGER_GROWTH_BYTES ? 1 / 4 : 2 / 3;
    if (!(bytesPerRoundTrip > this.#size * usedShareMin)) return 0;
    const growth = Math.min(this.#size, WINDOW_BYTES_MAX - this.#size, this.#pool.availableBytes);
    this.#pool.availableBytes -= growth;
    this.#size += growth;
    return growth;
  }
}
