/** CPU share above which a server counts as working, even on a busy machine. An idle member uses about 1 %. */
const WORKING_SHARE = 0.04;

/** Without new output, CPU use counts as progress up to this fraction of the limit. More suggests a busy loop. */
const SILENT_SHARE = 0.5;

/** A sample of the servers' activity. */
export interface ActivitySample {
  /** Number of distinct log lines and responses so far. */
  readonly texts: number;
  /** CPU time by PID. */
  readonly cpuMs: ReadonlyMap<number, number>;
  /** Processes without output so far. They are still loading, so any CPU use is progress. */
  readonly loading: ReadonlySet<number>;
}

/** Counts consecutive samples without progress. Pure. */
export class StallCounter {
  readonly #limitMs: number;
  #lastOutput: ActivitySample | undefined;
  #lastProgress: ActivitySample | undefined;
  #stalledSamples = 0;

  /** @param limitMs maximum time without progress */
  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /** Adds a sample, and returns the number of consecutive samples without progress. */
  sample(now: ActivitySample): number {
    if (this.#lastOutput === undefined || this.#lastProgress === undefined) {
      this.#lastOutput = this.#lastProgress = now;
    } else if (now.texts > this.#lastOutput.texts) {
      this.#lastOutput = this.#lastProgress = now;
      this.#stalledSamples = -1;
    } else if (
      this.#hasWorked(this.#lastProgress, now) && mostWorkMs(this.#lastOutput, now) < SILENT_SHARE * this.#limitMs
    ) {
      this.#lastProgress = now;
      this.#stalledSamples = -1;
    }
    return ++this.#stalledSamples;
  }

  #hasWorked(before: ActivitySample, now: ActivitySample): boolean {
    const loading = [...now.loading].some((pid) => workMs(before, now, pid) > 0);
    return loading || mostWorkMs(before, now) >= WORKING_SHARE * this.#limitMs;
  }
}

/** Returns the highest CPU time that any process used between two samples. */
function mostWorkMs(before: ActivitySample, now: ActivitySample): number {
  return Math.max(0, ...[...now.cpuMs.keys()].map((pid) => workMs(before, now, pid)));
}

/** Returns a process's CPU time between two samples, or its total if it is new. */
function workMs(before: ActivitySample, now: ActivitySample, pid: number): number {
  return (now.cpuMs.get(pid) ?? 0) - (before.cpuMs.get(pid) ?? 0);
}
