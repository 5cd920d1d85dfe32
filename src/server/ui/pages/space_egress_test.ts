import assert from "node:assert/strict";
import { gatewayDenials } from "../../../../tests/fakes/gateway_denials.ts";
import { fleetFixture } from "../../../../tests/support/in_process/fleet_fixture.ts";
import { OPERATOR } from "../../../model/accounts/mod.ts";

Deno.test("the template form stores ready-made lists as entries, and keeps rejected input", async () => {
  await using fleet = await fleetFixture();
  const root = await fleet.visitor("root"), path = `/templates/${fleet.templateId}/edit`;
  const stored = () => fleet.resources.templates.get(OPERATOR, "box")!.egress;
  const rejected = await root.submit(path, { egress_mode: "list", egress: "a.org\n<b>" });
  assert.equal(rejected.status, 422);
  assert.match(await rejected.text(), /a\.org\n&lt;b(&gt;|>)<\/textarea>.*which is not a name/s);
  await root.submit(path, { egress_presets: ["PyPI"], egress: "a.org" }); // The menu still says "Open".
  assert.deepEqual(stored(), ["pypi.org", "files.pythonhosted.org", "a.org"]);
  await root.submit(path, { description: "new" });
  assert.deepEqual(stored(), ["pypi.org", "files.pythonhosted.org", "a.org"]);
  await root.submit(path, { egress_mode: "open" });
  assert.equal(stored(), "open");
});

Deno.test("a space's forms narrow its list, and its page allows a denied destination", async () => {
  await using fleet = await fleetFixture({ egress: ["a.org", "b.org"], custom_fields: [] });
  fleet.engine.interpret = gatewayDenials(["dns 0 b.org", "dns 0 c.org", "dns 0 <script>"]);
  const [ann, root] = [await fleet.visitor("ann"), await fleet.visitor("root")];
  await ann.submit("/spaces/create", { name: "web", egress_mode: "list", egress: "a.org" });
  await fleet.settle();
  const html = await (await ann.get("/spaces/web")).text();
  assert.match(html, /Only to a\.org\..*c\.org.*Ask a template manager.*value="b\.org"><span>Allow/s);
  const allow = `/spaces/${fleet.space("web").space_id}/egress/allow`;
  await ann.post(allow, { entry: "b.org" });
  await ann.post(allow, { entry: "c.org", template: "true" });
  assert.deepEqual(fleet.space("web").egress, ["a.org", "b.org"]);
  await root.post(allow, { entry: "c.org", template: "true" });
  assert.deepEqual(fleet.space("web").egress, ["a.org", "b.org", "c.org"]);
  await ann.submit("/spaces/web/edit", { egress_mode: "none" });
  assert.match(await (await fleet.during(ann.get("/spaces/web"))).text(), /This space has no network access/);
});

Deno.test("a space's form offers only the ready-made lists that its template allows", async () => {
  await using fleet = await fleetFixture({ egress: ["pypi.org", "*.pythonhosted.org", "github.com"] });
  await fleet.addSpaces("ann", { web: "new" });
  const html = await (await (await fleet.visitor("ann")).get("/spaces/web/edit")).text();
  const boxes = html.match(/<input[^>]*name="egress_presets"[^>]*>/g)!;
  assert.deepEqual(boxes.map((box) => /value="(.*?)"/.exec(box)![1]), ["PyPI"]);
});
