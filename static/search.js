// The command palette, opened with Ctrl-K. Without scripts, its links lead to the search page.

const pauseMs = 80;

const dialog = document.createElement("dialog");
dialog.className = "palette";
dialog.ariaLabel = "Search and commands";
dialog.innerHTML = `<form role="search">
  <input type="search" aria-label="Search" placeholder="Search or run a command" autocomplete="off">
</form>
<div></div>
<footer class="row quiet">
  <span><kbd>↑</kbd> <kbd>↓</kbd> select</span><span><kbd>Enter</kbd> open</span><span class="end"><kbd>Esc</kbd> close</span>
</footer>`;
const [form, found] = dialog.children;
const input = form.firstElementChild;

let timer;
let latest = 0;
let shown = Promise.resolve();

async function search() {
  const requestId = ++latest;
  let results;
  try {
    const response = await fetch(`/search?q=${encodeURIComponent(input.value)}`, { headers: { Accept: "text/html" } });
    results = new DOMParser().parseFromString(await response.text(), "text/html").querySelector("#found");
  } catch {
    // Offline; reported below.
  }
  if (requestId !== latest) return;
  // Do not navigate, because the page may have unsaved input.
  if (results) found.replaceChildren(...results.childNodes);
  else found.textContent = "The server did not respond, or your session has expired.";
}

function open() {
  if (dialog.open) return;
  document.body.append(dialog);
  input.value = "";
  dialog.showModal();
  shown = search();
}

input.addEventListener("input", () => {
  clearTimeout(timer);
  shown = new Promise((resolve) => timer = setTimeout(resolve, pauseMs)).then(search);
});

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  await shown;
  found.querySelector("a")?.click();
});

dialog.addEventListener("keydown", (event) => {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step === undefined || event.isComposing) return; // Input method editors use these keys.
  event.preventDefault();
  const stops = [input, ...found.querySelectorAll("a")];
  stops[stops.indexOf(document.activeElement) + step]?.focus();
});

// A click on the backdrop.
dialog.addEventListener("click", (event) => event.target === dialog && dialog.close());
// The event is queued, so Ctrl-K may have reopened the dialog by now.
dialog.addEventListener("close", () => dialog.open || dialog.remove());

addEventListener("keydown", (event) => {
  if (event.key.toLowerCase() !== "k" || !(event.ctrlKey || event.metaKey) || event.shiftKey || event.altKey) return;
  event.preventDefault();
  open();
});

for (const link of document.querySelectorAll('a[href="/search"]')) {
  link.addEventListener("click", (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    document.querySelector("#side:popover-open")?.hidePopover();
    open();
  });
}
