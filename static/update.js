// Patches the DOM in place, preserving focus, scroll position, open menus and input.

function isSameKind(a, b) {
  return a.nodeName === b.nodeName && a.id === b.id && a.getAttribute?.("class") === b.getAttribute?.("class");
}

/** Updates `shown` to match `next`, touching only what differs. */
export function update(shown, next) {
  if (shown.nodeType !== Node.ELEMENT_NODE) {
    if (shown.data !== next.data) shown.data = next.data;
    return;
  }
  for (const { name } of [...shown.attributes]) {
    if (name !== "open" && !next.hasAttribute(name)) shown.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (shown.getAttribute(name) !== value) shown.setAttribute(name, value);
  }
  let at = shown.firstChild;
  for (const child of [...next.childNodes]) {
    let same = at;
    while (same !== null && !isSameKind(same, child)) same = same.nextSibling;
    if (same === null) {
      shown.insertBefore(child, at);
      continue;
    }
    while (at !== same) {
      const removed = at;
      at = at.nextSibling;
      removed.remove();
    }
    update(at, child);
    at = at.nextSibling;
  }
  while (at !== null) {
    const removed = at;
    at = at.nextSibling;
    removed.remove();
  }
}
