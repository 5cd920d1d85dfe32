import assert from "node:assert/strict";
import { apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { addPrebuilds } from "../../../../tests/support/in_process/prebuilds_fixture.ts";
import { OPERATOR } from "../../../model/accounts/mod.ts";

Deno.test("a host reports the age of its own prebuilds, and keeps reporting a failure during the retry", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin(), { failedId, build } = await addPrebuilds(fixture);
  const series = async () => (await fixture.send("GET", "/metrics", { as })).text.match(/(?<=^knot_prebuild_).*/gm);
  const labels = '{template="shop",entry="1"}';
  const failing = [`age_seconds${labels} 10800`, `interval_seconds${labels} 86400`, `failing${labels} 1`];
  assert.deepEqual(await series(), failing);
  await fixture.node.write([{ op: "delete", kind: "space", id: failedId }]);
  assert.deepEqual(await series(), failing.with(2, `failing${labels} 0`));
  await build("syd1", { phase: "building", failures: 1 });
  assert.deepEqual(await series(), failing);
  await fixture.resources.templates.update(OPERATOR, "shop", { prebuilds: [] });
  assert.equal(await series(), null);
});
