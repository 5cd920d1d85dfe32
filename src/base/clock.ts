/** Cancels a timer. Does nothing if it has already fired. */
export type CancelTimer = () => void;

/** A source of time: real in production, virtual in the simulator. */
export interface Clock {
  /** Milliseconds since the Unix epoch. May jump in either direction. */
  wallMs(): number;
  /** Milliseconds since an arbitrary start. Never goes back. */
  monotonicMs(): number;
  /** Runs `callback` once after `delayMs`, capped at 24.8 days. */
  after(delayMs: number, callback: () => void): CancelTimer;
}

/** The runtime's timer limit. Longer delays overflow and fire immediately. */
const DELAY_MS_MAX = 2 ** 31 - 1;

/** The machine's clock. */
export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after(delayMs, callback) {
    const timer = setTimeout(callback, Math.min(delayMs, DELAY_MS_MAX));
    return () => clearTimeout(timer);
  },
};
