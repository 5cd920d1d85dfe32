import { type Check, poll } from "./deadline.ts";
import { cpuTimes, type KnotProcess } from "./knot_process.ts";
import { type ActivitySample, StallCounter } from "./stall_counter.ts";

/** Consecutive samples without progress after which a wait fails. A pause of the test process counts as one. */
const STALLED_SAMPLES = 6;

/** Maximum distinct messages tracked. Repeated messages, and any beyond this limit, are not progress. */
const TEXTS_MAX = 10_000;

/** A wait that failed for lack of progress. */
export class Stalled extends Error {
  override readonly name = "Stalled";

  /** @param what the awaited condition and its last error */
  constructor(what: string, stalledAfterMs: number) {
    super(`Gave up waiting until ${what}: no progress for ${stalledAfterMs / 1_000} s`);
  }
}

/** The description and stall timeout of a wait. */
export interface WaitOptions {
  /** A clause that follows "until" in messages. */
  readonly what: string;
  /** Maximum time without progress. */
  readonly stalledAfterMs: number;
}

export interface ProgressOptions {
  /** Overrides the stall timeout of every wait. */
  readonly stalledAfterMs?: number;
  /** Receives the awaited condition six times per stall timeout. */
  readonly onWait?: (what: string) => void;
  /** The source of CPU times. Defaults to the OS. */
  readonly cpuTimes?: typeof cpuTimes;
}

/** The observed properties of a process. */
type WatchedProcess = Pick<KnotProcess, "pid" | "lines" | "lineCount" | "ended">;

/**
 * Waits for servers as long as they make progress: CPU use, new output or changing responses. A fixed deadline would
 * either fail on a busy machine or make real failures slow.
 */
export class ProgressWatch {
  readonly #options: ProgressOptions;
  /** The number of log lines read from each process. */
  readonly #processes = new Map<WatchedProcess, number>();
  readonly #texts = new Set<string>();
  #lastSample: { readonly atMs: number; readonly sample: Promise<ActivitySample> } | undefined;

  constructor(options: ProgressOptions = {}) {
    this.#options = options;
  }

  /** Counts a process's activity as progress until it exits. */
  follow(process: WatchedProcess): void {
    this.#processes.set(process, process.lineCount);
  }

  /**
   * Polls `check` until it returns a value other than `undefined` or `false`. Each new error counts as progress.
   *
   * @throws {Stalled} after too long without progress, with the check's last error
   * @throws {FatalCheckError} immediately if `check` does
   */
  async until<T>({ what, stalledAfterMs }: WaitOptions, check: Check<T>): Promise<T> {
    let last = "";
    const describeWait = () => last === "" ? what : `${what} (last: ${last})`;
    return await this.#during(describeWait, stalledAfterMs, (signal) =>
      poll(check, (error) => {
        last = error instanceof Error ? error.message : "";
        if (!(error instanceof Stalled)) this.#recordText(last);
        signal.throwIfAborted();
      }));
  }

  /**
   * Runs a task. Without progress, aborts its signal and ignores its result.
   *
   * @throws {Stalled} after too long without progress
   */
  async during<T>({ what, stalledAfterMs }: WaitOptions, task: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return await this.#during(() => what, stalledAfterMs, task);
  }

  async #during<T>(what: () => string, requestedMs: number, task: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const stalledAfterMs = this.#options.stalledAfterMs ?? requestedMs;
    const intervalMs = stalledAfterMs / STALLED_SAMPLES;
    const stop = new AbortController();
    const { promise: stalled, reject } = Promise.withResolvers<never>();
    const stalls = new StallCounter(stalledAfterMs);
    const checkProgress = async () => {
      if (stalls.sample(await this.#sample(intervalMs / 2)) < STALLED_SAMPLES) return this.#options.onWait?.(what());
      const error = new Stalled(what(), stalledAfterMs);
      reject(error);
      stop.abort(error);
    };
    let checking: Promise<void> | undefined;
    const timer = setInterval(() => checking ??= checkProgress().finally(() => checking = undefined), intervalMs);
    try {
      return await Promise.race([task(stop.signal), stalled]);
    } finally {
      clearInterval(timer);
      await checking;
    }
  }

  /** Records a log line or response, which counts as progress if it is new. */
  #recordText(text: string): void {
    if (this.#texts.size < TEXTS_MAX) this.#texts.add(text);
  }

  /** Returns a sample no older than `ageMsMax`. Concurrent waits share it, because sampling spawns a process. */
  async #sample(ageMsMax: number): Promise<ActivitySample> {
    if (this.#lastSample === undefined || performance.now() - this.#lastSample.atMs > ageMsMax) {
      this.#lastSample = { atMs: performance.now(), sample: this.#takeSample() };
    }
    return await this.#lastSample.sample;
  }

  async #takeSample(): Promise<ActivitySample> {
    for (const [process, known] of this.#processes) {
      const { lines, lineCount, ended } = process;
      // Times and numbers change in every line.
      for (const line of lineCount > known ? lines.slice(known - lineCount) : []) {
        this.#recordText(line.replace(/\d+/g, "#"));
      }
      if (ended === undefined) this.#processes.set(process, lineCount);
      else this.#processes.delete(process);
    }
    const processes = [...this.#processes.keys()];
    const cpuMs = await (this.#options.cpuTimes ?? cpuTimes)(processes.map(({ pid }) => pid));
    const loading = new Set(processes.filter(({ lineCount }) => lineCount === 0).map(({ pid }) => pid));
    return { texts: this.#texts.size, cpuMs, loading };
  }
}
