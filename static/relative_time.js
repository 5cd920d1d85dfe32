/** @type {ReadonlyArray<readonly [unit: string, lengthMs: number]>} */
const steps = [["days", 86_400_000], ["h", 3_600_000], ["min", 60_000], ["s", 1_000]];

/** Rounds up to the next unit, to avoid "24 h" or "60 min". */
const roundUpThreshold = 0.975;

/**
 * Formats `atMs` relative to `nowMs`, both Unix times in milliseconds: "3 min ago", "in 2 days", or "now" within a
 * second. Rounds to the nearest unit. Shared by the server and the browser.
 *
 * @param {{ atMs: number, nowMs: number }} moments
 */
export function relativeTime({ atMs, nowMs }) {
  const distanceMs = Math.abs(atMs - nowMs);
  for (const [unit, lengthMs] of steps) {
    if (distanceMs < roundUpThreshold * lengthMs) continue;
    const count = Math.round(distanceMs / lengthMs);
    const length = count === 1 && unit === "days" ? "1 day" : `${count} ${unit}`;
    return atMs < nowMs ? `${length} ago` : `in ${length}`;
  }
  return "now";
}
