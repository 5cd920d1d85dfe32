import { type Clock, withTimeout } from "../../base/mod.ts";
import { type ReadOptions, type ReadResult, readText } from "./read_text.ts";

/** Nearly all jobs are shorter. They parse within 10 ms, which is faster than starting a worker. */
const INLINE_CHARACTERS_MAX = 16 * 1024;
/** The slowest text of 256 KiB takes a fraction of this. */
const PARSE_TIMEOUT_MS = 5_000;
/** Loading the worker takes seconds on a busy machine, so it has its own timeout. */
const START_TIMEOUT_MS = 120_000;
/** Starting a worker blocks the server for about 15 ms, so an idle one is kept for a while. */
const IDLE_TIMEOUT_MS = 10_000;
/** Queued documents per user, so that one user cannot fill the queue. */
const WAITING_OF_USER_MAX = 8;
/** Bounds the memory of the queue. */
const WAITING_MAX = 64;

/** The queue is full, and the text was not parsed. */
export interface YamlBusy {
  readonly kind: "busy";
  readonly reason: string;
}

/** A message to the worker. */
export interface YamlRequest {
  readonly text: string;
  readonly options: ReadOptions;
}

/** A message from the worker: `ready` once it has loaded, then one result for each request. */
export type YamlResponse = { readonly kind: "ready" } | ReadResult;

interface Task extends YamlRequest {
  readonly done: PromiseWithResolvers<ReadResult>;
}

/**
 * Parses YAML without blocking other requests. Long documents are queued for a worker, round-robin by user. The worker
 * starts on demand and is terminated if a document times out.
 */
export class YamlReader {
  readonly #clock: Clock;
  /** Queues by user, in the order in which they are served. */
  readonly #waiting = new Map<string, Task[]>();
  #waitingCount = 0;
  #isWorking = false;
  #worker: Worker | undefined;
  #cancelIdle = () => {};

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Parses `text` on behalf of a user. @throws {Error} if the worker fails */
  async read(userId: string, text: string, options: ReadOptions = {}): Promise<ReadResult | YamlBusy> {
    // Validation renders the text, and loops can expand a short one to the maximum length.
    const mayExpand = options.validate !== undefined && /\$\{\{-?\s*(?:range|template)\b/.test(text);
    if (text.length <= INLINE_CHARACTERS_MAX && !mayExpand) return readText(text, options);
    const own = this.#waiting.get(userId) ?? [];
    if (own.length >= WAITING_OF_USER_MAX) {
      return { kind: "busy", reason: `You have ${own.length} large YAML documents waiting to be parsed` };
    }
    if (this.#waitingCount >= WAITING_MAX) {
      return { kind: "busy", reason: "Too many large YAML documents are waiting to be parsed" };
    }
    const task: Task = { text, options, done: Promise.withResolvers() };
    this.#waiting.set(userId, [...own, task]);
    this.#waitingCount++;
    if (!this.#isWorking) void this.#work();
    return await task.done.promise;
  }

  /** Drains the queue. Never rejects: each failure goes to its own caller. */
  async #work(): Promise<void> {
    this.#isWorking = true;
    this.#cancelIdle();
    for (let task = this.#next(); task !== undefined; task = this.#next()) {
      try {
        const read = await readIn(this.#worker ?? await this.#startWorker(), task, this.#clock);
        if (read === undefined) this.#terminateWorker();
        task.done.resolve(read ?? TIMED_OUT);
      } catch (error) {
        this.#terminateWorker();
        task.done.reject(error);
      }
    }
    this.#isWorking = false;
    this.#cancelIdle = this.#clock.after(IDLE_TIMEOUT_MS, () => this.#terminateWorker());
  }

  /** Starts the worker and waits until it has loaded. @throws {Error} if it fails or does not load in time */
  async #startWorker(): Promise<Worker> {
    const worker = this.#worker = new Worker(new URL("./yaml_worker.ts", import.meta.url), { type: "module" });
    if (await withTimeout(this.#clock, START_TIMEOUT_MS, nextResponse(worker))) return worker;
    throw new Error(`The YAML worker did not start within ${START_TIMEOUT_MS / 1_000} s`);
  }

  #terminateWorker(): void {
    this.#worker?.terminate();
    this.#worker = undefined;
  }

  /** Takes a task from the first user, who then moves to the back. */
  #next(): Task | undefined {
    const [first] = this.#waiting;
    if (first === undefined) return undefined;
    const [userId, [task, ...others]] = first;
    this.#waiting.delete(userId);
    if (others.length > 0) this.#waiting.set(userId, others);
    this.#waitingCount--;
    return task;
  }
}

const TIMED_OUT: ReadResult = {
  kind: "broken",
  reason: `parsing timed out after ${PARSE_TIMEOUT_MS / 1_000} s`,
  line: 0,
};

/** Runs a task in the worker. Returns undefined on timeout. @throws {Error} if the worker fails */
async function readIn(worker: Worker, { text, options }: Task, clock: Clock): Promise<ReadResult | undefined> {
  worker.postMessage({ text, options } satisfies YamlRequest);
  return await withTimeout(clock, PARSE_TIMEOUT_MS, nextResponse<ReadResult>(worker));
}

function nextResponse<Response extends YamlResponse>(worker: Worker): Promise<Response> {
  const { promise, resolve, reject } = Promise.withResolvers<Response>();
  worker.onmessage = ({ data }: MessageEvent<Response>) => resolve(data);
  worker.onerror = (event) => {
    event.preventDefault(); // An unhandled worker error would crash the server.
    reject(new Error(`The YAML worker failed: ${event.message}`));
  };
  return promise;
}
