// Buttons with `data-copy` copy the text of the element before them.

const CONFIRMATION_MS = 1_500;

addEventListener("click", async ({ target }) => {
  const button = target.closest("button[data-copy]");
  if (!button) return;
  const source = button.previousElementSibling;
  getSelection().selectAllChildren(source);
  // The Clipboard API is missing on plain HTTP.
  const isCopied = await navigator.clipboard?.writeText(source.textContent).then(() => true, () => false) ??
    document.execCommand("copy");
  if (!isCopied) return;
  button.textContent = "Copied";
  document.querySelector("#news")?.replaceChildren("Copied");
  setTimeout(() => button.textContent = "Copy", CONFIRMATION_MS);
});
