import assert from "node:assert/strict";
import { writeAsOld } from "../../../tests/fakes/old_member.ts";
import { sshKey } from "../../../tests/fakes/ssh_key.ts";
import {
  type AccountsFixture,
  accountsFixture,
  CALLER,
  PASSWORD,
} from "../../../tests/support/in_process/accounts_fixture.ts";
import { linkEpoch } from "../../cluster/records/mod.ts";
import { oidcIdentityFields, OPERATOR, parseAuthorizedKeys, Permission } from "../accounts/mod.ts";

const { ManageTemplates, UseSpaces, UseWebTerminal } = Permission;

/** Runs each side on the same records, the second one later, and then merges their results. */
async function partitioned(
  { node, clock }: AccountsFixture,
  first: () => Promise<unknown>,
  second: () => Promise<unknown>,
) {
  const before = [...node.states.values()];
  await clock.advance(1_000);
  await first();
  const ofFirst = [...node.states.values()];
  node.rollBack(before);
  await clock.advance(1_000);
  await second();
  node.accept(ofFirst);
}

async function signsIn({ accounts }: AccountsFixture, password: string): Promise<boolean> {
  return (await accounts.signIn.signIn({ email: "ann@example.com", password }, CALLER)).kind === "signed_in";
}

async function changePassword(fixture: AccountsFixture, current_password: string, password: string): Promise<void> {
  const outcome = await fixture.accounts.signIn.signIn(
    { email: "ann@example.com", password: current_password },
    CALLER,
  );
  assert(outcome.kind === "signed_in");
  const ann = fixture.accounts.authenticator.authenticate({ sessionToken: outcome.sessionToken, ...CALLER })!;
  assert.equal((await fixture.resources.users.update(ann, ann.userId, { password, current_password })).kind, "updated");
}

Deno.test("a removed permission stays removed, and the repair changes neither updated_at nor the fields of a role", async () => {
  await using fixture = await accountsFixture();
  const { roles } = fixture.resources, id = await fixture.role("editors", [ManageTemplates, UseSpaces]);
  const ann = await fixture.user("ann", { roles: [id] }), fields = Object.keys(roles.get(OPERATOR, id)!);
  let updatedAt = "";
  await partitioned(fixture, () => roles.update(OPERATOR, id, { permissions: [UseSpaces] }), async () => {
    await roles.update(OPERATOR, id, { permissions: [ManageTemplates, UseSpaces, UseWebTerminal] });
    updatedAt = roles.get(OPERATOR, id)!.updated_at;
  });
  await fixture.clock.advance(5_000);
  assert.deepEqual(fixture.accounts.access.permissions(ann), [UseSpaces, UseWebTerminal]);
  assert.equal(roles.get(OPERATOR, id)!.updated_at, updatedAt);
  assert.deepEqual(Object.keys(roles.get(OPERATOR, id)!), fields);
});

Deno.test("a form that was opened before a removal cannot restore the permission", async () => {
  await using fixture = await accountsFixture();
  const { roles } = fixture.resources, id = await fixture.role("editors", [ManageTemplates, UseSpaces]);
  const read = { ...roles.get(OPERATOR, id)! };
  await roles.update(OPERATOR, id, { permissions: [UseSpaces] });
  assert.equal((await roles.update(OPERATOR, id, { ...read, name: "renamed" }, { read })).kind, "updated");
  const added = await roles.update(OPERATOR, id, { permissions: [...read.permissions, UseWebTerminal] }, { read });
  assert.equal(added.kind, "contested");
  assert.deepEqual(roles.get(OPERATOR, id)!.permissions, [UseSpaces]);
});

Deno.test("a grant through 0.4 is withheld and flagged until the record is saved", async () => {
  await using fixture = await accountsFixture();
  const { users } = fixture.resources, id = await fixture.user("ann", { ssh_public_key: `${sshKey(1)} laptop` });
  await users.update(OPERATOR, id, { ssh_public_key: "" });
  await writeAsOld(fixture, "user", id, { ssh_public_key: `# mine\n${sshKey(1)} renamed\n${sshKey(2)}` });
  await fixture.signIn("ann");
  const [{ fingerprint }] = parseAuthorizedKeys(sshKey(1));
  assert.equal(fixture.accounts.sshKeys.authenticate(id, fingerprint), undefined);
  assert.equal(users.get(OPERATOR, id)!.ssh_public_key, `# mine\n${sshKey(2)}`);
  assert.deepEqual(users.get(OPERATOR, id)!.withheld_grants, [{ field: "ssh_public_key", grant: fingerprint }]);
  await users.update(OPERATOR, id, {});
  assert.equal(users.get(OPERATOR, id)!.withheld_grants, undefined);
  await users.update(OPERATOR, id, { ssh_public_key: sshKey(1) });
  assert.equal(fixture.accounts.sshKeys.authenticate(id, fingerprint)?.userId, id);
});

Deno.test("a user who has had thousands of keys can still add and revoke them", async () => {
  await using fixture = await accountsFixture();
  const { users } = fixture.resources, id = await fixture.user("ann");
  const setKeys = async (seeds: number[]) =>
    assert.equal((await users.update(OPERATOR, id, { ssh_public_key: seeds.map(sshKey).join("\n") })).kind, "updated");
  for (let from = 0; from < 6_000; from += 200) await setKeys(Array.from({ length: 200 }, (_, index) => from + index));
  await setKeys([5_998, 5_999]);
  await partitioned(fixture, () => setKeys([5_998]), () => setKeys([5_998, 5_999, 7_000]));
  assert.equal(users.get(OPERATOR, id)!.ssh_public_key, `${sshKey(5_998)}\n${sshKey(7_000)}`);
  await setKeys([1, 5_999]);
  assert.equal(users.get(OPERATOR, id)!.ssh_public_key, `${sshKey(1)}\n${sshKey(5_999)}`);
});

Deno.test("a token that loses its last scope in a merge has no access rather than all", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const { tokens } = fixture.resources, { principal } = await fixture.signIn("ann");
  const created = await tokens.create(principal, { name: "ci" });
  assert(created.kind === "created");
  const narrow = (scope: string) => () => tokens.update(principal, created.id, { scopes: [scope] });
  await partitioned(fixture, narrow("metrics"), narrow("spaces"));
  const { credential } = fixture.accounts.authenticator.authenticate({ bearer: created.secret, ...CALLER })!;
  assert.deepEqual(credential, { kind: "token", id: created.id, scopes: ["methods"] });
});

Deno.test("a new Git token does not return to all spaces after a concurrent restriction", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann"),
    { principal } = await fixture.signIn("ann"),
    { gitCredentials } = fixture.resources;
  const set = (more: object) => gitCredentials.set(principal, { host: "git.example.com", token: "old", ...more });
  await set({ all_spaces: true });
  await partitioned(fixture, () => set({ all_spaces: false }), () => set({ token: "new" }));
  assert.deepEqual(gitCredentials.forSpace(id, []), []);
  assert.equal(gitCredentials.forSpace(id, ["https://git.example.com/a"])[0].token, "new");
});

Deno.test("a reset, and the user's change after it, beat a later change that used the old password", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  await partitioned(fixture, async () => {
    await fixture.resources.users.update(OPERATOR, id, { password: "temporary one" });
    await changePassword(fixture, "temporary one", "chosen by Ann");
  }, () => changePassword(fixture, PASSWORD, "chosen by a thief"));
  for (const wrong of [PASSWORD, "temporary one", "chosen by a thief"]) assert(!await signsIn(fixture, wrong), wrong);
  await changePassword(fixture, "chosen by Ann", "chosen by Ann again");
  assert(await signsIn(fixture, "chosen by Ann again"));
});

Deno.test("a token and a sign-in session from behind a partition are not listed after a reset", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann"), { users, tokens } = fixture.resources;
  const listed = () => [tokens.owned(OPERATOR, id).length, fixture.accounts.sessions.list(OPERATOR, id).length];
  await partitioned(fixture, () => users.update(OPERATOR, id, { password: "temporary one" }), async () => {
    await tokens.create((await fixture.signIn("ann")).principal, { name: "stolen" });
    assert.deepEqual(listed(), [1, 1]);
  });
  assert.deepEqual(listed(), [0, 0]);
});

Deno.test("a reset through 0.4 that a later change overwrote leaves no valid password until it is repeated", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann"), { password_hash } = fixture.node.get("user", id)!.fields;
  await partitioned(
    fixture,
    () => writeAsOld(fixture, "user", id, { password_hash, ssh_key_epoch: "reset", access_epoch: "reset" }),
    () => changePassword(fixture, PASSWORD, "chosen by a thief"),
  );
  assert(!await signsIn(fixture, "chosen by a thief"));
  await fixture.resources.users.update(OPERATOR, id, { password: "temporary one" });
  assert(await signsIn(fixture, "temporary one"));
});

Deno.test("a two-factor reset does not undo a concurrent password change", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  await fixture.resources.users.update(OPERATOR, id, { password: "temporary one" });
  await partitioned(
    fixture,
    () => fixture.accounts.access.resetTotp(OPERATOR, id),
    () => changePassword(fixture, "temporary one", "chosen by Ann"),
  );
  assert(await signsIn(fixture, "chosen by Ann"));
});

Deno.test("a password that is set through 0.4 after a reset is valid", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann"), { password_hash } = fixture.node.get("user", id)!.fields;
  await fixture.resources.users.update(OPERATOR, id, { password: "temporary one" });
  await writeAsOld(fixture, "user", id, { password_hash });
  assert(await signsIn(fixture, PASSWORD));
});

Deno.test("a reset ends a single sign-on link that the admin could not see, and keeps one that they could", async () => {
  await using fixture = await accountsFixture();
  const { node, resources: { users } } = fixture, id = await fixture.user("ann");
  const reset = () => users.update(OPERATOR, id, { password: "temporary one" });
  const link = () => {
    const fields = oidcIdentityFields("https://id.example.com", "subject");
    const oidc_epoch = linkEpoch(node.get("user", id), fields.oidc_key);
    return node.write([{ op: "update", kind: "user", id, fields: { ...fields, oidc_epoch } }]);
  };
  await partitioned(fixture, reset, link);
  assert.equal(users.get(OPERATOR, id)!.oidc_subject, "");
  assert.equal(
    node.findByName("user", "oidc_key", oidcIdentityFields("https://id.example.com", "subject").oidc_key),
    undefined,
  );
  await link();
  await reset();
  assert.equal(users.get(OPERATOR, id)!.oidc_subject, "subject");
});

Deno.test("a user with the maximum number of Git credentials and fields can still have their password reset", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann"), { principal } = await fixture.signIn("ann"), { node, resources } = fixture;
  for (let host = 0; host < 100; host++) {
    await resources.gitCredentials.set(principal, { host: `git${host}.example`, token: "t" });
  }
  const fields = Object.fromEntries(Array.from({ length: 8 }, (_, index) => [`recovery_code_${index}`, "used"]));
  assert.equal((await node.write([{ op: "update", kind: "user", id, fields }])).kind, "committed");
  assert.equal((await resources.users.update(OPERATOR, id, { password: "temporary one" })).kind, "updated");
  assert(node.get("user", id)!.fields.password_reset && resources.gitCredentials.list(id).length === 100);
});
