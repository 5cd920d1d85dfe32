// Counts unsaved changes, warns before leaving the page, and adds and removes rows.

const forms = [...document.querySelectorAll("main form[method=post]")];

/** Passwords are excluded because browsers autofill them. */
const UNCOUNTED = ["hidden", "submit", "fieldset", "password"];

/** The form being submitted, which may leave the page without a warning. */
let submitted;
let countTimer;

/** Returns a control's current or initial value. */
function valueOf(control, { isInitial }) {
  if (control.type === "checkbox") return isInitial ? control.defaultChecked : control.checked;
  if (control.options === undefined) return isInitial ? control.defaultValue : control.value;
  const options = [...control.options];
  return (options.find((option) => isInitial ? option.defaultSelected : option.selected) ?? options[0])?.value;
}

/** Returns a form's values by record field. Non-empty rows are grouped into one field. */
function contentOf(form, options = { isInitial: false }) {
  const content = new Map();
  for (const control of form.elements) {
    if (control.name === "" || UNCOUNTED.includes(control.type)) continue;
    const row = control.closest(".cells");
    if (row !== null && ![...row.querySelectorAll("input")].some((cell) => valueOf(cell, options))) continue;
    const field = row?.parentElement.closest("[role=group]").id ?? control.name;
    content.set(field, `${content.get(field) ?? ""}\n${valueOf(control, options)}`);
  }
  return content;
}

const loaded = new Map(forms.map((form) => [form, contentOf(form, { isInitial: true })]));

/** Returns the names of the fields that differ from the record, including edits from a rejected or validated form. */
function changesOf(form) {
  const [before, now] = [loaded.get(form), contentOf(form)];
  const names = new Set(form.querySelector("[data-changes]")?.dataset.changes.split(" ").filter(Boolean));
  for (const name of [...before.keys(), ...now.keys()]) if (before.get(name) !== now.get(name)) names.add(name);
  return names;
}

function count() {
  for (const form of forms) {
    const counter = form.querySelector("[data-changes]");
    if (counter === null) continue;
    const { size } = changesOf(form);
    const text = size === 0 ? "" : size === 1 ? "1 change" : `${size} changes`;
    if (counter.textContent !== text) counter.textContent = text;
  }
}

addEventListener("beforeunload", (event) => {
  if (forms.some((form) => form !== submitted && changesOf(form).size > 0)) event.preventDefault();
});
addEventListener("submit", (event) => submitted = event.target);
addEventListener("input", ({ target }) => {
  submitted = undefined; // The submission failed or has completed.
  const day = target.closest(".week");
  if (day !== null) drawSchedule(day);
  // Inserting many lines fires one event per line.
  clearTimeout(countTimer);
  countTimer = setTimeout(count);
});

/** Creates an empty row to follow `row`. */
function nextRow(row) {
  const next = row.cloneNode(true);
  for (const element of [next, ...next.querySelectorAll("[id], [for], [aria-label]")]) {
    for (const name of ["id", "for", "aria-label"]) {
      const text = element.getAttribute(name);
      if (text !== null) element.setAttribute(name, text.replace(/\d+$/, (number) => Number(number) + 1));
    }
  }
  for (const cell of next.querySelectorAll("input")) cell.value = "";
  return next;
}

/** Reveals the first spare row, and appends a new spare one. */
function addRow(list, values = []) {
  const row = list.querySelector(".spare");
  const last = [...list.querySelectorAll(".spare")].at(-1);
  last.after(nextRow(last));
  row.classList.remove("spare");
  const cells = row.querySelectorAll("input, select");
  values.forEach((value, at) => cells[at].value = value);
  return cells[0];
}

function removeRow(list, row) {
  while (row.nextElementSibling?.matches(".error")) row.nextElementSibling.remove();
  row.remove();
  list.querySelector("[data-add]").focus();
}

/** Redraws a day's schedule bar, matching the server's rendering. */
function drawSchedule(day) {
  const [isOn, from, to] = [...day.querySelectorAll("input")].map((cell) =>
    cell.type === "checkbox" ? cell.checked : cell.valueAsNumber / 864_000
  );
  const spans = !isOn || Number.isNaN(from + to) ? [] : from < to ? [[from, to]] : [[0, to], [from, 100]];
  day.querySelector("svg").innerHTML = spans.map(([start, end]) => `<rect x="${start}%" width="${end - start}%"/>`)
    .join("");
}

function copyFirstDay(list) {
  const [first, ...days] = [...list.querySelectorAll(".week")].map((day) => day.querySelectorAll("input"));
  for (const cells of days) {
    cells.forEach((cell, at) => Object.assign(cell, { checked: first[at].checked, value: first[at].value }));
  }
  list.querySelectorAll(".week").forEach(drawSchedule);
}

addEventListener("click", ({ target }) => {
  const button = target.closest("button[type=button]");
  const list = button?.closest(".field[role=group]");
  if (!list) return;
  const { add, remove, copy } = button.dataset;
  if (add !== undefined) addRow(list, add.split(" ").filter(Boolean)).focus();
  if (remove !== undefined) removeRow(list, button.closest(".cells"));
  if (copy !== undefined) copyFirstDay(list);
  list.dispatchEvent(new Event("input", { bubbles: true }));
});

/** After Back or a reload, the browser restores input, including that of spare rows. */
addEventListener("pageshow", () => {
  for (const row of document.querySelectorAll(".spare")) {
    if ([...row.querySelectorAll("input")].some(({ value }) => value !== "")) addRow(row.parentElement);
  }
  submitted = undefined;
  count();
});
