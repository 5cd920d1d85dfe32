// Keeps relative times ("3 s ago") current, based on the server's clock at render time.

import { relativeTime } from "./relative_time.js";

/** The server's clock offset, which compensates for a wrong local clock. */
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
  for (const element of document.querySelectorAll("time[data-moment]")) {
    const atMs = Date.parse(element.dateTime);
    // Clock skew must not put past events in the future.
    const isEarly = element.dataset.moment === "past" && atMs > nowMs;
    const text = isEarly ? "just now" : relativeTime({ atMs, nowMs });
    if (element.textContent !== text) element.textContent = text;
  }
}

tick();
