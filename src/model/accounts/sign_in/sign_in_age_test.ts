import assert from "node:assert/strict";
import { newKey, sshServerFixture } from "../../../../tests/fakes/ssh_server.ts";
import { silentLog } from "../../../../tests/fakes/silent_log.ts";
import {
  type AccountsFixture,
  accountsFixture,
  CALLER,
  PASSWORD,
} from "../../../../tests/support/in_process/accounts_fixture.ts";
import { cliFixture } from "../../../../tests/support/in_process/cli_records_fixture.ts";
import { connectFixture } from "../../../../tests/support/in_process/connect_fixture.ts";
import { memberStatus } from "../../../../tests/support/in_process/ui_fixture.ts";
import { webProxyFixture } from "../../../../tests/support/in_process/web_proxy_fixture.ts";
import { OPERATOR } from "../access/principal.ts";
import { SignInAge } from "./sign_in_age.ts";

const HOUR_MS = 3_600_000, DAY_MS = 24 * HOUR_MS;
const config = { oidc: { issuer: "https://id.example", ssoOnly: false, maxSignInAgeMs: 4 * HOUR_MS } };
const EXPIRED = /single sign-on has expired\. Sign in at http:\/\/127\.0\.0\.1:3000\/auth\/oidc\/login/;

async function link({ resources }: AccountsFixture, username: string): Promise<void> {
  assert.equal((await resources.users.update(OPERATOR, username, { oidc_subject: username })).kind, "updated");
}

Deno.test("sessions, tokens and keys are suspended at the maximum age, until the next single sign-on", async () => {
  await using fixture = await accountsFixture({ config });
  const { accounts: { authenticator, signIn, signInAge, sshKeys }, clock } = fixture;
  const id = await fixture.user("ann", { ssh_public_key: newKey().publicKey });
  await fixture.user("local");
  const { sessionToken, principal } = await fixture.signIn("ann");
  const token = await fixture.resources.tokens.create(principal, { name: "ci" });
  assert.ok(token.kind === "created");
  await link(fixture, "ann");
  const accepted = () =>
    [
      authenticator.authenticate({ sessionToken, ...CALLER }),
      authenticator.authenticate({ bearer: token.secret, ...CALLER }),
      authenticator.resume(principal.credential),
      authenticator.resume({ kind: "token", id: token.id, scopes: [] }),
      sshKeys.authenticate(id, sshKeys.list(id)[0].fingerprint),
    ].filter(Boolean).length;
  clock.advance(3 * HOUR_MS - 1);
  assert.equal(signInAge.warning(id), undefined);
  clock.advance(1);
  await fixture.signIn("ann"); // A password proves nothing about the provider.
  assert.match(signInAge.warning(id)!, /expires on 2026-01-05 16:00 UTC/);
  assert.equal(accepted(), 5);
  clock.advance(HOUR_MS);
  assert.equal(accepted(), 0);
  const withPassword = await signIn.signIn({ email: "ann@example.com", password: PASSWORD }, CALLER);
  assert.match(JSON.stringify(withPassword), EXPIRED);
  assert.ok((await fixture.signIn("local")).principal);
  await signIn.signInVerified(id, CALLER, "single sign-on");
  assert.deepEqual([accepted(), signInAge.warning(id)], [5, undefined]);
});

Deno.test("enabling the limit gives existing users one warning period, which a restart does not renew", async () => {
  await using fixture = await accountsFixture();
  const { node, clock } = fixture;
  const fields = { username: "ann", oidc_key: "key", password_hash: "", last_login_at: clock.wallMs() };
  await node.write([{ op: "create", kind: "user", id: "ann", fields, lowestTimestamp: true }]);
  const start = async () => {
    const age = new SignInAge({ node, log: silentLog(), maxAgeMs: 90 * DAY_MS, url: "https://knot.example" });
    await node.write([]);
    age.close();
    return age;
  };
  clock.advance(200 * DAY_MS);
  const first = await start();
  assert.equal(first.dueAtMs("ann"), clock.wallMs() + 7 * DAY_MS);
  assert.equal(first.rejection("ann"), undefined);
  clock.advance(7 * DAY_MS);
  const second = await start();
  assert.ok(second.rejection("ann"));
  // This is all that a 0.3 member records of a sign-in.
  await node.write([{ op: "update", kind: "user", id: "ann", fields: { last_login_at: clock.wallMs() } }]);
  assert.equal(second.expiresAtMs("ann"), clock.wallMs() + 90 * DAY_MS);
});

Deno.test("a sign-in that a wrong clock dated far ahead does not extend access", async () => {
  await using fixture = await accountsFixture({ config });
  const { node, clock, accounts } = fixture, id = await fixture.user("ann");
  await link(fixture, "ann");
  await node.write([{ op: "update", kind: "user", id, fields: { sso_login_at: clock.wallMs() + 365 * DAY_MS } }]);
  clock.advance(4 * HOUR_MS);
  assert.match(accounts.signInAge.rejection(id)!, EXPIRED);
});

Deno.test("members that cannot enforce the limit are logged once, by name", async () => {
  await using fixture = await accountsFixture({ config });
  for (let count = 0; count < 2; count++) fixture.node.setStatus({ members: [memberStatus("gb")] });
  const errors = fixture.log.lines.filter(({ level }) => level === "error");
  assert.equal(errors.length, 1);
  assert.match(JSON.stringify(errors), /max_sign_in_age requires knot 0\.4.*knot-gb/);
});

Deno.test("the CLI warns once per command, and names the remedy after the expiry", async () => {
  await using cli = await cliFixture({ config });
  await link(cli.server, "ann");
  assert.equal((await cli.run(["users", "list"])).stderr, "");
  cli.server.clock.advance(3 * HOUR_MS);
  const warned = await cli.run(["users", "show", "ann", "--json"]);
  assert.equal(JSON.parse(warned.stdout).sso_expires_at, "2026-01-05T16:00:00.000Z");
  assert.match((await cli.run(["users", "list"])).stderr, /^Warning: Your single sign-on expires on [^\n]+\n$/);
  cli.server.clock.advance(HOUR_MS);
  const rejected = await cli.run(["users", "list"]);
  assert.equal(rejected.code, 1);
  assert.match(rejected.stderr, EXPIRED);
});

Deno.test("SSH warns in a terminal, and reports the remedy to the key's owner after expiry", async () => {
  await using ssh = await sshServerFixture({ config });
  const key = newKey();
  await ssh.developer("ann", key.publicKey);
  await link(ssh, "ann");
  ssh.clock.advance(3 * HOUR_MS);
  const client = await ssh.connect(key);
  const notice = await new Promise((resolve) => client.shell((_, channel) => channel.stderr.once("data", resolve)));
  assert.match(String(notice), /single sign-on expires on/);
  client.destroy();
  ssh.clock.advance(HOUR_MS);
  await assert.rejects(ssh.connect(key), EXPIRED);
});

Deno.test("an open connection closes at the expiry, with the remedy", async () => {
  const oidc = { ...config.oidc, maxSignInAgeMs: 4_000 };
  await using fixture = await connectFixture({}, { config: { oidc } });
  await link(fixture, "ann");
  using ann = await fixture.connect(fixture.ann, "forward");
  using ben = await fixture.connect(fixture.ben, "forward");
  fixture.clock.advance(5_000);
  assert.match(ann.closed.reason.message, EXPIRED);
  assert.equal(ben.closed.aborted, false);
});

Deno.test("a suspended token opens no private port, and is not passed on to a public one", async () => {
  const app = ({ headers }: Request) => new Response(headers.get("Authorization") ?? "none");
  await using fixture = await webProxyFixture(app, undefined, { config });
  const headers = { Authorization: `Bearer ${(await fixture.signIn("ana")).sessionToken}` };
  const visit = async () => {
    const response = await fixture.fetch(fixture.origin(), { headers }), text = await response.text();
    return response.ok ? text : response.status;
  };
  await link(fixture, "ana");
  assert.equal(await visit(), "none");
  fixture.clock.advance(4 * HOUR_MS);
  assert.equal(await visit(), 401);
  await fixture.updateSpace({ port_visibility: { 8080: "public" } });
  assert.equal(await visit(), "none");
});
