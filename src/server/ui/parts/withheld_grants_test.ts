import assert from "node:assert/strict";
import { writeAsOld } from "../../../../tests/fakes/old_member.ts";
import { uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";

const NOTICE = "Revoked access was not restored";

Deno.test("a role's page names a permission that 0.4 could not grant again, until the form is saved", async () => {
  await using fixture = await uiFixture();
  const permissions = [Permission.ManageTemplates], id = await fixture.role("editors", permissions);
  await fixture.resources.roles.update(OPERATOR, id, { permissions: [] });
  await writeAsOld(fixture, "role", id, { permissions });
  const root = await fixture.visitor("root"), path = `/roles/${id}/edit`;
  assert.match(await (await root.get(path)).text(), /included the permission Manage Templates\./);
  assert.equal((await root.submit(path, {})).status, 303);
  assert(!(await (await root.get(path)).text()).includes(NOTICE));
  assert.deepEqual(fixture.resources.roles.get(OPERATOR, id)!.permissions, []);
});

Deno.test("a space's page names a port that 0.4 could not open again, until the space is saved", async () => {
  await using fixture = await uiFixture();
  const { node } = fixture,
    id = "01920000-0000-7000-8000-00000000abcd",
    open = { port_visibility: { 80: "authenticated" } };
  const user_id = node.findByName("user", "username", "root")!.id;
  await node.write([{ op: "create", kind: "space", id, fields: { name: "shop", user_id, ...open } }]);
  await node.write([{ op: "update", kind: "space", id, fields: { port_visibility: {} } }]);
  await writeAsOld(fixture, "space", id, open);
  const root = await fixture.visitor("root"), page = async () => await (await root.get(`/spaces/${id}`)).text();
  assert.match(await page(), /included authenticated access to port 80\./);
  assert.equal((await root.submit(`/spaces/${id}/edit`, {})).status, 303);
  assert(!(await page()).includes(NOTICE));
});
