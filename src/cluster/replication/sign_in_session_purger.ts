import { idsFrom } from "../records/mod.ts";
import type { Draft } from "./draft.ts";
import type { Commits, Job } from "./commits.ts";
import type { ReplicationEnv } from "./effect.ts";
import type { Peers } from "./peers.ts";
import type { RecordTable } from "./record_table.ts";

const DAY_MS = 86_400_000;
/** Sign-in sessions last at most 30 days. The extra day ensures that no server accepts one that others have purged. */
const RETENTION_DAYS = 31;
/** Maximum offset between clocks that agree. */
const CLOCK_TOLERANCE_MS = 60_000;
/** Interval between checks for sessions to purge. */
const PURGE_INTERVAL_MS = 60_000;
/** Maximum sessions purged per commit. */
const PURGE_BATCH_SIZE = 400;

/**
 * Purges sign-in sessions, the only kind whose tombstones expire. IDs encode their creation time, so each server drops a
 * session after 31 days without coordination. It requires a time that two servers agree on, unless it is alone.
 */
export class SignInSessionPurger {
  #fromDay = 0;

  constructor(
    private readonly env: ReplicationEnv,
    private readonly table: RecordTable,
    private readonly peers: Peers,
    private readonly commits: Commits,
  ) {}

  /** The first day, counted from the Unix epoch, whose sessions are retained. */
  get fromDay(): number {
    return this.#fromDay;
  }

  /** Returns a lower bound for the IDs of a day's sessions. */
  firstId(day = this.#fromDay): string {
    return idsFrom(day * DAY_MS);
  }

  /** Purges expired sessions. Handles the timer `sessions`. */
  purge(): void {
    this.env.after(PURGE_INTERVAL_MS, "sessions");
    if (this.peers.clusterId === undefined) return; // An empty server may not have found its peers yet.
    const agreedMs = agreedWallMs(this.env.now.wallMs, this.peers);
    if (agreedMs === undefined) return;
    this.#fromDay = Math.max(0, Math.floor(agreedMs / DAY_MS) - RETENTION_DAYS);
    const old = Array.from(this.table.index("session").entries("", this.firstId()), ({ id }) => id);
    for (let from = 0; from < old.length; from += PURGE_BATCH_SIZE) {
      if (!this.commits.add(new PurgeJob(old.slice(from, from + PURGE_BATCH_SIZE)))) return;
    }
  }
}

class PurgeJob implements Job {
  constructor(private readonly ids: readonly string[]) {}

  apply(draft: Draft): void {
    for (const id of this.ids) if (draft.packed("session", id) !== undefined) draft.purge("session", id);
  }

  stored(): void {}

  /** Does nothing, because the next purge retries. */
  failed(): void {}
}

/**
 * Returns the time according to the largest group of agreeing clocks. Uses the local clock if it is in that group or
 * has no peers.
 *
 * @returns milliseconds since the Unix epoch; undefined when no two clocks agree
 */
export function agreedWallMs(
  wallMs: number,
  { isAlone, clockOffsetsMs }: Pick<Peers, "isAlone" | "clockOffsetsMs">,
): number | undefined {
  if (isAlone) return wallMs;
  const offsetsMs = [0, ...clockOffsetsMs].sort((a, b) => a - b);
  let largestGroup: readonly number[] = [];
  for (const [at, offsetMs] of offsetsMs.entries()) {
    const agreeing = offsetsMs.slice(at).filter((other) => other - offsetMs <= CLOCK_TOLERANCE_MS);
    if (agreeing.length > largestGroup.length || (agreeing.length === largestGroup.length && agreeing.includes(0))) {
      largestGroup = agreeing;
    }
  }
  if (largestGroup.length < 2) return undefined;
  return largestGroup.includes(0) ? wallMs : wallMs + largestGroup[Math.floor(largestGroup.length / 2)];
}
