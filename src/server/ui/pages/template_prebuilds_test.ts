import assert from "node:assert/strict";
import { addPrebuilds, BUILD_ERROR, PREBUILT_REPO } from "../../../../tests/support/in_process/prebuilds_fixture.ts";
import { uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";

Deno.test("a template's page shows each host's prebuild, links the logs that the user may read, and builds", async () => {
  await using fixture = await uiFixture();
  const { templateId, failedId } = await addPrebuilds(fixture), path = `/templates/${templateId}`;
  await fixture.user("editor", { roles: [await fixture.role("Editor", [Permission.ManageTemplates])] });
  const [root, editor, builder] = await Array.fromAsync(["root", "editor", "builder"], (name) => fixture.visitor(name));
  const html = await (await root.get(`${path}/edit`)).text();
  assert.match(html, new RegExp(`Failed.*/spaces/${failedId}#setup.*${BUILD_ERROR}.*3 h.*94191f2 · 1.* GB`));
  assert.match(html, /lon1.*Ready.*nyc1.*Building.*The whole setup.*nyc2.*Cannot build.*too few free compute/);
  assert.doesNotMatch(await (await editor.get(`${path}/edit`)).text(), /#setup/);

  const request = () => fixture.spaces.service.prebuilds.latestRequest(templateId);
  assert.deepEqual([(await builder.submit(`${path}/prebuild`, {})).status, request()], [403, ""]);
  assert.equal((await editor.submit(`${path}/prebuild`, {})).headers.get("Location"), `${path}/edit`);
  assert.match(await (await root.get(`${path}/edit`)).text(), /lon1 \(gb\).{0,200}Waiting/);
  await fixture.resources.templates.update(OPERATOR, templateId, { active: false });
  assert.match(await (await root.get(`${path}/edit`)).text(), /Nothing is built while the template is inactive/);
});

Deno.test("the form saves a prebuild, keeps a rejected one, and shows a value with a comma unaltered", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root"), { templates } = fixture.resources;
  const form = {
    ...{ name: "go", platform: "docker", job: "image: go", custom_field_name: "db" },
    ...{
      prebuild_repo: PREBUILT_REPO,
      prebuild_user: "root",
      prebuild_custom_fields: "db = a=b",
      prebuild_zones: "au, gb",
    },
  };
  const rejected = await (await root.submit("/templates/create", { ...form, prebuild_interval_hours: "daily" })).text();
  assert.match(rejected, /Prebuild 1: Interval \(hours\).*id="prebuild_interval_hours_0"[^>]*value="daily"/s);
  assert.equal((await root.submit("/templates/create", form)).status, 303);
  const { id, prebuilds: [entry] } = templates.get(OPERATOR, "go")!;
  assert.deepEqual([entry.interval_hours, entry.custom_fields, entry.zones], [24, [{ name: "db", value: "a=b" }], [
    "au",
    "gb",
  ]]);

  const custom_fields = [{ name: "db", value: "a, b" }];
  await templates.update(OPERATOR, id, { prebuilds: [{ ...entry, custom_fields }] });
  const html = await (await root.get(`/templates/${id}/edit`)).text();
  const valueOf = (name: string) =>
    new RegExp(`name="${name}"[^>]*value="([^"]*)"`).exec(html)![1].replaceAll("&quot;", '"');
  const edit = {
    ...form,
    base: valueOf("base"),
    prebuild_custom_fields: valueOf("prebuild_custom_fields"),
    prebuild_branch: "next",
  };
  assert.equal((await root.submit(`/templates/${id}/edit`, edit)).status, 303);
  assert.deepEqual(templates.get(OPERATOR, id)!.prebuilds, [{ ...entry, custom_fields, branch: "next" }]);
});

Deno.test("the confirmation for deleting a prebuild promises no undelete", async () => {
  await using fixture = await uiFixture();
  const { failedId } = await addPrebuilds(fixture), root = await fixture.visitor("root");
  const html = await (await root.get(`/spaces/${failedId}/delete`)).text();
  assert.match(html, /Its volumes are deleted too, because a prebuild cannot be undeleted/);
  assert.doesNotMatch(html, /for a week/);
});

Deno.test("lists mark prebuilds, and a new space can opt out of them", async () => {
  await using fixture = await uiFixture();
  const { templateId: template_id } = await addPrebuilds(fixture), root = await fixture.visitor("root");
  const list = await (await root.get("/spaces?who=everybody")).text();
  assert.equal(list.match(/<span class="tag">Prebuild</g)?.length, 4);
  assert.doesNotMatch(list, /No snapshot|\/transfer"/);
  assert.match(await (await root.get("/spaces/create")).text(), /Do not use a prebuild/);
  await root.submit("/spaces/create", { name: "cold", template_id, asked_for: template_id, no_prebuild: "true" });
  assert.equal(fixture.spaces.service.list(OPERATOR).find(({ name }) => name === "cold")?.no_prebuild, true);
});
