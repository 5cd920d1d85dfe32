import { OPERATOR } from "../../model/accounts/mod.ts";
import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import {
  type AccountsFixture,
  accountsFixture,
  CALLER,
  PASSWORD,
} from "../../../tests/support/in_process/accounts_fixture.ts";
import { ADMIN_ROLE_ID } from "../../cluster/records/mod.ts";
import { type Admin, localAdmin, type Outcome } from "./mod.ts";

const anna = { username: "anna", email: "anna@example.com", password: PASSWORD, roles: [] };
const ben = { username: "ben", email: "ben@example.com", password: PASSWORD, roles: ["editor"] };

Deno.test("createUser() grants the admin role only if no active admin remains", async () => {
  await using fixture = await accountsFixture();
  const { users } = fixture.resources;
  const editor = await fixture.role("editor", [1]);
  const admin = adminOf(fixture);
  deepStrictEqual(created(await admin.createUser(anna)), { admin: true, setUp: false });
  deepStrictEqual(created(await admin.createUser(ben)), { admin: false, setUp: false });
  deepStrictEqual(users.get(OPERATOR, "anna")!.roles, [ADMIN_ROLE_ID]);
  deepStrictEqual(users.get(OPERATOR, "ben")!.roles, [editor]);

  // Bypasses the last-admin check, as when each side of a partition removes one admin.
  const { id: user_id } = users.get(OPERATOR, "anna")!;
  strictEqual((await fixture.node.write([{ op: "delete", kind: "user", id: user_id }])).kind, "committed");
  deepStrictEqual(created(await admin.createUser({ ...ben, username: "cleo", email: "cleo@example.com" })), {
    admin: true,
    setUp: false,
  });
  deepStrictEqual(new Set(users.get(OPERATOR, "cleo")!.roles), new Set([editor, ADMIN_ROLE_ID]));
});

Deno.test("createUser() does not count an admin locked out by a name conflict", async () => {
  await using here = await accountsFixture();
  await using there = await accountsFixture();
  await there.user("anna"); // The earlier one owns the name, and is no admin.
  here.clock.advance(60_000);
  await adminOf(here).createUser(anna);
  here.node.accept(there.node.states.values());
  ok(
    (await here.resources.users.list(OPERATOR)).some((user) => user.in_conflict && user.roles.includes(ADMIN_ROLE_ID)),
  );
  const outcome = await adminOf(here).createUser({ ...anna, username: "dora", email: "dora@example.com" });
  ok(created(outcome).admin);
});

Deno.test("createUser() accepts roles by name or ID, and reports unknown roles and duplicate names", async () => {
  await using fixture = await accountsFixture();
  const editor = await fixture.role("editor", [1]);
  const admin = adminOf(fixture);
  await admin.createUser({ ...anna, roles: ["editor", ADMIN_ROLE_ID, editor] });
  deepStrictEqual(new Set(fixture.resources.users.get(OPERATOR, "anna")!.roles), new Set([editor, ADMIN_ROLE_ID]));
  const unknown = await admin.createUser({ ...ben, roles: ["edtior"] });
  deepStrictEqual(unknown, { kind: "invalid", fields: { roles: 'has the unknown role "edtior"' } });
  const taken = await admin.createUser(anna);
  strictEqual(taken.kind, "name_taken");
  ok("username" in (taken as { fields: Record<string, string> }).fields);
});

Deno.test("createUser() performs the initial setup of an empty server", async () => {
  await using fixture = await accountsFixture({ ready: false });
  deepStrictEqual(created(await adminOf(fixture).createUser(anna)), { admin: true, setUp: true });
  deepStrictEqual(fixture.resources.users.get(OPERATOR, "anna")!.roles, [ADMIN_ROLE_ID]);
  ok((await fixture.signIn("anna")).principal.admin);
});

Deno.test("createUser() on an empty server rejects roles that cannot exist yet", async () => {
  await using fixture = await accountsFixture({ ready: false });
  const outcome = await adminOf(fixture).createUser({ ...anna, roles: ["auditor"] });
  deepStrictEqual(outcome, { kind: "invalid", fields: { roles: 'has the unknown role "auditor"' } });
  strictEqual(fixture.node.status().readiness.kind, "setup_needed");
});

Deno.test("createUser() fails while the server is joining", async () => {
  await using fixture = await accountsFixture({ ready: false });
  fixture.node.setReadiness({ kind: "joining", tried: [] });
  deepStrictEqual(await adminOf(fixture).createUser(anna), { kind: "joining" });
  deepStrictEqual(await fixture.resources.users.list(OPERATOR), []);
});

Deno.test("createUser() and setPassword() report why a commit failed", async () => {
  await using fixture = await accountsFixture();
  const admin = adminOf(fixture);
  await admin.createUser(anna);
  fixture.node.failures.push({ kind: "storage_failed", reason: "the disk is full" });
  deepStrictEqual(await admin.createUser({ ...ben, roles: [] }), { kind: "failed", reason: "the disk is full" });
  fixture.node.failures.push({ kind: "unavailable", reason: "the server is stopping" });
  const change = { user: "anna", password: "battery staple" };
  deepStrictEqual(await admin.setPassword(change), { kind: "failed", reason: "the server is stopping" });
});

Deno.test("setPassword() finds the user by ID, username or email, and ends the sessions", async () => {
  await using fixture = await accountsFixture();
  const admin = adminOf(fixture);
  const id = await fixture.user("anna");
  const { sessionToken } = await fixture.signIn("anna");
  for (const user of [id, "anna", "anna@example.com"]) {
    fixture.clock.advance(1_000);
    const password = `battery staple ${user}`;
    deepStrictEqual(await admin.setPassword({ user, password }), { kind: "updated", username: "anna" });
    const signIn = await fixture.accounts.signIn.signIn({ email: "anna@example.com", password }, CALLER);
    strictEqual(signIn.kind, "signed_in");
  }
  strictEqual(fixture.accounts.authenticator.authenticate({ sessionToken, ...CALLER }), undefined);
  deepStrictEqual(await admin.setPassword({ user: "nobody", password: PASSWORD }), { kind: "not_found" });
});

Deno.test("setPassword() rejects short and empty passwords", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("anna");
  for (const password of ["", "short"]) {
    strictEqual((await adminOf(fixture).setPassword({ user: "anna", password })).kind, "invalid");
  }
  await fixture.signIn("anna"); // With the password from before.
});

function adminOf({ node, accounts, resources, check }: AccountsFixture): Admin {
  return localAdmin({ node, accounts, resources, check });
}

/** Asserts that an outcome is a success, and returns its relevant fields. */
function created(outcome: Outcome<"createUser">): { admin: boolean; setUp: boolean } {
  if (outcome.kind !== "created") throw new Error(`not created: ${JSON.stringify(outcome)}`);
  return { admin: outcome.admin, setUp: outcome.setUp };
}
