// Updates live regions and submits action forms in place, preserving focus, scroll position, open menus and input.

import { update } from "./update.js";

const retryDelayMs = 3_000;
const connectionStatus = document.querySelector("#line");
const announcement = document.querySelector("#news");

/** Returns the outermost live regions. The one with a value sets the polling interval. */
const liveRegions = (page = document) => [...page.querySelectorAll("[data-live]:not([data-live] *)")];
const parse = (html) => new DOMParser().parseFromString(html, "text/html");

const statusTexts = () => [...document.querySelectorAll("[data-said]")].map((element) => element.dataset.said);

/** How far the style sheet shifts the page while a menu is open, in pixels. See {@link keepMenuInPlace}. */
let menuShift = 0;
function setMenuShift(pixels) {
  menuShift = pixels;
  document.documentElement.style.setProperty("--menu-shift", `${pixels}px`);
}
addEventListener("toggle", ({ target }) => target.matches(".more") && setMenuShift(0), { capture: true });

/**
 * Runs `change` without moving the open menu, so that a click does not land on another item. For example, a row above
 * the menu changes height when its space starts. The browser's scroll anchoring does not help, because it only holds
 * the top of the window in place. Where the page cannot scroll far enough, it is shifted until the menu closes.
 */
function keepMenuInPlace(change) {
  const menu = document.querySelector(".more[open]");
  const top = menu?.getBoundingClientRect().top;
  change();
  if (!menu?.isConnected) return;
  const drift = () => menu.getBoundingClientRect().top - top;
  scrollBy(0, drift());
  setMenuShift(menuShift - drift());
}

/** Updates regions and announces changes to screen readers. */
function show(regions) {
  const before = new Set(statusTexts());
  const focused = document.activeElement;
  const focusedId = focused.closest("[id]")?.id;
  keepMenuInPlace(() => regions.forEach(([shown, next]) => update(shown, next)));
  // The focused button may have been replaced.
  if (!focused.isConnected) document.getElementById(focusedId)?.querySelector("form .button")?.focus();
  const changes = statusTexts().filter((text) => !before.has(text));
  if (changes.length > 0) announcement.textContent = changes.join(", ");
  dispatchEvent(new Event("knot:updated"));
}

let timer;
/** Request sequence number, used to discard stale responses. */
let latest = 0;
/** Number of pending form submissions, whose responses take priority over polling. */
let pendingSubmissions = 0;

/** A reload would cancel the user's navigation. */
addEventListener("beforeunload", () => {
  latest++;
  timer = setTimeout(refresh, retryDelayMs);
});

async function refresh() {
  clearTimeout(timer);
  if (pendingSubmissions > 0) return;
  const requestId = ++latest;
  const url = new URL(location.href);
  url.searchParams.set("part", "live");
  let pauseMs = retryDelayMs;
  try {
    const response = await fetch(url);
    if (requestId !== latest) return;
    // The session ended, the record was deleted or access was revoked. The reloaded page explains which.
    if (response.redirected || response.status === 403 || response.status === 404) {
      // A reload would discard the input of an edit form, which keeps it through a sign-in when it is submitted.
      if (document.querySelector("[data-changes]") === null) return location.reload();
      connectionStatus.textContent = response.redirected
        ? "Updates are paused, because your session has ended. Saving asks you to sign in, and keeps your input."
        : "Updates are paused, because this page is no longer available.";
      timer = setTimeout(refresh, retryDelayMs);
      return;
    }
    if (!response.ok) throw new Error(response.statusText);
    const next = liveRegions(parse(await response.text()));
    if (requestId !== latest) return;
    show(next.map((region) => [document.getElementById(region.id), region]).filter(([shown]) => shown !== null));
    connectionStatus.textContent = "";
    if (events.readyState === EventSource.CLOSED) connect(); // Browsers do not reconnect after an error response.
    pauseMs = Number(liveRegions().find(({ dataset }) => dataset.live).dataset.live);
  } catch {
    if (requestId !== latest) return;
    connectionStatus.textContent = "Connection lost, reconnecting…";
  }
  timer = setTimeout(refresh, pauseMs);
}

/** Submits a form and displays the response. */
async function send(address, body) {
  const requestId = ++latest;
  pendingSubmissions++;
  try {
    const response = await fetch(address, { method: "POST", body });
    const next = parse(await response.text()).querySelector("main");
    if (requestId !== latest) return;
    if (new URL(response.url).pathname !== location.pathname) return location.assign(response.url);
    show([[document.querySelector("main"), next]]);
  } catch {
    connectionStatus.textContent = "The server did not respond. Try again.";
  } finally {
    pendingSubmissions--;
  }
  if (liveRegions().length > 0) void refresh(); // Catch up on changes during the submission.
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

/** Refreshes a form whose fields depend on a selection. */
function choose(control) {
  if (control.type !== "radio" || !control.form.hasAttribute("data-choose")) return;
  const body = new FormData(control.form);
  body.set("intent", "choose");
  void send(location.href, body);
}
addEventListener("change", ({ target }) => choose(target));
// On a slow link, the user may choose before this script has loaded.
const chosenEarly = document.querySelector("[type=radio]:checked:not([checked])");
if (chosenEarly !== null) choose(chosenEarly);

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
  if (document.hidden || liveRegions().length === 0) return;
  connect();
  void refresh();
}

listen();
document.addEventListener("visibilitychange", listen);
addEventListener("pagehide", () => events?.close());
addEventListener("pageshow", (event) => event.persisted && listen());
