import assert from "node:assert/strict";
import { apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";

Deno.test("long and short lists have the same response format", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  assert.deepEqual((await fixture.send("GET", "/api/groups", { as })).body, { count: 0, groups: [] });
  for (let at = 0; at < 201; at++) await fixture.group(`group-${String(at).padStart(3, "0")}`);
  const { body, headers } = await fixture.send("GET", "/api/groups", { as });
  assert.match(headers.get("Content-Type")!, /^application\/json/);
  assert.deepEqual(Object.keys(body as object), ["count", "groups"]);
  const { count, groups } = body as { count: number; groups: ReadonlyArray<{ name: string }> };
  assert.deepEqual([count, groups.length, groups[0].name, groups[200].name], [201, 201, "group-000", "group-200"]);
});
