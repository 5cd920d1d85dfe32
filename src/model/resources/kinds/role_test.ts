import assert from "node:assert/strict";
import { accountsFixture } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { ADMIN_ROLE_ID } from "../../../cluster/records/mod.ts";
import { OPERATOR, Permission, PERMISSIONS } from "../../accounts/mod.ts";

Deno.test("the built-in admin role is listed first, has every permission and is immutable", async () => {
  await using fixture = await accountsFixture();
  const { roles } = fixture.resources;
  await fixture.role("aaa", []);
  const [admin] = await roles.list(OPERATOR);
  assert.deepEqual([admin.id, admin.built_in], [ADMIN_ROLE_ID, true]);
  assert.deepEqual([...admin.permissions], PERMISSIONS.map(({ id }) => id));
  for (const id of [ADMIN_ROLE_ID, "admin", "Admin"]) {
    assert.equal((await roles.update(OPERATOR, id, { name: "x" })).kind, "forbidden");
    assert.equal((await roles.delete(OPERATOR, id)).kind, "forbidden");
  }
  assert.equal((await roles.create(OPERATOR, { name: "ADMIN" })).kind, "invalid");
});

Deno.test("unknown permission numbers are preserved, and non-numeric ones are rejected", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.role("ops", [4000, 1, 1]);
  assert.deepEqual([...fixture.resources.roles.get(OPERATOR, id)!.permissions], [1, 4000]);
  await fixture.resources.roles.update(OPERATOR, "ops", { name: "operations" });
  assert.deepEqual([...fixture.resources.roles.get(OPERATOR, "operations")!.permissions], [1, 4000]);
  for (const permissions of [[-1], [1.5], ["1"], [65_536], "1", {}]) {
    assert.equal((await fixture.resources.roles.create(OPERATOR, { name: "x", permissions })).kind, "invalid");
  }
});

Deno.test("role managers can grant, edit and delete only permissions that they hold", async () => {
  await using fixture = await accountsFixture();
  const { roles } = fixture.resources;
  const manager = await fixture.role("manager", [Permission.ManageRoles, Permission.ManageGroups]);
  const strong = await fixture.role("strong", [Permission.ManageUsers]);
  await fixture.user("mia", { roles: [manager] });
  const { principal: mia } = await fixture.signIn("mia");
  assert.equal((await roles.create(mia, { name: "a", permissions: [Permission.ManageGroups] })).kind, "created");
  const rejected = await roles.create(mia, { name: "b", permissions: [Permission.ManageUsers] });
  assert.ok(rejected.kind === "forbidden" && rejected.reason.includes("Manage Users"));
  assert.equal((await roles.create(mia, { name: "b", permissions: [4000] })).kind, "forbidden");
  assert.equal((await roles.update(mia, manager, { permissions: [5, 4, 0] })).kind, "forbidden");
  assert.equal((await roles.update(mia, strong, { permissions: [] })).kind, "forbidden");
  assert.equal((await roles.delete(mia, strong)).kind, "forbidden");
  assert.equal((await roles.update(mia, manager, { permissions: [5] })).kind, "updated");
});

Deno.test("a caller without permission can neither change a role nor learn whether it exists", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const role = await fixture.role("ops", []);
  const group = await fixture.group("devs");
  const { principal } = await fixture.signIn("ann");
  const { roles, groups } = fixture.resources;
  for (
    const outcome of await Promise.all([
      roles.create(principal, { name: "x" }),
      roles.update(principal, role, { name: "x" }),
      roles.delete(principal, "nothing"),
      groups.create(principal, { name: "x" }),
      groups.update(principal, group, { name: "x" }),
      groups.delete(principal, "nothing"),
    ])
  ) assert.equal(outcome.kind, "forbidden");
});

Deno.test("names are unique, trimmed and 1 to 64 characters long", async () => {
  await using fixture = await accountsFixture();
  for (const name of ["", "   ", "x".repeat(65), "a\nb", null, 7]) {
    for (const service of [fixture.resources.roles, fixture.resources.groups]) {
      const outcome = await service.create(OPERATOR, { name });
      assert.ok(outcome.kind === "invalid" && "name" in outcome.fields, String(name));
    }
  }
  await fixture.group(" devs ");
  assert.equal(fixture.resources.groups.get(OPERATOR, "devs")!.name, "devs");
  assert.deepEqual(await fixture.resources.groups.create(OPERATOR, { name: "devs" }), {
    kind: "name_taken",
    fields: { name: "is taken" },
  });
});

Deno.test("group and role names are unique regardless of case", async () => {
  await using fixture = await accountsFixture();
  for (const service of [fixture.resources.groups, fixture.resources.roles]) {
    await service.create(OPERATOR, { name: "qa" });
    const { id } = await service.create(OPERATOR, { name: "dev" }) as { id: string };
    const rejected = { kind: "name_taken", fields: { name: 'is taken by "qa"' } };
    assert.deepEqual(await service.create(OPERATOR, { name: "QA" }), rejected);
    assert.deepEqual(await service.update(OPERATOR, id, { name: "Qa" }), rejected);
    assert.equal(
      (await service.update(OPERATOR, id, { name: "Dev" })).kind,
      "updated",
      "a record may change the case of its own name",
    );
  }
});
