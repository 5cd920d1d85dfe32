import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import type { DrainReport } from "../../../src/runtime/maintenance/mod.ts";
import { DrainCluster } from "./cluster.ts";

const NAMES = ["shop", "blog"];

/** Starts a drain of `knot1`, where two running spaces share their owner's volume. */
async function startDrain(): Promise<DrainCluster> {
  const cluster = await DrainCluster.start();
  for (const name of NAMES) await cluster.create(name, { template: "home" });
  cluster.write("shop", "home", "mine");
  await cluster.during(cluster.entry.maintenance.drain(OPERATOR, "knot1", {}));
  return cluster;
}

async function restart(cluster: DrainCluster): Promise<void> {
  cluster.kill(cluster.hosts[0]);
  await cluster.pass(5_000);
  cluster.revive(cluster.hosts[0]);
}

async function finalReport(cluster: DrainCluster): Promise<DrainReport> {
  while (true) {
    const result = await cluster.during(cluster.entry.maintenance.drainStatus(OPERATOR, "knot1"));
    assert.ok(result.kind === "ok" && result.value !== null, JSON.stringify(result));
    if (result.value.phase !== "running") return result.value;
  }
}

const some = (cluster: DrainCluster, where: string) => NAMES.some((name) => cluster.where(name) === where);
const MOMENTS: Record<string, (cluster: DrainCluster) => boolean> = {
  "while it stops a sibling": (cluster) => some(cluster, "stopping on knot1"),
  "while it copies the shared volume": (cluster) =>
    NAMES.some((name) => cluster.space(name).move_state?.phase === "copying"),
  "right after the first move": (cluster) => NAMES.some((name) => cluster.space(name).move_state?.phase === "done"),
  "right after the last move": (cluster) => NAMES.every((name) => cluster.space(name).move_state?.phase === "done"),
};

for (const [moment, isReached] of Object.entries(MOMENTS)) {
  Deno.test(`a drain whose server crashes ${moment} continues, and starts the spaces that it stopped`, async () => {
    using cluster = await startDrain();
    await cluster.until(() => isReached(cluster));
    await restart(cluster);
    const report = await finalReport(cluster);
    assert.deepEqual([report.phase, report.moved, report.left], ["done", 3, 0], JSON.stringify(report.items));
    await cluster.until(() => NAMES.every((name) => cluster.where(name) === "running on knot2"));
    for (const name of NAMES) {
      assert.deepEqual([cluster.read(name, "work"), cluster.read(name, "home")], [name, "mine"]);
    }
    await restart(cluster);
    assert.deepEqual(await finalReport(cluster), report);
  });
}

Deno.test("a drain that is cancelled just before a crash stays cancelled, and starts the spaces that it stopped", async () => {
  using cluster = await startDrain();
  await cluster.until(() => some(cluster, "stopping on knot1"));
  await cluster.during(cluster.entry.maintenance.drainStatus(OPERATOR, "knot1", { cancel: true }));
  await restart(cluster);
  assert.equal((await finalReport(cluster)).phase, "cancelled");
  await cluster.until(() => NAMES.every((name) => cluster.where(name) === "running on knot1"));
});

Deno.test("a drain does not take the volumes for copied when another request replaces its move", async () => {
  using cluster = await DrainCluster.start();
  await cluster.create("shop", { template: "home" });
  await cluster.during(cluster.entry.maintenance.drain(OPERATOR, "knot1", {}));
  await cluster.until(() => cluster.space("shop").move !== undefined);
  const { space_id: id, node_id: from } = cluster.space("shop"),
    move = { id: "other", from, to: cluster.hosts[2].nodeId };
  await cluster.hosts[0].disk.write([{ op: "update", kind: "space", id, fields: { move } }]); // From across a partition.
  const { items } = await finalReport(cluster);
  assert.deepEqual(items.map(({ name, status }) => `${name} ${status}`), ["ana-home left", "shop moved"]);
  assert.match(items[1].message, /Moved by another request/);
});
