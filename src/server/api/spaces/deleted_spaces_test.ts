import assert from "node:assert/strict";
import { apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";

const VOLUMES = { "old-home": "old-home" };

Deno.test("a deleted space is listed on its server and can be restored once", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const { node } = fixture;
  const ana = await fixture.user("ana");
  const space = { name: "web", user_id: ana, note: "Port 8080", template_id: "gone" };
  await node.write([{ op: "create", kind: "kept_volume", id: "old", fields: { space, volumes: VOLUMES } }]);
  const { body } = await fixture.send("GET", "/api/spaces/deleted", { as });
  const { space_id, name, username, volumes, seconds_left } = body.spaces[0];
  assert.deepEqual([body.count, space_id, name, username, volumes], [1, "old", "web", "ana", ["old-home"]]);
  assert.equal(seconds_left, 7 * 24 * 3_600);

  const back = await fixture.send("POST", "/api/spaces/old/undelete", { as });
  assert.equal(back.status, 201, back.text);
  const { body: found } = await fixture.send("GET", `/api/spaces/${back.body.space_id}`, { as });
  assert.deepEqual([found.name, found.note, found.state, found.has_ever_started], [
    "web",
    "Port 8080",
    "stopped",
    true,
  ]);
  assert.deepEqual(found.volume_data, { [`${found.space_id}-home`]: { id: "old-home", type: "docker" } });
  assert.equal((await fixture.send("POST", "/api/spaces/old/undelete", { as })).status, 404);
  assert.equal((await fixture.send("GET", "/api/spaces/deleted", { as })).body.count, 0);
});

Deno.test("undeleting a space does not take the name of a newer one", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const space = { name: "web", user_id: await fixture.user("ana") };
  await fixture.node.write([
    { op: "create", kind: "kept_volume", id: "old", fields: { space, volumes: VOLUMES } },
    { op: "create", kind: "space", id: "new", fields: space },
  ]);
  const { status, body } = await fixture.send("POST", "/api/spaces/old/undelete", { as });
  assert.equal(status, 400);
  assert.match(body.fields.name, /rename that one first/);
});

Deno.test("a server without an engine has no unused volumes", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  assert.deepEqual((await fixture.send("GET", "/api/volumes/unused", { as })).body, {
    count: 0,
    volumes: [],
    other_servers: [],
  });
  assert.equal((await fixture.send("DELETE", "/api/volumes/unused/any", { as })).status, 404);
});
