// Updates the Cluster Info page from server-sent events, patching only what changed.

import { setServerClock } from "./moments.js";
import { update } from "./update.js";

const frame = document.querySelector("[data-events]");
const body = document.querySelector("#servers");
const live = document.querySelector("#live");
const announcement = document.querySelector("#announce");

function rowOf(html) {
  const holder = document.createElement("tbody");
  holder.innerHTML = html;
  return holder.firstElementChild;
}

/** Replaces the contents of an element. */
function refill(id, html) {
  const shown = document.getElementById(id);
  const next = shown.cloneNode();
  next.innerHTML = html;
  update(shown, next);
}

/** Announces changes to screen readers. */
function announce(changes) {
  if (changes.length > 0) announcement.textContent = changes.join(", ");
}

function show({ wallMs, order, rows, picture, summary }) {
  const changes = [];
  for (const [id, html] of Object.entries(rows)) {
    const row = rowOf(html);
    const shown = document.getElementById(id);
    if (shown === null) {
      body.append(row);
      changes.push(`${row.dataset.name} joined and is ${row.dataset.state}`);
      continue;
    }
    if (shown.dataset.state !== row.dataset.state) changes.push(`${row.dataset.name} is ${row.dataset.state}`);
    update(shown, row);
  }
  for (const row of [...body.children]) if (!order.includes(row.id)) row.remove();
  order.forEach((id, at) => {
    const row = document.getElementById(id);
    if (row !== null && body.children[at] !== row) body.insertBefore(row, body.children[at] ?? null);
  });
  if (picture !== undefined) refill("picture", picture);
  if (summary !== undefined) refill("summary", summary);
  setServerClock(wallMs);
  announce(changes);
}

const retryDelayMs = 3_000;
let events;

function connect() {
  events = new EventSource(frame.dataset.events);
  events.addEventListener("cluster", (event) => {
    if (live.textContent !== "Live") live.textContent = "Live";
    show(JSON.parse(event.data));
  });
  // The session ended or the permission was revoked. The reloaded page explains which.
  events.addEventListener("end", () => location.reload());
  events.addEventListener("error", () => {
    live.textContent = "Connection lost, reconnecting…";
    // The browser reconnects after a network error, but not after an error response.
    if (events.readyState === EventSource.CLOSED) setTimeout(reconnect, retryDelayMs);
  });
}

/** Polls until the server responds again, then reconnects. */
async function reconnect() {
  try {
    const response = await fetch(location.href, { redirect: "manual" });
    if (response.type === "opaqueredirect" || response.status === 403 || response.status === 404) {
      return location.reload();
    }
    if (response.ok) return connect();
  } catch {
    // Still unreachable.
  }
  setTimeout(reconnect, retryDelayMs);
}

connect();
addEventListener("pagehide", () => events.close());
addEventListener("pageshow", (event) => event.persisted && connect());
