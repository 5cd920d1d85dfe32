import assert from "node:assert/strict";
import { storeEmptiedTemplate } from "../../tests/fakes/emptied_template.ts";
import { uiBench } from "../../tests/fakes/ui_bench.ts";

Deno.test("a template that applies to nobody is marked, and saving its form keeps the restriction", async () => {
  await using bench = await uiBench();
  const root = await bench.visitor("root");
  const id = await storeEmptiedTemplate(bench.node);
  const form = `/templates/${id}/edit`;
  assert.match(await (await root.get("/templates")).text(), /Applies to nobody/);
  assert.equal((await root.submit(form, { description: "edited" })).status, 303);
  assert.match(await (await root.get(form)).text(), /This template applies to nobody/);
  await root.submit(form, { groups: [] });
  assert.deepEqual(bench.node.get("template", id)!.sets.groups, []);
});
