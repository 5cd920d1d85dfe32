import type { CancelTimer, Clock } from "../../base/mod.ts";

/** Interval at which a silent connection is reported. */
const TICK_MS = 1_000;

/** The connection that a {@link SilenceTimer} watches. */
export interface WatchedConnection {
  /** Returns the bytes that the operating system has not taken yet. */
  bufferedBytes(): number;
  silent(silentMs: number): void;
}

/**
 * Measures how long a connection has been silent while a response is due. Even part of a response ends the
 * silence, and so does a draining write buffer, because a large message may take minutes on a slow link.
 *
 * The timer counts its own ticks instead of reading the clock. A pause of this process, during which the response may
 * have arrived unread, therefore counts as one second at most.
 */
export class SilenceTimer {
  /** Undefined while no response is due. */
  #silentMs: number | undefined;
  #receivedMs = -Infinity;
  #bufferedBytes = 0;
  #cancelTick: CancelTimer | undefined;
  /** The silence began after the last tick, so the next tick does not complete a second of it. */
  #isNew = false;

  constructor(private readonly clock: Clock, private readonly connection: WatchedConnection) {}

  /** Starts measuring, unless a response is already due. */
  start(): void {
    if (this.#silentMs !== undefined) return;
    this.#silentMs = this.#bufferedBytes = 0;
    this.#isNew = this.#cancelTick !== undefined;
    this.#cancelTick ??= this.clock.after(TICK_MS, () => this.#tick());
  }

  /** Notes that data has arrived. The pending tick stays, which is cheaper than a new timer for every message. */
  received(): void {
    this.#silentMs = undefined;
    this.#receivedMs = this.clock.monotonicMs();
  }

  /** Checks that nothing has arrived for `silentMs`, whether or not a response was due. */
  hasLasted(silentMs: number): boolean {
    return (this.#silentMs ?? 0) >= silentMs || this.clock.monotonicMs() - this.#receivedMs >= silentMs;
  }

  stop(): void {
    this.#cancelTick?.();
  }

  #tick(): void {
    this.#cancelTick = undefined;
    if (this.#silentMs === undefined) return;
    this.#cancelTick = this.clock.after(TICK_MS, () => this.#tick());
    const bufferedBytes = this.connection.bufferedBytes();
    this.#silentMs = this.#isNew || bufferedBytes < this.#bufferedBytes ? 0 : this.#silentMs + TICK_MS;
    this.#isNew = false;
    this.#bufferedBytes = bufferedBytes;
    if (this.#silentMs > 0) this.connection.silent(this.#silentMs);
  }
}
