import type { CancelTimer, Clock } from "../../src/base/mod.ts";

interface ScheduledTimer {
  readonly atMs: number;
  readonly order: number;
  callback: (() => void) | undefined;
}

/** Longest promise chain that one event triggers, such as a dial or a commit. */
const PROMISE_CHAIN_MAX = 24;

/** Drains pending microtasks, which is much cheaper than an event loop turn. */
async function settled(chainMax: number): Promise<void> {
  for (let turn = 0; turn < chainMax; turn++) await null;
}

/** Maximum callbacks per instant. More indicate a timer that reschedules itself without delay. */
const CALLS_IN_AN_INSTANT_MAX = 100_000;

/** Time steps per millisecond. A power of two keeps sums and differences exact. */
const STEPS_PER_MS = 1_024;

/** An arbitrary but fixed wall clock time for virtual time 0. */
const EPOCH_MS = 1_750_000_000_000;

/**
 * The simulator's clock. Timers fire by time, then in scheduling order. Most involve no promise, so microtasks are
 * drained only on request: code that settles a promise must call {@link settleSoon}.
 */
export class VirtualClock implements Clock {
  /** Raise it for code with longer promise chains. */
  promiseChainMax = PROMISE_CHAIN_MAX;
  readonly #heap: ScheduledTimer[] = [];
  #nowMs = 0;
  #order = 0;
  #settles = 0;
  #watches = 0;
  #settling = false;
  #leapedMs = 0;

  wallMs(): number {
    return EPOCH_MS + this.#leapedMs + this.#nowMs;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  /** Moves all wall clocks forward without firing timers. */
  leap(ms: number): void {
    this.#leapedMs += Math.floor(ms);
  }

  /** Number of pending timers. */
  get plannedCount(): number {
    return this.#heap.reduce((count, { callback }) => count + Number(callback !== undefined), 0);
  }

  after(delayMs: number, callback: () => void): CancelTimer {
    const atMs = Math.ceil((this.#nowMs + Math.max(0, delayMs)) * STEPS_PER_MS) / STEPS_PER_MS;
    const timer: ScheduledTimer = { atMs, order: this.#order++, callback };
    this.#push(timer);
    return () => {
      timer.callback = undefined;
    };
  }

  /** A promise that resolves after `delayMs` of virtual time. */
  pause(delayMs: number): Promise<void> {
    return new Promise((resolve) =>
      this.after(delayMs, () => {
        resolve();
        this.settleSoon();
      })
    );
  }

  /** Drains microtasks after the current event, before time advances. */
  settleSoon(): void {
    this.#settling = true;
  }

  /** Drains microtasks after every event until the returned function is called. */
  settleAlways(): () => void {
    this.#settles++;
    return () => {
      this.#settles--;
    };
  }

  /**
   * Yields briefly after every event until the returned function is called. This lets a `then` handler call
   * {@link settleSoon} for a promise that the code under test settles.
   */
  watch(): () => void {
    this.#watches++;
    return () => {
      this.#watches--;
    };
  }

  /** Advances time by `durationMs`, firing all due timers. */
  async run(durationMs: number): Promise<void> {
    const endMs = this.#nowMs + durationMs;
    let calls = 0;
    await settled(this.promiseChainMax);
    for (;;) {
      const next = this.#heap[0];
      if (next === undefined || next.atMs > endMs) break;
      this.#pop();
      if (next.callback === undefined) continue;
      if (next.atMs > this.#nowMs) {
        this.#nowMs = next.atMs;
        calls = 0;
      } else if (++calls > CALLS_IN_AN_INSTANT_MAX) {
        throw new Error(
          `Virtual time is stuck at ${this.#nowMs} ms: more than ${CALLS_IN_AN_INSTANT_MAX} calls in one instant`,
        );
      }
      next.callback();
      if (this.#watches > 0) await null;
      if (!this.#settling && this.#settles === 0) continue;
      this.#settling = false;
      await settled(this.promiseChainMax);
    }
    this.#nowMs = endMs;
    await settled(this.promiseChainMax);
  }

  #push(timer: ScheduledTimer): void {
    const heap = this.#heap;
    let i = heap.length;
    heap.push(timer);
    while (i > 0) {
      const parent = (i - 1) >> 1;
      if (!isBefore(timer, heap[parent])) break;
      heap[i] = heap[parent];
      i = parent;
    }
    heap[i] = timer;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1], heap[child])) child++;
      if (!isBefore(heap[child], last)) break;
      heap[i] = heap[child];
      i = child;
    }
    heap[i] = last;
  }
}

function isBefore(a: ScheduledTimer, b: ScheduledTimer): boolean {
  return a.atMs !== b.atMs ? a.atMs < b.atMs : a.order < b.order;
}
