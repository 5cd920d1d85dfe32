import assert from "node:assert/strict";
import { apiFixture, OPERATOR } from "../../../../tests/support/in_process/api_fixture.ts";
import { memberStatus } from "../../../../tests/support/in_process/ui_fixture.ts";
import { Permission } from "../../../model/accounts/mod.ts";
import type { Value } from "../../../cluster/node/mod.ts";

/** Creates ana's stopped space "shop", the users ben and chloe (in group "design"), and the admin root. */
async function setUp() {
  const fixture = await apiFixture();
  const roles = [await fixture.role("dev", [Permission.UseSpaces, Permission.ShareSpaces, Permission.TransferSpaces])];
  const design = await fixture.group("design");
  const ids: Record<string, string> = { design };
  const tokens: Record<string, string> = { root: await fixture.admin() };
  for (const name of ["ana", "ben", "chloe"]) {
    ids[name] = await fixture.user(name, { roles, groups: name === "chloe" ? [design] : [] });
    tokens[name] = (await fixture.signIn(name)).sessionToken;
  }
  const { templates } = fixture.resources;
  await templates.create(OPERATOR, {
    name: "box",
    platform: "docker",
    job: "image: a",
    max_port_visibility: "authenticated",
  });
  const template_id = templates.idOf("box")!;
  const addSpace = async (owner: string, name: string) => {
    const id = crypto.randomUUID();
    await fixture.node.write([{
      op: "create",
      kind: "space",
      id,
      fields: { name, user_id: ids[owner], template_id, zone: "au" },
    }]);
    return id;
  };
  const id = await addSpace("ana", "shop");
  const call = (user: string, method: string, path = "", body?: unknown) =>
    fixture.send(method, `/api/spaces/${id}${path}`, { as: tokens[user], body });
  return {
    ...fixture,
    ids,
    call,
    addSpace,
    status: async (...args: Parameters<typeof call>) => (await call(...args)).status,
    setSpace: (fields: Record<string, Value>) => fixture.node.write([{ op: "update", kind: "space", id, fields }]),
    setTemplate: (input: Record<string, unknown>) => templates.update(OPERATOR, template_id, input),
  };
}

Deno.test("shares add up, also when they are requested concurrently, and only the owner grants them", async () => {
  await using fixture = await setUp();
  const { call, status, ids } = fixture;
  for (const body of [{}, { shares: ["ben", "nobody"] }, { shares: ["ana"] }, { groups: ["nothing"] }, { shares: 1 }]) {
    assert.equal(await status("ana", "POST", "/share", body), 400, JSON.stringify(body));
  }
  assert.equal(await status("ben", "GET"), 404);
  await Promise.all(
    [{ shares: ["ben@example.com"] }, { groups: ["design"] }].map((body) => call("ana", "POST", "/share", body)),
  );
  const { shares, shared_groups } = (await call("chloe", "GET")).body;
  assert.deepEqual([shares, shared_groups], [[ids.ben], [ids.design]]);
  for (const user of ["ben", "root"]) assert.equal(await status(user, "POST", "/share", { shares: ["root"] }), 403);
});

Deno.test("a recipient can only leave, and the owner removes any or all shares", async () => {
  await using fixture = await setUp();
  const { status } = fixture;
  await status("ana", "POST", "/share", { shares: ["ben"], groups: ["design"] });
  assert.equal(await status("ben", "DELETE", "/share?group_id=design"), 403);
  assert.equal(await status("chloe", "DELETE", "/share"), 403);
  assert.equal(await status("ben", "DELETE", "/share"), 200);
  assert.deepEqual([await status("ben", "GET"), await status("chloe", "GET")], [404, 200]);
  assert.equal(await status("ana", "DELETE", "/share?user_id="), 200);
  assert.equal(await status("chloe", "GET"), 404);
});

Deno.test("a deleted group grants its former members neither shares nor templates", async () => {
  await using fixture = await setUp();
  const { status, ids } = fixture;
  await status("ana", "POST", "/share", { groups: ["design"] });
  await fixture.setTemplate({ groups: [ids.design] });
  await fixture.resources.groups.delete(OPERATOR, ids.design);
  assert.deepEqual(
    [await status("chloe", "GET"), await status("ana", "POST", "/transfer", { user_id: ids.chloe })],
    [404, 403],
  );
});

Deno.test("only the owner opens a port, and only as far as the template allows", async () => {
  await using fixture = await setUp();
  const set = (user: string, port: string, visibility: string) =>
    fixture.status(user, "PUT", `/ports/${port}`, { visibility });
  const listed = async () => (await fixture.call("ana", "GET", "/ports")).body.ports[0]?.visibility;
  for (const port of ["0", "65536", "080", "x"]) assert.equal(await set("ana", port, "authenticated"), 400);
  assert.deepEqual([await set("ana", "80", "all"), await set("ana", "80", "public")], [400, 403]);
  assert.equal(await set("root", "80", "authenticated"), 403);
  assert.deepEqual([await set("ana", "80", "authenticated"), await listed()], [200, "authenticated"]);
  await fixture.setTemplate({ max_port_visibility: "private" });
  assert.equal(await listed(), "private");
  assert.deepEqual([await set("root", "80", "private"), await listed()], [200, undefined]);
});

Deno.test("a transfer picks a free name, and ends shares and open ports permanently", async () => {
  await using fixture = await setUp();
  const { call, status } = fixture;
  await fixture.addSpace("ben", "Shop");
  await status("ana", "POST", "/share", { shares: ["chloe"] });
  await status("ana", "PUT", "/ports/80", { visibility: "authenticated" });
  assert.equal(await status("chloe", "POST", "/transfer", { user_id: "chloe" }), 403);
  assert.equal(await status("ana", "POST", "/transfer", { user_id: "ben" }), 200);
  assert.deepEqual([(await call("ben", "GET")).body.name, await status("ana", "GET")], ["shop-1", 404]);
  assert.deepEqual((await call("ben", "GET", "/ports")).body.ports, []);
  assert.equal(await status("ben", "POST", "/transfer", { user_id: "ana" }), 200);
  assert.equal(await status("chloe", "GET"), 404);
});

Deno.test("a transfer is rejected with upstream's status codes", async () => {
  await using fixture = await setUp();
  const { ids, node } = fixture;
  const transfer = (user_id = "ben") => fixture.call("ana", "POST", "/transfer", { user_id });
  for (const user of ["nobody", "ana"]) assert.equal((await transfer(user)).status, 400);
  for (let suffix = 0; suffix <= 10; suffix++) await fixture.addSpace("ben", suffix ? `shop-${suffix}` : "shop");
  assert.equal((await transfer()).status, 409);
  await fixture.resources.users.update(OPERATOR, ids.ben, { max_spaces: 11 });
  assert.equal((await transfer()).status, 507);
  await fixture.setTemplate({ groups: [ids.design] });
  assert.equal((await transfer()).status, 403);
  await fixture.setTemplate({ volumes: "volumes:\n  ${{ .user.username }}-home:\n" });
  assert.equal((await transfer()).status, 400);
  await fixture.setSpace({ state: { server: "", request: "", phase: "running" } });
  assert.equal((await transfer()).status, 423);
  const old = memberStatus("gb");
  node.setStatus({ members: [{ ...old, metadata: { ...old.metadata!, protocolMax: 2 } }] });
  assert.match((await transfer()).body.error, /knot-gb/);
});
