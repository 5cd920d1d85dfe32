import assert from "node:assert/strict";
import { OPERATOR, Permission, type Principal } from "../../../model/accounts/mod.ts";
import { DriverError } from "../../../runtime/drivers/mod.ts";
import {
  formFields,
  memberStatus,
  type UiFixture,
  uiFixture,
} from "../../../../tests/support/in_process/ui_fixture.ts";

/** Maximum event loop turns for the reconciler to handle one request. */
const TURNS_MAX = 1_000;

const JOB = `image: box:1\ncommand: ["sh", "-c", "echo hello; sleep 1"]\n`;

async function until(what: string, isSo: () => unknown): Promise<void> {
  for (let turn = 0; turn < TURNS_MAX; turn++) {
    if (await isSo()) return;
    await new Promise((resolve) => setTimeout(resolve));
  }
  throw new Error(`It never came about that ${what}`);
}

async function template(fixture: UiFixture, more: Record<string, unknown> = {}): Promise<string> {
  const input = { name: "Box", platform: "container", job: JOB, with_terminal: true, ...more };
  const outcome = await fixture.resources.templates.create(OPERATOR, input);
  assert.ok(outcome.kind === "created", JSON.stringify(outcome));
  return outcome.id;
}

async function developer(fixture: UiFixture, name: string, permissions: readonly number[] = []): Promise<Principal> {
  const role = await fixture.role(name, [Permission.UseSpaces, Permission.UseWebTerminal, ...permissions]);
  await fixture.user(name, { roles: [role] });
  return (await fixture.signIn(name)).principal;
}

async function space(fixture: UiFixture, principal: Principal, input: Record<string, unknown>): Promise<string> {
  const outcome = await fixture.spaces.service.create(principal, input);
  assert.ok(outcome.kind === "created", JSON.stringify(outcome));
  return outcome.id;
}

Deno.test("an admin goes from nothing to a running space and back, without scripts", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const root = await fixture.visitor("root");
  const text = async (path: string) => await (await root.get(path)).text();
  for (const path of ["/spaces", "/spaces?who=everybody"]) {
    assert.match(await text(path), /Start your first space[\s\S]*Add Debian/);
  }
  const headers = { Referer: "http://knot.example:3000/spaces" };
  assert.equal((await root.post("/templates/starter", { name: "Debian" }, headers)).headers.get("Location"), "/spaces");
  const [, chosen] = /href="(\/spaces\/create\?template=[^"]+)"/.exec(await text("/spaces"))!;
  const form = formFields(await text(chosen));
  assert.deepEqual(form.name, ["debian"]);
  const created = await root.post("/spaces/create", form);
  assert.equal(created.headers.get("Location"), "/spaces/debian");
  await until("the space runs", async () => /Running/.test(await text("/spaces/debian")));
  assert.match(await text("/spaces"), /href="\/spaces\/debian\/terminal"/);
  const id = fixture.node.list("space")[0].id;
  assert.equal((await root.post(`/spaces/${id}/stop`)).headers.get("Location"), "/spaces");
  await until("the space is stopped", async () => /Stopped<\/span>/.test(await text("/spaces")));
  assert.match(await text(`/spaces/${id}/delete`), new RegExp(`stay on this server for a week[\\s\\S]*>home<`));
  await root.post(`/spaces/${id}/delete`);
  assert.match(await text("/spaces"), /Deleted space “debian”[\s\S]*Start your first space/);
  await until("its volumes are kept", async () => /Undelete/.test(await text("/spaces")));
  await root.post(`/spaces/${id}/undelete`);
  assert.match(await text("/spaces"), /Undeleted the space[\s\S]*>debian<\/a>/);
});

Deno.test("a developer lands on their own spaces and sees no others", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const template_id = await template(fixture);
  const [ann] = [await developer(fixture, "ann"), await developer(fixture, "ben")];
  const id = await space(fixture, ann, { name: "web", template_id });
  await fixture.user("guest");
  const [annes, bens, guests, roots] = await Promise.all(["ann", "ben", "guest", "root"].map(fixture.visitor));
  assert.equal((await annes.get("/")).headers.get("Location"), "/spaces");
  assert.match(await (await annes.get("/spaces")).text(), /<h2><a href="\/spaces\/web">web<\/a><\/h2>/);
  for (const path of [`/spaces/${id}`, `/spaces/${id}/edit`, `/spaces/${id}/delete`, "/spaces/web"]) {
    assert.equal((await bens.get(path)).status, 404, path);
  }
  assert.equal((await bens.post(`/spaces/${id}/start`)).status, 404);
  assert.equal((await guests.get("/spaces")).status, 403);
  assert.ok(!(await (await guests.get("/")).text()).includes('href="/spaces"'));
  assert.ok(!(await (await roots.get("/spaces")).text()).includes(id));
  assert.match(
    await (await roots.get("/spaces?who=everybody")).text(),
    new RegExp(`href="/spaces/${id}">web</a></h2><small>ann · Box`),
  );
});

Deno.test("a double click creates one space", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  await template(fixture);
  const root = await fixture.visitor("root");
  const form = formFields(await (await root.get("/spaces/create")).text());
  const responses = await Promise.all([root.post("/spaces/create", form), root.post("/spaces/create", form)]);
  assert.deepEqual(responses.map(({ headers }) => headers.get("Location")), ["/spaces/box", "/spaces/box"]);
  assert.equal(fixture.node.count("space"), 1);
});

Deno.test("choosing another template shows its custom fields and keeps the input", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const box = await template(fixture);
  const shop = await template(fixture, { name: "Web Shop", custom_fields: [{ name: "branch", description: "" }] });
  const root = await fixture.visitor("root");
  const path = "/spaces/create";
  const first = formFields(await (await root.get(path)).text());
  const typed = { ...first, template_id: shop, description: "typed" };
  const asked = await root.post(path, typed); // Without scripts, and without loading the custom fields first.
  assert.equal(asked.status, 200);
  const second = formFields(await asked.text());
  assert.deepEqual([second.name, second.description, second.field_branch], [["web-shop"], ["typed"], [""]]);
  let form: typeof second = { ...second, field_branch: ["main"] };
  for (const template_id of [box, shop]) { // By mistake, and back.
    const chosen = await root.post(path, { ...form, template_id, intent: "choose" });
    form = formFields(await chosen.text());
    assert.deepEqual([form.template_id, form.field_branch], [[template_id], ["main"]]);
  }
  assert.equal((await root.post(path, form)).status, 303);
  assert.deepEqual(fixture.node.list("space")[0].fields.custom_fields, [{ name: "branch", value: "main" }]);
});

Deno.test("a template that is removed while the form is open is reported, and the input is kept", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const box = await template(fixture);
  await template(fixture, { name: "Other" });
  const root = await fixture.visitor("root");
  const form = formFields(await (await root.get(`/spaces/create?template=${box}`)).text());
  await fixture.resources.templates.update(OPERATOR, box, { active: false });
  const html = await (await root.post("/spaces/create", { ...form, description: "typed" })).text();
  assert.match(html, /#template_id">Template is no longer available: choose another one</);
  assert.deepEqual(formFields(html).description, ["typed"]);
  await fixture.resources.templates.update(OPERATOR, "Other", { active: false });
  const none = await (await root.post("/spaces/create", { ...form, description: "typed" })).text();
  assert.match(
    none,
    /No template is available to you[\s\S]*Your unsaved input[\s\S]*name="description"[^>]*>\s*typed</,
  );
  assert.doesNotMatch(none, />Template id</, "the template ID is not user input");
});

Deno.test("a failed space shows its reason and a remedy", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const template_id = await template(fixture);
  const ann = await developer(fixture, "ann");
  const id = await space(fixture, ann, { name: "web", template_id });
  fixture.engine.fault = ({ method }) =>
    method === "pull" ? new DriverError("rejected", "no image <box:1> in the registry") : undefined;
  await fixture.spaces.service.act(ann, id, "start");
  const visitor = await fixture.visitor("ann");
  const page = async () => await (await visitor.get("/spaces")).text();
  await until("the start has failed", async () => {
    fixture.clock.advance(100); // It is tried once more.
    return /Failed<\/span>/.test(await page());
  });
  const html = await page();
  assert.match(html, /<span>No image &lt;box:1&gt; in the registry\.<\/span>[\s\S]*\/edit">Edit<\/a>/);
  assert.match(html, /Start again/);
});

Deno.test("a space on an unreachable server shows which server it waits for, and since when", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const template_id = await template(fixture);
  const ann = await developer(fixture, "ann", [Permission.ViewLogs]);
  const id = await space(fixture, ann, { name: "web", template_id });
  const nowMs = fixture.clock.wallMs();
  const far = memberStatus("gb", { lastContactMs: nowMs - 4 * 60_000, roundTripMs: 262 });
  await fixture.node.write([{ op: "update", kind: "space", id, fields: { node_id: far.id, zone: "gb" } }]);
  const visitor = await fixture.visitor("ann");
  const page = async (path: string) => await (await visitor.get(path)).text();
  fixture.node.setStatus({ members: [far] });
  assert.match(await page("/spaces"), /knot-gb · 262 ms/);
  const tell = (phase: string, request: string) =>
    fixture.node.write([{ op: "update", kind: "space", id, fields: { state: { server: far.id, request, phase } } }]);
  await tell("running", "");
  assert.match(await page("/spaces/web"), /href="https:\/\/gb\.example\/spaces\/web">Open it on knot-gb/);
  fixture.node.setStatus({ members: [{ ...far, state: "dead" }] });
  assert.match(await page("/spaces"), /Unreachable<\/span> <small>last seen <time[^>]*>4 min ago/);
  await tell("stopped", "");
  assert.equal((await visitor.post(`/spaces/${id}/start`)).status, 303);
  assert.match(
    await page("/spaces"),
    /Waiting<\/span>[\s\S]*knot-gb has been unreachable for 4 min\.[\s\S]*starts automatically/,
  );
  fixture.node.setStatus({ members: [] });
  assert.match(await page("/spaces"), /server is not in the cluster.*volumes stay on that machine/);
});

Deno.test("a live refresh returns no page frame and does not consume the flash message", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const template_id = await template(fixture);
  await space(fixture, await developer(fixture, "ann"), { name: "web", template_id });
  const ann = await fixture.visitor("ann");
  await ann.submit("/spaces/web/edit", { description: "the shop" });
  const part = await (await ann.get("/spaces?part=live")).text();
  assert.match(part, /^<div id="results"[^>]* data-live="30000">/);
  assert.ok(!part.includes("Saved space"));
  assert.match(await (await ann.get("/spaces")).text(), /Saved space “web”[\s\S]*the shop/);
});

Deno.test("an edit reports a concurrent change before overwriting it", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const template_id = await template(fixture);
  const ann = await developer(fixture, "ann");
  const id = await space(fixture, ann, { name: "web", template_id });
  const visitor = await fixture.visitor("ann");
  const asRead = formFields(await (await visitor.get("/spaces/web/edit")).text());
  await fixture.spaces.service.update(ann, id, { description: "theirs", note: "kept" });
  const response = await visitor.post(`/spaces/${id}/edit`, { ...asRead, description: "ours" });
  assert.equal(response.status, 409);
  assert.equal((await visitor.post(`/spaces/${id}/edit`, formFields(await response.text()))).status, 303);
  const { description, note } = fixture.spaces.service.get(ann, id)!;
  assert.deepEqual([description, note], ["ours", "kept"]);
  const now = formFields(await (await visitor.get("/spaces/web/edit")).text());
  const both = ["mine", "yours"].map((description) => visitor.post(`/spaces/${id}/edit`, { ...now, description }));
  assert.deepEqual((await Promise.all(both)).map(({ status }) => status), [303, 409], "at the same moment");
});

Deno.test("a template change offers an update and lists the affected spaces", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const template_id = await template(fixture);
  const ann = await developer(fixture, "ann");
  const id = await space(fixture, ann, { name: "web", template_id });
  await fixture.spaces.service.act(ann, id, "start");
  await until("the space runs", () => fixture.spaces.service.get(ann, id)?.state?.phase === "running");
  const [annes, roots] = [await fixture.visitor("ann"), await fixture.visitor("root")];
  assert.ok(!(await (await annes.get("/spaces")).text()).includes("Update available"));
  await fixture.resources.templates.update(OPERATOR, template_id, { job: `${JOB}memory: 1G\n` });
  assert.match(await (await annes.get("/spaces")).text(), new RegExp(`/spaces/${id}/update">Update available`));
  assert.match(await (await annes.get(`/spaces/${id}/update`)).text(), /files outside volumes are lost/);
  assert.match(
    await (await roots.get(`/templates/${template_id}/edit`)).text(),
    /One space is using this template, 1 running/,
  );
  const question = await (await roots.get(`/templates/${template_id}/delete`)).text();
  assert.match(question, /One space is using this template\. Delete it/);
  assert.equal((await roots.post(`/templates/${template_id}/delete`)).status, 409);
  assert.equal((await annes.post(`/spaces/${id}/update`)).headers.get("Location"), "/spaces/web");
  await until("the new container runs", () => {
    const space = fixture.spaces.service.get(ann, id)!;
    return space.state?.request === space.wanted.request && !fixture.spaces.service.isOutdated(space);
  });
});

Deno.test("changing a space's template requests the new custom fields", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const [branch, disk] = ["branch", "disk"].map((name) => ({ name, description: "" }));
  const template_id = await template(fixture, { custom_fields: [branch] });
  const shop = await template(fixture, { name: "Web Shop", custom_fields: [branch, disk] });
  const ann = await developer(fixture, "ann");
  const stored = [{ name: "branch", value: "two\nlines" }];
  const id = await space(fixture, ann, { name: "web", template_id, custom_fields: stored });
  await fixture.spaces.service.act(ann, id, "start");
  await until("the space runs", () => fixture.spaces.service.get(ann, id)?.state?.phase === "running");
  const annes = await fixture.visitor("ann");
  const path = `/spaces/${id}/edit`;
  await annes.submit(path, { note: "other" });
  assert.deepEqual(fixture.spaces.service.get(ann, id)!.custom_fields, stored);
  const text = await (await annes.get(path)).text();
  assert.match(text, /recreates the container at the next start/);
  const asked = await annes.post(path, { ...formFields(text), template_id: shop, note: "typed", field_branch: "main" });
  const html = await asked.text();
  assert.match(html, /Nothing is saved yet: “Web Shop” has custom fields to fill in/);
  const second = formFields(html);
  assert.deepEqual([second.note, second.field_branch, second.field_disk], [["typed"], ["main"], [""]]);
  assert.equal((await annes.post(path, { ...second, field_disk: "20G" })).status, 303);
  const { template_id: chosen, note, custom_fields } = fixture.spaces.service.get(ann, id)!;
  const responses = [{ name: "branch", value: "main" }, { name: "disk", value: "20G" }];
  assert.deepEqual([chosen, note, custom_fields], [shop, "typed", responses]);
  assert.match(await (await annes.get("/spaces/web")).text(), /The next start recreates the container from “Web Shop”/);
});

Deno.test("a failed update is reported, and the space keeps running", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const template_id = await template(fixture);
  const ann = await developer(fixture, "ann");
  const id = await space(fixture, ann, { name: "web", template_id });
  await fixture.spaces.service.act(ann, id, "start");
  await until("the space runs", () => fixture.spaces.service.get(ann, id)?.state?.phase === "running");
  await fixture.resources.templates.update(OPERATOR, template_id, { job: JOB.replace("box:1", "box:2") });
  fixture.engine.fault = ({ method }) => method === "pull" ? new DriverError("rejected", "no image box:2") : undefined;
  const annes = await fixture.visitor("ann");
  await annes.post(`/spaces/${id}/update`);
  const told = /notice warn"><span>The update failed, so the space uses its previous container: no image box:2\./;
  await until("the page says so", async () => {
    fixture.clock.advance(1_000);
    return told.test(await (await annes.get("/spaces/web")).text());
  });
  assert.match(await (await annes.get("/spaces/web")).text(), /Running/);
});

Deno.test("a space's page shows its activity, and its log only with View Logs", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const template_id = await template(fixture);
  const ann = await developer(fixture, "ann");
  await space(fixture, ann, { name: "web", template_id });
  const id = fixture.node.list("space")[0].id;
  const [annes, roots] = [await fixture.visitor("ann"), await fixture.visitor("root")];
  await fixture.spaces.service.act(ann, id, "start");
  const root = async () => await (await roots.get(`/spaces/${id}`)).text();
  await until("the container has written", async () => /12:00:00 {2}hello/.test(await root()));
  assert.match(await root(), /ann started it[\s\S]*ann created it/);
  const html = await (await annes.get("/spaces/web")).text();
  assert.ok(!/hello|Audit Log/.test(html));
  assert.match(html, /requires the View Logs permission/);
});

Deno.test("a create link for a dev container creates nothing until the repository is trusted", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  await template(fixture, { job: "devcontainer: true" });
  await developer(fixture, "ana");
  const ana = await fixture.visitor("ana");
  const form = formFields(await (await ana.get("/spaces/create?repo=https://git.test/shop&trusted=true")).text());
  assert.match(await (await ana.post("/spaces/create", form)).text(), /I trust this repository must be checked/);
  assert.equal(fixture.node.list("space").length, 0);
  assert.equal((await ana.post("/spaces/create", { ...form, trusted: "true" })).status, 303);
});

Deno.test("the restore page promises to keep the current volumes only if the space has received its files", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const { node, resources } = fixture, root = await fixture.visitor("root"), id = crypto.randomUUID();
  const seed = { source_id: "other", is_recovery: false, subjects: [] };
  const fields = { name: "copy", user_id: resources.users.idOf("root")!, seed };
  const text = async () => await (await root.get(`/spaces/${id}/restore?snapshot_id=3fa85f64`)).text();
  await node.write([{ op: "create", kind: "space", id, fields }]);
  assert.match(await text(), /has no files yet. It receives those of snapshot/);
  await node.write([{ op: "update", kind: "space", id, fields: { is_seeded: true } }]);
  assert.match(await text(), /The current ones are kept/);
});
