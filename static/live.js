// Updates live regions and submits action forms in place, preserving focus, scroll position, open menus and input.

import { update } from "./update.js";

const lookAgainMs = 3_000;
const line = document.querySelector("#line");
const news = document.querySelector("#news");

/** Returns the live regions. The first sets the polling interval. */
const liveParts = (page = document) => [...page.querySelectorAll("[data-live]")];
const parse = (html) => new DOMParser().parseFromString(html, "text/html");

const said = () => [...document.querySelectorAll("[data-said]")].map((element) => element.dataset.said);

/** Updates regions and announces changes to screen readers. */
function show(parts) {
  const before = new Set(said());
  const focused = document.activeElement;
  const place = focused.closest("[id]")?.id;
  for (const [shown, next] of parts) update(shown, next);
  // The button under the focus may have become another one.
  if (!focused.isConnected) document.getElementById(place)?.querySelector("form .button")?.focus();
  const changes = said().filter((text) => !before.has(text));
  if (changes.length > 0) news.textContent = changes.join(", ");
  dispatchEvent(new Event("knot:updated"));
}

let timer;
/** Request sequence number, used to discard stale responses. */
let latest = 0;
/** Number of pending form submissions, whose responses take priority over polling. */
let unanswered = 0;

/** A reload would cancel the user's navigation. */
addEventListener("beforeunload", () => {
  latest++;
  timer = setTimeout(refresh, lookAgainMs);
});

async function refresh() {
  clearTimeout(timer);
  if (unanswered > 0) return;
  const turn = ++latest;
  const url = new URL(location.href);
  url.searchParams.set("part", "live");
  let pauseMs = lookAgainMs;
  try {
    const answer = await fetch(url);
    if (turn !== latest) return;
    // Signed out, deleted, or not allowed any more: the page says which.
    if (answer.redirected || answer.status === 403 || answer.status === 404) return location.reload();
    if (!answer.ok) throw new Error(answer.statusText);
    const next = liveParts(parse(await answer.text()));
    if (turn !== latest) return;
    show(next.map((part) => [document.getElementById(part.id), part]));
    line.textContent = "";
    if (events.readyState === EventSource.CLOSED) connect(); // Browsers do not reconnect after an error response.
    pauseMs = Number(liveParts()[0].dataset.live);
  } catch {
    if (turn !== latest) return;
    line.textContent = "Connection lost, reconnecting…";
  }
  timer = setTimeout(refresh, pauseMs);
}

/** Submits a form and displays the response. */
async function send(address, body) {
  const turn = ++latest;
  unanswered++;
  try {
    const answer = await fetch(address, { method: "POST", body });
    const next = parse(await answer.text()).querySelector("main");
    if (turn !== latest) return;
    if (new URL(answer.url).pathname !== location.pathname) return location.assign(answer.url);
    show([[document.querySelector("main"), next]]);
  } catch {
    line.textContent = "The server did not respond. Try again.";
  } finally {
    unanswered--;
  }
  if (liveParts().length > 0) void refresh(); // Catch up on changes during the submission.
}

let isSending = false;
addEventListener("submit", async (event) => {
  const { target: form, submitter } = event;
  if (!form.hasAttribute("data-act")) return;
  event.preventDefault();
  closeMenus();
  if (isSending) return;
  isSending = true;
  clearTimeout(timer);
  await send(submitter.getAttribute("formaction") ?? form.getAttribute("action"), new FormData(form, submitter));
  isSending = false;
});

// Refresh a form whose fields depend on a selection.
addEventListener("change", ({ target }) => {
  if (target.type !== "radio" || !target.form.hasAttribute("data-choose")) return;
  const body = new FormData(target.form);
  body.set("intent", "choose");
  void send(location.href, body);
});

function closeMenus(except) {
  for (const menu of document.querySelectorAll(".more[open]")) if (menu !== except) menu.open = false;
}
addEventListener("click", ({ target }) => closeMenus(target.closest(".more")));
addEventListener("keydown", ({ key, target }) => {
  const menu = target.closest?.(".more[open]");
  if (key !== "Escape" || !menu) return;
  closeMenus();
  menu.querySelector("summary").focus();
});

let events;
function connect() {
  events = new EventSource("/api/events");
  events.addEventListener("message", ({ data }) => JSON.parse(data).type.startsWith("space:") && refresh());
}

/** Subscribes only while the page is visible, because browsers allow six connections per server. */
function listen() {
  events?.close();
  clearTimeout(timer);
  if (document.hidden || liveParts().length === 0) return;
  connect();
  void refresh();
}

listen();
document.addEventListener("visibilitychange", listen);
addEventListener("pagehide", () => events?.close());
addEventListener("pageshow", (event) => event.persisted && listen());
