import assert from "node:assert/strict";
import { type DaySchedule, minutesOf, scheduleAt } from "./schedule.ts";

const HOUR_MS = 3_600_000;
const CLOSED: DaySchedule = { enabled: false, from: "", to: "" };
const OFFICE: DaySchedule = { enabled: true, from: "9:00am", to: "5:30pm" };
const NIGHT: DaySchedule = { enabled: true, from: "10:00pm", to: "6:00am" };
const ALL_DAY: DaySchedule = { enabled: true, from: "12:00am", to: "11:59pm" };
const MIDNIGHT: DaySchedule = { enabled: true, from: "12:00am", to: "12:00am" };

/** Seven days from Sunday, of which some differ. */
function week(days: Readonly<Record<number, DaySchedule>>): DaySchedule[] {
  return Array.from({ length: 7 }, (_, day) => days[day] ?? CLOSED);
}
const OFFICE_WEEK = week({ 1: OFFICE, 2: OFFICE, 3: OFFICE, 4: OFFICE, 5: OFFICE });

/** 2026-01-05 is a Monday. `since` and `until` are hours relative to the queried time; undefined means never. */
const CASES: ReadonlyArray<
  readonly [
    description: string,
    days: readonly DaySchedule[],
    at: string,
    isOpen: boolean,
    since?: number,
    until?: number,
  ]
> = [
  ["office hours, at noon", OFFICE_WEEK, "2026-01-05T12:00Z", true, -3, 5.5],
  ["office hours, in the first minute", OFFICE_WEEK, "2026-01-05T09:00Z", true, 0, 8.5],
  ["office hours, in the minute after", OFFICE_WEEK, "2026-01-05T17:30Z", false, 0, 15.5],
  ["office hours, over a weekend", OFFICE_WEEK, "2026-01-10T12:00Z", false, -18.5, 45],
  ["a night that begins on Monday, before midnight", week({ 1: NIGHT }), "2026-01-05T23:00Z", true, -1, 7],
  ["a night that begins on Monday, after midnight", week({ 1: NIGHT }), "2026-01-06T05:00Z", true, -7, 1],
  [
    "a night that begins on Saturday and continues into the next week",
    week({ 6: NIGHT }),
    "2026-01-11T05:00Z",
    true,
    -7,
    1,
  ],
  ["two whole days have no gap at midnight", week({ 1: ALL_DAY, 2: ALL_DAY }), "2026-01-05T12:00Z", true, -12, 36],
  ["a day from midnight to midnight", week({ 1: MIDNIGHT }), "2026-01-05T12:00Z", true, -12, 12],
  ["all days from midnight to midnight", Array<DaySchedule>(7).fill(MIDNIGHT), "2026-01-05T12:00Z", true],
  ["all days", Array<DaySchedule>(7).fill(ALL_DAY), "2026-01-05T12:00Z", true],
  ["no day", week({}), "2026-01-05T12:00Z", false],
];

for (const [description, days, at, isOpen, since, until] of CASES) {
  Deno.test(`scheduleAt() evaluates ${description}`, () => {
    const nowMs = Date.parse(at);
    assert.deepEqual(scheduleAt(days, { nowMs, timezone: "UTC" }), {
      isOpen,
      sinceMs: since === undefined ? 0 : nowMs + since * HOUR_MS,
      untilMs: until === undefined ? Infinity : nowMs + until * HOUR_MS,
    });
  });
}

Deno.test("scheduleAt() reads a schedule in the server's time zone", () => {
  const nowMs = Date.parse("2026-01-05T22:30Z"); // Tuesday, 9:30 in Sydney.
  assert.equal(scheduleAt(week({ 2: OFFICE }), { nowMs, timezone: "Australia/Sydney" }).isOpen, true);
  assert.equal(scheduleAt(week({ 2: OFFICE }), { nowMs, timezone: "UTC" }).isOpen, false);
});

Deno.test("minutesOf() only accepts upstream's time format", () => {
  const times = ["12:00am", "9:05am", "09:05am", "12:30pm", "11:59pm", "13:00pm", "9:5am", "9:00", ""];
  assert.deepEqual(times.map(minutesOf), [0, 545, 545, 750, 1439, undefined, undefined, undefined, undefined]);
});
