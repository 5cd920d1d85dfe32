import assert from "node:assert/strict";
import { DEVELOPER, OPERATOR, Permission } from "../../../model/accounts/mod.ts";
import { PASSWORD } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { type UiFixture, uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";

const CHOSEN = { password: "my own choice", password_again: "my own choice" };
const CALLER = { ip: "192.0.2.1", userAgent: "test" };

const linkIn = async (response: Response) => /\/auth\/welcome\?token=[\w.-]+/.exec(await response.text())![0];
const tokenOf = (link: string) => link.split("=")[1];

async function linkFor(fixture: UiFixture, id: string): Promise<string> {
  return await linkIn(await (await fixture.visitor("root")).post(`/users/${id}/sign-in-link`));
}

Deno.test("a new user gets the Developer role and a link that survives previews and works once", async () => {
  await using fixture = await uiFixture();
  const { roles, users } = fixture.resources;
  await roles.create(OPERATOR, DEVELOPER);
  const root = await fixture.visitor("root"), ann = await fixture.visitor();
  const link = await linkIn(await root.submit("/users/create", { username: "ann", email: "ann@example.com" }));
  const { id, roles: assigned } = users.get(OPERATOR, "ann")!;
  assert.deepEqual(assigned, [roles.idOf("Developer")]);
  assert.ok(!JSON.stringify(fixture.node.get("user", id)!.fields).includes(link.split(".")[1]));
  assert.equal((await ann.post("/login", { email: "ann@example.com", password: "" })).status, 401);

  assert.equal((await (await fixture.visitor()).get(link)).status, 200);
  assert.equal((await ann.submit(link, { password: "short", password_again: "short" })).status, 422);
  assert.equal((await ann.submit(link, { ...CHOSEN, password_again: "another" })).status, 422);
  const form = { ...CHOSEN, token: tokenOf(link), request: "double click" };
  const responses = await Promise.all([ann.post("/auth/welcome", form), ann.post("/auth/welcome", form)]);
  assert.deepEqual(responses.map(({ headers }) => headers.get("Location")), ["/", "/"]);
  assert.equal((await ann.get("/spaces")).status, 200);
  assert.equal((await (await fixture.visitor()).post("/auth/welcome", { ...form, request: "later" })).status, 404);
});

Deno.test("of two requests that race for a link, one sets the password", async () => {
  await using fixture = await uiFixture();
  const token = tokenOf(await linkFor(fixture, await fixture.user("ann")));
  const outcomes = await Promise.all(
    ["first choice", "second choice"].map((password) => fixture.accounts.passwordLinks.redeem(token, password, CALLER)),
  );
  assert.equal(outcomes.filter(({ kind }) => kind === "updated").length, 1);
});

Deno.test("a link ends with its expiry, a newer link, or a change of the user's access", async () => {
  await using fixture = await uiFixture();
  const id = await fixture.user("ann"), visitor = await fixture.visitor();
  const update = (input: object) => fixture.resources.users.update(OPERATOR, id, input);
  const endings = {
    expiry: () => fixture.clock.advance(72 * 3_600_000),
    newer: () => linkFor(fixture, id),
    password: () => update({ password: PASSWORD }),
    email: () => update({ email: "other@example.com" }),
    deactivation: () => update({ active: false }).then(() => update({ active: true })),
    deletion: () => fixture.resources.users.delete(OPERATOR, id),
  };
  for (const [name, end] of Object.entries(endings)) {
    const link = await linkFor(fixture, id);
    assert.deepEqual([(await visitor.get(link)).status, (await visitor.get(`${link}x`)).status], [200, 404], name);
    await end();
    assert.equal((await visitor.get(link)).status, 404, name);
  }
});

Deno.test("a link enrolls a new user in two-factor authentication, and does not replace an enrolled user's code", async () => {
  await using fixture = await uiFixture({ config: { totp: { enabled: true, window: 1, issuer: "Knot" } } });
  const id = await fixture.user("ann"), root = await fixture.visitor("root");
  const use = async () => {
    const visitor = await fixture.visitor(), link = await linkIn(await root.post(`/users/${id}/sign-in-link`));
    return { visitor, response: await visitor.submit(link, CHOSEN) };
  };
  const first = await use();
  assert.match(await first.response.text(), /Set up two-factor authentication/);
  const second = await use();
  assert.equal(second.response.headers.get("Location"), "/login");
  for (const { visitor } of [first, second]) assert.equal((await visitor.get("/account")).status, 303);
});

Deno.test("a server with sso_only neither creates nor accepts links", async () => {
  await using other = await uiFixture();
  await using fixture = await uiFixture({ config: { oidc: { issuer: "https://idp.example", ssoOnly: true } } });
  const id = await other.user("ann"), token = tokenOf(await linkFor(other, id));
  fixture.node.accept([...other.node.states.values()].filter((state) => state.id === id));
  const { passwordLinks } = fixture.accounts;
  assert.equal((await passwordLinks.create(OPERATOR, id)).kind, "wrong_state");
  assert.equal((await passwordLinks.redeem(token, CHOSEN.password, CALLER)).kind, "wrong_state");
});

Deno.test("a user manager gets no link for an admin or for themselves", async () => {
  await using fixture = await uiFixture();
  const { roles, users } = fixture.resources;
  await roles.create(OPERATOR, { name: "hr", permissions: [Permission.ManageUsers] });
  const id = await fixture.user("bob", { roles: [roles.idOf("hr")!] }), { principal } = await fixture.signIn("bob");
  for (const target of [id, users.idOf("root")!]) {
    assert.equal((await fixture.accounts.passwordLinks.create(principal, target)).kind, "forbidden");
  }
});
