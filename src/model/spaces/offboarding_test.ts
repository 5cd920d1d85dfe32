import assert from "node:assert/strict";
import { fleetFixture, fleetJob } from "../../../tests/support/in_process/fleet_fixture.ts";
import { uiFixture } from "../../../tests/support/in_process/ui_fixture.ts";
import { describeChanges, OPERATOR, Permission } from "../accounts/mod.ts";
import { authorize } from "./authorize.ts";
import { awaitsHandover } from "./handover.ts";
import { findSpace, statusOf } from "./space.ts";

const ID = "01920000-0000-7000-8000-00000000abcd";
const CUSTOM = {
  flavor: "debian",
  keyboard: "de",
  GITHUB_TOKEN: "one",
  apiKey: "two",
  database: "postgres://ann:three@db/shop",
  contact: "ann@example.com",
  cache_key: "v1",
};

/** Creates Ann's stopped space "shop" with a public port, and her colleague Ben. */
async function offboardingFixture() {
  const fixture = await uiFixture(), { node, resources } = fixture;
  const roles = [await fixture.role("developer", [Permission.UseSpaces])];
  const [ann, ben] = [await fixture.user("ann", { roles }), await fixture.user("ben", { roles })];
  const template = await resources.templates.create(OPERATOR, {
    name: "box",
    platform: "container",
    job: "image: box",
    volumes: "volumes:\n  ${{ .space.id }}-${{ .custom.cache_key }}:\n",
    max_port_visibility: "public",
    custom_fields: Object.keys(CUSTOM).map((name) => ({ name })),
  });
  assert.ok(template.kind === "created");
  const fields = {
    name: "shop",
    user_id: ann,
    template_id: template.id,
    repo: "https://four@git.example/shop",
    custom_fields: Object.entries(CUSTOM).map(([name, value]) => ({ name, value })),
    port_visibility: { 80: "public" },
    port_settings: { 80: { protocol: "https" } },
    setup: { start: "1", request: "", status: "failed", step: "dotfiles", error: "five", directory: "", completed: {} },
    snapshot_state: { at_ms: 1, error: "", failures: 0, saved_stop_ms: 1 },
  };
  await node.write([{ op: "create", kind: "space", id: ID, fields }]);
  const lastEntry = async () => (await fixture.accounts.audit.find({}, { start: 0, itemsMax: 1 })).items[0];
  return { ...fixture, roles, ann, ben, lastEntry, space: () => findSpace(node, ID)! };
}

Deno.test("ports are private while their owner has no permission, is inactive or is deleted", async () => {
  await using fixture = await offboardingFixture();
  const { node, resources: { users, roles }, ann } = fixture;
  const isPublic = () => authorize(node, undefined, fixture.space(), { webPort: 80 }).kind === "allowed";
  const revocations = [
    () => users.update(OPERATOR, ann, { roles: [] }),
    () => users.update(OPERATOR, ann, { active: false }),
    () => roles.update(OPERATOR, "developer", { permissions: [] }),
    () => users.delete(OPERATOR, ann),
  ];
  for (const revoke of revocations) {
    await users.update(OPERATOR, ann, { roles: fixture.roles, active: true });
    await roles.update(OPERATOR, "developer", { permissions: [Permission.UseSpaces] });
    assert.equal(isPublic(), true);
    await revoke();
    assert.equal(isPublic(), false);
  }
});

Deno.test("a transfer removes the former owner's settings and credentials, and keeps the configuration", async () => {
  await using fixture = await offboardingFixture();
  assert.equal((await fixture.spaces.service.transfer(OPERATOR, ID, { user_id: "ben" })).kind, "updated");
  const space = fixture.space();
  assert.deepEqual([space.port_visibility, space.port_settings, space.snapshot_state!.saved_stop_ms], [{}, {}, 0]);
  assert.deepEqual(space.custom_fields.map(({ value }) => value), ["debian", "de", "", "", "", "", "v1"]);
  assert.doesNotMatch(JSON.stringify(space), /four|five/);
  const { properties } = await fixture.lastEntry();
  assert.deepEqual([properties.old_owner, properties.new_owner], ["ann", "ben"]);
  assert.match(properties.changed, /custom_fields\.GITHUB_TOKEN/);
});

Deno.test("what the former owner does during a transfer neither opens the space nor restores their credentials", async () => {
  await using fixture = await offboardingFixture();
  const { node, clock, spaces: { service, sharing } } = fixture, before = [...node.states.values()];
  const [ann, ben] = [(await fixture.signIn("ann")).principal, (await fixture.signIn("ben")).principal];
  const open = async (owner: typeof ann, port: string) =>
    assert.equal(
      (await sharing.configurePort(owner, fixture.space(), { port, input: { visibility: "public" } })).kind,
      "updated",
    );
  await service.transfer(OPERATOR, ID, { user_id: "ben" });
  const transferred = [...node.states.values()];
  node.rollBack(before);
  await clock.advance(1_000);
  await open(ann, "81");
  const custom_fields = Object.entries({ ...CUSTOM, flavor: "alpine" }).map(([name, value]) => ({ name, value }));
  await node.write([{
    op: "update",
    kind: "space",
    id: ID,
    fields: { custom_fields, repo: "https://four@git.example/b" },
  }]);
  node.accept(transferred);
  const space = fixture.space();
  assert.deepEqual([space.user_id, space.port_visibility, space.clone_url], [fixture.ben, {}, "https://git.example/b"]);
  assert.deepEqual(space.custom_fields.map(({ value }) => value), ["alpine", "de", "", "", "", "", "v1"]);

  await open(ben, "80");
  await service.update(ben, ID, { custom_fields: [{ name: "apiKey", value: "six" }] });
  assert.deepEqual([fixture.space().port_visibility, fixture.space().custom_fields[0].value], [
    { 80: "public" },
    "six",
  ]);
});

Deno.test("the new owner does not see the activity of the former one", async () => {
  await using fixture = await offboardingFixture();
  const details = "Logged in from 192.0.2.99";
  fixture.accounts.audit.record({
    actor: "ann",
    actorType: "User",
    event: "SSH Login",
    details,
    properties: { id: ID },
  });
  const pageOf = async (name: string) => await (await (await fixture.visitor(name)).get(`/spaces/${ID}`)).text();
  assert.ok((await pageOf("ann")).includes(details));
  await fixture.spaces.service.transfer(OPERATOR, ID, { user_id: "ben" });
  const page = await pageOf("ben");
  assert.ok(page.includes("Transferred space shop to ben") && !page.includes(details));
  assert.ok((await pageOf("root")).includes(details));
});

Deno.test("edits of a space and its ports are audited with old and new values, except custom fields", async () => {
  await using fixture = await offboardingFixture();
  const { service, sharing } = fixture.spaces;
  await service.update(OPERATOR, ID, { name: "store", custom_fields: [{ name: "apiKey", value: "six" }] });
  const edit = await fixture.lastEntry();
  assert.deepEqual(describeChanges(edit.properties), ["name: shop → store"]);
  assert.doesNotMatch(JSON.stringify(edit), /two|six/);
  await sharing.configurePort(OPERATOR, fixture.space(), { port: "80", input: { visibility: "private" } });
  assert.deepEqual(describeChanges((await fixture.lastEntry()).properties), ["visibility: public → private"]);
});

Deno.test("the commands of the offboarding guide hand a running space over, with its volumes", async () => {
  const job = fleetJob().job.replace(".var.secret", ".user.service_password");
  await using fleet = await fleetFixture({ job });
  await fleet.addSpaces("ann", { "web-shop": "running", scratch: "stopped" });
  const runningWithPasswordOf = async (user: string) => [
    `box:1 SECRET=${(await fleet.knot(user, "users service-password")).stdout.trim()}`,
  ];
  assert.deepEqual(fleet.running(), await runningWithPasswordOf("ann"));
  const volumes = await fleet.engine.volumes({});
  const guide = await Deno.readTextFile(new URL("../../../docs/offboarding.md", import.meta.url));
  for (const [, command] of guide.matchAll(/^knot ((?:users|spaces) .*)$/gm)) {
    const { code, stderr } = await fleet.knot("root", command);
    assert.equal(code, 0, `${command}: ${stderr}`);
    if (command.includes("active=no")) {
      await fleet.eventually("the space stops", () => statusOf(fleet.space("web-shop")) === "stopped");
    }
    if (command.includes("transfer")) assert.ok(awaitsHandover(fleet.space("web-shop")));
  }
  assert.deepEqual(fleet.running(), await runningWithPasswordOf("ben"));
  assert.deepEqual(await fleet.engine.volumes({}), volumes);
});
