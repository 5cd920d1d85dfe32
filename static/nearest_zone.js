// Shows the user's own latency to each zone of the new-space form, and selects the nearest until the user chooses.

import { latencyText, measureZones, nearestZone, PROBE_TIMEOUT_MS } from "./zone_latency.js";

const client = {
  home: location.origin,
  nowMs: () => performance.now(),
  probe: (url) =>
    fetch(url, {
      mode: "no-cors",
      cache: "no-store",
      credentials: "omit",
      signal: AbortSignal.timeout(PROBE_TIMEOUT_MS),
    }),
};
const choices = () => [...document.querySelectorAll("input[name=zone][data-url]")];
const zoneNames = () => JSON.stringify(choices().map(({ value }) => value));

/** By list of zones, which depends on the selected template. */
const measurements = new Map();
/** The user may have chosen in a rejected form, or before this script has loaded. */
let hasChosen = document.querySelector("[data-zone-chosen], [name=zone]:checked:not([checked])") !== null;

async function suggest() {
  if (choices().length === 0) return;
  const key = zoneNames();
  if (!measurements.has(key)) {
    const zones = choices().map(({ value, dataset }) => ({
      zone: value,
      url: dataset.url,
      serverMs: Number(dataset.ms ?? Infinity),
    }));
    measurements.set(key, measureZones(zones, client));
  }
  const measured = await measurements.get(key);
  if (key !== zoneNames()) return;
  const nearest = nearestZone(measured, choices().find(({ dataset }) => "default" in dataset)?.value);
  for (const input of choices()) {
    const label = input.closest("label");
    const isNearest = input.value === nearest.zone;
    label.querySelector("[data-latency]").textContent = latencyText(measured.find(({ zone }) => zone === input.value));
    label.querySelector("[data-nearest]").hidden = !isNearest;
    if (isNearest && !hasChosen) input.checked = true;
    if (input.checked) document.querySelector("#chosen-zone").textContent = input.value;
  }
}

addEventListener("click", ({ target }) => hasChosen ||= target.name === "zone");
addEventListener("knot:updated", suggest);
void suggest();
