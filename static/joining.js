// Polls until the server is ready, then loads the requested page.

const pauseMs = 2_000;

async function poll() {
  try {
    const response = await fetch(location.href, { headers: { Accept: "text/html" } });
    if (response.status !== 503 || response.redirected) return location.reload();
    const loaded = new DOMParser().parseFromString(await response.text(), "text/html").querySelector("#tried");
    const shown = document.querySelector("#tried");
    if (loaded !== null && loaded.innerHTML !== shown.innerHTML) shown.replaceChildren(...loaded.childNodes);
  } catch {
    // The server is restarting; retry.
  }
  setTimeout(poll, pauseMs);
}

setTimeout(poll, pauseMs);
