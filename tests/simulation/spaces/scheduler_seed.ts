import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { SchedulerZone } from "./scheduler_zone.ts";

const MINUTE_MS = 60_000;
const EVENTS = 40;
/** Long enough for a takeover to fit between a few events. */
const PAUSE_MS_MAX = 30_000;
/** Covers the longest retry delay and one scan of all claims. */
const RECOVERY_MS = 8 * MINUTE_MS;
/** The space that nobody touches, and that must therefore never restart. */
const UNTOUCHED = "untouched";

/** Runs random requests, crashes, partitions and outages on three servers with one scheduler. @throws naming the seed */
export async function runSchedulerSeed(seed: number): Promise<void> {
  using zone = await SchedulerZone.start({ servers: 3, seed });
  try {
    for (const [index, id] of [UNTOUCHED, "a", "b", "c"].entries()) await zone.create(zone.hosts[index % 3], id);
    await zone.act(zone.hosts[0], UNTOUCHED, "restart");
    await zone.act(zone.hosts[0], UNTOUCHED, "start");
    const instance = zone.scheduler.instances.get(UNTOUCHED);
    assert.equal(instance?.state, "running");
    zone.isLossy = seed % 2 === 0;
    for (let count = 0; count < EVENTS; count++) {
      injectEvent(zone);
      await zone.clock.run(zone.random.below(count % 3 === 0 ? 1_500 : PAUSE_MS_MAX));
    }
    zone.heal();
    await zone.clock.run(RECOVERY_MS);
    assertConverged(zone);
    assert.equal(zone.scheduler.instances.get(UNTOUCHED), instance, "the untouched space was restarted");
    assert.ok(!zone.requests.splice(0).includes("remove volume"), "a volume was deleted");
    await zone.clock.run(2 * MINUTE_MS);
    assert.deepEqual(
      zone.requests.filter((request) => !/^list|server claim/.test(request)),
      [],
      "idle spaces cause requests",
    );
  } catch (error) {
    const log = zone.log.lines.slice(-40).map(({ message, fields }) => `  ${message} ${JSON.stringify(fields)}`);
    throw new Error(`Scheduler seed ${seed} failed: ${(error as Error).message}\n${log.join("\n")}`, { cause: error });
  }
}

function injectEvent(zone: SchedulerZone): void {
  const pick = <T>(items: readonly T[]) => items[zone.random.below(items.length || 1)];
  const host = pick(zone.hosts), service = host.spaces?.service;
  const id = pick(host.disk.list("space").filter(({ id }) => id !== UNTOUCHED))?.id ?? "";
  const request = () => service?.act(OPERATOR, id, pick(["start", "start", "stop", "restart", "update"] as const));
  const crashOrRestart = () => service === undefined ? host.start() : host.kill();
  const deleted = service?.deletedSpaces(OPERATOR).at(0);
  void pick<() => unknown>([
    ...Array(5).fill(request),
    crashOrRestart,
    crashOrRestart,
    () => zone.network.isolated.delete(host.nodeId) || zone.isolate(host),
    () => zone.disconnected.delete(host) || zone.disconnected.add(host),
    () => host.isDiskFull = zone.random.below(3) === 0,
    () => host.clockOffsetMs = zone.random.below(10 * MINUTE_MS),
    () => deleted ? service?.undelete(OPERATOR, deleted.space_id) : service?.delete(OPERATOR, id),
  ])();
}

function assertConverged(zone: SchedulerZone): void {
  const { hosts, scheduler } = zone;
  for (const id of hosts[0].disk.ids("space")) {
    const space = zone.view(hosts[0], id), owner = zone.ownerOf(id);
    const context = `space ${id}: ${
      JSON.stringify([space, scheduler.instances.get(id), scheduler.claims.get(`space-${id}`)])
    }`;
    assert.equal(
      scheduler.instances.get(id)?.state,
      space?.wanted.run ? "running" : undefined,
      `wrong instance of ${context}`,
    );
    assert.ok(
      hosts.every((host) => host === owner || !host.spaces!.ledger.get(id)),
      `stale ledger entry of ${context}`,
    );
    if (space === undefined) continue;
    assert.equal(
      space.state?.phase ?? "stopped",
      space.wanted.run ? "running" : "stopped",
      `wrong phase of ${context}`,
    );
    if (owner !== undefined) assert.equal(space.node_id, owner.nodeId, `wrong host of ${context}`);
  }
  const tracked = hosts.flatMap(({ spaces }) => spaces!.ledger.list()).flatMap(({ volumes }) => Object.values(volumes));
  for (const name of scheduler.volumes.keys()) assert.ok(tracked.includes(name), `volume ${name} is lost`);
}
