import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { runMovesSeed } from "./run_seed.ts";
import { MoveWorld, SPACE_ID } from "./world.ts";

Deno.test("under random faults, a moved space always ends complete on exactly one server", async () => {
  const outcomes = [...await runMovesSeed(1), ...await runMovesSeed(2), ...await runMovesSeed(4)].join();
  assert.match(outcomes, /done/);
  assert.match(outcomes, /failed/);
});

Deno.test("a move that is cancelled while it connects to the target ends there too", async () => {
  using world = await MoveWorld.start(1);
  const [a, b] = world.hosts, open = world.network.open.bind(world.network);
  world.network.open = async (...args) => {
    const channel = await open(...args);
    world.network.open = open;
    await a.spaces!.moves.cancel(OPERATOR, world.space(a));
    return channel;
  };
  await world.move(a, b);
  assert.equal((await world.settle()).move_state?.phase, "cancelled");
  await world.move(a, b);
  await world.settle();
  await world.passDays(8);
  assert.deepEqual(world.copies(), [0, 1, 0]);
});

Deno.test("the source keeps its copy until seven days after the space first runs at the target", async () => {
  using world = await MoveWorld.start(1);
  const [a, b] = world.hosts;
  await world.during(a.spaces!.service.act(OPERATOR, SPACE_ID, "stop"));
  await world.move(a, b);
  assert.equal((await world.settle()).state?.phase, "stopped");
  await world.passDays(30);
  await world.during(a.spaces!.service.act(OPERATOR, SPACE_ID, "start"));
  await world.settle();
  await world.passDays(6);
  const unused = await world.during(a.spaces!.unusedVolumes.list(OPERATOR));
  assert.deepEqual(unused.map(({ seconds_left }) => seconds_left && Math.ceil(seconds_left / 86_400)), [
    1,
    1,
    undefined,
  ]);
  await world.passDays(1);
  assert.deepEqual(world.copies(), [0, 1, 0]);
});

Deno.test("reassigning a space to the source reclaims the retained copy permanently", async () => {
  using world = await MoveWorld.start(1);
  const [a, b] = world.hosts;
  await world.move(a, b);
  await world.settle();
  world.kill(b);
  await world.during(a.spaces!.service.act(OPERATOR, SPACE_ID, "stop"));
  await world.during(a.spaces!.service.update(OPERATOR, SPACE_ID, { selected_node_id: a.nodeId }));
  await world.passDays(8);
  assert.deepEqual([world.space().node_id, world.copies()], [a.nodeId, [1, 1, 0]]);
});

Deno.test("a deleted space cannot be restored from the outdated copy at the source", async () => {
  using world = await MoveWorld.start(1);
  const [a, b] = world.hosts;
  await world.move(a, b);
  await world.settle();
  await world.during(a.spaces!.service.delete(OPERATOR, SPACE_ID, { force: true }));
  assert.deepEqual([a, b].map(({ spaces }) => spaces!.ledger.deleted().length), [0, 1]);
});

Deno.test("a stopped space that was moved away and back can be restored after its deletion", async () => {
  using world = await MoveWorld.start(1);
  const [a, b] = world.hosts;
  await world.during(a.spaces!.service.act(OPERATOR, SPACE_ID, "stop"));
  for (const target of [b, a]) {
    await world.move(a, target);
    await world.settle();
  }
  await world.during(a.spaces!.service.delete(OPERATOR, SPACE_ID));
  assert.deepEqual([a, b].map(({ spaces }) => spaces!.ledger.deleted().length), [1, 0]);
});

Deno.test("a copy that fails verification is deleted, and the space restarts at the source", async () => {
  using world = await MoveWorld.start(1);
  const [a, b] = world.hosts;
  const [engine] = b.engines;
  engine.fault = ({ method }) => {
    if (method === "run") { for (const contents of engine.volumeContents.values()) contents[512] = 0; }
    return undefined;
  };
  await world.move(a, b);
  const { move_state, state } = await world.settle();
  assert.match(move_state!.reason, /failed verification, because the contents of "file" differ/);
  assert.deepEqual([state?.phase, world.copies()], ["running", [1, 0, 0]]);
});

Deno.test("a move in progress rejects conflicting requests until it is cancelled", async () => {
  using world = await MoveWorld.start(1);
  const [a, b, c] = world.hosts;
  const { service, moves } = c.spaces!;
  await world.move(a, b);
  await world.until(() => world.copies()[1] > 0);
  assert.equal((await service.act(OPERATOR, SPACE_ID, "start")).kind, "wrong_state");
  assert.equal((await service.update(OPERATOR, SPACE_ID, { selected_node_id: c.nodeId })).kind, "wrong_state");
  assert.equal(await world.move(c, c), "wrong_state");
  assert.deepEqual(await world.during(b.spaces!.unusedVolumes.list(OPERATOR)), []);
  await world.during(moves.cancel(OPERATOR, world.space(c)));
  const { move_state, state } = await world.settle();
  assert.deepEqual([move_state?.phase, state?.phase, world.copies()], ["cancelled", "running", [1, 0, 0]]);
});

Deno.test("a move is rejected for other users, invalid targets and mixed versions", async () => {
  using world = await MoveWorld.start(1);
  const [{ spaces, nodeId }, b] = world.hosts;
  const request = async (input: unknown, principal = OPERATOR): Promise<string> =>
    JSON.stringify(await spaces!.moves.request(principal, world.space(), input));
  assert.match(await request({ node_id: b.nodeId }, { ...OPERATOR, userId: "ben", can: () => false }), /not_found/);
  assert.match(await request({}), /is required/);
  assert.match(await request({ zone: "moon" }), /matches no available server/);
  assert.match(await request({ node_id: nodeId }), /already is/);
  for (const host of world.hosts) world.describe(host, { protocolMax: 2 });
  assert.match(await request({ node_id: b.nodeId }), /requires knot 0.3/);
});
