// Keeps relative times ("3 s ago") ticking, against the server's clock as it stood when the page was made.

import { relativeTime } from "./relative_time.js";

/** The server's clock minus ours: a wrong clock here must not show in the times. */
let clockOffsetMs = Number(document.documentElement.dataset.wallMs) - Date.now();

let timer;

/** Synchronizes with the server's clock. */
export function setServerClock(wallMs) {
  clockOffsetMs = wallMs - Date.now();
  tick();
}

/** Updates all times in one batch to limit reflows. */
function tick() {
  clearTimeout(timer);
  timer = setTimeout(tick, 1_000);
  const nowMs = Date.now() + clockOffsetMs;
  for (const moment of document.querySelectorAll("time[data-moment]")) {
    const atMs = Date.parse(moment.dateTime);
    // Clock skew must not put past events in the future.
    const isEarly = moment.dataset.moment === "past" && atMs > nowMs;
    const text = isEarly ? "just now" : relativeTime({ atMs, nowMs });
    if (moment.textContent !== text) moment.textContent = text;
  }
}

tick();
