import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { isOngoing, operationsOf, statusOf } from "../../../src/model/spaces/mod.ts";
import { archiveOf } from "../spaces/cluster.ts";
import { SnapshotCluster } from "./cluster.ts";

const FILES = "unsaved";

/** A cluster whose space `shop` has files that are in no snapshot. Unless `hasSnapshots`, it can take none. */
async function start({ hasSnapshots = false } = {}) {
  const cluster = await SnapshotCluster.start(), [engine] = cluster.hosts[0].engines;
  await cluster.edit("template", "box", { disable_snapshots: !hasSnapshots });
  await cluster.settle();
  cluster.write(FILES);
  const operation = (name = "copy") =>
    operationsOf(cluster.hosts[1].disk, cluster.space(name)).find(({ kind }) => kind === "fork")!;
  return {
    cluster,
    engine,
    operation,
    fork: (input = {}) =>
      cluster.during(
        cluster.entry.snapshots.requests.fork(OPERATOR, cluster.space(), { name: "copy", start: true, ...input }),
      ),
    untilCopying: () => cluster.until(() => engine.runningSpecs().some(({ name }) => name.startsWith("knot-copy"))),
    /** Counts the volumes of spaces and the workers on the first host. */
    async contents() {
      const [volumes, workers] = await cluster.during(
        Promise.all([engine.volumes({}), engine.containers({ "knot.worker": "true" })]),
      );
      return { volumes: volumes.length, workers: workers.length };
    },
    [Symbol.dispose]: () => cluster[Symbol.dispose](),
  };
}

Deno.test("a fork on its source's host copies the current files without a snapshot, and reports its progress", async () => {
  using world = await start();
  const { cluster, engine } = world, messages = new Set<string>();
  engine.delayMs = () => 2_000;
  await world.fork();
  while (isOngoing(world.operation())) {
    messages.add((await cluster.during(cluster.entry.snapshots.status.restoreReport(cluster.space("copy"))))!.message);
    await cluster.pass(500);
  }
  await cluster.settle();
  assert.ok(messages.has("Copying files: 0 kB of 1 kB"), [...messages].join("\n"));
  cluster.write("changed");
  assert.deepEqual([world.operation().phase, cluster.read("copy")], ["done", FILES]);
  assert.equal(cluster.space().snapshot_request, undefined);
});

Deno.test("a local fork that is cancelled at any moment either leaves no volume or completes", async () => {
  using world = await start();
  const { cluster } = world, outcomes = new Set<string>();
  for (let delayMs = 0; !outcomes.has("done"); delayMs += 2_000) {
    const name = `copy-${delayMs}`;
    await world.fork({ name });
    await cluster.pass(delayMs);
    await cluster.during(cluster.entry.operations.cancel(OPERATOR, cluster.space(name), world.operation(name).id));
    await cluster.settle();
    const { phase, reason } = world.operation(name);
    assert.ok(phase === "done" || phase === "cancelled", reason);
    outcomes.add(phase);
    assert.deepEqual(await world.contents(), { volumes: phase === "done" ? 2 : 1, workers: 0 });
    if (phase === "done") assert.equal(cluster.read(name), FILES);
    else assert.match(cluster.space(name).state!.reason, /no files yet. The fork was cancelled. Delete it and fork/);
  }
  assert.equal(outcomes.size, 2);
});

Deno.test("a local fork starts over after a crash, and its partial volume is deleted", async () => {
  using world = await start();
  await world.fork();
  await world.untilCopying();
  for (const isAlive of [false, true]) world.cluster.setAlive(0, isAlive);
  await world.cluster.settle();
  assert.deepEqual([world.cluster.read("copy"), await world.contents()], [FILES, { volumes: 2, workers: 0 }]);
});

Deno.test("a fork that is deleted during the copy leaves no volume", async () => {
  using world = await start();
  const id = await world.fork();
  await world.untilCopying();
  await world.cluster.settle(world.cluster.entry.service.delete(OPERATOR, id, { force: true }));
  await world.cluster.pass(60_000);
  assert.deepEqual(await world.contents(), { volumes: 1, workers: 0 });
});

Deno.test("a local fork gets its files although the source is deleted before the host begins", async () => {
  using world = await start();
  const { cluster } = world, { space_id } = cluster.space();
  await world.fork();
  cluster.setAlive(0, false);
  await cluster.during(cluster.entry.service.delete(OPERATOR, space_id, { force: true }));
  cluster.setAlive(0, true);
  await cluster.settle();
  assert.equal(cluster.read("copy"), FILES);
});

for (const hasSnapshots of [true, false]) {
  const outcome = hasSnapshots ? "uses a snapshot" : "fails with both causes if there are no snapshots";

  Deno.test(`a fork whose image has no GNU cp ${outcome}`, async () => {
    using world = await start({ hasSnapshots });
    world.engine.hasGnuCp = false;
    await world.cluster.settle(world.fork());
    if (hasSnapshots) assert.equal(world.cluster.read("copy"), FILES);
    else assert.match(world.operation().reason, /no GNU cp.*coreutils.*template disables snapshots/);
    assert.equal((await world.contents()).volumes, hasSnapshots ? 2 : 1);
  });

  Deno.test(`a fork whose source moves away before the copy begins ${outcome}`, async () => {
    using world = await start({ hasSnapshots });
    const { cluster, engine } = world;
    cluster.write(new TextDecoder().decode(archiveOf("before the move")));
    engine.delayMs = () => 1_000;
    await world.fork();
    await cluster.during(cluster.entry.moves.request(OPERATOR, cluster.space(), { zone: "gb" }));
    // The fork's worker hangs, so that the fork starts over after the move.
    engine.delayMs = ({ subject }) => subject.startsWith("knot-copy") ? 3_600_000 : 10;
    await cluster.until(() => cluster.space().move_state?.phase === "done");
    await cluster.until(() => statusOf(cluster.space()) === "running");
    cluster.write(FILES);
    engine.delayMs = () => 10;
    for (const isAlive of [false, true]) cluster.setAlive(0, isAlive);
    await cluster.settle();
    if (hasSnapshots) assert.equal(cluster.read("copy"), FILES);
    else assert.match(world.operation().reason, /has moved to another server.*template disables snapshots/);
  });

  Deno.test(`a fork on a host of knot 0.4, or in another zone, ${outcome}`, async () => {
    using world = await start({ hasSnapshots });
    const { cluster } = world;
    cluster.describe(cluster.hosts[0], { protocolMax: 4, capabilities: ["snapshots"] });
    for (const [zone, cause] of [["au", /upgraded to knot 0.5/], ["gb", /another zone/]] as const) {
      const forked = world.fork({ name: zone, zone });
      if (!hasSnapshots) await assert.rejects(forked, new RegExp(`${cause.source}.*template disables snapshots`));
      else {
        await cluster.settle(forked);
        assert.deepEqual(cluster.space(zone).restore!.action, {
          kind: "fork",
          request: cluster.space().snapshot_request,
        });
        assert.equal(cluster.read(zone), FILES);
      }
    }
  });
}

Deno.test("a local fork that does not fit fails before it writes, and takes no snapshot", async () => {
  using world = await start({ hasSnapshots: true });
  world.engine.freeKib = 1;
  await world.cluster.settle(world.fork());
  assert.match(world.operation().reason, /need 1 kB.*only has room for 0 kB. Delete files/);
  assert.deepEqual(await world.contents(), { volumes: 1, workers: 0 });
  assert.equal(world.cluster.space().snapshot_request, undefined);
});

Deno.test("a transfer fails a local fork in progress, and prevents new ones until the space has started", async () => {
  using world = await start({ hasSnapshots: true });
  const { cluster } = world, { space_id } = cluster.space();
  await cluster.settle(cluster.entry.service.act(OPERATOR, space_id, "stop"));
  await world.fork();
  await world.untilCopying();
  await cluster.settle(cluster.entry.service.transfer(OPERATOR, space_id, { user_id: "bob" }));
  assert.deepEqual([world.operation().reason, await world.contents()], [
    "The source was transferred to another user",
    { volumes: 1, workers: 0 },
  ]);
  await assert.rejects(world.fork({ name: "second" }), /was transferred. Start it once/);
});
