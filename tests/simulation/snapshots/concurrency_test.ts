import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { isSnapshotRequested, operationsOf } from "../../../src/model/spaces/mod.ts";
import { listRepositories } from "../../../src/runtime/snapshots/mod.ts";
import { spaceRecord, templateRecord, WANTED } from "../spaces/cluster.ts";
import { SnapshotCluster } from "./cluster.ts";

/** Starts a cluster with further running spaces, which have the given volume. */
async function startWith(names: string[], volume: string): Promise<SnapshotCluster> {
  const cluster = await SnapshotCluster.start(), { node_id, zone } = cluster.space();
  await cluster.settle(cluster.hosts[1].disk.write([
    templateRecord("other", { platform: "container", volumes: [volume] }),
    ...names.map((name, index) =>
      spaceRecord(`00000000-0000-7000-8000-0000000000a${index}`, {
        name,
        zone,
        node_id,
        template_id: "other",
        wanted: WANTED,
      })
    ),
  ]));
  return cluster;
}

/** Holds up the next `count` uploads, until the returned function is called. */
function stallUploads({ stores: [, , store] }: SnapshotCluster, count: number) {
  const gate = Promise.withResolvers<void>(), serve = store.serve.bind(store), stalled: string[] = [];
  store.serve = async (id, ...rest) => {
    if (stalled.length < count && stalled.push(id)) await gate.promise;
    await serve(id, ...rest);
  };
  return { stalled, resume: gate.resolve };
}

const request = (cluster: SnapshotCluster, name: string) =>
  cluster.during(cluster.entry.snapshots.requests.snapshot(OPERATOR, cluster.space(name)));
const operationOf = (cluster: SnapshotCluster, name: string) =>
  operationsOf(cluster.hosts[1].disk, cluster.space(name)).find(({ kind }) => kind === "snapshot")!;

Deno.test("spaces that share a home volume take turns, and one that waits can be cancelled", async () => {
  const names = ["first", "second", "third", "cancelled"];
  using cluster = await startWith(names, "USER-home");
  const { stalled, resume } = stallUploads(cluster, 1);
  await request(cluster, "first");
  await cluster.until(() => stalled.length === 1);
  for (const name of names.slice(1)) await request(cluster, name);
  await cluster.pass(60_000);
  const messageOf = async (name: string) =>
    (await cluster.during(cluster.entry.snapshots.status.snapshotReport(cluster.space(name))))!.message;
  const messages = (await Array.fromAsync(names, messageOf)).sort();
  assert.match(messages.join("\n"), /^Saving files\nWaiting for the repository/);
  const { id } = operationOf(cluster, "cancelled");
  await cluster.during(cluster.entry.operations.cancel(OPERATOR, cluster.space("cancelled"), id));
  await cluster.until(() => !isSnapshotRequested(cluster.space("cancelled")));
  assert.ok(isSnapshotRequested(cluster.space("second")));
  resume();
  await cluster.settle();
  assert.deepEqual(names.map((name) => operationOf(cluster, name).phase), ["done", "done", "done", "cancelled"]);
  const saved = (await cluster.snapshots("first")).map(({ snapshot_id }) => snapshot_id);
  for (const name of names.slice(0, 3)) {
    assert.ok(saved.includes(cluster.space(name).snapshot_state!.handled!.snapshot_id));
  }
  assert.equal(listRepositories(cluster.hosts[1].disk).filter(({ subject }) => subject.startsWith("volume")).length, 1);
});

Deno.test("long snapshots hold up neither the snapshots of another space nor its pruning", async () => {
  const names = ["large1", "large2", "large3"];
  using cluster = await startWith(names, "SPACE-work");
  for (const name of names) await cluster.settle(request(cluster, name));
  const oldest = await cluster.save("oldest");
  await cluster.passHours(2);
  await cluster.settle();
  const { stalled } = stallUploads(cluster, names.length);
  for (const name of names.slice(1)) await request(cluster, name);
  await cluster.during(cluster.entry.service.act(OPERATOR, cluster.space(names[0]).space_id, "stop"));
  await cluster.until(() => stalled.length === names.length);

  await request(cluster, "shop");
  await cluster.until(() => operationOf(cluster, "shop").phase === "done");
  const requestedMs = cluster.space().snapshot_state!.at_ms;
  await cluster.passHours(25);
  assert.ok(cluster.space().snapshot_state!.at_ms > requestedMs);
  assert.ok(!(await cluster.snapshots()).some(({ snapshot_id }) => snapshot_id === oldest));
  assert.ok(isSnapshotRequested(cluster.space("large2")));
});
