import type { SimulatedServer } from "./simulated_server.ts";
import type { Simulation } from "./simulation.ts";
import type { Verdict } from "./verdict.ts";

/** Time for a departure to reach all members. */
const LEAVE_MS_MAX = 2_000;
/** Observation time after a departure, which covers several redial intervals. */
const WATCH_MS = 15_000;
const POLL_MS = 100;

/**
 * Stops `leaver` gracefully. All members must show it as leaving rather than dead, and only those that have it as a
 * configured peer may keep dialing it.
 */
export async function checkGracefulStop(
  simulation: Simulation,
  leaver: SimulatedServer,
  verdict: Verdict,
): Promise<void> {
  const { clock } = simulation;
  await simulation.stop(leaver);
  await clock.run(LEAVE_MS_MAX);
  const callers = new Set<string>();
  const addressed = new Set<string>();
  const unsubscribe = simulation.onMessage(({ address }, direction, _message, { peer }) => {
    // A delayed packet from before the departure looks like a return, so a response is allowed.
    if (direction === "received" && peer === leaver.nodeId) addressed.add(address);
    if (direction === "sent" && peer === leaver.address && !addressed.has(address)) callers.add(address);
  });
  await clock.run(WATCH_MS);
  unsubscribe();
  for (const { name, address, peers, node } of simulation.running) {
    const state = node!.status().members.find(({ id }) => id === leaver.nodeId)?.state;
    if (state !== "leaving") verdict.fail(`${name} shows ${leaver.name}, which was stopped, as ${state}`);
    if (callers.has(address) && !peers.includes(leaver.address)) {
      verdict.fail(`${name} redials ${leaver.name}, which announced its departure`);
    }
  }
}

/** Crashes `victim`. All other servers must declare it dead within `limitMs`, and no other member. */
export async function checkCrashDetection(
  simulation: Simulation,
  victim: SimulatedServer,
  { limitMs, verdict }: { limitMs: number; verdict: Verdict },
): Promise<void> {
  const { clock } = simulation;
  simulation.crash(victim, "machine");
  const uninformed = () =>
    simulation.running.filter(({ node }) =>
      node!.status().members.find(({ id }) => id === victim.nodeId)?.state !== "dead"
    );
  for (let waitedMs = 0; waitedMs < limitMs && uninformed().length > 0; waitedMs += POLL_MS) await clock.run(POLL_MS);
  const names = uninformed().map(({ name }) => name).join(", ");
  if (names !== "") {
    verdict.fail(`${names}: ${limitMs} ms after its crash do not know that ${victim.name} is dead`);
  }
}
