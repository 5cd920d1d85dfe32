import assert from "node:assert/strict";
import { type AccountsFixture, accountsFixture } from "../../../tests/support/in_process/accounts_fixture.ts";
import { loseEdit } from "../../../tests/support/in_process/concurrent_edit.ts";
import { writeAsOld } from "../../../tests/fakes/old_member.ts";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { applyWrite } from "../../cluster/records/mod.ts";
import { OPERATOR, Permission, type Principal } from "../accounts/mod.ts";
import { type Collection, hasHistory } from "../resources/mod.ts";
import { dependentsOf, History, HistoryPruner, type Outcome, Undeleter } from "./mod.ts";

const ENCRYPTED = { config: { encrypt: "k".repeat(32) } };

function done<T>(outcome: Outcome<T>): T {
  assert.ok(outcome.kind === "done", JSON.stringify(outcome));
  return outcome.value;
}

/** Wraps a collection's edits and history in short calls. */
function on(fixture: AccountsFixture, collection: Collection, principal: Principal = OPERATOR) {
  const history = new History(fixture, collection), undeleter = new Undeleter(fixture, collection);
  const write = async (run: () => Promise<{ kind: string; id?: string }>) => {
    fixture.clock.advance(1_000);
    const outcome = await run();
    assert.match(outcome.kind, /^(created|updated|deleted)$/, JSON.stringify(outcome));
    return outcome.id!;
  };
  const list = async (name: string) => done(await history.list(principal, name, { limit: Infinity }));
  return {
    history,
    list,
    create: (input: object) => write(() => collection.create(OPERATOR, input)),
    update: (name: string, input: object) => write(() => collection.update(OPERATOR, name, input)),
    delete: (name: string) => write(() => collection.delete(OPERATOR, name)),
    undelete: (name: string, input = {}) => undeleter.undelete(principal, name, { input }),
    /** Reverts to the version that is `age` events old, confirming any change of access. */
    async revert(name: string, age: number) {
      const { events } = await list(name);
      const input = { version: events[age].version, current_version: events[0].version };
      return await history.revert(principal, name, { input });
    },
  };
}

async function managerWith(fixture: AccountsFixture, ...permissions: number[]): Promise<Principal> {
  const name = `manager${permissions.join("x")}`;
  await fixture.user(name, { roles: [await fixture.role(name, permissions)] });
  return (await fixture.signIn(name)).principal;
}

/** Returns everything that the history table holds, as text. */
async function storedText({ node }: AccountsFixture): Promise<string> {
  const versions = await Promise.all((await node.history.entries()).map((entry) => node.history.read(entry)));
  return versions.map((version) => new TextDecoder().decode(version!.packed)).join();
}

Deno.test("every kind with a history can be reverted, deleted and undeleted twice", async () => {
  await using fixture = await accountsFixture();
  const collections = fixture.resources.all.filter(({ kind }) => hasHistory(kind));
  assert.deepEqual(collections.map(({ kind }) => kind.many), ["templates", "variables", "groups", "roles"]);
  for (const collection of collections) {
    const records = on(fixture, collection);
    await records.create({ name: "first", platform: "manual" });
    const fields = () => ({ ...collection.get(OPERATOR, "first")!, id: 0, version: 0, created_at: 0, updated_at: 0 });
    const original = fields();
    await records.update("first", { name: "second" });
    done(await records.revert("second", 1));
    for (const _round of [1, 2]) {
      await records.delete("first");
      done(await records.undelete("first"));
    }
    assert.deepEqual(fields(), original);
    const events = (await records.list("first")).events.map(({ event }) => event);
    assert.deepEqual(events, ["undeleted", "deleted", "undeleted", "deleted", "edited", "edited", "created"]);
  }
});

Deno.test("history needs the Manage permission, and a revert or undelete grants only what the caller holds", async () => {
  await using fixture = await accountsFixture();
  const { roles, templates } = fixture.resources;
  const manager = await managerWith(fixture, Permission.ManageRoles), asManager = on(fixture, roles, manager);
  await asManager.create({ name: "ops", permissions: [Permission.ManageUsers] });
  await asManager.update("ops", { permissions: [] });
  assert.equal((await asManager.revert("ops", 1)).kind, "forbidden");
  await asManager.update("ops", { permissions: [Permission.ManageUsers] });
  await asManager.delete("ops");
  assert.equal((await asManager.undelete("ops")).kind, "forbidden");
  assert.equal((await new History(fixture, templates).list(manager, "any", { limit: 1 })).kind, "forbidden");
});

Deno.test("a revert that changes access is rejected until its caller has seen the current version", async () => {
  await using fixture = await accountsFixture();
  const templates = on(fixture, fixture.resources.templates), group = await fixture.group("devs");
  await templates.create({ name: "debian", platform: "manual" });
  await templates.update("debian", { groups: [group] });
  const [{ version: seen }, { version }] = (await templates.list("debian")).events;
  const revert = (more = {}) => templates.history.revert(OPERATOR, "debian", { input: { version, ...more } });
  assert.match(JSON.stringify(await revert()), /wrong_state.*Groups: devs → unrestricted/);
  await templates.update("debian", { zones: ["au"] });
  assert.equal((await revert({ current_version: seen })).kind, "contested");
  assert.deepEqual(fixture.resources.templates.get(OPERATOR, "debian")!.groups, [group]);
});

Deno.test("a restored restriction keeps a deleted group, and follows an undeleted one", async () => {
  await using fixture = await accountsFixture();
  const templates = on(fixture, fixture.resources.templates), groups = on(fixture, fixture.resources.groups);
  const groupsOf = () => fixture.resources.templates.get(OPERATOR, "debian")!.groups;
  const old = await groups.create({ name: "devs" });
  await templates.create({ name: "debian", platform: "manual", groups: [old] });
  await templates.update("debian", { groups: [] });
  await groups.delete("devs");
  done(await templates.revert("debian", 1));
  assert.deepEqual(groupsOf(), [old]);
  await templates.delete("debian");
  const { id } = done(await groups.undelete("devs"));
  done(await templates.undelete("debian"));
  assert.deepEqual(groupsOf(), [id]);
});

Deno.test("an undelete changes nothing unless its caller may edit every holder", async () => {
  await using fixture = await accountsFixture();
  const { groups } = fixture.resources, id = await fixture.group("devs");
  await fixture.user("bob", { groups: [id], roles: [await fixture.role("ops", [Permission.ManageTemplates])] });
  const outsider = await managerWith(fixture, Permission.ManageGroups);
  assert.deepEqual(dependentsOf(fixture, outsider, groups.record(id)!), [{ kind: "user", count: 1, names: [] }]);
  await groups.delete(OPERATOR, id);
  const outranked = await managerWith(fixture, Permission.ManageGroups, Permission.ManageUsers);
  assert.match(JSON.stringify(await on(fixture, groups, outsider).undelete("devs")), /forbidden.*Manage Users/);
  assert.match(JSON.stringify(await on(fixture, groups, outranked).undelete("devs")), /forbidden.*you lack/);
  assert.equal(groups.count, 0);
});

Deno.test("concurrent undeletes create one record, and a repeated one finishes relinking", async () => {
  await using fixture = await accountsFixture();
  const { node } = fixture, roles = on(fixture, fixture.resources.roles), old = await fixture.role("ops", [1]);
  const [ann, bob] = [await fixture.user("ann", { roles: [old] }), await fixture.user("bob")];
  await node.write([{ op: "update", kind: "user", id: ann, sets: { oidc_granted: [old] } }]);
  await roles.delete("ops");
  const [{ id }, second] = (await Promise.all([roles.undelete("ops"), roles.undelete("ops")])).map(done);
  assert.deepEqual([second.id, node.count("role")], [id, 1]);
  assert.deepEqual([node.get("user", ann)!.sets.roles, node.get("user", ann)!.sets.oidc_granted], [[id], [id]]);

  await node.write([{ op: "update", kind: "user", id: bob, sets: { roles: [old] } }]); // From behind a partition.
  node.failures.push({ kind: "storage_failed", reason: "disk full" });
  assert.match(JSON.stringify(await roles.undelete("ops")), /not all .* relinked: disk full. Undelete it again/);
  assert.deepEqual(done(await roles.undelete("ops")).relinked, [{ kind: "user", count: 1, names: ["bob"] }]);
  assert.deepEqual(node.get("user", bob)!.sets.roles, [id]);
});

Deno.test("a protected value is restored without being shown, and a revert never unprotects", async () => {
  await using fixture = await accountsFixture(ENCRYPTED);
  const variables = on(fixture, fixture.resources.variables), value = () => fixture.resources.variableValues().token;
  await variables.create({ name: "token", value: "secret-1", local: true });
  await variables.update("token", { value: "secret-2" });
  assert.match(JSON.stringify(await variables.list("token")), /-secret-1\\n\+secret-2/);
  const reader = on(fixture, fixture.resources.variables, { ...OPERATOR, seesSecrets: false });
  assert.doesNotMatch(JSON.stringify(await reader.list("token")), /secret-/);

  await variables.update("token", { protected: true });
  await variables.update("token", { value: "secret-3" });
  const history = await variables.list("token");
  const shown = await Promise.all(
    history.events.map(({ version }) => variables.history.show(OPERATOR, "token", version!)),
  );
  const plain = await variables.revert("token", 3);
  assert.deepEqual([done(plain).changes, done(plain).notes.length, value()], [[], 2, "secret-3"]);
  const sealed = await variables.revert("token", 1);
  assert.equal(value(), "secret-2");
  await variables.delete("token");
  const undeleted = await variables.undelete("token");
  const { protected: isProtected, local } = fixture.resources.variables.get(OPERATOR, "token")!;
  assert.deepEqual([value(), isProtected, local], ["secret-2", true, true]);
  assert.doesNotMatch(JSON.stringify([history, shown, plain, sealed, undeleted]), /secret-|sealed:/);
});

Deno.test("a value that no key opens fails the revert, and mapSealed() replaces stored values", async () => {
  await using fixture = await accountsFixture(ENCRYPTED);
  const variables = on(fixture, fixture.resources.variables);
  await variables.create({ name: "token", value: "old", protected: true });
  await variables.update("token", { value: "new" });
  await fixture.node.history.mapSealed((stored) => stored.replace(/:1:.{8}/, ":1:AAAAAAAA"));
  assert.match(JSON.stringify(await variables.revert("token", 1)), /wrong_encryption_key.*server\.encrypt_previous/);
  assert.equal(fixture.resources.variableValues().token, "new");
});

Deno.test("plaintext is purged when the variable or a successor with its name is protected", async () => {
  await using fixture = await accountsFixture(ENCRYPTED);
  const variables = on(fixture, fixture.resources.variables);
  for (const name of ["same", "replaced", "brief", "unrelated"]) {
    await variables.create({ name, value: `${name}-1` });
    await variables.update(name, { value: `${name}-2` });
  }
  await variables.update("same", { protected: true, name: "renamed" });
  const replaced = fixture.resources.variables.idOf("replaced")!;
  await variables.delete("replaced");
  await variables.create({ name: "replaced", value: "other", protected: true });
  await variables.update("brief", { protected: true });
  await variables.delete("brief");
  assert.doesNotMatch(JSON.stringify(await variables.list(replaced)), /replaced-/);
  assert.match(JSON.stringify(await variables.undelete(replaced, { name: "free" })), /wrong_state.*purged/);
  {
    await using _pruner = new HistoryPruner(fixture);
    fixture.clock.advance(1);
  }
  assert.deepEqual((await storedText(fixture)).match(/(same|replaced|brief|unrelated)-\d/g), ["unrelated-1"]);
});

Deno.test("pruning keeps 50 versions and an unreviewed lost edit, until they are 90 days old", async () => {
  await using fixture = await accountsFixture();
  const { node, clock } = fixture, groups = on(fixture, fixture.resources.groups);
  const id = await groups.create({ name: "devs" });
  const prune = async () => {
    await using _pruner = new HistoryPruner(fixture);
    clock.advance(1);
  };
  const kept = async () => (await prune(), (await node.history.entries()).length);
  await loseEdit(fixture, { kind: "group", id, fields: { name: "won" } }, () => groups.update(id, { name: "lost" }));
  for (let max_spaces = 1; max_spaces <= 60; max_spaces++) await groups.update(id, { max_spaces });
  assert.equal(await kept(), 51);
  const { lost_edits: [lost], events } = done(await groups.history.list(OPERATOR, id, { limit: 5 }));
  assert.deepEqual([lost.fields, lost.author, events.at(-1)!.version], [["name"], "operator", lost.version]);
  done(await groups.history.review(OPERATOR, id, { input: {} }));
  assert.equal(await kept(), 50);
  clock.advance(91 * 86_400_000);
  node.clockIsSure = false;
  assert.equal(await kept(), 50);
  node.clockIsSure = true;
  assert.equal(await kept(), 0);
});

Deno.test("a merge is listed if it brought changes, and is folded into the winning edit otherwise", async () => {
  await using fixture = await accountsFixture();
  const { node, clock } = fixture, groups = on(fixture, fixture.resources.groups);
  const steps = async (id: string) =>
    (await groups.list(id)).events.map(({ event, author, changes }) =>
      `${event} ${author} ${changes.map((c) => c.field)}`
    );
  for (const [field, expected] of [["compute_units", ["merged remote compute_units"]], ["max_spaces", []]] as const) {
    const id = await groups.create({ name: field });
    const write = { op: "update", kind: "group", id, fields: { [field]: 1 }, editor: "remote" } as const;
    const earlier = applyWrite(node.state("group", id), write, { nodeId: "b".repeat(32), wallMs: clock.wallMs() + 1 });
    assert.ok(earlier.kind === "applied");
    clock.advance(1_000);
    await node.write([{ op: "update", kind: "group", id, fields: { max_spaces: 2 } }]); // As through 0.4.
    node.accept([earlier.state]);
    assert.deepEqual(await steps(id), [...expected, "edited null max_spaces", "created operator "]);
    const { count, events } = await groups.list(id);
    assert.deepEqual([count, events[0].is_current], [events.length, true]);
  }
});

Deno.test("a request with a misspelled option changes nothing", async () => {
  await using fixture = await accountsFixture();
  const groups = on(fixture, fixture.resources.groups), id = await groups.create({ name: "first" });
  await groups.update(id, { name: "second" });
  const { version } = (await groups.list(id)).events[1];
  const invalid = { kind: "invalid", fields: { body: 'has the unknown field "dryrun"' } };
  assert.deepEqual(await groups.history.revert(OPERATOR, id, { input: { version, dryrun: true } }), invalid);
  assert.deepEqual(await groups.history.review(OPERATOR, id, { input: { dryrun: true } }), invalid);
  await groups.delete("second");
  assert.deepEqual(await groups.undelete("second", { dryrun: true }), invalid);
});

Deno.test("a template that fails today's validation can be undeleted", async () => {
  await using fixture = await accountsFixture();
  const { templates } = fixture.resources, records = on(fixture, templates);
  const id = await records.create({ name: "debian", platform: "docker", job: "image: debian" });
  const job = `image: debian\nbuild: .\n# ${"larger than a request may be ".repeat(10_000)}`;
  assert.equal((await templates.update(OPERATOR, id, { job })).kind, "invalid");
  await writeAsOld(fixture, "template", id, { job, health_check_type: "tcp", schedule_enabled: true });
  await records.delete(id);
  done(await records.undelete("debian"));
  assert.equal(templates.get(OPERATOR, "debian")!.job, job);
});

Deno.test("an undelete warns of a taken name, and of servers whose revocations it cannot know", async () => {
  await using fixture = await accountsFixture();
  const roles = on(fixture, fixture.resources.roles);
  const warnings = async (more = {}) => done(await roles.undelete("ops", { dry_run: true, ...more })).warnings.join();
  await roles.delete(await roles.create({ name: "ops" }));
  assert.equal(await warnings(), "");
  await roles.create({ name: "ops" });
  assert.match(await warnings(), /^Another role has the name "ops"/);
  fixture.node.setStatus({ members: [memberStatus("knot2", { state: "dead" })] });
  assert.match(await warnings({ name: "free" }), /^This server cannot reach .*the undelete grants it again/);
});

Deno.test("an edit through 0.4 that was repaired is not attributed to the repair's zero node ID", async () => {
  await using fixture = await accountsFixture();
  const roles = on(fixture, fixture.resources.roles), id = await roles.create({ name: "ops", permissions: [1, 7] });
  await roles.update(id, { permissions: [7] });
  await writeAsOld(fixture, "role", id, { permissions: [1, 7, 14] });
  assert.equal((await roles.list(id)).events[0].server, "an unknown server");
});
