import assert from "node:assert/strict";
import { loseEdit } from "../../../../../tests/support/in_process/concurrent_edit.ts";
import { uiFixture } from "../../../../../tests/support/in_process/ui_fixture.ts";
import { OPERATOR } from "../../../../model/accounts/mod.ts";

Deno.test("a lost edit is flagged for managers, escaped, and restored only onto the version that was shown", async () => {
  await using fixture = await uiFixture();
  const { variables } = fixture.resources, root = await fixture.visitor("root");
  await variables.create(OPERATOR, { name: "motd", value: "first" });
  const id = variables.idOf("motd")!, path = `/variables/${id}`;
  const text = async (address: string) => await (await root.get(address)).text();
  const remote = { kind: "template_variable", id, fields: { value: "theirs" } };
  await loseEdit(fixture, remote, () => variables.update(OPERATOR, id, { value: "<b>mine</b>" }));
  assert.match(await text("/variables"), /Review a lost edit/);
  assert.match(await text("/"), /An edit of variable motd was lost/);
  assert.match(await text(`${path}/edit`), /Review the lost edit/);
  const [, address] = /href="([^"]+)">Compare and restore/.exec(await text(`${path}/history`))!;
  const page = await text(address);
  assert.match(page, /<ins class="good">\+&lt;b>mine/);
  await fixture.user("nobody");
  for (const denied of [address, `${path}/history`, `${path}/undelete`, "/variables/deleted"]) {
    assert.equal((await (await fixture.visitor("nobody")).get(denied)).status, 403, denied);
  }

  const form = { current_version: /name="current_version" value="(\w+)"/.exec(page)![1], field: "value" };
  assert.equal((await root.post(address, { ...form, field: [] })).status, 422);
  await variables.update(OPERATOR, id, { value: "newer" });
  const stale = await root.post(address, form), again = await stale.text();
  assert.match(`${stale.status} ${again}`, /^409 [^]*has just changed[^]*-newer/);
  form.current_version = /name="current_version" value="(\w+)"/.exec(again)![1];
  assert.deepEqual([(await root.post(address, form)).status, (await root.post(address, form)).status], [303, 303]);
  assert.equal(variables.get(OPERATOR, id)!.value, "<b>mine</b>");
  assert.doesNotMatch(await text("/variables"), /Review a lost edit/);
  assert.equal((await root.get(`${path}/history/000000`)).status, 404);
});

Deno.test("the delete page names a record's users, and a rejected undelete keeps the typed name", async () => {
  await using fixture = await uiFixture();
  const { variables, templates } = fixture.resources, root = await fixture.visitor("root");
  await templates.create(OPERATOR, { name: "debian", platform: "docker", job: "image: ${{ .var.image }}" });
  for (const name of ["image", "taken"]) await variables.create(OPERATOR, { name, value: "debian" });
  const path = `/variables/${variables.idOf("image")}`;
  assert.match(await (await root.get(`${path}/delete`)).text(), /1 template: debian[^]*can undelete it/);
  await root.post(`${path}/delete`);
  assert.match(await (await root.get("/variables/deleted")).text(), /image<small>Deleted by root on /);
  const rejected = await root.submit(`${path}/undelete`, { name: "taken" });
  assert.match(`${rejected.status} ${await rejected.text()}`, /^409 [^]*value="taken"/);
  assert.equal((await root.submit(`${path}/undelete`, {})).status, 303);
  assert.match(await (await root.get(`${path}/undelete`)).text(), /already been undeleted/);
  assert.equal(fixture.resources.variableValues().image, "debian");
});
