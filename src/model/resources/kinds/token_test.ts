import assert from "node:assert/strict";
import { accountsFixture, CALLER, PASSWORD } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { ADMIN_ROLE_ID } from "../../../cluster/records/mod.ts";
import { OPERATOR, type Principal } from "../../accounts/mod.ts";

const DAY_MS = 24 * 3_600_000;

Deno.test("a token is shown once, looked up by its value and stored as a hash", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const { principal } = await fixture.signIn("ann");
  const created = await fixture.resources.tokens.create(principal, { name: "script" });
  assert.ok(created.kind === "created");
  assert.match(created.secret!, /^knot_[\w-]{43}$/);
  assert.ok(!JSON.stringify(fixture.node.list("api_token").map(({ fields }) => fields)).includes(created.secret!));
  const [listed] = fixture.resources.tokens.owned(principal);
  assert.deepEqual([listed.id, listed.name, [...listed.scopes]], [created.id, "script", []]);
  const authenticated = fixture.accounts.authenticator.authenticate({ bearer: created.secret!, ...CALLER })!;
  assert.deepEqual([authenticated.username, authenticated.credential.kind, authenticated.credential.id], [
    "ann",
    "token",
    created.id,
  ]);
});

Deno.test("a token expires 14 days after its last use, and outlives a change of password", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  const { principal } = await fixture.signIn("ann");
  const created = await fixture.resources.tokens.create(principal, { name: "script" });
  assert.ok(created.kind === "created");
  const use = async () => {
    const known = fixture.accounts.authenticator.authenticate({ bearer: created.secret!, ...CALLER }) !== undefined;
    for (let i = 0; i < 10; i++) await Promise.resolve();
    return known;
  };
  for (let i = 0; i < 3; i++) {
    fixture.clock.advance(13 * DAY_MS);
    assert.ok(await use());
  }
  const change = { password: "another horse", current_password: PASSWORD };
  assert.equal((await fixture.resources.users.update(principal, id, change)).kind, "updated");
  assert.ok(await use());
  fixture.clock.advance(14 * DAY_MS + 1);
  assert.ok(!await use());
});

Deno.test("renaming a token with null scopes keeps its scopes", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const { principal } = await fixture.signIn("ann");
  const { tokens } = fixture.resources;
  const created = await tokens.create(principal, { name: "script", scopes: ["read"] });
  assert.ok(created.kind === "created");
  const after = async (input: unknown) => {
    assert.equal((await tokens.update(principal, created.id, input)).kind, "updated");
    const [{ name, scopes }] = tokens.owned(principal);
    return [name, ...scopes];
  };
  assert.deepEqual(await after({ name: "renamed", scopes: null }), ["renamed", "read"]);
  assert.deepEqual(await after({ name: null, scopes: ["users"] }), ["renamed", "users"]);
  assert.deepEqual(await after({ scopes: [] }), ["renamed"]);
});

Deno.test("token names and scopes are validated, and a user has at most 100 tokens", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const { principal } = await fixture.signIn("ann");
  const { tokens } = fixture.resources;
  for (
    const input of [{}, { name: "" }, { name: "x".repeat(256) }, { name: "a", scopes: ["everything"] }, {
      name: "a",
      scopes: "mcp",
    }]
  ) {
    assert.equal((await tokens.create(principal, input)).kind, "invalid", JSON.stringify(input));
  }
  for (let i = 0; i < 100; i++) {
    assert.equal((await tokens.create(principal, { name: "t", scopes: null })).kind, "created");
  }
  const rejected = await tokens.create(principal, { name: "t" });
  assert.ok(rejected.kind === "invalid" && rejected.fields.name.includes("100"));
  assert.equal((await tokens.create(OPERATOR, { name: "t" })).kind, "forbidden");
});

Deno.test("a token with only unknown scopes grants no access", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const created = await fixture.resources.tokens.create((await fixture.signIn("ann")).principal, { name: "script" });
  assert.ok(created.kind === "created");
  for (const scopes of [[{ name: "read" }], "read", { read: true }]) {
    await fixture.node.write([{ op: "update", kind: "api_token", id: created.id, fields: { scopes } }]);
    const { credential } = fixture.accounts.authenticator.authenticate({ bearer: created.secret!, ...CALLER })!;
    assert.ok(credential.kind === "token" && credential.scopes.length > 0);
  }
});

Deno.test("other users' tokens are reported as not found", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  await fixture.user("bob");
  const { principal: ann } = await fixture.signIn("ann");
  const { principal: bob } = await fixture.signIn("bob");
  const { tokens } = fixture.resources;
  const created = await tokens.create(ann, { name: "script" });
  assert.ok(created.kind === "created");
  for (const id of [created.id, created.secret!]) {
    assert.equal((await tokens.delete(bob, id)).kind, "not_found");
    assert.equal((await tokens.update(bob, id, { name: "mine" })).kind, "not_found");
  }
  assert.equal((await tokens.update(ann, created.id, { name: "renamed" })).kind, "updated");
  assert.equal(tokens.owned(ann)[0].name, "renamed");
  assert.equal((await tokens.delete(ann, created.secret!)).kind, "deleted");
  assert.deepEqual(tokens.owned(ann), []);
});

Deno.test("a token with a fixed expiry is valid exactly until then, regardless of use", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const { principal } = await fixture.signIn("ann");
  const { tokens } = fixture.resources;
  const { authenticator } = fixture.accounts;
  const end = new Date(fixture.clock.wallMs() + 40 * DAY_MS).toISOString();
  const created = await tokens.create(principal, { name: "scraper", expires_after: end });
  assert.ok(created.kind === "created");
  const works = () => authenticator.authenticate({ bearer: created.secret!, ...CALLER }) !== undefined;
  fixture.clock.advance(39 * DAY_MS);
  assert.ok(works());
  await Promise.resolve();
  assert.equal(tokens.owned(principal)[0].expires_after, end);
  fixture.clock.advance(DAY_MS);
  assert.ok(!works());
  for (
    const expires_after of ["soon", "2020-01-01", "2026-99-99", "2099-02-30", "2099-02-30T12:00:00Z", 7, "1767225600"]
  ) {
    const rejected = await tokens.create(principal, { name: "t", expires_after });
    assert.ok(rejected.kind === "invalid" && "expires_after" in rejected.fields, String(expires_after));
  }
  for (const expires_after of [null, "", undefined, "2099-12-31"]) {
    assert.equal((await tokens.create(principal, { name: "t", expires_after })).kind, "created");
  }
});

Deno.test("a token's last use is recorded with a precision of one hour", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const { principal } = await fixture.signIn("ann");
  const { tokens } = fixture.resources;
  const { authenticator } = fixture.accounts;
  const created = await tokens.create(principal, { name: "script" });
  assert.ok(created.kind === "created");
  assert.equal(tokens.owned(principal)[0].last_used_at, null);
  const use = async () => {
    authenticator.authenticate({ bearer: created.secret!, ...CALLER });
    for (let i = 0; i < 10; i++) await Promise.resolve();
    return tokens.owned(principal)[0].last_used_at;
  };
  const first = new Date(fixture.clock.wallMs()).toISOString();
  assert.equal(await use(), first);
  fixture.clock.advance(60_000);
  assert.equal(await use(), first, "no write for each request");
  fixture.clock.advance(3_600_000);
  assert.equal(await use(), new Date(fixture.clock.wallMs()).toISOString());
});

Deno.test("an admin's password reset revokes all tokens and sessions, including concurrent ones", async () => {
  for (const reset of ["password", "codes"] as const) {
    await using fixture = await accountsFixture();
    const id = await fixture.user("ann");
    const { principal, sessionToken } = await fixture.signIn("ann");
    const { tokens, users } = fixture.resources;
    const { authenticator } = fixture.accounts;
    const created = await tokens.create(principal, { name: "script" });
    assert.ok(created.kind === "created");
    const late = [...fixture.node.states.values()].filter(({ kind }) => kind === "api_token" || kind === "session");
    const outcome = reset === "password"
      ? await users.update(OPERATOR, id, { password: "another horse" })
      : await fixture.accounts.access.resetTotp(OPERATOR, id);
    assert.equal(outcome.kind, "updated");
    assert.equal(fixture.node.count("api_token") + fixture.node.count("session"), 0);
    for (const state of late) fixture.node.states.set(`${state.kind}\0${state.id}`, state); // From a server that was cut off.
    assert.equal(authenticator.authenticate({ bearer: created.secret!, ...CALLER }), undefined, reset);
    assert.equal(authenticator.authenticate({ sessionToken, ...CALLER }), undefined, reset);
  }
});

Deno.test("a user can create a burst of 100 tokens, then one every 15 minutes", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const { principal } = await fixture.signIn("ann");
  const { tokens } = fixture.resources;
  const makeAndDelete = async () => {
    const created = await tokens.create(principal, { name: "t" });
    if (created.kind === "created") await tokens.delete(principal, created.id);
    return created;
  };
  for (let i = 0; i < 100; i++) assert.equal((await makeAndDelete()).kind, "created");
  const rejected = await makeAndDelete();
  assert.ok(rejected.kind === "rate_limited" && rejected.retryAfterSeconds === 900);
  fixture.clock.advance(900_000);
  assert.equal((await makeAndDelete()).kind, "created");
});

Deno.test("user managers can list and revoke the credentials of users they may edit", async () => {
  await using fixture = await accountsFixture();
  const manager = await fixture.role("manager", [0]);
  const ann = await fixture.user("ann");
  const root = await fixture.user("root", { roles: [ADMIN_ROLE_ID] });
  await fixture.user("mia", { roles: [manager] });
  await fixture.user("bob");
  const { tokens } = fixture.resources;
  const { sessions } = fixture.accounts;
  const principals = new Map<string, Principal>();
  for (const name of ["ann", "root", "mia", "bob"]) {
    principals.set(name, (await fixture.signIn(name)).principal);
    await tokens.create(principals.get(name)!, { name: `of ${name}` });
  }
  const [mia, bob] = [principals.get("mia")!, principals.get("bob")!];
  assert.deepEqual(tokens.owned(mia, ann).map(({ name }) => name), ["of ann"]);
  assert.equal(sessions.list(mia, ann).length, 1);
  assert.deepEqual([tokens.owned(mia, root), sessions.list(mia, root)], [[], []], "she cannot manage an admin");
  assert.deepEqual([tokens.owned(bob, ann), sessions.list(bob, ann)], [[], []]);
  const [token] = tokens.owned(mia, ann);
  const [session] = sessions.list(mia, ann);
  assert.equal((await tokens.delete(bob, token.id)).kind, "not_found");
  assert.equal((await sessions.delete(bob, session.session_id)).kind, "not_found");
  assert.equal((await tokens.delete(mia, token.id)).kind, "deleted");
  assert.equal((await sessions.delete(mia, session.session_id)).kind, "deleted");
  assert.deepEqual([tokens.owned(mia, ann), sessions.list(mia, ann)], [[], []]);
});
