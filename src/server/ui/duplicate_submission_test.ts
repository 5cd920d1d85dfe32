import assert from "node:assert/strict";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { formFields, uiFixture } from "../../../tests/support/in_process/ui_fixture.ts";

const FORMS: ReadonlyArray<readonly [path: string, fields: Record<string, string>]> = [
  ["/users", { username: "ann", email: "ann@example.com", password: "correct horse" }],
  ["/groups", { name: "Developers" }],
  ["/roles", { name: "Helpers" }],
  ["/templates", { name: "Go", platform: "docker" }],
  ["/variables", { name: "db_host", value: "10.0.0.1" }],
  ["/variables", { name: "db_key", value: "secret", protected: "true" }],
];

Deno.test("a duplicate submission creates one record, and both responses report success", async () => {
  for (const [path, fields] of FORMS) {
    for (const together of [true, false]) {
      await using fixture = await uiFixture();
      const root = await fixture.visitor("root");
      const filled = { ...formFields(await (await root.get(`${path}/create`)).text()), ...fields };
      const send = () => root.post(`${path}/create`, filled);
      const responses = together ? await Promise.all([send(), send()]) : [await send(), await send()];
      assert.deepEqual(responses.map(({ status }) => status), [303, 303], path);
      assert.match(await (await root.get(path)).text(), /Created [a-z]+ “/);
    }
  }
});

Deno.test("a form edited and resubmitted after Back creates another record or shows an error", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const filled = formFields(await (await root.get("/groups/create")).text());
  await root.post("/groups/create", { ...filled, name: "one" });
  await root.post("/groups/create", { ...filled, name: "two" });
  assert.deepEqual((await fixture.resources.groups.list(OPERATOR)).map(({ name }) => name), ["one", "two"]);
  assert.equal((await root.post("/groups/create", { ...filled, name: "one", max_spaces: "3" })).status, 409);
  await fixture.resources.groups.delete(OPERATOR, "one");
  assert.equal(
    (await root.post("/groups/create", { ...filled, name: "one" })).status,
    303,
    "a deleted record can be recreated",
  );
  assert.ok(fixture.resources.groups.get(OPERATOR, "one"));
  const user = {
    ...formFields(await (await root.get("/users/create")).text()),
    username: "ann",
    email: "ann@x.example",
  };
  await root.post("/users/create", { ...user, password: "correct horse" });
  assert.equal((await root.post("/users/create", { ...user, password: "another one" })).status, 409);
});

Deno.test("deletion, password change and token creation tolerate duplicate submissions", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const id = await fixture.group("old");
  const send = () => root.post(`/groups/${id}/delete`);
  for (const response of [...await Promise.all([send(), send()]), await send()]) {
    assert.equal(response.headers.get("Location"), "/groups");
  }
  const token = { name: "backup", access: "full", request: "a key" };
  const create = async () => await (await root.post("/account/tokens", token)).text();
  const shown = [await create(), await create()];
  const bearer = /knot_[\w-]+/.exec(shown[1])![0];
  assert.ok(
    fixture.accounts.authenticator.authenticate({ bearer, ip: "", userAgent: "" }),
    "the one that is seen works",
  );
  assert.deepEqual(shown.map((html) => /shown earlier is no longer valid/.test(html)), [false, true]);
  assert.equal((await (await root.get("/account/tokens")).text()).match(/Delete token backup/g)?.length, 1);
  const password = { current_password: "correct horse", password: "battery staple", password_again: "battery staple" };
  for (let click = 0; click < 2; click++) assert.equal((await root.post("/account/password", password)).status, 303);
});

const CODES = { totp: { enabled: true, window: 1, issuer: "Knot" } };

Deno.test("TOTP reset and sign-out tolerate duplicate submissions", async () => {
  await using fixture = await uiFixture({ config: CODES });
  const root = await fixture.visitor("root");
  const id = await fixture.user("ann");
  await fixture.signIn("ann");
  for (let click = 0; click < 2; click++) {
    await root.post(`/users/${id}/reset-totp`);
    assert.match(
      await (await root.get(`/users/${id}/edit`)).text(),
      /role="status"><p>Reset two-factor authentication/,
    );
  }
  for (let click = 0; click < 2; click++) {
    assert.equal((await root.post("/account/codes", { current_password: "correct horse" })).status, 303);
  }
  for (let click = 0; click < 2; click++) assert.equal((await root.post("/logout")).headers.get("Location"), "/login");
});

Deno.test("both responses to a duplicate setup submission show the TOTP secret", async () => {
  await using fixture = await uiFixture({ ready: false, config: CODES });
  const token = await until(() => Deno.readTextFile(`${fixture.dataDir}/setup-token`).catch(() => ""));
  const password = "correct horse";
  const filled = { token, username: "root", email: "root@example.com", password, password_again: password };
  const send = async () => (await (await fixture.visitor()).post("/setup", filled)).text();
  const secrets = (await Promise.all([send(), send()])).map((html) => /class="secret">(\w+)/.exec(html)?.[1]);
  assert.ok(secrets[0] !== undefined && secrets[0] === secrets[1], String(secrets));
});

Deno.test("both responses to a duplicate setup submission sign the administrator in", async () => {
  await using fixture = await uiFixture({ ready: false });
  const token = await until(() => Deno.readTextFile(`${fixture.dataDir}/setup-token`).catch(() => ""));
  const password = "correct horse";
  const filled = { token, username: "root", email: "root@example.com", password, password_again: password };
  for (const click of [1, 2]) {
    const visitor = await fixture.visitor();
    assert.equal((await visitor.post("/setup", filled)).headers.get("Location"), "/", `click ${click}`);
    assert.equal((await visitor.get("/users")).status, 200);
  }
});

async function until(look: () => Promise<string>): Promise<string> {
  for (let tries = 0; tries < 200; tries++) {
    const text = await look();
    if (text !== "") return text.trim();
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  throw new Error("No setup token was written");
}
