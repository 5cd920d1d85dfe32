import assert from "node:assert/strict";
import type { Write } from "../../src/cluster/records/mod.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import type { Simulation } from "./simulation.ts";

/** Commits `writes` on `server`, advancing virtual time until they are stored. */
export async function commit(simulation: Simulation, server: SimulatedServer, ...writes: Write[]): Promise<void> {
  assert.equal((await simulation.finish(server.node!.write(writes))).kind, "committed");
}

/** Creates or updates the groups `ids` with `bytes` of incompressible data each. */
export async function writeGroups(
  simulation: Simulation,
  server: SimulatedServer,
  { ids, bytes }: { ids: readonly string[]; bytes: number },
): Promise<void> {
  const writes = ids.map((id): Write => {
    const data = new Uint8Array(Uint32Array.from({ length: bytes / 4 }, () => simulation.random.uint32()).buffer);
    return { op: server.node!.get("group", id) ? "update" : "create", kind: "group", id, fields: { data } };
  });
  while (writes.length > 0) await commit(simulation, server, ...writes.splice(0, 100));
}

/** Limits the bandwidth that all of the server's connections share, in each direction. The queue is unbounded. */
export function throttle({ network, clock }: Simulation, { address }: SimulatedServer, bytesPerSecond: number): void {
  const { delivery } = network;
  const freeAtMs = { up: 0, down: 0 };
  network.delivery = (from, to, channel, bytes) => {
    const { delaysMs } = delivery(from, to, channel, bytes);
    if (from !== address && to !== address) return { delaysMs };
    const direction = from === address ? "up" : "down";
    const nowMs = clock.monotonicMs();
    freeAtMs[direction] = Math.max(nowMs, freeAtMs[direction]) + 1_000 * bytes / bytesPerSecond;
    return { delaysMs: delaysMs.map((delayMs) => delayMs + freeAtMs[direction] - nowMs) };
  };
}

/** Collects every suspicion and death from now on, as "observer: subject state". */
export function recordSuspicions(simulation: Simulation): string[] {
  const suspicions: string[] = [];
  simulation.log.onLine(({ name, message, fields }) => {
    if (message !== "Member changed state" || !["suspect", "dead"].includes(String(fields.state))) return;
    suspicions.push(`${name}: ${fields.zone} ${fields.state}`);
  });
  return suspicions;
}
