/** Reports on a space's snapshots and restores, in the names of the REST API. The caller authorizes. */

import { z } from "zod";
import { type Clock, formatBytes, formatRfc3339, withTimeout } from "../../../base/mod.ts";
import {
  findSpace,
  hostStateOf,
  isLocalFork,
  isRestoring,
  isSnapshotRequested,
  RESTORE_CANCELLED,
  restorePhaseOf,
  SNAPSHOT_CANCELLED,
  type Space,
} from "../../../model/spaces/mod.ts";
import { type CoverageDeps, coverageOf, coverageWarning } from "../coverage.ts";
import { stoppedSinceMs } from "../host/schedule.ts";
import { PROGRESS_SERVICE, type SnapshotLinks, SnapshotProgress } from "../protocol.ts";
import { undoActionOf } from "./requests.ts";

const PROGRESS_TIMEOUT_MS = 1_000;
const STEP_TITLES = {
  preparing: "Preparing",
  saving: "Saving files",
  verifying: "Verifying files",
  restoring: "Restoring files",
};

const REPOSITORY_WAIT = "Waiting for the repository, which another snapshot or maintenance may be using";

/** A local fork only takes a snapshot if it cannot copy the volumes. */
const LOCAL_FORK_TITLES = {
  ...STEP_TITLES,
  preparing: "Preparing the copy, or waiting for other copies on the host",
  saving: "Saving a snapshot of the source",
  restoring: "Copying files",
};

const REVERSAL_OUTCOMES = {
  undo: "Undid the restore, so the earlier files are back",
  redo: "Reverted the last undo, so the restored files are back",
};

const TaskReport = z.object({
  /** Why the task failed, or what to know about its result. */
  reason: z.string(),
  /** The phase and progress as a sentence. */
  message: z.string(),
  progress: SnapshotProgress.nullable(),
});

/** The status of the latest request for a snapshot. `snapshot_id` is set once it is done. */
export const SnapshotReport = TaskReport.extend({
  phase: z.enum(["pending", "done", "failed"]),
  snapshot_id: z.string(),
});
/** The status of the latest request for a snapshot. */
export type SnapshotReport = z.output<typeof SnapshotReport>;

/** The status of the latest restore, which for a fork or recovered space is the one that fills it. */
export const RestoreReport = TaskReport.extend({
  phase: z.enum(["pending", "restoring", "switching", "done", "failed"]),
  restore_id: z.string(),
  can_undo: z.boolean(),
});
/** The status of the latest restore. */
export type RestoreReport = z.output<typeof RestoreReport>;

/** The fields of a space that describe its backup. */
export const SnapshotSummary = z.object({
  /** Null if the space has no backup. */
  last_snapshot_at: z.string().nullable(),
  snapshot_warning: z.string(),
  /** Set for a space that a recovery has replaced. */
  recovery_notice: z.string(),
});
/** The fields of a space that describe its backup. */
export type SnapshotSummary = z.output<typeof SnapshotSummary>;

/** Dependencies of {@link SnapshotStatus}. */
export interface SnapshotStatusDeps extends CoverageDeps {
  readonly nodeId: string;
  readonly links: SnapshotLinks;
  readonly localProgress: (spaceId: string) => SnapshotProgress | undefined;
  readonly clock: Clock;
}

/** Combines records with the host's live progress. */
export class SnapshotStatus {
  readonly #deps: SnapshotStatusDeps;

  constructor(deps: SnapshotStatusDeps) {
    this.#deps = deps;
  }

  summary(space: Space): SnapshotSummary {
    const coverage = coverageOf(this.#deps, space), { savedAtMs } = coverage;
    return {
      last_snapshot_at: savedAtMs === undefined ? null : formatRfc3339(savedAtMs),
      snapshot_warning: coverageWarning(space, coverage),
      recovery_notice: this.#recoveryNotice(space),
    };
  }

  /** Checks whether the space gets snapshots. */
  isEnabled(space: Space): boolean {
    return coverageOf(this.#deps, space).disabled === undefined;
  }

  /** Returns for how long a space's changes have gone unsaved, or undefined if it is not meant to have snapshots. */
  unsavedMs(space: Space): number | undefined {
    const { disabled, servers, savedAtMs } = coverageOf(this.#deps, space), { state, snapshot_state: last } = space;
    // Losing the last snapshot server must raise the alert, not silence it.
    const isExempt = disabled !== undefined && (last === undefined || servers.length > 0);
    if (isExempt || !state?.has_started || last?.subjects?.length === 0) return undefined;
    const stoppedMs = stoppedSinceMs(space);
    if (stoppedMs !== undefined && last?.saved_stop_ms === stoppedMs && (savedAtMs ?? 0) >= stoppedMs) return 0;
    return Math.max(0, this.#deps.node.agreedWallMs() - (savedAtMs ?? space.created_at_ms));
  }

  /** Returns undefined if no snapshot was ever requested. */
  async snapshotReport(space: Space): Promise<SnapshotReport | undefined> {
    if (isSnapshotRequested(space)) {
      return { phase: "pending", snapshot_id: "", reason: "", ...await this.#activity(space) };
    }
    const handled = space.snapshot_state?.handled;
    if (handled === undefined) return undefined;
    const { snapshot_id, error: reason } = handled;
    const failure = reason === SNAPSHOT_CANCELLED ? reason : `The snapshot failed. ${reason}`;
    const message = reason ? failure : `Saved snapshot ${snapshot_id}`;
    return { phase: reason ? "failed" : "done", snapshot_id, reason, message, progress: null };
  }

  /** Returns undefined if the space never had a restore. */
  async restoreReport(space: Space): Promise<RestoreReport | undefined> {
    const phase = restorePhaseOf(space), { restore, seed } = space;
    if (phase === undefined || restore === undefined) return undefined;
    const report = {
      phase,
      restore_id: restore.id,
      reason: "",
      can_undo: !isRestoring(space) && undoActionOf(space) !== undefined,
    };
    const isLocal = isLocalFork(space);
    if (phase === "pending" || phase === "restoring") {
      if (isLocal) return { ...report, ...await this.#activity(space, LOCAL_FORK_TITLES) };
      const source = phase === "pending" && restore.action.kind === "fork" && seed &&
        findSpace(this.#deps.node, seed.source_id);
      return { ...report, ...await this.#activity(source || space) };
    }
    const { reason } = space.restore_state!;
    if (reason === RESTORE_CANCELLED) return { ...report, reason, progress: null, message: reason };
    const done = restore.reversal
      ? REVERSAL_OUTCOMES[restore.reversal]
      : `${isLocal ? "Copied" : "Restored"} the files`;
    const outcome =
      { switching: "Switching volumes", done, failed: `The ${isLocal ? "fork" : "restore"} failed` }[phase];
    return { ...report, reason, progress: null, message: reason ? `${outcome}. ${reason}` : outcome };
  }

  async #activity(space: Space, titles = STEP_TITLES): Promise<Pick<SnapshotReport, "message" | "progress">> {
    const { node, nodeId, links, localProgress, clock } = this.#deps;
    if (hostStateOf(node, space) !== "reachable") {
      return { message: "Waiting for the space's host, which is unreachable", progress: null };
    }
    const response = space.node_id === nodeId ? localProgress(space.space_id) : await withTimeout(
      clock,
      PROGRESS_TIMEOUT_MS,
      links.call(space.node_id, PROGRESS_SERVICE, space.space_id).catch(() => undefined),
    );
    const progress = SnapshotProgress.safeParse(response).data;
    if (progress === undefined) return { message: "Waiting for the space's host", progress: null };
    if (progress.is_waiting) return { message: REPOSITORY_WAIT, progress };
    const { step, done_bytes: done, total_bytes: total } = progress;
    const amount = total > 0 ? `: ${formatBytes(done)} of ${formatBytes(Math.max(done, total))}` : "";
    return { message: titles[step] + amount, progress };
  }

  #recoveryNotice(space: Space): string {
    const { node } = this.#deps, successor = space.recovered_as && findSpace(node, space.recovered_as);
    if (!successor) return "";
    const advice = hostStateOf(node, space) === "reachable"
      ? "Its host is back, and may have newer files. Copy what you need, then delete this space"
      : "It keeps the earlier snapshots, and the newer files if its host returns";
    return `This space was recovered as "${successor.name}". ${advice}`;
  }
}
