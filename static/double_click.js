// Ignores the second click of a double click, which could hit whatever replaced the button, such as the next row's
// "Delete".
addEventListener("click", (event) => {
  if (event.detail > 1 && event.target.closest("button[type=submit]")) event.preventDefault();
});
