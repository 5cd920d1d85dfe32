/** Decides what a host does next with its prebuilds. Pure. */
import type { PrebuildState, SetupSummary, SpaceStatus } from "../../model/spaces/mod.ts";

/** The delay after a first failed build. It doubles with each further failure, because each leaves a tombstone. */
const RETRY_DELAY_MS = 2 * 60_000, RETRY_DELAY_MS_MAX = 24 * 3_600_000;

/** An entry of a template that this host keeps a prebuild of. */
export interface Target {
  readonly key: string;
  /** The age at which a prebuild is built again. Infinity for never. */
  readonly intervalMs: number;
  /** The ID of the template's latest build request. */
  readonly request: string;
  /** False while the host is cordoned, full or without its engine. It then keeps the prebuilds that it has. */
  readonly canBuild: boolean;
}

/** A prebuild of this host, in any phase. */
export interface Build extends Pick<PrebuildState, "key" | "phase" | "request" | "failures" | "ended_ms"> {
  readonly id: string;
  /** The template, an image or the builder's account has changed since the build began, or its volumes are lost. */
  readonly isStale: boolean;
  readonly status: SpaceStatus;
  /** Why the space is stopped or failed, or "". */
  readonly reason: string;
  readonly setup: Pick<SetupSummary, "status" | "error">;
}

/**
 * A step of the build loop. `seal` prepares the clone and stops the space, and `finish` makes a stopped one available.
 * `build` first deletes the failed attempt that it `replaces`, so that an entry never needs quota for more than two spaces.
 */
export type Action =
  | { readonly kind: "delete" | "seal" | "finish"; readonly id: string }
  | { readonly kind: "fail"; readonly id: string; readonly error: string }
  | { readonly kind: "build"; readonly key: string; readonly failures: number; readonly replaces?: string };

/**
 * Lists the steps that are due. A host builds one prebuild at a time, so the caller stops after the first `build` that
 * begins. The longest overdue comes first.
 *
 * @param builds oldest first
 */
export function planPrebuilds(targets: readonly Target[], builds: readonly Build[], nowMs: number): Action[] {
  const isObsolete = (build: Build, index: number) =>
    build.isStale || !targets.some(({ key }) => key === build.key) ||
    builds.slice(index + 1).some(({ key, phase, isStale }) => key === build.key && phase === "ready" && !isStale);
  const obsolete = builds.filter(isObsolete), kept = builds.filter((build) => !obsolete.includes(build));
  const deletions = obsolete.map(({ id }): Action => ({ kind: "delete", id }));
  const active = kept.filter(({ phase }) => phase === "building" || phase === "sealed");
  if (active.length > 0) return [...deletions, ...active.flatMap((build) => advance(build) ?? [])];
  const due = targets.filter(({ canBuild }) => canBuild).map((target) => {
    const latest = kept.findLast(({ key }) => key === target.key);
    return { key: target.key, latest, atMs: nextBuildMs(target, latest) };
  }).filter(({ atMs }) => atMs <= nowMs).sort((a, b) => a.atMs - b.atMs);
  return [
    ...deletions,
    ...due.map(({ key, latest }): Action =>
      latest?.phase === "failed"
        ? { kind: "build", key, failures: latest.failures + 1, replaces: latest.id }
        : { kind: "build", key, failures: 0 }
    ),
  ];
}

function advance({ id, phase, status, reason, setup }: Build): Action | undefined {
  if (status === "failed") return { kind: "fail", id, error: reason };
  if (phase === "sealed") return status === "stopped" ? { kind: "finish", id } : undefined;
  if (status === "stopped") return { kind: "fail", id, error: reason || "The space was stopped during its setup" };
  if (status !== "running") return undefined;
  if (setup.status === "failed") return { kind: "fail", id, error: setup.error };
  return setup.status === "succeeded" ? { kind: "seal", id } : undefined;
}

function nextBuildMs({ intervalMs, request }: Target, latest: Build | undefined): number {
  if (latest === undefined) return 0;
  if (latest.request !== request) return 1;
  const retryMs = Math.min(RETRY_DELAY_MS * 2 ** latest.failures, RETRY_DELAY_MS_MAX, intervalMs);
  return latest.ended_ms + (latest.phase === "failed" ? retryMs : intervalMs);
}
