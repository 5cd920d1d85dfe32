import assert from "node:assert/strict";
import { apiBench } from "../../tests/fakes/api_bench.ts";
import { storeEmptiedTemplate } from "../../tests/fakes/emptied_template.ts";
import { Permission } from "../accounts/mod.ts";

Deno.test("a template that applies to nobody is marked, survives a write-back, and opens when cleared", async () => {
  await using bench = await apiBench();
  const as = await bench.admin();
  await bench.user("ann", { roles: [await bench.role("dev", [Permission.UseSpaces])] });
  const { sessionToken } = await bench.signIn("ann");
  const path = `/api/templates/${await storeEmptiedTemplate(bench.node)}`;
  const statusForAnn = async () => (await bench.send("GET", path, { as: sessionToken })).status;

  const { body } = await bench.send("GET", path, { as });
  assert.deepEqual([body.applies_to_nobody, body.groups], [true, ["(nobody)"]]);
  assert.equal((await bench.send("PUT", path, { as, body: { ...body, description: "edited" } })).status, 200);
  assert.equal(await statusForAnn(), 404);
  await bench.send("PUT", path, { as, body: { groups: [] } });
  assert.equal(await statusForAnn(), 200);
});

Deno.test("a request gets 503 only if its authorization depends on a stale record", async () => {
  await using bench = await apiBench();
  const admin = await bench.admin();
  const [role, group] = [await bench.role("dev", [Permission.UseSpaces]), await bench.group("ops")];
  const user = await bench.user("ann", { roles: [role], groups: [group] });
  const { sessionToken, principal } = await bench.signIn("ann");
  const { body } = await bench.send("POST", "/api/templates", { as: admin, body: { name: "box", platform: "manual" } });
  const status = async (as: string) => (await bench.send("GET", "/api/templates/box", { as })).status;

  const records = { user, role, group, session: principal.credential.id, template: String(body.template_id) };
  for (const [kind, id] of Object.entries(records)) {
    bench.node.stale.set(id, kind);
    assert.deepEqual([await status(sessionToken), await status(admin)], [503, 200], kind);
    bench.node.stale.clear();
    assert.equal(await status(sessionToken), 200);
  }
});
