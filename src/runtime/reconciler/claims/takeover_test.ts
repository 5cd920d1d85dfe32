import assert from "node:assert/strict";
import { runSchedulerSeed } from "../../../../tests/simulation/spaces/scheduler_seed.ts";
import { SchedulerZone } from "../../../../tests/simulation/spaces/scheduler_zone.ts";
import { OPERATOR } from "../../../model/accounts/mod.ts";
import type { Instance } from "../../drivers/mod.ts";
import { RETENTION_MS } from "../../../model/spaces/mod.ts";

const MINUTE_MS = 60_000;

/** Starts a zone whose first server runs the space `web`. */
async function zoneWithSpace(servers = 2): Promise<SchedulerZone> {
  const zone = await SchedulerZone.start({ servers });
  await zone.create(zone.hosts[0], "web");
  await zone.act(zone.hosts[0], "web", "start");
  assert.equal(zone.view(zone.hosts[0], "web")?.state?.phase, "running");
  zone.requests.length = 0;
  return zone;
}

function workloadChanges({ requests }: SchedulerZone): string[] {
  return requests.filter((request) => ["submit", "terminate", "remove volume"].includes(request));
}

Deno.test("when the host dies, another server takes over within a minute without restarting the workload", async () => {
  using zone = await zoneWithSpace(3);
  const [host, other] = zone.hosts;
  await zone.settle(zone.create(host, "never-started"));
  host.kill();
  await zone.clock.run(MINUTE_MS);
  assert.notEqual(zone.view(other, "web")?.node_id, host.nodeId);
  assert.deepEqual(workloadChanges(zone), []);
  await zone.act(other, "web", "stop");
  await zone.act(other, "never-started", "start");
  assert.deepEqual([...zone.scheduler.instances.keys()], ["never-started"]);
});

Deno.test("partitioned servers that both reach the scheduler leave claim and workload alone", async () => {
  using zone = await zoneWithSpace();
  const [host, other] = zone.hosts;
  zone.isolate(host);
  await zone.act(other, "web", "stop");
  await zone.clock.run(6 * MINUTE_MS);
  assert.deepEqual([workloadChanges(zone), zone.requests.includes("swap space claim")], [[], false]);
  zone.heal();
  await zone.clock.run(MINUTE_MS);
  assert.deepEqual([workloadChanges(zone), zone.view(other, "web")?.node_id], [["terminate"], host.nodeId]);
});

Deno.test("a former host that returns with stale records does not undo its successor's work", async () => {
  using zone = await zoneWithSpace();
  const [host, other] = zone.hosts;
  host.kill();
  await zone.act(other, "web", "stop");
  await zone.clock.run(MINUTE_MS);
  zone.isolate(host);
  host.start();
  await zone.clock.run(3 * MINUTE_MS);
  assert.equal(zone.view(host, "web")?.wanted.run, true);
  assert.deepEqual([workloadChanges(zone), zone.ownerOf("web")?.nodeId], [["terminate"], other.nodeId]);
});

Deno.test("a successor does not obey a request older than the last one that the dead host obeyed", async () => {
  using zone = await zoneWithSpace();
  const [host, other] = zone.hosts;
  await zone.act(host, "web", "stop");
  zone.isolate(host);
  await zone.act(host, "web", "start");
  host.kill();
  await zone.clock.run(3 * MINUTE_MS);
  await zone.act(other, "web", "start");
  assert.deepEqual([workloadChanges(zone), zone.view(other, "web")?.state?.phase], [
    ["terminate", "submit"],
    "running",
  ]);
});

Deno.test("an outage of the scheduler causes no takeover and no deletion, and a restart waits for its end", async () => {
  using zone = await zoneWithSpace();
  const [host, other] = zone.hosts;
  zone.isolate(host);
  zone.disconnected.add(host).add(other);
  await zone.act(host, "web", "restart");
  await zone.clock.run(8 * MINUTE_MS);
  assert.match(zone.view(host, "web")!.state!.reason, /reach/);
  zone.disconnected.clear();
  await zone.clock.run(2 * MINUTE_MS);
  assert.deepEqual([workloadChanges(zone), zone.ownerOf("web")?.nodeId], [["terminate", "submit"], host.nodeId]);
});

Deno.test("a deleted space is taken over with its retention time, and can be restored with its volumes", async () => {
  using zone = await zoneWithSpace();
  const [host, other] = zone.hosts;
  await zone.act(host, "web", "stop");
  await zone.settle(host.spaces!.service.delete(OPERATOR, "web"));
  await zone.settle(host.spaces!.ledger.update("web", (entry) => entry.deleted_ms = 1234));
  host.kill();
  await zone.clock.run(MINUTE_MS);
  assert.equal(other.spaces!.ledger.get("web")?.deleted_ms, 1234);
  const restored = await zone.settle(other.spaces!.service.undelete(OPERATOR, "web"));
  assert.ok(restored.kind === "created");
  await zone.act(other, restored.id, "start");
  assert.deepEqual(zone.scheduler.instances.get(restored.id)?.volumes?.map(({ name }) => name), ["web-data", "cache"]);
  assert.ok(!zone.scheduler.claims.has("space-web"));
});

Deno.test("a volume that a stopped space of another host holds is neither listed as unused nor expired", async () => {
  using zone = await zoneWithSpace();
  const [host, other] = zone.hosts;
  await zone.create(other, "api");
  await zone.act(other, "api", "start");
  for (const id of ["web", "api"]) await zone.act(other, id, "stop");
  await zone.settle(host.spaces!.service.delete(OPERATOR, "web"));
  assert.deepEqual((await zone.settle(host.spaces!.unusedVolumes.list(OPERATOR))).map(({ name }) => name), [
    "web-data",
  ]);
  await zone.settle(host.spaces!.ledger.update("web", (entry) => entry.deleted_ms = RETENTION_MS - 1));
  await zone.clock.run(62 * MINUTE_MS);
  assert.deepEqual([...zone.scheduler.volumes.keys()], ["cache", "api-data"]);
  assert.ok(!zone.scheduler.claims.has("space-web"));
});

Deno.test("creating or starting a space on a scheduler is rejected with the name of a member that runs knot 0.2", async () => {
  using zone = await SchedulerZone.start();
  const [host, other] = zone.hosts;
  zone.describe(other, { protocolMax: 2 });
  await zone.settle(zone.create(host, "web"));
  await zone.act(host, "web", "start");
  assert.match(zone.view(host, "web")!.state!.reason, new RegExp(`Kubernetes.*${other.nodeId}`));
  const created = host.spaces!.service.create(OPERATOR, { name: "new", user_id: "ana", template_id: "shared" });
  assert.match(JSON.stringify(await zone.settle(created)), /wrong_state.*knot2/);
  assert.deepEqual(workloadChanges(zone), []);
});

Deno.test("a silent node causes no restart, and an eviction is reported and followed by one", async () => {
  using zone = await zoneWithSpace(1);
  const reasonAfter = async (change: Partial<Instance>) => {
    zone.scheduler.update("web", change);
    await zone.clock.run(1_000);
    return zone.view(zone.hosts[0], "web")?.state?.reason;
  };
  assert.equal(await reasonAfter({ state: "unknown", reason: "no response" }), "no response");
  await zone.clock.run(2 * MINUTE_MS);
  assert.deepEqual(workloadChanges(zone), []);
  assert.equal(await reasonAfter({ state: "stopped", reason: "evicted (drain)" }), "evicted (drain)");
  await zone.clock.run(MINUTE_MS);
  assert.deepEqual(workloadChanges(zone), ["terminate", "submit"]);
});

Deno.test("choosing another server of the same scheduler hands the claim over with its volumes", async () => {
  using zone = await zoneWithSpace();
  const [host, other] = zone.hosts;
  await zone.act(host, "web", "stop");
  const { bindings } = host.spaces!.ledger.get("web")!;
  await zone.settle(host.spaces!.service.update(OPERATOR, "web", { selected_node_id: other.nodeId }));
  assert.deepEqual([zone.ownerOf("web")?.nodeId, other.spaces!.ledger.get("web")?.bindings], [other.nodeId, bindings]);
});

Deno.test("random crashes, partitions and outages converge without restarts or lost volumes", async () => {
  for (const seed of [1, 2]) await runSchedulerSeed(seed);
});
