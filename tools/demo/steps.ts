/** A wait is reported after this long without other output. */
const SILENCE_MS_MAX = 5_000;

/** Prints one line per step, with the seconds since the start. */
export class Steps {
  readonly #startedMs = performance.now();
  #printedAtMs = this.#startedMs;

  /** Since the start. */
  get elapsedMs(): number {
    return performance.now() - this.#startedMs;
  }

  readonly report = (step: string): void => {
    this.#printedAtMs = performance.now();
    console.log(`${(this.elapsedMs / 1_000).toFixed(1).padStart(6)} s  ${step}`);
  };

  readonly wait = (what: string): void => {
    if (performance.now() - this.#printedAtMs > SILENCE_MS_MAX) this.report(`… waiting until ${what}`);
  };
}
