// A terminal that fills the page: xterm.js, and a connection to a shell in the space.

import { FitAddon } from "./vendor/addon-fit.mjs";
import { SearchAddon } from "./vendor/addon-search.mjs";
import { Unicode11Addon } from "./vendor/addon-unicode11.mjs";
import { WebLinksAddon } from "./vendor/addon-web-links.mjs";
import { TerminalClient } from "./terminal_client.js";
import { Terminal } from "./vendor/xterm.mjs";

const main = document.querySelector("main");
const find = (selector) => main.querySelector(selector);
const [host, state, shells, search, latency] = ["#terminal", "#state", "#shell", "#search", "#distance"].map(find);

// xterm.js creates style elements at run time, and the page's CSP allows only those with its nonce.
const create = document.createElement;
document.createElement = function (name, options) {
  const element = create.call(this, name, options);
  if (name === "style") element.nonce = main.nonce;
  return element;
};

const scrollbackLines = 10_000;
const terminal = new Terminal({
  allowProposedApi: true, // Required for Unicode 11 character widths.
  cursorBlink: !matchMedia("(prefers-reduced-motion: reduce)").matches,
  fontFamily: getComputedStyle(main).getPropertyValue("--code"),
  fontSize: 13,
  macOptionIsMeta: true,
  minimumContrastRatio: 4.5,
  scrollback: scrollbackLines,
  theme: {
    background: "#0f1417",
    foreground: "#e6ebec",
    cursor: "#5cc4be",
    cursorAccent: "#06201f",
    selectionBackground: "#2c5f5c",
    black: "#222b2f",
    red: "#ff9b93",
    green: "#68c98a",
    yellow: "#e6b34d",
    blue: "#85b5ff",
    magenta: "#d3a4f5",
    cyan: "#5cc4be",
    white: "#c9d1d5",
    brightBlack: "#84919a",
    brightRed: "#ffb8b2",
    brightGreen: "#93dbab",
    brightYellow: "#f2cc80",
    brightBlue: "#abccff",
    brightMagenta: "#e3c4fa",
    brightCyan: "#86d9d4",
    brightWhite: "#ffffff",
  },
});
const fit = new FitAddon();
const finder = new SearchAddon();
for (const addon of [fit, finder, new Unicode11Addon(), new WebLinksAddon()]) terminal.loadAddon(addon);
terminal.unicode.activeVersion = "11";
terminal.open(host);
fit.fit();
terminal.focus();

const client = new TerminalClient({
  openSocket(path) {
    const url = new URL(`${main.dataset.terminal}/${path}`, location.href);
    url.protocol = url.protocol.replace("http", "ws");
    return new WebSocket(url);
  },
  size: () => ({ columns: terminal.cols, rows: terminal.rows }),
});
for (const event of ["online", "pageshow", "focus"]) addEventListener(event, () => client.probe());

// Connection

function show(kind, label) {
  const indicator = state.firstElementChild;
  if (indicator.textContent === label) return;
  indicator.className = `state ${kind}`;
  indicator.textContent = label;
}

const printNotice = (text) => terminal.write(`\x1b[0m\r\n\x1b[2m${text}\x1b[0m\r\n`);

/** The action that Enter runs after the session has ended. */
let onEnter;

client.on("opened", ({ isContinuous, isSame, isReplaced }) => {
  sessionStorage.setItem("shell", client.name);
  if (!isContinuous && isSame) terminal.reset(); // The missed output exceeded the server's buffer.
  if (!isSame) terminal.write("\x1b[?1049l\x1b[!p"); // Reset the modes that the previous program left behind.
  if (isReplaced) {
    printNotice(
      "The previous session ended while disconnected, and unsent input was discarded. Started a new session.",
    );
  }
});
client.on("output", ({ bytes, done }) => {
  show("good", "Running");
  terminal.write(bytes, done);
});
client.on("started", (names) => {
  show("good", "Running");
  shells.replaceChildren(
    ...names.toSorted().map((name) => new Option(name, name, name === names[0], name === names[0])),
  );
});
client.on("latency", (ms) => latency.textContent = `${Math.max(1, Math.round(ms))} ms · `);
client.on("lost", (failures) => {
  show("warn", "Reconnecting");
  if (failures > 0) reloadIfRejected();
});
client.on("ended", ({ type, reason, exit_code: code }) => {
  show("off", "Ended");
  if (type === "taken") {
    printNotice("This session was opened in another window. Press Enter to reattach.");
    const { name } = client;
    onEnter = () => client.open({ name });
    return;
  }
  printNotice(
    type === "exited"
      ? `The shell exited${code ? ` with ${code}` : ""}. Press Enter to start a new session.`
      : `${reason}. Press Enter to retry.`,
  );
  onEnter = () => client.open();
  reloadIfRejected();
});

/** Reloads the page if the space has stopped or the user has signed out, to show the cause and remedy. */
async function reloadIfRejected() {
  try {
    const { type, status } = await fetch(location.href, { redirect: "manual" });
    if (type === "opaqueredirect" || (status >= 400 && status < 500)) location.reload();
  } catch {
    // The server is still unreachable.
  }
}

// Keys

let isCtrlHeld = false;
const ctrl = find('[data-key="Control"]');

function holdCtrl(isHeld) {
  isCtrlHeld = isHeld;
  ctrl.setAttribute("aria-pressed", String(isHeld));
}

terminal.onData((data) => {
  if (onEnter !== undefined) {
    if (data !== "\r") return;
    const action = onEnter;
    onEnter = undefined;
    return action();
  }
  // As in hardware terminals, Ctrl keeps only the low five bits.
  const isLetter = isCtrlHeld && /^[@-~]$/.test(data);
  if (isCtrlHeld) holdCtrl(false);
  client.type(isLetter ? String.fromCharCode(data.charCodeAt(0) & 31) : data);
});
terminal.onBinary((data) => client.type(Uint8Array.from(data, (letter) => letter.charCodeAt(0))));

terminal.attachCustomKeyEventHandler((event) => {
  if (event.type !== "keydown") return true;
  const key = event.key.toLowerCase();
  const isShortcut = event.metaKey || (event.ctrlKey && event.shiftKey);
  if (isShortcut && key === "f") openSearch();
  else if (key === "c" && (isShortcut || event.ctrlKey) && terminal.hasSelection()) copy();
  else return !(isShortcut && key === "v"); // Let the browser paste.
  event.preventDefault();
  return false;
});

async function copy() {
  const text = terminal.getSelection();
  terminal.clearSelection();
  if (navigator.clipboard !== undefined) return await navigator.clipboard.writeText(text);
  // The Clipboard API is missing on plain HTTP.
  terminal.textarea.value = text;
  terminal.textarea.select();
  document.execCommand("copy");
  terminal.textarea.value = "";
}

const arrowCodes = { Up: "A", Down: "B", Right: "C", Left: "D" };

for (const button of main.querySelectorAll("[data-key]")) {
  button.addEventListener("pointerdown", (event) => event.preventDefault()); // Keep the on-screen keyboard open.
  button.addEventListener("click", () => {
    const { key } = button.dataset;
    if (key === "Control") return holdCtrl(!isCtrlHeld);
    const arrow = `\x1b${terminal.modes.applicationCursorKeysMode ? "O" : "["}${arrowCodes[key]}`;
    terminal.input({ Escape: "\x1b", Tab: "\t" }[key] ?? arrow);
  });
}

// Toolbar

shells.addEventListener("change", () => {
  terminal.reset();
  client.open({ shell: shells.value });
  terminal.focus();
});

const searchInput = search.querySelector("input");

function openSearch() {
  search.hidden = false;
  searchInput.select();
  searchInput.focus();
}

find("#find").addEventListener("click", openSearch);
find("#previous").addEventListener("click", () => finder.findPrevious(searchInput.value));
searchInput.addEventListener("input", () => finder.findNext(searchInput.value, { incremental: true }));
search.addEventListener("submit", (event) => {
  event.preventDefault();
  finder.findNext(searchInput.value);
});
search.addEventListener("keydown", (event) => {
  if (event.key !== "Escape") return;
  search.hidden = true;
  terminal.focus();
});

find("#enlarge").addEventListener("click", async () => {
  if (document.fullscreenElement === null) await document.documentElement.requestFullscreen();
  else await document.exitFullscreen();
  terminal.focus();
});

const screenReaderButton = find("#aloud");

function setScreenReaderMode(isOn) {
  terminal.options.screenReaderMode = isOn;
  screenReaderButton.setAttribute("aria-pressed", String(isOn));
  localStorage.setItem("terminal-aloud", isOn ? "yes" : "");
}

setScreenReaderMode(localStorage.getItem("terminal-aloud") === "yes");
screenReaderButton.addEventListener("click", () => setScreenReaderMode(!terminal.options.screenReaderMode));

new ResizeObserver(() => fit.fit()).observe(host);
terminal.onResize(() => client.resize());
// An on-screen keyboard shrinks the visual viewport.
visualViewport?.addEventListener("resize", () => main.style.height = `${visualViewport.height}px`);

// A reloaded page keeps its session. Another window gets the one that its link names, a detached one or a new one.
const isReloaded = performance.getEntriesByType("navigation")[0]?.type === "reload";
const linked = new URLSearchParams(location.search).get("session");
client.open({ name: (isReloaded && sessionStorage.getItem("shell")) || linked || "" });
