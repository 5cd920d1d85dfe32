// Measures the latency from the user to each zone. Shared by the new-space form and the CLI.

/** The first request also pays for DNS, TCP and TLS, so the fastest of several counts. */
const PROBES = 3;
/** A smaller difference is noise, and no reason to leave the default zone. */
const SIGNIFICANT_MS = 15;
export const PROBE_TIMEOUT_MS = 1_500;

/**
 * @typedef {object} Zone
 * @property {string} zone
 * @property {string} url a server of the zone, or "" if the zone has no address of its own
 * @property {number} [serverMs] round trip from the connected server to the zone
 *
 * @typedef {object} ZoneLatency
 * @property {string} zone
 * @property {number} ms Infinity if unknown
 * @property {boolean} isDirect false if the value is the path through the connected server
 */

/**
 * Measures all zones concurrently and returns them nearest first.
 *
 * @param {readonly Zone[]} zones
 * @param {{ home: string, probe: (url: string) => Promise<unknown>, nowMs: () => number }} client
 *   `home` is the connected server; `probe` sends one request without credentials
 * @returns {Promise<ZoneLatency[]>}
 */
export async function measureZones(zones, { home, probe, nowMs }) {
  const measure = async (/** @type {string} */ server) => {
    let best = Infinity;
    for (let round = 0; server !== "" && round < PROBES; round++) {
      const startMs = nowMs();
      if (!await probe(`${server}/healthz`).then(() => true, () => false)) break;
      best = Math.min(best, nowMs() - startMs);
    }
    return best;
  };
  const [homeMs, ...directMs] = await Promise.all([home, ...zones.map(({ url }) => url)].map(measure));
  return zones.map(({ zone, serverMs = Infinity }, index) => {
    const isDirect = directMs[index] < Infinity;
    return { zone, isDirect, ms: isDirect ? directMs[index] : homeMs + serverMs };
  }).sort((a, b) => a.ms === b.ms ? 0 : a.ms - b.ms);
}

/**
 * Returns the nearest zone, preferring `defaultZone` unless another is significantly nearer.
 *
 * @param {readonly ZoneLatency[]} measured nearest first, and not empty
 * @param {string | undefined} defaultZone
 * @returns {ZoneLatency}
 */
export function nearestZone(measured, defaultZone) {
  return measured.find(({ zone, ms }) => zone === defaultZone && ms <= measured[0].ms + SIGNIFICANT_MS) ?? measured[0];
}

/**
 * Formats a latency, marking an estimate with a tilde.
 *
 * @param {ZoneLatency} latency
 * @returns {string}
 */
export function latencyText({ ms, isDirect }) {
  return ms === Infinity ? "unknown" : `${isDirect ? "" : "~"}${Math.max(1, Math.round(ms))} ms`;
}
