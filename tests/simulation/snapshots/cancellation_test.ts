import assert from "node:assert/strict";
import { OPERATOR, Permission } from "../../../src/model/accounts/mod.ts";
import { isOngoing, type Operation, operationsOf } from "../../../src/model/spaces/mod.ts";
import { SnapshotCluster } from "./cluster.ts";
import { archiveOf } from "../spaces/cluster.ts";

function operationOf(cluster: SnapshotCluster, kind: Operation["kind"], name = "shop"): Operation {
  return operationsOf(cluster.hosts[1].disk, cluster.space(name)).find((operation) => operation.kind === kind)!;
}

function cancel(cluster: SnapshotCluster, kind: Operation["kind"], name = "shop") {
  return cluster.during(
    cluster.entry.operations.cancel(OPERATOR, cluster.space(name), operationOf(cluster, kind, name).id),
  );
}

/** Counts the volumes and the workers of the first host. */
async function contentsOf(cluster: SnapshotCluster): Promise<{ volumes: number; workers: number }> {
  const [engine] = cluster.hosts[0].engines;
  const [volumes, workers] = await cluster.during(
    Promise.all([engine.volumes({}), engine.containers({ "knot.worker": "true" })]),
  );
  return { volumes: volumes.filter(({ labels }) => labels["knot.space"]).length, workers: workers.length };
}

for (const isWhole of [true, false]) {
  const subject = isWhole ? "a whole restore" : "the restore of a path";
  Deno.test(`${subject} that is cancelled at any moment either changes nothing or completes, and says which`, async () => {
    using cluster = await SnapshotCluster.start();
    const snapshot_id = await cluster.save("saved"), [{ directories: [directory] }] = await cluster.snapshots();
    const input = { snapshot_id, path: isWhole ? undefined : directory }, outcomes = new Set<string>();
    for (let delayMs = 0; !outcomes.has("done saved"); delayMs += 2_000) {
      cluster.write("newer");
      const { volumes } = await contentsOf(cluster);
      await cluster.during(cluster.entry.snapshots.requests.restore(OPERATOR, cluster.space(), input));
      await cluster.pass(delayMs);
      await cancel(cluster, "restore");
      await cluster.settle();
      const { phase } = operationOf(cluster, "restore");
      outcomes.add(`${phase} ${cluster.read()}`);
      if (phase === "cancelled") assert.equal((await contentsOf(cluster)).volumes, volumes);
      else assert.ok(phase === "done" && delayMs > 0);
    }
    assert.deepEqual([...outcomes], ["cancelled newer", "done saved"]);
    assert.match(JSON.stringify(await cancel(cluster, "restore")), /has already finished/);
  });
}

Deno.test("the right snapshot can be restored immediately after the wrong one is cancelled", async () => {
  using cluster = await SnapshotCluster.start();
  const { requests } = cluster.entry.snapshots,
    wrong = await cluster.save("wrong"),
    right = await cluster.save("right");
  cluster.write("newer");
  await cluster.during(requests.restore(OPERATOR, cluster.space(), { snapshot_id: wrong }));
  await cluster.until(() => cluster.space().restore_state?.filling !== undefined);
  await cancel(cluster, "restore");
  await cluster.settle(requests.restore(OPERATOR, cluster.space(), { snapshot_id: right }));
  assert.deepEqual([cluster.read(), (await contentsOf(cluster)).volumes], ["right", 2]);
  await cluster.settle(requests.undo(OPERATOR, cluster.space()));
  assert.equal(cluster.read(), "newer");
});

Deno.test("a move that is requested immediately after a restore is cancelled takes the unchanged files along", async () => {
  using cluster = await SnapshotCluster.start();
  const snapshot_id = await cluster.save("saved"), files = new TextDecoder().decode(archiveOf("newer"));
  cluster.write(files);
  await cluster.during(cluster.entry.snapshots.requests.restore(OPERATOR, cluster.space(), { snapshot_id }));
  await cluster.until(() => cluster.space().restore_state?.phase === "switching");
  await cancel(cluster, "restore");
  await cluster.during(cluster.entry.moves.request(OPERATOR, cluster.space(), { zone: "gb" }));
  await cluster.until(() => !isOngoing(operationOf(cluster, "move")));
  await cluster.settle();
  assert.deepEqual([operationOf(cluster, "move").phase, cluster.space().zone, cluster.read()], ["done", "gb", files]);
});

Deno.test("a host that was down when its work was cancelled ends that work, and cleans up", async () => {
  using cluster = await SnapshotCluster.start();
  const { requests } = cluster.entry.snapshots,
    snapshot_id = await cluster.save("saved"),
    [engine] = cluster.hosts[0].engines;
  const starts = {
    snapshot: () => requests.snapshot(OPERATOR, cluster.space()),
    restore: () => requests.restore(OPERATOR, cluster.space(), { snapshot_id }),
  };
  cluster.write("newer");
  for (const kind of ["snapshot", "restore"] as const) {
    await cluster.during<unknown>(starts[kind]());
    await cluster.until(() => engine.runningSpecs().some(({ name }) => name.startsWith(`knot-${kind}`)));
    cluster.setAlive(0, false);
    await cancel(cluster, kind);
    const report = (await cluster.during(cluster.entry.operations.report(cluster.space()))).find(isOngoing)!;
    assert.equal(report.message, `Waiting for the space's host, which is unreachable, to cancel the ${kind}`);
    cluster.setAlive(0, true);
    await cluster.settle();
    assert.deepEqual([operationOf(cluster, kind).phase, cluster.read()], ["cancelled", "newer"]);
    assert.deepEqual(await contentsOf(cluster), { volumes: 1, workers: 0 });
  }
});

Deno.test("a database from the middle of a restore does not delete the volumes that the space has used since", async () => {
  using cluster = await SnapshotCluster.start();
  const snapshot_id = await cluster.save("saved"), [engine] = cluster.hosts[0].engines;
  await cluster.during(cluster.entry.snapshots.requests.restore(OPERATOR, cluster.space(), { snapshot_id }));
  await cluster.until(() => cluster.space().restore_state?.filling !== undefined);
  const [volume] = cluster.space().restore_state!.filling!.volumes,
    rollBack = cluster.copyDataDirectories(cluster.hosts);
  await cluster.settle();
  cluster.write("precious");
  await cluster.settle(cluster.entry.snapshots.requests.undo(OPERATOR, cluster.space())); // No container mounts it now.
  await rollBack();
  cluster.heal();
  await cluster.settle();
  assert.equal(new TextDecoder().decode(engine.volumeContents.get(volume)), "precious");
});

for (const isDeleted of [false, true]) {
  const subject = isDeleted ? "a space that is then deleted" : "a space without a container";
  Deno.test(`the partial volumes of ${subject} are deleted after a crash that left no worker`, async () => {
    using cluster = await SnapshotCluster.start();
    const { snapshots: { requests }, service } = cluster.entry, [engine] = cluster.hosts[0].engines;
    const snapshot_id = await cluster.save("saved"), { space_id } = cluster.space();
    await cluster.settle(service.act(OPERATOR, space_id, "stop"));
    await cluster.settle(requests.restore(OPERATOR, cluster.space(), { snapshot_id })); // Removes the container.
    const before = await cluster.during(engine.volumes({}));
    await cluster.during(requests.restore(OPERATOR, cluster.space(), { snapshot_id }));
    const worker = () => engine.runningSpecs().find(({ name }) => name.startsWith("knot-restore"));
    await cluster.until(() => worker() !== undefined);
    cluster.setAlive(0, false);
    engine.removeExternally(worker()!.name);
    if (isDeleted) await cluster.during(service.delete(OPERATOR, space_id, { force: true }));
    assert.notDeepEqual(await cluster.during(engine.volumes({})), before);
    cluster.setAlive(0, true);
    await cluster.pass(20 * 60_000);
    assert.deepEqual(await cluster.during(engine.volumes({})), before);
  });
}

Deno.test("a snapshot that was requested before a restore saves the earlier files", async () => {
  using cluster = await SnapshotCluster.start();
  const { requests } = cluster.entry.snapshots, snapshot_id = await cluster.save("saved");
  cluster.write("newer");
  cluster.describe(cluster.hosts[0], { state: "alive" });
  cluster.hosts[0].kill(); // The others do not notice, so both requests reach the host together.
  await cluster.during(requests.snapshot(OPERATOR, cluster.space()));
  await cluster.during(requests.restore(OPERATOR, cluster.space(), { snapshot_id }));
  cluster.setAlive(0, true);
  await cluster.settle();
  const requested = { snapshot_id: cluster.space().snapshot_state!.handled!.snapshot_id };
  await cluster.settle(requests.restore(OPERATOR, cluster.space(), requested));
  assert.equal(cluster.read(), "newer");
});

Deno.test("a fork is cancelled while it waits for its source's snapshot, and never starts empty", async () => {
  using cluster = await SnapshotCluster.start();
  await cluster.during(
    cluster.entry.snapshots.requests.fork(OPERATOR, cluster.space(), { name: "copy", zone: "gb", start: true }),
  );
  await cancel(cluster, "fork", "copy");
  await cluster.until(() => operationOf(cluster, "fork", "copy").phase === "cancelled");
  assert.ok(isOngoing(operationOf(cluster, "snapshot")));
  await cluster.settle();
  assert.match(cluster.space("copy").state!.reason, /no files yet. The fork was cancelled/);
  assert.equal((await contentsOf(cluster)).volumes, 1);
});

Deno.test("a fork that is deleted before it has its files does not start empty after an undelete", async () => {
  using cluster = await SnapshotCluster.start();
  const { service, snapshots: { requests } } = cluster.hosts[0].spaces!, snapshot_id = await cluster.save("saved");
  const deleteAndUndelete = async () => {
    const { space_id } = cluster.space("copy");
    await cluster.settle(service.delete(OPERATOR, space_id, { force: true }));
    await cluster.settle(service.undelete(OPERATOR, space_id));
  };
  const start = () => cluster.during(service.act(OPERATOR, cluster.space("copy").space_id, "start"));
  await cluster.settle();
  await cluster.during(requests.fork(OPERATOR, cluster.space(), { name: "copy", snapshot_id }));
  await cluster.until(() => cluster.space("copy").restore_state?.filling !== undefined);
  await deleteAndUndelete();
  assert.match(JSON.stringify(await start()), /no files yet. The space was deleted before its files were copied/);

  await cluster.settle(requests.restore(OPERATOR, cluster.space("copy"), { snapshot_id }));
  await deleteAndUndelete();
  await cluster.settle(start());
  assert.equal(cluster.read("copy"), "saved");
});

Deno.test("a space that had no volumes is saved as soon as a start has created one", async () => {
  using cluster = await SnapshotCluster.start();
  const { service, snapshots: { status } } = cluster.entry, { space_id } = cluster.space();
  const state = { at_ms: cluster.clock.wallMs(), error: "", failures: 0, saved_stop_ms: 0, subjects: [] };
  await cluster.edit("space", space_id, { snapshot_state: state });
  await cluster.pass(1_000);
  assert.match(status.summary(cluster.space()).snapshot_warning, /has no volumes/);
  const { length: before } = await cluster.snapshots();
  await cluster.settle(service.act(OPERATOR, space_id, "restart"));
  await cluster.pass(120_000);
  assert.equal(status.summary(cluster.space()).snapshot_warning, "");
  assert.equal((await cluster.snapshots()).length, before + 1);
});

Deno.test("cancelling needs the permission to request, and a host that can honor it", async () => {
  using cluster = await SnapshotCluster.start();
  const { operations, snapshots: { requests } } = cluster.entry, snapshot_id = await cluster.save("saved");
  const bob = { ...OPERATOR, userId: "bob", can: (permission: number) => permission === Permission.UseSpaces };
  const id = await cluster.during(requests.restore(OPERATOR, cluster.space(), { snapshot_id }));
  assert.equal((await operations.cancel(bob, cluster.space(), id)).kind, "forbidden");
  assert.equal((await operations.cancel(OPERATOR, cluster.space(), "other")).kind, "not_found");
  cluster.describe(cluster.hosts[0], { protocolMax: 4, version: "0.4.0" });
  assert.equal(operationOf(cluster, "restore").can_cancel, false);
  assert.match(
    JSON.stringify(await cancel(cluster, "restore")),
    /upgrade_required.*knot 0.5 or later on the space's host/,
  );
});

Deno.test("the warning about failing snapshots keeps the first error", async () => {
  using cluster = await SnapshotCluster.start();
  await cluster.save("x".repeat(1_000));
  for (const index of [1, 2]) cluster.stores[index]!.isFull = true;
  await cluster.save("small");
  const { snapshot_warning } = cluster.entry.snapshots.status.summary(cluster.space());
  assert.match(snapshot_warning, /The first failure was: .*exceed their limit/);
});

for (const outcome of ["done", "cancelled"]) {
  Deno.test(`an interrupted snapshot ends as ${outcome} if the engine starts later than its rebooted host`, async () => {
    using cluster = await SnapshotCluster.start();
    const [host] = cluster.hosts, [engine] = host.engines;
    await cluster.during(cluster.entry.snapshots.requests.snapshot(OPERATOR, cluster.space()));
    await cluster.until(() => engine.runningSpecs().some(({ name }) => name.startsWith("knot-snapshot")));
    cluster.setAlive(0, false);
    if (outcome === "cancelled") await cancel(cluster, "snapshot");
    host.unreachableEngines.add(engine.name);
    cluster.setAlive(0, true);
    await cluster.pass(20_000);
    assert.ok(isOngoing(operationOf(cluster, "snapshot")));
    host.unreachableEngines.clear();
    await cluster.settle();
    assert.deepEqual([operationOf(cluster, "snapshot").phase, (await contentsOf(cluster)).workers], [outcome, 0]);
  });
}

Deno.test("a host rejects a move that was requested concurrently with a restore", async () => {
  using cluster = await SnapshotCluster.start();
  const snapshot_id = await cluster.save("saved"), space = cluster.space();
  cluster.write("newer");
  await cluster.during(cluster.entry.moves.request(OPERATOR, space, { zone: "gb" }));
  await cluster.edit("space", space.space_id, { restore: { id: "1", action: { kind: "snapshot", snapshot_id } } });
  await cluster.settle();
  assert.match(operationOf(cluster, "move").reason, /^Space "shop" is being restored/);
  assert.deepEqual([cluster.space().zone, cluster.read()], ["au", "saved"]);
});
