// Filters a list while the user types, by fetching the form's target page and copying its results.

const queryOf = (form) => new URLSearchParams(new FormData(form)).toString();

for (const form of document.querySelectorAll("form[data-filter]")) {
  let isSearching = false;
  let isChanged = false;
  const search = async () => {
    const url = new URL(form.action);
    url.search = queryOf(form);
    let response, page;
    try {
      response = await fetch(url, { headers: { Accept: "text/html" } });
      page = await response.text();
    } catch {
      return; // Offline. The submit button still works after reconnecting.
    }
    if (!response.ok || response.redirected) return location.assign(url);
    const loaded = new DOMParser().parseFromString(page, "text/html");
    const results = loaded.querySelector("#results");
    if (results === null) return location.assign(url);
    document.querySelector("#results").replaceChildren(...results.childNodes);
    // Controls outside the results can depend on the filters too.
    for (const part of loaded.querySelectorAll("[data-filtered]")) {
      document.getElementById(part.id)?.replaceChildren(...part.childNodes);
    }
    // Update in place, because screen readers do not announce a replaced status element.
    document.querySelector("#count").textContent = loaded.querySelector("#count").textContent;
    history.replaceState(null, "", url);
  };
  // Serialize searches. Input that arrives during one triggers the next.
  const onInput = async () => {
    isChanged = true;
    if (isSearching) return;
    isSearching = true;
    while (isChanged) {
      isChanged = false;
      await search();
    }
    isSearching = false;
  };
  form.addEventListener("input", onInput);
  // On a slow link, the user may type before this script has loaded.
  const initial = form.cloneNode(true);
  initial.reset();
  if (queryOf(form) !== queryOf(initial)) void onInput();
}
