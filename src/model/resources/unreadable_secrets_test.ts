import assert from "node:assert/strict";
import { JOB_VALUES } from "../../../tests/fakes/job_values.ts";
import { accountsFixture, CALLER, PASSWORD } from "../../../tests/support/in_process/accounts_fixture.ts";
import { OPERATOR } from "../accounts/mod.ts";

const totp = { enabled: true, window: 1, issuer: "Knot" };

/** Starts a server on a database whose secrets were encrypted with another key. */
async function wrongServer(encrypt = "w".repeat(32)) {
  await using right = await accountsFixture({ config: { encrypt: "r".repeat(32), totp } });
  await right.user("ann");
  await right.user("bob");
  const { principal } = await right.signIn("ann");
  await right.resources.gitKeys.publicKey(principal.userId);
  await right.resources.variables.create(OPERATOR, { name: "secret", value: "x", protected: true });
  await right.resources.variables.create(OPERATOR, { name: "plain", value: "y" });
  const wrong = await accountsFixture({ config: { encrypt, totp } });
  wrong.node.accept(right.node.states.values());
  return { ...wrong, ann: principal };
}

for (const encrypt of ["w".repeat(32), ""]) {
  Deno.test(`with ${encrypt ? "another" : "no"} key, whatever reads or stores a secret fails and names the setting`, async () => {
    await using server = await wrongServer(encrypt);
    const { ann, node, accounts: { access, signIn }, resources: { users, variables, gitKeys, gitCredentials } } =
      server;
    const operations = {
      "sign in": () => signIn.signIn({ email: "ann@example.com", password: PASSWORD, totpCode: "123456" }, CALLER),
      "enroll": () => signIn.signIn({ email: "bob@example.com", password: PASSWORD }, CALLER),
      "read recovery codes": () => access.recoveryCodes(ann, PASSWORD),
      "generate a service password": () => access.generateServicePassword(ann),
      "send back an empty secret": () => users.update(ann, ann.userId, { service_password: "" }),
      "replace a secret": () => users.update(ann, ann.userId, { service_password: "replacement" }),
      "create a user": () => users.create(OPERATOR, { username: "cy", email: "cy@example.com", password: PASSWORD }),
      "read the Git key": () => gitKeys.publicKey(ann.userId),
      "replace the Git key": () => gitKeys.rotate(ann),
      "store a Git credential": () => gitCredentials.set(ann, { host: "git.example", token: "t" }),
      "edit a protected value": () => variables.update(OPERATOR, variables.idOf("secret")!, { value: "z" }),
      "protect a variable": () => variables.update(OPERATOR, variables.idOf("plain")!, { protected: true }),
    };
    for (const [name, operation] of Object.entries(operations)) {
      assert.match(
        JSON.stringify(await operation()),
        /"unavailable","code":"wrong_encryption_key".*server\.encrypt/,
        name,
      );
    }
    assert.deepEqual(node.written, []);
    assert.equal(access.secrets(ann)!.service_password, undefined);
    assert.equal((await variables.update(OPERATOR, variables.idOf("secret")!, { name: "renamed" })).kind, "updated");
    assert.equal((await users.update(ann, ann.userId, { git_name: "Ann" })).kind, "updated");
  });
}

Deno.test("an unreadable variable fails every way of using it, and no other template", async () => {
  await using server = await wrongServer();
  const render = async (expression: string) => {
    const job = `image: debian\nenvironment:\n  - 'A=${expression}'`;
    const values = { ...JOB_VALUES, var: server.resources.variableValues() };
    return JSON.stringify(await server.resources.renderJob({ job, volumes: "" }, values));
  };
  assert.match(await render("${{ .var.plain }}"), /"A=y"/);
  for (
    const expression of [
      "${{ .var.secret }}",
      "${{ if .var.secret }}set${{ end }}",
      '${{ or .var.secret "fallback" }}',
      '${{ index .var "secret" }}',
      "${{ range .var }}${{ . }}${{ end }}",
      "${{ json .var }}",
    ]
  ) {
    assert.match(
      await render(expression),
      /"broken".*Cannot decrypt the variable \\"secret\\": server\.encrypt on /,
      expression,
    );
  }
});
