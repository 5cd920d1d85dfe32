import type { Random } from "./random.ts";

/** Wall and monotonic clock readings, in milliseconds. */
export interface Now {
  /** Since the Unix epoch. May jump in either direction. */
  readonly wallMs: number;
  /** Since an arbitrary start. Never goes back. */
  readonly monotonicMs: number;
}

/** The environment of a pure state machine, which receives events and emits effects instead of performing I/O. */
export interface Env<Effect> {
  readonly random: Random;
  /** The time of the current event. */
  readonly now: Now;
  /** Schedules a `timer` event, replacing any pending one with the same name. */
  after(delayMs: number, timer: string, id?: string): void;
  cancel(timer: string, id?: string): void;
  emit(effect: Effect): void;
  log(level: "debug" | "info" | "warn" | "error", message: string, fields?: Readonly<Record<string, unknown>>): void;
}
