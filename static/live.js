// Keeps what changes by itself up to date, in its place: focus, scroll, open menus and typed text stay. Forms that only say what to do are
// sent from here, for the same reason.

import { update } from "./update.js";

const lookAgainMs = 3_000;
const line = document.querySelector("#line");
const news = document.querySelector("#news");

/** Parts that change by themselves. The first one says how soon to look again. */
const liveParts = (page = document) => [...page.querySelectorAll("[data-live]")];
const parse = (html) => new DOMParser().parseFromString(html, "text/html");

const said = () => [...document.querySelectorAll("[data-said]")].map((element) => element.dataset.said);

/** Updates parts of the page, and says in words what changed, for those who cannot see it. */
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
/** Counts what was asked for: an answer that was overtaken is not shown. */
let latest = 0;
/** Forms whose answers are on their way: these bring the news with them, and a message that nothing may overtake. */
let unanswered = 0;

/** Somebody goes to another page: to load this one again would hold them back. */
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
    if (events.readyState === EventSource.CLOSED) connect(); // After an answer that was no stream, browsers give up.
    pauseMs = Number(liveParts()[0].dataset.live);
  } catch {
    if (turn !== latest) return;
    line.textContent = "Connection lost, reconnecting…";
  }
  timer = setTimeout(refresh, pauseMs);
}

/** Sends a form and shows the page that answers. */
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
  if (liveParts().length > 0) void refresh(); // There may have been news since.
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

// A form whose questions follow from an answer.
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

/** Only while somebody looks: a browser opens six lines to a server, for all of its windows. */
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
