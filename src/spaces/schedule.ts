/** One day of a template's schedule. Times as the original stores them: "9:00am". */
export interface DayHours {
  readonly enabled: boolean;
  readonly from: string;
  readonly to: string;
}

/** Whether spaces may run now. */
export interface Hours {
  readonly isOpen: boolean;
  /** When this began, in ms since the epoch. 0 where it never changes. */
  readonly sinceMs: number;
  /** When it changes next; Infinity for never. */
  readonly untilMs: number;
}

/** Without a schedule. */
export const ALWAYS_OPEN: Hours = { isOpen: true, sinceMs: 0, untilMs: Infinity };

const MINUTE_MS = 60_000;
const DAY_MINUTES = 24 * 60;
const WEEK_MINUTES = 7 * DAY_MINUTES;
const WEEKDAYS = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];

/** Minutes since midnight of a stored time, as `5:30pm`; undefined for any other text. */
export function minutesOf(stored: string): number | undefined {
  const [, hour, minute, half] = /^(1[0-2]|0?[1-9]):([0-5]\d)(am|pm)$/.exec(stored) ?? [];
  return half === undefined ? undefined : (Number(hour) % 12 + (half === "pm" ? 12 : 0)) * 60 + Number(minute);
}

/**
 * Looks a moment up in a schedule of seven days from Sunday. A day's last minute belongs to it; hours that end before they begin go on past
 * midnight, and those that end when they begin last a day. Where clocks are put forward or back, `sinceMs` and `untilMs` are off by that hour
 * until it has passed.
 *
 * @param timezone IANA name, in which the schedule is meant
 */
export function hoursAt(
  schedule: readonly DayHours[],
  { nowMs, timezone }: { nowMs: number; timezone: string },
): Hours {
  const open = openMinutes(schedule);
  const now = minuteOfWeek(nowMs, timezone);
  const isOpen = open[now];
  const steps = (direction: 1 | -1) => {
    for (let distance = 1; distance <= WEEK_MINUTES; distance++) {
      if (open[(now + direction * distance + WEEK_MINUTES) % WEEK_MINUTES] !== isOpen) return distance;
    }
    return undefined;
  };
  const [back, ahead] = [steps(-1), steps(1)];
  const minuteMs = Math.floor(nowMs / MINUTE_MS) * MINUTE_MS;
  return {
    isOpen,
    sinceMs: back === undefined ? 0 : minuteMs - (back - 1) * MINUTE_MS,
    untilMs: ahead === undefined ? Infinity : minuteMs + ahead * MINUTE_MS,
  };
}

function openMinutes(schedule: readonly DayHours[]): boolean[] {
  const open = Array<boolean>(WEEK_MINUTES).fill(false);
  schedule.forEach(({ enabled, from, to }, day) => {
    if (!enabled) return;
    const [begin = 0, end = DAY_MINUTES - 1] = [minutesOf(from), minutesOf(to)];
    const distance = (end - begin + DAY_MINUTES) % DAY_MINUTES;
    const minutes = distance === 0 ? DAY_MINUTES : distance + (end === DAY_MINUTES - 1 ? 1 : 0);
    for (let at = 0; at < minutes; at++) open[(day * DAY_MINUTES + begin + at) % WEEK_MINUTES] = true;
  });
  return open;
}

function minuteOfWeek(nowMs: number, timezone: string): number {
  const parts = clockIn(timezone).formatToParts(nowMs);
  const part = (type: string) => parts.find((found) => found.type === type)?.value ?? "0";
  return WEEKDAYS.indexOf(part("weekday")) * DAY_MINUTES + Number(part("hour")) * 60 + Number(part("minute"));
}

/** Making one takes much longer than using it. A server has one time zone. */
const clocks = new Map<string, Intl.DateTimeFormat>();

function clockIn(timezone: string): Intl.DateTimeFormat {
  let clock = clocks.get(timezone);
  if (clock === undefined) {
    const parts = { weekday: "short", hour: "numeric", minute: "numeric", hourCycle: "h23" } as const;
    clocks.set(timezone, clock = new Intl.DateTimeFormat("en-US", { timeZone: timezone, ...parts }));
  }
  return clock;
}
