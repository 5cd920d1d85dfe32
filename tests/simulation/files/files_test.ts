/** The ways to lose the last copy of a file. The world fails as soon as an edit is in no volume. */

import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { volumeLossOf } from "../../../src/model/spaces/mod.ts";
import type { Host } from "../spaces/host.ts";
import { runFilesSeed } from "./run_seed.ts";
import { FilesWorld } from "./world.ts";

/** Describes a server's unused volumes as `REASON DAYS_LEFT`. */
async function unused(world: FilesWorld, host: Host): Promise<string[]> {
  return (await world.unused(host))
    .map(({ reason, seconds_left: left }) => left === undefined ? reason : `${reason} ${Math.ceil(left / 86_400)}`)
    .sort();
}

async function moveAndEdit(world: FilesWorld, target: Host): Promise<void> {
  await world.settle(world.move(target));
  assert.equal(world.host, target, world.space()?.move_state?.reason);
  world.edit();
}

async function snapshot(world: FilesWorld): Promise<string> {
  await world.settle(world.host.spaces!.snapshots.requests.snapshot(OPERATOR, world.space()!));
  return world.space()!.snapshot_state!.handled!.snapshot_id;
}

function restore(world: FilesWorld, snapshot_id: string): Promise<void> {
  return world.settle(world.host.spaces!.snapshots.requests.restore(OPERATOR, world.space()!, { snapshot_id }));
}

function act(world: FilesWorld, action: "start" | "stop" | "update"): Promise<void> {
  return world.settle(world.host.spaces!.service.act(OPERATOR, world.space()!.space_id, action));
}

function deleteSpace(world: FilesWorld): Promise<void> {
  return world.settle(world.host.spaces!.service.delete(OPERATOR, world.space()!.space_id, { force: true }));
}

Deno.test("no edit is lost when all operations are mixed with all faults", async () => {
  for (const seed of [1, 2]) assert.equal((await runFilesSeed(seed)).length, 8);
});

Deno.test("the source's copy stops aging while the target is dead, and the user's volume never expires", async () => {
  using world = await FilesWorld.start();
  const [a, b] = world.hosts;
  await moveAndEdit(world, b);
  await world.passDays(5);
  world.kill(b);
  await world.passDays(30);
  assert.deepEqual(await unused(world, a), ["awaiting_host", "user_volume"]);
  await world.settle();
  await world.passDays(0);
  assert.deepEqual(await unused(world, a), ["moved 2", "user_volume"]);
  await world.passDays(2);
  assert.deepEqual(await unused(world, a), ["user_volume"]);
  await deleteSpace(world);
  world.destroy(() => b.engines[0].wipe());
  await world.passDays(8);
  const [{ reason, user_id, is_deleted }] = await world.unused(a);
  assert.deepEqual([reason, user_id, is_deleted], ["user_volume", "ana", false]);
});

Deno.test("the source's copy is kept if the target's volume is lost, even after further moves", async () => {
  using world = await FilesWorld.start();
  const [a, b, c] = world.hosts;
  await moveAndEdit(world, b);
  world.destroy(() => b.engines[0].wipe());
  await act(world, "start");
  await moveAndEdit(world, c);
  await world.passDays(8);
  assert.deepEqual([await unused(world, a), await unused(world, b)], [["awaiting_host", "user_volume"], [
    "user_volume",
  ]]);
});

Deno.test("a copy outlives its space's deletion if the space is undeleted on a host that then dies", async () => {
  using world = await FilesWorld.start();
  const [a, b] = world.hosts, { space_id } = world.space()!;
  await moveAndEdit(world, b);
  await deleteSpace(world);
  await world.settle(b.spaces!.service.undelete(OPERATOR, space_id));
  world.kill(b);
  await world.passDays(8);
  assert.deepEqual(await unused(world, a), ["awaiting_host", "user_volume"]);
});

for (const moment of ["pending", "copying"] as const) {
  Deno.test(`the target's work survives data directories that were copied while a move was ${moment}`, async () => {
    using world = await FilesWorld.start();
    const [a, b] = world.hosts;
    if (moment === "pending") world.isolate(a);
    await world.during(world.move(b));
    if (moment === "copying") await world.until(() => b.engines[0].volumeContents.size > 0);
    const rollBack = world.copyDataDirectories(world.hosts);
    await world.settle();
    world.edit();
    const newest = world.read();
    await rollBack();
    for (const host of world.hosts) host.start();
    await world.pass(15_000);
    await world.settle();
    await world.passDays(30);
    assert.match(world.space()!.move_state!.reason, moment === "pending" ? /already has volume/ : /interrupted/);
    assert.deepEqual([world.host, world.space()!.move_state!.phase], [a, "failed"]);
    assert.ok((await world.unused(b)).every(({ seconds_left }) => seconds_left === undefined));

    await act(world, "stop");
    await world.settle(a.spaces!.service.update(OPERATOR, world.space()!.space_id, { selected_node_id: b.nodeId }));
    await act(world, "start");
    assert.deepEqual(world.read(), newest);
  });
}

Deno.test("a target that crashed deletes its partial copy once the source reports the failure", async () => {
  using world = await FilesWorld.start();
  const [, b] = world.hosts;
  await world.during(world.move(b));
  await world.until(() => b.engines[0].volumeContents.size > 0);
  world.kill(b);
  await world.settle();
  await world.until(() => b.engines[0].volumeContents.size === 0);
  assert.deepEqual(await unused(world, b), []);
});

for (const isSourceUp of [true, false]) {
  Deno.test(`a partial copy is kept if the source's disk is destroyed and its server ${isSourceUp ? "keeps running" : "returns"}`, async () => {
    using world = await FilesWorld.start();
    const [a, b] = world.hosts;
    await world.during(world.move(b));
    await world.until(() => b.engines[0].volumeContents.size > 0);
    if (!isSourceUp) world.kill(a);
    world.destroy(() => a.engines[0].wipe());
    await world.during(b.spaces!.moves.cancel(OPERATOR, world.space()!));
    await world.pass(60_000);
    assert.deepEqual(await unused(world, b), ["move_incomplete"]);
    world.kill(b);
    await world.settle();
    await world.during(a.spaces!.volumeLosses.dismiss(OPERATOR, world.space()!));
    await world.passDays(30);
    assert.deepEqual(await unused(world, b), ["move_incomplete"]);
  });
}

Deno.test("a partial copy is listed while its source is down, and deleted when that returns with the files", async () => {
  using world = await FilesWorld.start();
  const [a, b] = world.hosts;
  await world.during(world.move(b));
  await world.until(() => b.engines[0].volumeContents.size > 0);
  world.kill(a);
  await world.passDays(30);
  assert.deepEqual(await unused(world, b), ["move_incomplete"]);
  await world.settle();
  await world.until(() => b.engines[0].volumeContents.size === 0);
});

Deno.test("a target that crashed together with the source lists its copy while the source stays down", async () => {
  using world = await FilesWorld.start();
  const [a, b] = world.hosts;
  await world.during(world.move(b));
  await world.until(() => b.engines[0].volumeContents.size > 0);
  for (const host of [b, a]) world.kill(host);
  b.start();
  await world.pass(15_000);
  assert.deepEqual(await unused(world, b), ["move_unconfirmed"]);
});

Deno.test("a restore holds after a move and a rollback, and the volume that it replaced never expires", async () => {
  using world = await FilesWorld.start();
  const [, b] = world.hosts;
  await moveAndEdit(world, b);
  const saved = world.read(), id = await snapshot(world);
  world.edit();
  const rollBack = world.copyDataDirectories([b]);
  await restore(world, id);
  assert.deepEqual(world.read(), saved);
  await rollBack();
  await world.settle();
  await act(world, "update");
  assert.deepEqual(world.read(), saved);

  await deleteSpace(world);
  world.destroy(() => b.engines[0].volumeContents.delete("ana-home"));
  await world.passDays(8);
  assert.deepEqual(await unused(world, b), ["restored"]);
});

Deno.test("a space that a recovery replaced keeps its volume after its deletion", async () => {
  using world = await FilesWorld.start();
  const [a, b] = world.hosts, lost = world.space()!;
  await snapshot(world);
  world.edit();
  world.kill(a);
  await world.during(b.spaces!.snapshots.recoveries.recover(OPERATOR, world.space()!, {}));
  await world.settle(b.spaces!.service.delete(OPERATOR, lost.space_id, { force: true }));
  await world.passDays(8);
  assert.deepEqual(await unused(world, a), ["recovered", "recovered"]);
});

Deno.test("a lost volume is reported without a start, and pauses pruning until it is dismissed", async () => {
  using world = await FilesWorld.start();
  const [a, b] = world.hosts, saved = world.read(), id = await snapshot(world);
  const isListed = async () =>
    (await world.during(b.spaces!.snapshots.browser.list(OPERATOR, world.space()!))).snapshots
      .some(({ snapshot_id, has_space_volumes }) => snapshot_id === id && has_space_volumes);
  await act(world, "stop");
  world.destroy(() => a.engines[0].wipe());
  await world.until(() => volumeLossOf(world.space()!) !== undefined);
  assert.deepEqual(volumeLossOf(world.space()!)!.volumes, [`${world.space()!.space_id}-work`, "ana-home"]);
  await act(world, "start");
  for (let day = 0; day < 3; day++) await world.passDays(2);
  assert.deepEqual([world.read(), await isListed()], [[], true]);

  await restore(world, id);
  assert.deepEqual(world.read(), saved);
  const dismiss = (lossId?: string) => world.during(b.spaces!.volumeLosses.dismiss(OPERATOR, world.space()!, lossId));
  assert.equal((await dismiss("earlier")).kind, "wrong_state");
  assert.equal((await dismiss()).kind, "updated");
  await world.passDays(2);
  assert.deepEqual([volumeLossOf(world.space()!), await isListed()], [undefined, false]);
});

Deno.test("a target does not let a source that runs knot 0.3 expire its copy", async () => {
  using world = await FilesWorld.start();
  const [a, b] = world.hosts;
  world.describe(a, { protocolMax: 3 });
  await world.settle();
  assert.match(b.spaces!.moves.verificationWarning([a.nodeId, b.nodeId]), /only verified by totals/);
  await moveAndEdit(world, b);
  assert.equal(world.space()!.move_proven, undefined);
});
