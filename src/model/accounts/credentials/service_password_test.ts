import assert from "node:assert/strict";
import { accountsFixture, CALLER, PASSWORD } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { cliFixture } from "../../../../tests/support/in_process/cli_records_fixture.ts";
import { uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";
import { OPERATOR } from "../access/principal.ts";

const GENERATED = /Kn[0-9a-f]{32}/;

Deno.test("the first admin and later users get different service passwords, which are stored encrypted", async () => {
  await using fixture = await accountsFixture({ ready: false, config: { encrypt: "k".repeat(32) } });
  const { setup, access } = fixture.accounts;
  await setup.setUp({ token: setup.token, username: "root", email: "root@example.com", password: PASSWORD }, CALLER);
  await fixture.user("ann");
  const users = fixture.node.list("user");
  const [first, second] = users.map(({ id }) => access.secrets({ ...OPERATOR, userId: id })!.service_password!);
  for (const password of [first, second]) assert.match(password, GENERATED);
  assert.notEqual(first, second);
  assert.doesNotMatch(JSON.stringify(users), GENERATED);
});

Deno.test("an existing user gets a service password only on request, and nobody else sees it", async () => {
  await using cli = await cliFixture();
  const { server } = cli, { id } = server.resources.users.get(OPERATOR, "ann")!;
  await server.node.write([{ op: "update", kind: "user", id, fields: { service_password: "" } }]);
  const { principal } = await server.signIn("ann");
  assert.match((await cli.run(["users", "service-password"])).stderr, /no service password.*--generate/);
  const { stdout } = await cli.run(["users", "service-password", "--generate"]);
  assert.match(stdout, GENERATED);
  assert.equal((await cli.run(["users", "service-password"])).stdout, stdout);
  const scoped = await server.resources.tokens.create(principal, { name: "ci", scopes: ["users", "read"] });
  assert.ok(scoped.kind === "created");
  const admin = await server.admin();
  for (const path of ["/api/users", "/api/users/ann", "/api/audit-logs"]) {
    for (const as of [admin, scoped.secret]) {
      assert.doesNotMatch((await server.send("GET", path, { as })).text, GENERATED);
    }
  }
  for (const method of ["GET", "POST"]) {
    assert.equal((await server.send(method, "/api/users/whoami/service-password", { as: scoped.secret })).status, 403);
  }
});

Deno.test("the account page replaces the service password once if its form is sent twice", async () => {
  await using fixture = await uiFixture();
  const visitor = await fixture.visitor("root"), path = "/account/service-password";
  const page = async () => await (await visitor.get(path)).text();
  const before = await page(), [, replaces] = /name="replaces" value="(\w+)"/.exec(before)!;
  const passwords = [GENERATED.exec(before)![0]];
  for (let count = 0; count < 2; count++) {
    await visitor.post(path, { replaces });
    passwords.push(GENERATED.exec(await page())![0]);
  }
  assert.notEqual(passwords[1], passwords[0]);
  assert.equal(passwords[2], passwords[1]);
});
