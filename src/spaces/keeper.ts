import { type CancelTimer, type Clock, type Logger, within } from "../base/mod.ts";
import { DriverError, type PullProgress } from "../drivers/mod.ts";
import type { Node } from "../node/mod.ts";
import type { VolumeKeeper } from "./kept_volumes.ts";
import { LABELS, nextStep } from "./next_step.ts";
import type { Steps } from "./steps.ts";

/** Everything is looked at so often, for what no event told of. */
const SWEEP_MS = 60_000;
/** Spaces worked on at the same time; the others wait. Those whose image comes do not count: that may take an hour. */
const JOBS_MAX = 16;
/** From any state to rest it takes ten steps at most: more are a bug, or somebody who undoes each. */
const STEPS_MAX = 40;
/** A request that fails is tried again for this time, then it has failed. */
const TRY_MS_MAX = 5 * 60_000;
const RETRY_MS_MIN = 1_000, RETRY_MS_MAX = 60_000;
/** What is under way at the end is waited for so long. Every step may be broken off. */
const CLOSE_MS_MAX = 2_000;

/** What the keeper is built of. */
export interface KeeperParts {
  readonly node: Node;
  readonly steps: Steps;
  readonly volumes: VolumeKeeper;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Work on one space. */
interface Job {
  /** Ends the step under way. */
  abort: AbortController;
  /** Which request it works for. */
  request: string;
  /** Something changed meanwhile. */
  again: boolean;
  /** How far the image is that it waits for. */
  progress?: PullProgress;
}

/** Steps of one request that failed, with none between them that did not. */
interface Trouble {
  readonly request: string;
  readonly sinceMs: number;
  readonly failures: number;
}

/**
 * Brings what runs on this server close to what should run. A space is looked at when its record changes, when its container does, and once a
 * minute; each step is decided anew from what is ({@link nextStep}). All that the keeper remembers may be lost.
 */
export class Keeper {
  readonly #parts: KeeperParts;
  readonly #jobs = new Map<string, Job>();
  readonly #waiting = new Set<string>();
  readonly #troubles = new Map<string, Trouble>();
  readonly #timers = new Map<string, CancelTimer>();
  readonly #tasks = new Set<Promise<void>>();
  #isClosed = false;
  #unsubscribe = () => {};
  #cancelSweep: CancelTimer = () => {};

  constructor(parts: KeeperParts) {
    this.#parts = parts;
  }

  /** The first look at everything comes with the first engine that answers. */
  start(): void {
    const { node, steps, volumes } = this.#parts;
    this.#unsubscribe = node.onChange(({ kind, id }) => {
      if (kind === "space" && (steps.spaceAt(id) ?? volumes.get(id)) !== undefined) this.look(id);
    });
    this.#planSweep();
  }

  /** Containers run on. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#unsubscribe();
    this.#cancelSweep();
    this.#waiting.clear();
    for (const cancelTimer of this.#timers.values()) cancelTimer();
    for (const { abort } of this.#jobs.values()) abort.abort();
    await within(this.#parts.clock, CLOSE_MS_MAX, Promise.all(this.#tasks));
  }

  /** How far the image of a starting space is. */
  progressOf(spaceId: string): PullProgress | undefined {
    return this.#jobs.get(spaceId)?.progress;
  }

  /** Looks at one space, now or when there is room. */
  look(spaceId: string): void {
    if (this.#isClosed) return;
    const job = this.#jobs.get(spaceId);
    if (job === undefined) {
      this.#waiting.add(spaceId);
      return this.#next();
    }
    job.again = true;
    if (this.#requestOf(spaceId) !== job.request) job.abort.abort(); // Nobody waits for that image any more.
  }

  /** Looks at everything. Spaces that are at rest cost one decision each. */
  sweep(): void {
    if (this.#isClosed) return;
    this.#supervise(this.#sweep());
    this.#planSweep();
  }

  #planSweep(): void {
    this.#cancelSweep();
    this.#cancelSweep = this.#parts.clock.after(SWEEP_MS, () => this.sweep());
  }

  async #sweep(): Promise<void> {
    const { node, steps, volumes } = this.#parts;
    await volumes.sweep(); // First: it counts time, also while an engine fails.
    await steps.followZone();
    const found = Map.groupBy(await steps.containers(), ({ labels }) => labels[LABELS.space]);
    if (this.#isClosed) return;
    for (const space of steps.spaces()) {
      const containers = found.get(space.space_id) ?? [];
      if (nextStep(steps.factsOf(space, containers)).kind !== "rest") this.look(space.space_id);
      found.delete(space.space_id);
    }
    const known = new Set(found.size > 0 ? node.ids("space") : []); // This server may not have heard of a space yet.
    for (const spaceId of found.keys()) if (known.has(spaceId)) this.look(spaceId);
  }

  #next(): void {
    for (const spaceId of this.#waiting) {
      const busy = [...this.#jobs.values()].filter(({ progress }) => progress === undefined);
      if (busy.length >= JOBS_MAX) return;
      this.#waiting.delete(spaceId);
      this.#supervise(this.#work(spaceId));
    }
  }

  async #work(spaceId: string): Promise<void> {
    const job: Job = { abort: new AbortController(), request: "", again: false };
    this.#jobs.set(spaceId, job);
    try {
      await this.#keep(spaceId, job);
    } finally {
      this.#jobs.delete(spaceId);
      if (job.again) this.look(spaceId);
      if (!this.#isClosed) this.#next();
    }
  }

  /** Step by step, until the space is at rest or a step fails. */
  async #keep(spaceId: string, job: Job): Promise<void> {
    const { steps, volumes, log } = this.#parts;
    for (let count = 0; count < STEPS_MAX; count++) {
      const { signal } = job.abort = new AbortController();
      job.request = this.#requestOf(spaceId);
      job.again = false;
      job.progress = undefined;
      const onProgress = (progress: PullProgress) => {
        const isFirst = job.progress === undefined;
        job.progress = progress;
        if (isFirst) this.#next(); // It makes room.
      };
      try {
        const containers = await steps.containers(spaceId);
        if (this.#isClosed) return;
        const space = steps.spaceAt(spaceId);
        if (space === undefined) {
          await steps.leave(spaceId, containers);
          return this.#forget(spaceId);
        }
        await volumes.follow(space);
        const facts = steps.factsOf(space, containers);
        const step = nextStep(facts);
        if (step.kind === "rest") return this.#rest(spaceId, step.untilMs);
        log.debug("Keeps a space", { space: spaceId, phase: space.state?.phase, step: step.kind });
        await steps.take(step, { space, facts, onProgress, signal });
        this.#troubles.delete(spaceId);
      } catch (error) {
        if (this.#isClosed) return;
        if (signal.aborted) continue; // Something else is wanted by now.
        await this.#failed(spaceId, error);
        job.again = this.#requestOf(spaceId) !== job.request; // What it wrote down itself is no news.
        return;
      }
    }
    log.warn("A space does not come to rest", { space: spaceId });
    this.#again(spaceId, RETRY_MS_MAX);
  }

  async #failed(spaceId: string, error: unknown): Promise<void> {
    const { clock, log, steps } = this.#parts;
    const request = this.#requestOf(spaceId);
    const known = this.#troubles.get(spaceId);
    const { sinceMs, failures } = known?.request === request ? known : { sinceMs: clock.monotonicMs(), failures: 0 };
    this.#troubles.set(spaceId, { request, sinceMs, failures: failures + 1 });
    this.#again(spaceId, Math.min(RETRY_MS_MAX, RETRY_MS_MIN * 2 ** failures));
    const message = error instanceof Error ? error.message : String(error);
    log[failures === 0 ? "warn" : "debug"]("A step of a space failed", { space: spaceId, error: message });
    const isRefused = error instanceof DriverError && error.kind === "rejected";
    const isLast = isRefused || clock.monotonicMs() - sinceMs >= TRY_MS_MAX;
    if (!isLast && failures === 0) return; // It may pass at once.
    if (await steps.complain(spaceId, message, { isLast })) this.#troubles.delete(spaceId);
  }

  #requestOf(spaceId: string): string {
    return this.#parts.steps.spaceAt(spaceId)?.wanted.request ?? "";
  }

  /** The minute's look finds what is due, too: a timer is for what is due sooner. */
  #rest(spaceId: string, untilMs: number): void {
    this.#forget(spaceId);
    const delayMs = Math.max(0, untilMs - this.#parts.clock.wallMs());
    if (delayMs < SWEEP_MS) this.#again(spaceId, delayMs);
  }

  #forget(spaceId: string): void {
    this.#troubles.delete(spaceId);
    this.#timers.get(spaceId)?.();
    this.#timers.delete(spaceId);
  }

  #again(spaceId: string, delayMs: number): void {
    this.#timers.get(spaceId)?.();
    this.#timers.set(spaceId, this.#parts.clock.after(delayMs, () => this.look(spaceId)));
  }

  /** Every promise ends here: what fails is told, and the next look tries again. */
  #supervise(work: Promise<void>): void {
    const task = work.catch((error) => this.#parts.log.warn("Cannot look after the spaces", { error: String(error) }))
      .finally(() => this.#tasks.delete(task));
    this.#tasks.add(task);
  }
}
