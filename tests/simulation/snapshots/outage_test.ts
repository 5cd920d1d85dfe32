import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { operationsOf } from "../../../src/model/spaces/mod.ts";
import { listRepositories } from "../../../src/runtime/snapshots/mod.ts";
import { SnapshotCluster } from "./cluster.ts";

const WEEK_HOURS = 168;
const damageOf = (cluster: SnapshotCluster) => listRepositories(cluster.hosts[1].disk).map(({ damage }) => damage);

Deno.test("an outage during the weekly check marks nothing, and the check is repeated within an hour", async () => {
  using cluster = await SnapshotCluster.start();
  await cluster.save("one");
  const store = cluster.stores[2], check = store.check.bind(store), results: string[] = [];
  store.check = (key) => {
    results.push(results.length === 0 ? "outage" : "passed");
    return results.length === 1 ? Promise.reject(new Error("AccessDenied")) : check(key);
  };
  await cluster.passHours(WEEK_HOURS + 1);
  assert.deepEqual([results, damageOf(cluster)], [["outage"], [""]]);
  for (let hour = 0; hour < 2; hour++) await cluster.passHours(1);
  assert.deepEqual(results, ["outage", "passed"]);
});

Deno.test("a repository that is marked as damaged is cleared after a restart or a day, if it passes a check", async () => {
  using cluster = await SnapshotCluster.start();
  await cluster.save("one");
  const [[id, repository]] = cluster.stores[2].repositories;
  await cluster.edit("snapshot_repository", id, { damage: "Marked by 0.4 during an outage" });
  cluster.setAlive(2, false);
  cluster.setAlive(2, true);
  await cluster.pass(60_000);
  assert.deepEqual(damageOf(cluster), [""]);

  repository.isDamaged = true;
  await cluster.passHours(WEEK_HOURS + 1);
  assert.match(damageOf(cluster)[0], /damaged/);
  repository.isDamaged = false;
  await cluster.passHours(25);
  assert.equal(damageOf(cluster).join(""), "");
});

Deno.test("while the storage does not respond, the known snapshots are still listed", async () => {
  using cluster = await SnapshotCluster.start();
  const id = await cluster.save("one");
  cluster.stores[2].readCatalog = () => new Promise(() => {});
  assert.equal((await cluster.snapshots())[0].snapshot_id, id);
});

Deno.test("a snapshot goes to another server while the nearest one cannot use its storage", async () => {
  using cluster = await SnapshotCluster.start();
  await cluster.save("one");
  cluster.describe(cluster.hosts[2], { services: { snapshotStorageError: "The snapshot disk is not mounted" } });
  assert.ok(await cluster.save("two"));
  assert.equal(cluster.stores[1].repositories.size, 1);
});

Deno.test("a snapshot whose admission waits for the storage can be cancelled", async () => {
  using cluster = await SnapshotCluster.start();
  await cluster.save("one");
  const store = cluster.stores[2], before = await cluster.snapshots();
  const operation = () => operationsOf(cluster.hosts[1].disk, cluster.space()).find(({ kind }) => kind === "snapshot")!;
  let isWaiting = false;
  Object.assign(store, {
    sizeOf: () => new Promise(() => {}),
    admit(_key: unknown, _uploadId: string, signal: AbortSignal) {
      isWaiting = true;
      return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    },
  });
  await cluster.during(cluster.entry.snapshots.requests.snapshot(OPERATOR, cluster.space()));
  await cluster.until(() => isWaiting);
  await cluster.settle(cluster.entry.operations.cancel(OPERATOR, cluster.space(), operation().id));
  assert.deepEqual([operation().phase, await cluster.snapshots()], ["cancelled", before]);
});
