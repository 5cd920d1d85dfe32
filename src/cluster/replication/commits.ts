import { restrictsEgress } from "../records/mod.ts";
import type { ReplicationEnv, StoredRow } from "./effect.ts";
import { Draft } from "./draft.ts";
import type { RecordTable } from "./record_table.ts";

/** A unit of work that changes records, or waits until all earlier jobs are durable. */
export interface Job {
  /** Adds the job's changes. Called again with a new draft if a commit shared with other jobs fails. */
  apply(draft: Draft): void;
  /** Called once the job's changes, and all earlier ones, are durable and visible. */
  stored(): void;
  /** Called if the commit failed. Nothing was changed. */
  failed(reason: string): void;
  /**
   * Called when the disk hangs. A job that `isInFlight` still gets `stored` or `failed` later; a queued job is dropped.
   * Without this method a queued job gets `failed`.
   */
  stalled?(state: { isInFlight: boolean }): void;
}

/** Why writes are rejected while the disk hangs. */
export const DISK_STALLED = "This server's disk is not responding";

/** Delay before background rows are retried after a failed commit. */
const RETRY_MS = 5_000;
/** Maximum background rows per commit. Together with a full draft they stay within the store's limit. */
const BACKGROUND_ROWS_MAX = 400;
/** Maximum queued jobs, which amounts to seconds of work. Further jobs are rejected. */
const JOBS_MAX = 10_000;

/**
 * Group commit. Commits run sequentially, and each includes the jobs that arrived during the previous one. Changes
 * become visible once they are durable, and before their jobs are notified.
 */
export class Commits {
  #waiting: Job[] = [];
  /** Background rows, such as members, by name. The last version wins, and failed rows join the next commit. */
  readonly #rows = new Map<string, StoredRow>();
  #inFlight:
    | { readonly jobs: readonly Job[]; readonly draft: Draft; readonly rows: ReadonlyMap<string, StoredRow> }
    | undefined;
  /** Number of queued jobs to retry individually, because any one of them may have failed their shared commit. */
  #isolatedJobs = 0;
  #hasFailed = false;
  #isStalled = false;

  /** @param onApplied runs when a commit's changes have become visible, before any job can send them to a peer */
  constructor(
    private readonly env: ReplicationEnv,
    private readonly table: RecordTable,
    private readonly onApplied = () => {},
  ) {}

  /** True if no job is in flight or queued. */
  get isIdle(): boolean {
    return this.#inFlight === undefined && this.#waiting.length === 0;
  }

  /** True if a commit has just failed or the disk hangs. */
  get isFailing(): boolean {
    return this.#hasFailed || this.#isStalled;
  }

  get isStalled(): boolean {
    return this.#isStalled;
  }

  /** Releases everything that waits for a hanging disk, and rejects new jobs until it responds again. */
  setStalled(isStalled: boolean): void {
    this.#isStalled = isStalled;
    if (!isStalled) return;
    this.#isolatedJobs = 0;
    for (const job of this.#inFlight?.jobs ?? []) job.stalled?.({ isInFlight: true });
    for (const job of this.#waiting.splice(0)) {
      if (job.stalled) job.stalled({ isInFlight: false });
      else job.failed(DISK_STALLED);
    }
  }

  /** Queues a job for the next commit. Returns false if the queue is full or the disk hangs. */
  add(job: Job): boolean {
    if (this.#isStalled || this.#waiting.length >= JOBS_MAX) return false;
    this.#waiting.push(job);
    return true;
  }

  /** Queues a background row, whose commit no caller awaits. */
  queueRow(name: string, row: StoredRow): void {
    this.#rows.set(name, row);
  }

  /** Starts the next commit unless one is in flight. Must be called after each event. */
  flush(): void {
    while (this.#inFlight === undefined && (this.#waiting.length > 0 || (this.#rows.size > 0 && !this.#hasFailed))) {
      const draft = new Draft(this.table);
      const jobs: Job[] = [];
      let taken = 0;
      while (taken < this.#waiting.length && draft.hasCapacity && (taken === 0 || this.#isolatedJobs === 0)) {
        const job = this.#waiting[taken++];
        try {
          job.apply(draft);
          jobs.push(job);
        } catch (error) { // An internal error must not block the remaining jobs.
          this.env.log("error", "Cannot apply a change", { error });
          job.failed("The change cannot be applied: see the server log");
        }
      }
      this.#waiting.splice(0, taken);
      this.#isolatedJobs = Math.max(0, this.#isolatedJobs - taken);
      const background = new Map(this.#rows.entries().take(BACKGROUND_ROWS_MAX));
      const rows: StoredRow[] = [...draft.rows, ...background.values()];
      for (const { kind, id, after } of draft.changes) {
        rows.push({ table: "record", kind, id, packed: after?.packed });
      }
      if ([...draft.changes].some(({ after }) => restrictsEgress(after?.state))) rows.push({ table: "restriction" });
      if (rows.length === 0) {
        for (const job of jobs) job.stored();
        continue;
      }
      this.#inFlight = { jobs, draft, rows: background };
      this.env.emit({ kind: "commit", rows });
      for (const name of background.keys()) this.#rows.delete(name);
    }
  }

  /** Handles the success of the commit in flight. */
  committed(): void {
    const { jobs, draft } = this.#inFlight!;
    this.#inFlight = undefined;
    this.#hasFailed = false;
    for (const change of draft.changes) this.table.apply(change);
    this.onApplied();
    if (!draft.isEmpty) {
      const changes = Array.from(draft.changes, ({ kind, id, after }) => {
        const exists = after !== undefined && after.state.deletedAt === undefined;
        return { kind, id, change: exists ? "changed" : "deleted" } as const;
      });
      this.env.emit({ kind: "changed", changes });
    }
    for (const job of jobs) job.stored();
  }

  /** Handles the failure of the commit in flight. */
  failed(reason: string): void {
    const { jobs, rows } = this.#inFlight!;
    this.#inFlight = undefined;
    for (const [name, row] of rows) if (!this.#rows.has(name)) this.#rows.set(name, row);
    this.#hasFailed = true;
    this.env.after(RETRY_MS, "commit");
    if (jobs.length > 1) {
      this.#waiting.unshift(...jobs);
      this.#isolatedJobs += jobs.length;
    } else for (const job of jobs) job.failed(reason);
  }

  /** Handles the timer `commit` by allowing another attempt. */
  resume(): void {
    this.#hasFailed = false;
  }
}
