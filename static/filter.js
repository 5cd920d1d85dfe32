// Searches a list while typing: loads the page that the form would load, and takes its results.

for (const form of document.querySelectorAll("form[data-filter]")) {
  let isSearching = false;
  let isChanged = false;
  const search = async () => {
    const url = new URL(form.action);
    url.search = new URLSearchParams(new FormData(form)).toString();
    let answer, page;
    try {
      answer = await fetch(url, { headers: { Accept: "text/html" } });
      page = await answer.text();
    } catch {
      return; // Offline. The submit button still works after reconnecting.
    }
    if (!answer.ok || answer.redirected) return location.assign(url);
    const loaded = new DOMParser().parseFromString(page, "text/html");
    const results = loaded.querySelector("#results");
    if (results === null) return location.assign(url);
    document.querySelector("#results").replaceChildren(...results.childNodes);
    // Update in place, because screen readers do not announce a replaced status element.
    document.querySelector("#count").textContent = loaded.querySelector("#count").textContent;
    history.replaceState(null, "", url);
  };
  // One search at a time: what was typed meanwhile comes with the next.
  form.addEventListener("input", async () => {
    isChanged = true;
    if (isSearching) return;
    isSearching = true;
    while (isChanged) {
      isChanged = false;
      await search();
    }
    isSearching = false;
  });
}
