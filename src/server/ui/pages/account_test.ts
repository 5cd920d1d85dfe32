import assert from "node:assert/strict";
import { OPERATOR } from "../../../model/accounts/mod.ts";
import { ADMIN_ROLE_ID } from "../../../cluster/records/mod.ts";
import { PASSWORD } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";

Deno.test("users change their own profile without any permission", async () => {
  await using fixture = await uiFixture();
  await fixture.user("ann");
  const ann = await fixture.visitor("ann");
  const response = await ann.submit("/account", {
    email: "ann@new.example",
    preferred_shell: "zsh",
    password: "ignored",
  });
  assert.equal(response.status, 404, "the form says where it goes");
  const html = await (await ann.get("/account")).text();
  const base = /name="base" value="([^"]*)"/.exec(html)![1].replaceAll("&quot;", '"');
  const saved = await ann.post("/account/profile", {
    base,
    email: "ann@new.example",
    preferred_shell: "zsh",
    roles: "x",
    current_password: PASSWORD,
  });
  assert.equal(saved.headers.get("Location"), "/account");
  assert.equal(fixture.resources.users.get(OPERATOR, "ann")?.preferred_shell, "zsh");
  assert.equal(fixture.resources.users.get(OPERATOR, "ann")?.email, "ann@new.example");
});

Deno.test("a profile form is not applied to a different user who has since signed in", async () => {
  await using fixture = await uiFixture();
  await fixture.user("ann");
  await fixture.user("bob");
  const html = await (await (await fixture.visitor("ann")).get("/account")).text();
  const base = /name="base" value="([^"]*)"/.exec(html)![1].replaceAll("&quot;", '"');
  const sent = { base, email: "ann@example.com", github_username: "octocat" };
  const response = await (await fixture.visitor("bob")).post("/account/profile", sent);
  assert.equal(response.status, 409);
  assert.match(await response.text(), /you are now signed in as bob[\s\S]*value="octocat"/);
  assert.equal(fixture.resources.users.get(OPERATOR, "bob")?.github_username, "");
});

Deno.test("the URL of a rejected form redirects to the account page", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  assert.equal((await root.get("/account/profile")).headers.get("Location"), "/account");
  for (const form of ["password", "codes"]) {
    assert.equal((await root.get(`/account/${form}`)).headers.get("Location"), "/account/security", form);
  }
});

Deno.test("a new password must be typed twice, and ends the other sessions", async () => {
  await using fixture = await uiFixture();
  await fixture.user("ann");
  const [here, elsewhere] = [await fixture.visitor("ann"), await fixture.visitor("ann")];
  const change = (password: string, password_again: string) =>
    here.post("/account/password", { current_password: PASSWORD, password, password_again });
  const differing = await change("new password", "other");
  assert.equal(differing.status, 422);
  assert.match(await differing.text(), /does not match the new password/);
  const short = await change("short", "short");
  assert.equal(short.status, 422);
  fixture.clock.advance(1_000);
  await change("new password", "new password");
  assert.match(await (await here.get("/account")).text(), /Changed your password/);
  assert.equal((await elsewhere.get("/account")).status, 303);
});

Deno.test("changing a password requires more than a session", async () => {
  await using fixture = await uiFixture();
  await fixture.user("ann");
  const ann = await fixture.visitor("ann");
  const change = (current_password: string) =>
    ann.post("/account/password", { current_password, password: "new password", password_again: "new password" });
  for (const [wrong, why] of [["", "is required"], ["wrong horse", "is incorrect"]]) {
    const response = await change(wrong);
    assert.equal(response.status, 422);
    assert.match(await response.text(), new RegExp(`Current password ${why}`));
  }
  for (let tries = 0; tries < 10; tries++) await change("guess");
  assert.match(await (await change(PASSWORD)).text(), /incorrect current password\. Try again in \d+ seconds/);
  const me = fixture.resources.users.get(OPERATOR, "ann")!.id;
  await fixture.resources.users.update(OPERATOR, me, { roles: [ADMIN_ROLE_ID] });
  await ann.post(`/users/${me}/edit`, { email: "ann@example.com", roles: ADMIN_ROLE_ID, password: "new password" });
  assert.equal((await ann.get("/account")).status, 200, "nor is the page of users");
  assert.equal((await fixture.signIn("ann")).principal.userId, me);
  fixture.clock.advance(30_000);
  assert.equal((await change(PASSWORD)).headers.get("Location"), "/account/security");
});

Deno.test("viewing recovery codes requires the current password, and using one notifies the user", async () => {
  await using fixture = await uiFixture({ config: { totp: { enabled: true, window: 1, issuer: "Knot" } } });
  const codesIn = (html: string) => html.match(/\d{4} \d{4} \d{4}/g) ?? [];
  const first = await fixture.visitor();
  const enrolled = await first.post("/login", { email: "root@example.com", password: PASSWORD });
  const [code = "", ...others] = codesIn(await enrolled.text());
  assert.equal(others.length, 7);
  const next = await fixture.visitor();
  await next.post("/login", { email: "root@example.com", password: PASSWORD, totp_code: code });
  assert.match(await (await next.get("/account")).text(), /signed in with a recovery code\. Codes remaining: 7/);
  const show = async (current_password: string) =>
    await (await next.post("/account/recovery-codes", { current_password })).text();
  assert.deepEqual(codesIn(await show("wrong horse")), []);
  assert.deepEqual(codesIn(await show(PASSWORD)), others);
});

Deno.test("a new token is shown once and works, and deleting it requires confirmation", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const html = await (await root.post("/account/tokens", { name: "backup", access: "full" })).text();
  const bearer = /class="secret grow">([^<]+)</.exec(html)![1];
  assert.equal(fixture.accounts.authenticator.authenticate({ bearer, ip: "", userAgent: "" })?.username, "root");
  const listed = await (await root.get("/account/tokens")).text();
  assert.ok(listed.includes("backup") && !listed.includes(bearer));
  const path = /href="(\/account\/tokens\/[^"]+\/delete)"/.exec(listed)![1];
  assert.match(await (await root.get(path)).text(), /Delete token “backup”\?/);
  assert.equal((await root.post(path)).status, 303);
  assert.equal(fixture.accounts.authenticator.authenticate({ bearer, ip: "", userAgent: "" }), undefined);
});

Deno.test("the page that upstream's `knot connect` opens creates a token", async () => {
  await using fixture = await uiFixture();
  const path = "/api-tokens/create/knot%20client%20box";
  const stranger = await (await fixture.visitor()).get(path);
  assert.equal(stranger.headers.get("location"), `/login?next=${encodeURIComponent(path)}`);
  const root = await fixture.visitor("root");
  const form = await (await root.get(path)).text();
  assert.match(form, /action="\/account\/tokens"/);
  assert.match(form, /value="knot client box"/);
  assert.equal(fixture.node.count("api_token"), 0, "viewing the page creates no token");
});

Deno.test("a token without a name is rejected beside its field", async () => {
  await using fixture = await uiFixture();
  const response = await (await fixture.visitor("root")).post("/account/tokens", { name: " ", access: "full" });
  assert.equal(response.status, 422);
  assert.match(await response.text(), /id="name-error"/);
});

Deno.test("users can list and end only their own sessions", async () => {
  await using fixture = await uiFixture();
  await fixture.user("ann");
  const [root, elsewhere, ann] = [
    await fixture.visitor("root"),
    await fixture.visitor("root"),
    await fixture.visitor("ann"),
  ];
  const html = await (await root.get("/account/sessions")).text();
  const path = /action="(\/account\/sessions\/[^"]+\/delete)"/.exec(html)![1];
  await ann.post(path);
  assert.equal((await elsewhere.get("/account")).status, 200);
  assert.equal((await root.post(path)).status, 303);
  assert.equal((await elsewhere.get("/account")).status, 303);
  assert.equal((await root.get("/account")).status, 200);
});

Deno.test("only user managers can revoke sessions and tokens on a user's page", async () => {
  await using fixture = await uiFixture();
  const id = await fixture.user("ann");
  await fixture.user("bob");
  const { principal } = await fixture.signIn("ann");
  await fixture.resources.tokens.create(principal, { name: "backup", scopes: ["read"] });
  const root = await fixture.visitor("root");
  const bob = await fixture.visitor("bob");
  const paths = async () => {
    const html = await (await root.get(`/users/${id}/edit`)).text();
    return [...html.matchAll(/action="(\/users\/[^"]+\/(?:sessions|tokens)\/[^"]+)"/g)].map(([, path]) => path);
  };
  const [session, token] = await paths();
  for (const path of [session, token]) assert.equal((await bob.post(path)).status, 403);
  assert.equal((await paths()).length, 2);
  for (const path of [session, token]) assert.equal((await root.post(path)).status, 303);
  assert.deepEqual(await paths(), []);
});

Deno.test("resetting the authenticator requires the current password", async () => {
  await using fixture = await uiFixture({ config: { totp: { enabled: true, window: 1, issuer: "Knot" } } });
  const id = await fixture.user("ann");
  const ann = await fixture.visitor("ann");
  assert.match(await (await ann.get("/account/security")).text(), /action="\/account\/codes"/);
  assert.equal((await ann.post("/account/codes", { current_password: "wrong horse" })).status, 422);
  assert.equal(fixture.resources.users.get(OPERATOR, id)!.has_totp, true);
  assert.equal((await ann.post("/account/codes", { current_password: PASSWORD })).status, 303);
  assert.equal(fixture.resources.users.get(OPERATOR, id)!.has_totp, false);
});

Deno.test("the token form grants full access only when that is chosen", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root"), { principal } = await fixture.signIn("root");
  const untouched = await root.submit("/account/tokens", { name: "forgotten" });
  assert.equal(untouched.status, 422);
  assert.match(await untouched.text(), /select at least one, or choose full access[\s\S]*value="forgotten"/);
  await root.submit("/account/tokens", { name: "limited", scopes: "read" });
  await root.submit("/account/tokens", { name: "full", scopes: "read", access: "full" });
  const scopes = fixture.resources.tokens.owned(principal).map(({ name, scopes }) => [name, scopes]);
  assert.deepEqual(Object.fromEntries(scopes), { limited: ["read"], full: [] });
});

Deno.test("SSH keys are added once, survive a profile change, and are removed one at a time", async () => {
  await using fixture = await uiFixture();
  const id = await fixture.user("ann"), ann = await fixture.visitor("ann");
  const key = (letter: string) => `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA${letter.repeat(42)} ${letter}`;
  const keys = () => fixture.accounts.sshKeys.list(id);
  for (const letter of "aab") await ann.post("/account/ssh-keys", { ssh_public_key: key(letter) });
  for (const ssh_public_key of ["", "not a key"]) {
    assert.equal((await ann.post("/account/ssh-keys", { ssh_public_key })).status, 422);
  }
  assert.equal((await ann.post("/account/profile", { email: "ann@example.com", git_name: "Ann" })).status, 303);
  assert.deepEqual(keys().map(({ comment }) => comment), ["a", "b"]);
  await ann.post("/account/ssh-keys/delete", { fingerprint: keys()[0].fingerprint });
  assert.deepEqual(keys().map(({ comment }) => comment), ["b"]);
});

Deno.test("the search finds the sections of the account by their subject", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  for (const [words, section] of [["ssh key", "ssh-keys"], ["2FA", "security"], ["Token", "tokens"]]) {
    const html = await (await root.get(`/search?q=${encodeURIComponent(words)}`)).text();
    assert.ok(html.includes(`href="/account/${section}"`), words);
    assert.equal((await root.get(`/account/${section}`)).status, 200);
  }
});
