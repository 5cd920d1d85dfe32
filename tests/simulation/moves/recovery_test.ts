/** Moves whose outcome a server has missed or forgotten. The world fails if a space runs on outdated files. */

import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { findSpace, type LifecycleAction } from "../../../src/model/spaces/mod.ts";
import type { Host } from "../spaces/host.ts";
import { MoveWorld, SPACE_ID } from "./world.ts";

async function act(world: MoveWorld, action: LifecycleAction): Promise<string | undefined> {
  await world.during(world.hosts[0].spaces!.service.act(OPERATOR, SPACE_ID, action));
  return (await world.settle()).state?.phase;
}

async function moveThrough(world: MoveWorld, ...targets: Host[]): Promise<void> {
  for (const target of targets) {
    await world.move(target, target);
    assert.equal((await world.settle()).node_id, target.nodeId);
  }
}

/** Kills the target after it has confirmed its copy, and before it learns of the handover. */
async function handOverToDeadTarget(world: MoveWorld): Promise<void> {
  const [a, b] = world.hosts;
  const unsubscribe = a.disk.onChange(() => world.space(a).node_id === b.nodeId && world.kill(b));
  await world.move(a, b);
  await world.until(() => b.spaces === undefined);
  unsubscribe();
}

Deno.test("a target restored to the middle of a completed move keeps and uses its copy", async () => {
  using world = await MoveWorld.start(1);
  const [a, b] = world.hosts;
  await world.move(a, b);
  await world.until(() => world.copies()[1] > 0);
  const restore = world.copyDataDirectories([b]);
  await world.settle();
  await restore();
  b.start();
  await world.pass(30_000);
  await world.settle();
  assert.deepEqual([await act(world, "update"), world.copies()], ["running", [1, 1, 0]]);
});

Deno.test("a target restored to before a space's return uses the newer of its two copies", async () => {
  using world = await MoveWorld.start(1);
  const [a, b] = world.hosts;
  await moveThrough(world, b);
  await act(world, "stop");
  const restore = world.copyDataDirectories([a]);
  await moveThrough(world, a);
  await restore();
  await world.settle();
  assert.equal(await act(world, "start"), "running");
});

Deno.test("after a rollback to before a move, selecting the target finds the moved volumes", async () => {
  using world = await MoveWorld.start(1);
  const [a, b] = world.hosts;
  await act(world, "stop");
  const restore = world.copyDataDirectories(world.hosts);
  await moveThrough(world, b);
  await restore();
  await world.settle();
  await world.during(a.spaces!.service.update(OPERATOR, SPACE_ID, { selected_node_id: b.nodeId }));
  assert.equal(await act(world, "start"), "running");
});

Deno.test("the new host keeps its copy when a restored source reports the move as failed", async () => {
  using world = await MoveWorld.start(1);
  await handOverToDeadTarget(world);
  const move_state = { ...world.space().move_state!, phase: "failed" };
  await world.hosts[0].disk.write([{ op: "update", kind: "space", id: SPACE_ID, fields: { move_state } }]);
  assert.deepEqual([(await world.settle()).state?.phase, world.copies()], ["running", [1, 1, 0]]);
});

Deno.test("a space deleted before the target learns of the handover can be undeleted there", async () => {
  using world = await MoveWorld.start(1);
  const [a, b] = world.hosts;
  await handOverToDeadTarget(world);
  await world.during(a.spaces!.service.delete(OPERATOR, SPACE_ID, { force: true }));
  world.network.isolated.clear();
  b.start();
  await world.pass(15_000);
  const outcome = await world.during(b.spaces!.service.undelete(OPERATOR, SPACE_ID));
  assert(outcome.kind === "created", outcome.kind);
  await world.during(b.spaces!.service.act(OPERATOR, outcome.id, "start"));
  await world.until(() => findSpace(b.disk, outcome.id)?.state?.phase === "running");
  await world.pass(15_000);
  await world.passDays(8);
  assert.deepEqual(world.copies(), [0, 1, 0]);
});
