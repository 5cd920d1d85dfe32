import { OPERATOR } from "../accounts/mod.ts";
import { type Clock, normalizeTimezone } from "../../base/mod.ts";
import { isGone } from "../../cluster/node/mod.ts";
import { whyBlocked } from "./reason.ts";
import type { Template } from "../resources/mod.ts";
import { fitsComputeQuota, type QuotaDeps, quotaOf } from "./quota.ts";
import { ALWAYS_OPEN, type DaySchedule, scheduleAt, type ScheduleWindow } from "./schedule.ts";
import { detailsOf, type Space } from "./space.ts";
import { isUpdateRequired } from "./updates.ts";
import { isRecovered } from "./snapshot_state.ts";

const UNIT_MS: Readonly<Record<string, number>> = { minute: 60_000, hour: 3_600_000, day: 86_400_000 };
/** Schedules have a resolution of one minute, so a smaller clock difference does not matter. */
const CLOCK_TOLERANCE_MS = 60_000;
/** How long a starting server waits for a peer to confirm its clock before it relies on the clock alone. */
const PEER_WAIT_MS = 5 * 60_000;

/** When a space may run, according to its owner's account and its template. */
export interface RunPolicy {
  /** Why the space must not run at all. */
  readonly blocked: string | undefined;
  readonly schedule: ScheduleWindow;
  /** Checks whether the template starts the space when its schedule opens, and quota and required updates allow it. */
  readonly canAutoStart: () => boolean;
  /** Infinity if unlimited. */
  readonly maxUptimeMs: number;
  readonly restartsUnhealthy: boolean;
}

/** Dependencies of {@link RunPolicies}. */
export interface RunPoliciesDeps extends QuotaDeps {
  readonly clock: Clock;
  /** IANA name of the time zone that schedules are evaluated in. */
  readonly timezone: string;
}

/** Evaluates the {@link RunPolicy} of spaces on this server's clock. */
export class RunPolicies {
  readonly #deps: RunPoliciesDeps;
  readonly #startedMs: number;
  /** The windows of the current minute, by schedule. A resync evaluates the same few for every space. */
  #windows = { minute: 0, bySchedule: new Map<string, ScheduleWindow>() };

  constructor(deps: RunPoliciesDeps) {
    this.#deps = deps;
    this.#startedMs = deps.clock.monotonicMs();
  }

  /** Returns the current policy. Time limits are suspended while this server's clock is in doubt. */
  of(space: Space): RunPolicy {
    const { template_id, user_id } = space;
    const { resources } = this.#deps;
    const template = resources.templates.get(OPERATOR, template_id);
    const blocked = whyBlocked(this.#deps.node, space);
    const unlimited: RunPolicy = {
      blocked,
      schedule: ALWAYS_OPEN,
      canAutoStart: () => false,
      maxUptimeMs: Infinity,
      restartsUnhealthy: template?.health_check_auto_restart === true && !space.prebuild,
    };
    if (template === undefined || space.prebuild) return unlimited;
    const { schedule_enabled, schedule, auto_start, max_uptime, compute_units } = template;
    if ((!schedule_enabled && max_uptime === 0) || !this.isClockTrusted()) return unlimited;
    return {
      ...unlimited,
      schedule: schedule_enabled ? this.#windowOf(schedule) : ALWAYS_OPEN,
      canAutoStart: () =>
        schedule_enabled && auto_start && blocked === undefined && !isRecovered(this.#deps.node, space) &&
        !isUpdateRequired(this.#deps, space) && fitsComputeQuota(quotaOf(this.#deps, user_id), compute_units),
      maxUptimeMs: maxUptimeMsOf(template),
    };
  }

  /** Checks that peers confirm this server's clock, or that no peer has been reachable to contradict it. */
  isClockTrusted(): boolean {
    const { node, clock } = this.#deps;
    if (node.isClockConfirmed()) return Math.abs(node.agreedWallMs() - clock.wallMs()) < CLOCK_TOLERANCE_MS;
    return clock.monotonicMs() - this.#startedMs >= PEER_WAIT_MS &&
      node.status().members.every((member) => member.self || isGone(member));
  }

  #windowOf(schedule: readonly DaySchedule[]): ScheduleWindow {
    const { clock, timezone } = this.#deps;
    const nowMs = clock.wallMs(), minute = Math.floor(nowMs / UNIT_MS.minute);
    if (this.#windows.minute !== minute) this.#windows = { minute, bySchedule: new Map() };
    const key = JSON.stringify(schedule);
    const window = this.#windows.bySchedule.get(key) ?? scheduleAt(schedule, { nowMs, timezone });
    this.#windows.bySchedule.set(key, window);
    return window;
  }
}

/** Predicts when the template's schedule or maximum uptime stops a running space. Works on any server. */
export function nextStopOf(
  space: Space,
  template: Template,
  nowMs: number,
): { readonly atMs: number; readonly cause: string } | undefined {
  if (space.prebuild) return undefined;
  const timezone = template.schedule_enabled ? normalizeTimezone(detailsOf(space)?.timezone ?? "") : undefined;
  const { isOpen, untilMs } = timezone ? scheduleAt(template.schedule, { nowMs, timezone }) : ALWAYS_OPEN;
  const byUptimeMs = (space.state?.since_ms ?? nowMs) + maxUptimeMsOf(template);
  const atMs = Math.min(isOpen ? untilMs : nowMs, byUptimeMs);
  return atMs === Infinity ? undefined : { atMs, cause: atMs === byUptimeMs ? "maximum uptime" : "schedule" };
}

function maxUptimeMsOf({ max_uptime, max_uptime_unit }: Template): number {
  return max_uptime > 0 ? max_uptime * (UNIT_MS[max_uptime_unit] ?? Infinity) : Infinity;
}
