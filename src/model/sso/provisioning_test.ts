import assert from "node:assert/strict";
import { accountsFixture } from "../../../tests/support/in_process/accounts_fixture.ts";
import { OPERATOR } from "../accounts/mod.ts";
import { systemEntropy as entropy } from "../../base/mod.ts";
import { OIDC_DEFAULTS, oidcConfig } from "../../config/oidc_keys.ts";
import { readIdentity } from "./claims.ts";
import { Provisioning } from "./provisioning.ts";

const ANN = { subject: "sub-1", username: "ann", email: "ann@corp.example", groups: [] };

async function setUp(settings = {}) {
  const config = { ...oidcConfig(OIDC_DEFAULTS), issuer: "https://id.example", ...settings };
  const fixture = await accountsFixture({ config: { oidc: config } });
  const { node, log, accounts: { audit, sealer } } = fixture;
  return Object.assign(fixture, {
    sso: new Provisioning({ config, node, log, audit, sealer, entropy, timezone: "UTC" }),
  });
}

Deno.test("concurrent first sign-ins create one user, and a deleted user gets a new ID", async () => {
  await using fixture = await setUp();
  const { sso, resources: { users }, node, clock } = fixture;
  const [id, same] = await Promise.all([sso.provision(ANN), sso.provision(ANN)]);
  assert.equal(same, id);
  assert.equal(node.get("user", id)!.createdAtMs, clock.wallMs());
  await users.delete(OPERATOR, id);
  assert.notEqual(await sso.provision(ANN), id);
});

Deno.test("a matching email or username links nothing, but an admin can link a subject", async () => {
  await using fixture = await setUp();
  const { sso, resources: { users } } = fixture;
  const local = await fixture.user("ann", { email: ANN.email });
  await assert.rejects(sso.provision(ANN), /already exists.*"sub-1"/);
  const namesake = await sso.provision({ ...ANN, subject: "SUB-1", email: undefined });
  assert.equal(users.get(OPERATOR, namesake)!.username, "ann-2");
  await fixture.user("bob");
  const { principal: bob } = await fixture.signIn("bob");
  assert.equal((await users.update(bob, "bob", { oidc_subject: "sub-1" })).kind, "forbidden");
  assert.equal((await users.update(OPERATOR, local, { oidc_subject: "SUB-1" })).kind, "invalid");
  await users.update(OPERATOR, local, { oidc_subject: "sub-1" });
  assert.equal(await sso.provision(ANN), local);
});

Deno.test("mapped groups follow the claim even after a rename, and other groups stay", async () => {
  await using fixture = await setUp({ groupMap: ["cn=eng,dc=corp=backend", "x=missing"] });
  const { sso, resources: { users, groups } } = fixture;
  const [backend, manual] = [await fixture.group("backend"), await fixture.group("manual")];
  const id = await sso.provision({ ...ANN, groups: ["cn=eng,dc=corp", "manual", "x"] });
  assert.deepEqual(users.get(OPERATOR, id)!.groups, [backend]);
  await users.update(OPERATOR, id, { groups: [backend, manual] });
  await groups.update(OPERATOR, backend, { name: "renamed" });
  await sso.provision(ANN);
  assert.deepEqual(users.get(OPERATOR, id)!.groups, [manual]);
});

Deno.test("the groups claim may be a string, a nested path or a URL, and an unverified email is kept", () => {
  const claims = {
    sub: "1",
    one: "a",
    realm: { roles: ["b", 1] },
    "https://x.example/g": ["c"],
    email: "a@b.c",
    email_verified: false,
  };
  const groups = ["one", "realm.roles", "https://x.example/g", "no.such"].map((name) =>
    readIdentity(claims, name).groups
  );
  assert.deepEqual(groups, [["a"], ["b"], ["c"], []]);
  assert.equal(readIdentity(claims, "groups").email, "a@b.c");
});

Deno.test("a changed email arrives at the next sign-in, unless it is invalid or another account has it", async () => {
  await using fixture = await setUp();
  const { sso, resources: { users } } = fixture;
  const emailAfter = async (email?: string) => users.get(OPERATOR, await sso.provision({ ...ANN, email }))!.email;
  assert.match(await emailAfter(undefined), /@sso\.invalid$/);
  assert.equal(await emailAfter("lee@corp.example"), "lee@corp.example");
  const bob = await fixture.user("bob");
  for (const email of [undefined, "no address", "BOB@example.com"]) {
    assert.equal(await emailAfter(email), "lee@corp.example");
  }
  await users.delete(OPERATOR, bob);
  assert.equal(await emailAfter("BOB@example.com"), "BOB@example.com");
  await users.update(OPERATOR, "ann", { email: "set@admin.example" });
  assert.equal(await emailAfter("BOB@example.com"), "set@admin.example");
});

Deno.test("a linked account with a password keeps its email until the provider's changes", async () => {
  await using fixture = await setUp();
  const { sso, resources: { users } } = fixture;
  await sso.link(await fixture.user("ann"), ANN);
  assert.equal(users.get(OPERATOR, await sso.provision(ANN))!.email, "ann@example.com");
  const id = await sso.provision({ ...ANN, email: "lee@corp.example" });
  assert.equal(users.get(OPERATOR, id)!.email, "lee@corp.example");
});

Deno.test("a new user gets a service password, and a role from the claim is audited by name", async () => {
  await using fixture = await setUp({ roleMap: ["ops=Admin"] });
  const userId = await fixture.sso.provision({ ...ANN, groups: ["ops"] });
  assert.match(fixture.accounts.access.secrets({ ...OPERATOR, userId })!.service_password!, /^\w{34}$/);
  const { items: [{ properties }] } = await fixture.accounts.audit.find({}, { start: 0, itemsMax: 1 });
  assert.deepEqual([properties.old_roles, properties.new_roles], ["", "Admin"]);
});
