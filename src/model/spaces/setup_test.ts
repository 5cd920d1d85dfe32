import assert from "node:assert/strict";
import { connectFixture } from "../../../tests/support/in_process/connect_fixture.ts";
import { rebuildDevContainer, retrySetup } from "./setup_requests.ts";
import { findSpace } from "./mod.ts";

Deno.test("a retry and a rebuild are audited as different events", async () => {
  await using fixture = await connectFixture();
  const { node, accounts, ann, spaceId } = fixture, space = findSpace(node, spaceId)!;
  const setup = {
    ...space.setup,
    status: "failed" as const,
    start: `${space.state!.container_id}@${space.state!.since_ms}`,
  };
  const runner = { ...space, setup, details: { ...space.details!, is_runner: true } };
  assert.equal((await rebuildDevContainer(fixture, ann, space, {})).kind, "wrong_state");
  assert.equal((await retrySetup(fixture, ann, runner)).kind, "updated");
  assert.equal((await rebuildDevContainer(fixture, ann, runner, {})).kind, "updated");
  const { items } = await accounts.audit.find({ event: "Space" }, { start: 0, itemsMax: 9 });
  assert.deepEqual(items.map(({ event, properties: { id } }) => [event, id]), [
    ["Space Rebuild", spaceId],
    ["Space Setup", spaceId],
  ]);
});
