import type { Instance } from "../drivers/mod.ts";
import {
  CONTAINER_TOO_OPEN,
  type DesiredState,
  type Health,
  type ObservedState,
  type Phase,
  RESTART_NOTICE,
  type RunPolicy,
  SCHEDULE_CLOSED,
} from "../../model/spaces/mod.ts";

/** An exit within this time of the start counts as a crash. An update can be rolled back for as long. */
export const CRASH_WINDOW_MS = 60_000;
/** Consecutive crashes after which a start has failed. */
const CRASHES_MAX = 3;

const STATE_RANKS = ["running", "unknown", "pending", "stopping", "stopped", "created", "removing"];
const DURATION_UNITS = [["day", 86_400_000], ["hour", 3_600_000], ["minute", 60_000]] as const;

/** Everything that determines the next step for one space. */
export interface Snapshot<I extends Instance = Instance> extends RunPolicy {
  readonly desired: DesiredState;
  /** The last reported state; undefined if the space is new on this host. */
  readonly state: ObservedState | undefined;
  readonly instances: readonly I[];
  /** An instance that was created for a previous owner, and holds that owner's secrets. */
  readonly transferred: I | undefined;
  readonly keepsRootFilesystem: boolean;
  /** The space has an egress policy, so an instance with a network of its own must not run. */
  readonly isRestricted?: boolean;
  /** An instance was created for the current attempt, and has been reported neither running nor exited. */
  readonly isLaunching: boolean;
  /** Consecutive crashes, including one that has not been reported yet. */
  readonly crashes: number;
  readonly health: Health;
  /** The template's idle timeout, once the space has had no traffic for that long. */
  readonly expiredIdleTimeoutMs?: number;
  readonly nowMs: number;
}

/** A step that changes something. The reconciler takes a new snapshot after each. */
export type Action<I extends Instance = Instance> =
  | { readonly kind: "report"; readonly phase: Phase; readonly reason?: string }
  /** Begins a scheduled start, unless another one has taken the owner's quota since. */
  | { readonly kind: "auto_start" }
  /** Abandons an update in favor of the instance that it was to replace. */
  | { readonly kind: "roll_back"; readonly reason: string }
  | { readonly kind: "create"; readonly replaces?: I }
  /** Updates a stopped space: removes its instance once the template's job is known to be usable. */
  | { readonly kind: "discard"; readonly instance: I }
  | { readonly kind: "start" | "stop" | "remove"; readonly instance: I };

/** The planner's decision. `converged` holds until something changes or the wall clock reaches `untilMs`. */
export type Step<I extends Instance = Instance> = Action<I> | { readonly kind: "converged"; readonly untilMs: number };

const CONVERGED = { kind: "converged", untilMs: Infinity } as const;

/**
 * Plans the next step towards the desired state. Pure. Works from any state, including those left by a crash of the
 * server or by manual changes in the runtime.
 */
export function planStep<I extends Instance>(snapshot: Snapshot<I>): Step<I> {
  const { desired, state, transferred } = snapshot;
  const removing = snapshot.instances.find(({ state }) => state === "removing");
  if (removing !== undefined) return { kind: "remove", instance: removing }; // The runtime may have crashed midway.
  if (transferred !== undefined) return { kind: isActive(transferred) ? "stop" : "remove", instance: transferred };
  const [instance, ...others] = rankInstances(snapshot);
  const [surplus] = canRollBack(snapshot, instance) ? others.slice(1) : others;
  if (surplus !== undefined) return { kind: "remove", instance: surplus };
  if (instance?.state === "stopping") return { kind: "stop", instance }; // Waits for the exit.
  const active = isActive(instance);
  // The request stays unaccepted until the instance is gone, so that its acceptance tells clients of the result.
  const isStoppedUpdate = desired.renew && !desired.run && desired.request !== state?.request;
  if (isStoppedUpdate && instance !== undefined && !active) return { kind: "discard", instance };
  if (desired.request !== (state?.request ?? "")) return acceptRequest(snapshot, { active });
  const confinement = instance && planConfinement(snapshot, instance);
  if (confinement !== undefined) return confinement;
  switch (state?.phase) {
    case "starting":
      return planStart(snapshot, instance);
    case "running":
      return active ? planRunning(snapshot, state, instance) : planExit(snapshot, instance);
    case "restarting":
      return active ? { kind: "stop", instance } : { kind: "report", phase: "starting", reason: state.reason };
    case "stopping":
      return active ? { kind: "stop", instance } : { kind: "report", phase: "stopped", reason: state.reason };
    default: // Stopped, failed or never started.
      if (active) return { kind: "stop", instance };
      if (instance?.state === "created") return { kind: "remove", instance }; // It never ran, so it holds no files.
      return planAutoStart(snapshot);
  }
}

/** Sorts instances so that the primary comes first: the new one during an update, else one that runs or has run. */
export function rankInstances<I extends Instance>(snapshot: Snapshot<I>): I[] {
  const rank = (instance: I) =>
    isUpdating(snapshot) && isNew(snapshot, instance) ? -1 : STATE_RANKS.indexOf(instance.state);
  return snapshot.instances.toSorted((a, b) =>
    rank(a) - rank(b) || Number(isNew(snapshot, a)) - Number(isNew(snapshot, b)) || (a.id < b.id ? -1 : 1)
  );
}

/** Checks whether an instance runs, may be running, or is about to run. */
export function isActive(instance: Instance | undefined): boolean {
  return instance !== undefined && ["running", "pending", "unknown"].includes(instance.state);
}

function acceptRequest({ desired, state, blocked, schedule }: Snapshot, { active }: { active: boolean }): Step<never> {
  const rejection = blocked ?? (schedule.isOpen ? undefined : SCHEDULE_CLOSED);
  // The schedule may have started a space since its update was requested, and an update keeps the run state.
  const run = desired.run || (desired.renew && active && state?.phase === "running");
  if (!run || rejection !== undefined) {
    return { kind: "report", phase: active ? "stopping" : "stopped", reason: run ? rejection : "" };
  }
  return { kind: "report", phase: active && desired.restart && !desired.renew ? "restarting" : "starting" };
}

/** Keeps an instance that was created open from running in a space that has been restricted since. */
function planConfinement<I extends Instance>(snapshot: Snapshot<I>, instance: I): Step<I> | undefined {
  const { isRestricted, state, keepsRootFilesystem } = snapshot, active = isActive(instance);
  if (!isRestricted || instance.isRestricted || !["starting", "running"].includes(state?.phase ?? "")) return undefined;
  // An update would keep the old instance running while it pulls the image.
  if (state?.phase === "starting" && isUpdating(snapshot) && !isNew(snapshot, instance)) {
    return active ? { kind: "stop", instance } : undefined;
  }
  if (!active && (instance.state === "created" || !keepsRootFilesystem)) return { kind: "remove", instance };
  const reason = state?.update_failed
    ? `The update failed, and the previous container cannot restrict outbound access: ${state.update_failed}`
    : CONTAINER_TOO_OPEN;
  return { kind: "report", phase: active ? "stopping" : "stopped", reason };
}

function planStart<I extends Instance>(snapshot: Snapshot<I>, instance: I | undefined): Step<I> {
  if (instance === undefined) return { kind: "create" };
  if (isUpdating(snapshot) && !isNew(snapshot, instance)) return { kind: "create", replaces: instance };
  if (instance.state === "running") return { kind: "report", phase: "running" };
  if (isActive(instance)) return awaitRuntime(snapshot, "starting", instance);
  if (instance.state === "created" || snapshot.keepsRootFilesystem) return { kind: "start", instance };
  return snapshot.isLaunching ? planExit(snapshot, instance) : { kind: "remove", instance };
}

/** Shows why the runtime keeps an instance pending or unknown. */
function awaitRuntime({ state }: Snapshot, phase: Phase, { reason }: Instance): Step<never> {
  const isReported = state?.phase === phase && (reason === undefined || state.reason === reason);
  return isReported ? CONVERGED : { kind: "report", phase, reason };
}

function planRunning(snapshot: Snapshot, state: ObservedState, instance: Instance): Step<never> {
  const { blocked, schedule, maxUptimeMs, health, restartsUnhealthy, nowMs } = snapshot;
  if (instance.state !== "running") {
    return awaitRuntime(snapshot, instance.state === "pending" ? "starting" : "running", instance);
  }
  const stop = (reason: string) => ({ kind: "report", phase: "stopping", reason }) as const;
  const deadlineMs = state.since_ms + maxUptimeMs;
  if (blocked !== undefined) return stop(blocked);
  if (!schedule.isOpen) return stop("Stopped by the template's schedule.");
  if (nowMs >= deadlineMs) {
    return stop(`Stopped after reaching the template's maximum uptime (${formatDuration(maxUptimeMs)}).`);
  }
  if (snapshot.expiredIdleTimeoutMs !== undefined) {
    return stop(
      `Stopped after ${formatDuration(snapshot.expiredIdleTimeoutMs)} without activity.`,
    );
  }
  if (health.kind === "unhealthy" && restartsUnhealthy) {
    return { kind: "report", phase: "restarting", reason: health.reason };
  }
  const reason = health.reason || (state.reason.startsWith(RESTART_NOTICE) ? state.reason : "");
  if (health.kind !== state.health || reason !== state.reason || instance.id !== state.container_id) {
    return { kind: "report", phase: "running", reason };
  }
  return { kind: "converged", untilMs: Math.min(deadlineMs, schedule.untilMs) };
}

function planExit({ crashes, instances, keepsRootFilesystem }: Snapshot, instance: Instance | undefined): Step<never> {
  if (instance === undefined) {
    return { kind: "report", phase: "starting", reason: "The container was removed and is being recreated." };
  }
  if (instance.exitCode === 0 && instance.reason && !keepsRootFilesystem) {
    // The scheduler evicted the container or could not start it, so there is no exit code to report.
    return { kind: "report", phase: crashes < CRASHES_MAX ? "starting" : "failed", reason: instance.reason };
  }
  const exit = `The container exited with code ${instance.exitCode}`;
  const cause = instance.reason ? `: ${instance.reason}` : "";
  if (crashes < CRASHES_MAX) return { kind: "report", phase: "starting", reason: `${exit}${cause}.` };
  const advice = instance.exitCode === 0 && !cause
    ? " The template needs a long-running command, such as sleep infinity."
    : "";
  const reason = `${exit}, ${crashes} times shortly after starting${cause}.${advice}`;
  return instances.length > 1 ? { kind: "roll_back", reason } : { kind: "report", phase: "failed", reason };
}

/** Starts a space when its schedule opens, provided that a user has started it before. */
function planAutoStart({ canAutoStart, schedule, state }: Snapshot): Step<never> {
  if (!schedule.isOpen) return { kind: "converged", untilMs: schedule.untilMs };
  const isDue = state !== undefined && state.request !== "" && state.since_ms < schedule.sinceMs;
  return isDue && canAutoStart() ? { kind: "auto_start" } : CONVERGED;
}

/** Checks whether an instance was created for the last accepted request. */
function isNew({ state }: Snapshot, { requestId }: Instance): boolean {
  return requestId === state?.request;
}

function isUpdating({ desired, state }: Snapshot): boolean {
  return desired.renew && desired.request === state?.request && state.update_failed === "" &&
    ["starting", "running", "restarting"].includes(state.phase);
}

/** The instance that an update replaces is kept until the new one has outlived the crash window. */
function canRollBack(snapshot: Snapshot, instance: Instance | undefined): boolean {
  const { state, nowMs } = snapshot;
  if (instance === undefined || state === undefined || !isUpdating(snapshot) || !isNew(snapshot, instance)) {
    return false;
  }
  const isStable = Math.abs(nowMs - state.since_ms) >= CRASH_WINDOW_MS;
  return instance.state !== "running" || state.phase !== "running" || !isStable;
}

function formatDuration(ms: number): string {
  const [unit, unitMs] = DURATION_UNITS.find(([, unitMs]) => ms % unitMs === 0) ?? DURATION_UNITS[2];
  return `${ms / unitMs} ${unit}${ms === unitMs ? "" : "s"}`;
}
