/** @type {ReadonlyArray<readonly [unit: string, lengthMs: number]>} */
const steps = [["days", 86_400_000], ["h", 3_600_000], ["min", 60_000], ["s", 1_000]];

/** Rounds up to the next unit, to avoid "24 h" or "60 min". */
const nearly = 0.975;

/**
 * `atMs` as seen from `nowMs`, both milliseconds since the Unix epoch: "3 min ago", "in 2 days", to the nearest unit; "now" within a second. Used
 * by the server, and by its pages.
 *
 * @param {{ atMs: number, nowMs: number }} moments
 */
export function relativeTime({ atMs, nowMs }) {
  const distanceMs = Math.abs(atMs - nowMs);
  for (const [unit, lengthMs] of steps) {
    if (distanceMs < nearly * lengthMs) continue;
    const count = Math.round(distanceMs / lengthMs);
    const length = count === 1 && unit === "days" ? "1 day" : `${count} ${unit}`;
    return atMs < nowMs ? `${length} ago` : `in ${length}`;
  }
  return "now";
}
