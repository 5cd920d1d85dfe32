/** Decides when a space gets a snapshot, and where it goes. Pure. */

import {
  isInProgress,
  isRestoring,
  isSnapshotRequested,
  moveStatusOf,
  shortHash,
  type Space,
  statusOf,
} from "../../../model/spaces/mod.ts";
import { type Coverage, sharesFailureDomain } from "../coverage.ts";
import type { Repository, StorageServer } from "../repository.ts";

/** The age at which a space that starts empty gets its first snapshot. */
const FIRST_DELAY_MS = 5 * 60_000;
/** The delay before a failed snapshot is retried. It doubles with each failure, up to the regular interval. */
const RETRY_DELAY_MS = 30_000;
/**
 * The largest share of the interval by which a snapshot is taken early. Each space has its own fixed share, which
 * spreads out the snapshots of spaces that started together.
 */
const JITTER = 0.1;

/**
 * Why a snapshot is taken. `restore` marks the one that the restore of a path takes first, so that it can be undone.
 */
export type Trigger = "request" | "stop" | "schedule" | "restore";

/** The host's schedule. */
export interface Timing {
  readonly nowMs: number;
  readonly intervalMs: number;
}

/** Returns the time at which a space stopped, or undefined unless it is stopped and asked to stay so. */
export function stoppedSinceMs(space: Space): number | undefined {
  return ["stopped", "failed"].includes(statusOf(space)) ? space.state?.since_ms : undefined;
}

/** Returns the reason for which a hosted space needs a snapshot now, if any. */
export function dueTrigger(space: Space, coverage: Coverage, { nowMs, intervalMs }: Timing): Trigger | undefined {
  if (isRestoring(space) || isInProgress(moveStatusOf(space))) return undefined;
  if (isSnapshotRequested(space)) return "request";
  const { state, snapshot_state: last } = space;
  if (coverage.disabled !== undefined || !state?.has_started) return undefined;
  const firstDelayMs = Math.min(FIRST_DELAY_MS, intervalMs), elapsedMs = Math.abs(nowMs - (last?.at_ms ?? 0));
  const stoppedMs = stoppedSinceMs(space);
  if (stoppedMs === undefined) {
    // A fork or recovered space has files from the beginning, but its owner's volumes may only exist once it runs.
    if (last === undefined && space.seed && statusOf(space) === "running") return "schedule";
    // The delay counts from the space's creation. If it counted from the last start, a space that keeps restarting
    // would never get a snapshot.
    if (last === undefined) return nowMs - space.created_at_ms >= firstDelayMs ? "schedule" : undefined;
    // The last attempt found no volumes, but the space has started since, and that may have created its first ones.
    const hasStartedSince = last.at_ms < state.since_ms && state.since_ms <= nowMs && statusOf(space) === "running";
    if (last.subjects?.length === 0 && hasStartedSince) return "schedule";
    const jitter = JITTER * parseInt(shortHash(space.space_id).slice(0, 2), 16) / 256;
    return elapsedMs >= (last.error ? retryDelayMs(last.failures, intervalMs) : intervalMs * (1 - jitter))
      ? "schedule"
      : undefined;
  }
  if (last?.saved_stop_ms !== stoppedMs) {
    const hasFailed = last?.error && last.at_ms >= stoppedMs;
    return hasFailed && elapsedMs < retryDelayMs(last.failures, intervalMs) ? undefined : "stop";
  }
  return elapsedMs >= intervalMs && needsAnotherCopy(space, coverage) ? "schedule" : undefined;
}

function retryDelayMs(failures: number, intervalMs: number): number {
  return Math.min(intervalMs, RETRY_DELAY_MS * 2 ** (failures - 1));
}

function needsAnotherCopy(space: Space, { savedAtMs, isOnHost, servers }: Coverage): boolean {
  if (savedAtMs === undefined) return space.snapshot_state?.subjects?.length !== 0;
  if (savedAtMs < stoppedSinceMs(space)!) return true; // A user has deleted the snapshot of the stopped space.
  return isOnHost && servers.some((server) => server.isReachable && !sharesFailureDomain(space, server));
}

/**
 * Orders the reachable snapshot servers by preference. Those that can use their storage come first, and among them a
 * server whose storage survives the loss of the space's host. Among equals, the one with the subject's newest snapshot
 * wins, because only changes are uploaded to it, and then one in the space's zone.
 */
export function rankServers(
  space: Space,
  servers: readonly StorageServer[],
  repositories: readonly Repository[],
): StorageServer[] {
  const savedAtMs = ({ id }: StorageServer) =>
    Math.max(-1, ...repositories.filter(({ server_id }) => server_id === id).map(({ saved_at_ms }) => saved_at_ms));
  return servers.filter(({ isReachable }) => isReachable).sort((a, b) =>
    Number(b.isUsable) - Number(a.isUsable) ||
    Number(sharesFailureDomain(space, a)) - Number(sharesFailureDomain(space, b)) || savedAtMs(b) - savedAtMs(a) ||
    Number(b.zone === space.zone) - Number(a.zone === space.zone)
  );
}
