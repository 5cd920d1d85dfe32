import assert from "node:assert/strict";
import { ADMIN_ROLE_ID } from "../../../cluster/records/mod.ts";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";
import { addDamagedRepository } from "../../../../tests/support/in_process/snapshots_fixture.ts";
import { memberStatus, uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";

Deno.test("name conflicts are shown to users who can fix them, and disambiguated in selectors", async () => {
  await using here = await uiFixture();
  await using there = await uiFixture();
  await here.group("devs");
  await here.user("ann");
  there.clock.advance(1_000);
  await there.group("devs");
  const [root, ann] = [await here.visitor("root"), await here.visitor("ann")];
  assert.match(await (await root.get("/")).text(), /Healthy[\s\S]*No name conflicts/);
  here.node.accept([...there.node.states.values()].filter(({ kind }) => kind === "group"));
  assert.match(
    await (await root.get("/")).text(),
    /Another group is also named devs[\s\S]*href="\/groups\/[^"]+\/edit#name">Rename</,
  );
  assert.ok(!(await (await ann.get("/")).text()).includes("named devs"));
  const form = await (await root.get("/users/create")).text();
  assert.match(form, />devs</);
  assert.match(form, />devs \(in conflict\)</);
});

Deno.test("the dashboard of a single server with a full disk names the problem and its remedy", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const self = memberStatus("au", { self: true });
  const metadata = { ...self.metadata!, services: { fullDisk: "/var/lib/docker" } };
  fixture.node.setStatus({ clustered: false, members: [{ ...self, metadata }] });
  const html = await (await root.get("/")).text();
  assert.match(html, /knot-au has a full disk.*The disk that holds \/var\/lib\/docker is full\. Delete files/s);
  assert.doesNotMatch(html, /Healthy/);
});

Deno.test("the alerts about snapshot repositories link to their remedies, which only operators may read", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root"), text = async (path: string) => await (await root.get(path)).text();
  assert.match(await text("/snapshot-storage"), /No repository is marked as damaged.*No password is missing/s);
  await addDamagedRepository(fixture);
  assert.match(await text("/"), /is damaged.*"\/snapshot-storage#damaged".*no backup.*"\/snapshot-storage#passwords"/s);
  assert.match(await text("/snapshot-storage"), /id="damaged".*\/srv\/snapshots.*id="passwords".*knot admin backup/s);
  await fixture.user("ann");
  assert.equal((await (await fixture.visitor("ann")).get("/snapshot-storage")).status, 403);
});

Deno.test("the checklist follows the records, and disappears when it is done or dismissed", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const root = await fixture.visitor("root"), { principal } = await fixture.signIn("root");
  const dashboard = async (visitor = root) => await (await visitor.get("/")).text();
  assert.match(await dashboard(), /Getting started.*0 of 4 done/s);
  const { templates, tokens } = fixture.resources;
  await templates.create(principal, { name: "box", platform: "container", job: "image: box:1\n" });
  await fixture.spaces.service.create(principal, { name: "web", template_id: templates.idOf("box")! });
  await fixture.user("ann", { roles: [ADMIN_ROLE_ID] });
  assert.match(await dashboard(), /3 of 4 done/);
  await tokens.create(principal, { name: "knot connect" });
  assert.doesNotMatch(await dashboard(), /Getting started/);
  const ann = await fixture.visitor("ann");
  assert.match(await dashboard(ann), /2 of 4 done/);
  await ann.post("/account/checklist/dismiss");
  assert.doesNotMatch(await dashboard(ann), /Getting started/);
});

Deno.test("a user without a role is told what to ask for", async () => {
  await using fixture = await uiFixture();
  const id = await fixture.user("ann");
  const html = await (await (await fixture.visitor("ann")).get("/")).text();
  assert.match(html, new RegExp(`You need a role.*/users/${id}/edit`, "s"));
});

Deno.test("a dead host and its space link to their pages, and no manager is told that all is healthy", async () => {
  await using fixture = await uiFixture();
  const dead = memberStatus("gb", { state: "dead" }), self = memberStatus("au", { self: true });
  const id = crypto.randomUUID();
  const fields = {
    name: "web",
    user_id: await fixture.user("ann"),
    node_id: dead.id,
    wanted: { run: true, request: "1", restart: false, renew: false },
  };
  await fixture.node.write([{ op: "create", kind: "space", id, fields }]);
  fixture.node.setStatus({ clustered: true, members: [self, dead] });
  const html = await (await (await fixture.visitor("root")).get("/")).text();
  assert.match(
    html,
    new RegExp(`href="/cluster-info/servers/${dead.id}">Recover or forget.*href="/spaces/${id}"`, "s"),
  );

  fixture.node.setStatus({ members: [self] });
  await fixture.resources.roles.create(OPERATOR, { name: "hr", permissions: [Permission.ManageUsers] });
  await fixture.user("bob", { roles: [fixture.resources.roles.idOf("hr")!] });
  const limited = await (await (await fixture.visitor("bob")).get("/")).text();
  assert.match(limited, /A space of another user has a problem/);
  assert.doesNotMatch(limited, /Healthy|“web”/);
});
