import assert from "node:assert/strict";
import { Secret, TOTP } from "otpauth";
import {
  type AccountsFixture,
  accountsFixture,
  CALLER,
  PASSWORD,
} from "../../../../tests/support/in_process/accounts_fixture.ts";
import { ADMIN_ROLE_ID } from "../../../cluster/records/mod.ts";
import { OPERATOR, Permission } from "../mod.ts";

const DAY_MS = 24 * 3_600_000;
const TOTP_ON = { totp: { enabled: true, window: 1, issuer: "Knot" } } as const;

const signIn = (fixture: AccountsFixture, more: Record<string, string> = {}, ip: string = CALLER.ip) =>
  fixture.accounts.signIn.signIn({ email: "ann@example.com", password: PASSWORD, ...more }, { ...CALLER, ip });
const userOfSession = (fixture: AccountsFixture, sessionToken: string) =>
  fixture.accounts.authenticator.authenticate({ sessionToken, ...CALLER });

Deno.test("signing in with scrypt creates a session that identifies the user", async () => {
  await using fixture = await accountsFixture({ scrypt: true });
  const id = await fixture.user("ann");
  const { sessionToken, principal } = await fixture.signIn("ann");
  assert.deepEqual([principal.userId, principal.username, principal.admin], [id, "ann", false]);
  assert.equal(principal.credential.kind, "session");
  const stored = JSON.stringify(fixture.node.list("session").map((session) => session.fields));
  assert.ok(!stored.includes(sessionToken), "only the hash is stored");
  assert.ok(sessionToken.length >= 43);
  assert.equal((await signIn(fixture, { password: "wrong password" })).kind, "rejected");
});

Deno.test("a rejected sign-in logs its reason but not the input", async () => {
  await using fixture = await accountsFixture();
  const userId = await fixture.user("ann");
  const reason = async (more: Record<string, string>) => {
    const outcome = await signIn(fixture, more);
    const { message, fields } = fixture.log.lines.at(-1)!;
    return [outcome.kind, message, fields];
  };
  const ip = CALLER.ip;
  const rejected = ["rejected", "Sign-in was rejected"];
  assert.deepEqual(await reason({ password: "oops" }), [...rejected, { ip, userId, reason: "wrong password" }]);
  assert.deepEqual(await reason({ email: "my password" }), [...rejected, { ip, reason: "no user has this email" }]);
  await fixture.user("root", { roles: [ADMIN_ROLE_ID] });
  await fixture.resources.users.update(OPERATOR, userId, { active: false });
  assert.deepEqual(await reason({}), [...rejected, { ip, userId, reason: "the user is not active" }]);
});

Deno.test("sign-in is unavailable while a change of the user could not be stored", async () => {
  await using fixture = await accountsFixture();
  const userId = await fixture.user("ann");
  fixture.node.stale.set(userId, "user");
  assert.equal((await signIn(fixture)).kind, "unavailable");
  assert.equal((await fixture.accounts.signIn.signInVerified(userId, CALLER, "a link")).kind, "unavailable");
  fixture.node.stale.clear();
  assert.equal((await signIn(fixture)).kind, "signed_in");
});

Deno.test("a sign-in waits at most 250 ms for replication, and is recorded", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  await signIn(fixture);
  const opened = fixture.node.written.find(({ writes }) => writes.some(({ kind }) => kind === "session"))!;
  assert.deepEqual(opened.options, { copies: "all", waitMs: 250 });
  assert.equal(
    fixture.resources.users.get(OPERATOR, id)!.last_login_at,
    new Date(fixture.clock.wallMs()).toISOString(),
  );
});

Deno.test("authorization reflects the user's current roles, permissions and status", async () => {
  await using fixture = await accountsFixture();
  const role = await fixture.role("vars", [Permission.ManageVariables, 4000]);
  const id = await fixture.user("ann", { roles: [role] });
  const { sessionToken } = await fixture.signIn("ann");
  const held = () => [0, 4, 6, 4000].filter((number) => userOfSession(fixture, sessionToken)!.can(number));
  assert.deepEqual(held(), [6, 4000]);
  await fixture.resources.roles.update(OPERATOR, role, { permissions: [Permission.ManageGroups] });
  assert.deepEqual(held(), [4]);
  await fixture.resources.roles.delete(OPERATOR, role);
  assert.deepEqual(held(), []);
  await fixture.resources.users.update(OPERATOR, id, { active: false });
  assert.equal(userOfSession(fixture, sessionToken), undefined);
  assert.equal((await signIn(fixture)).kind, "rejected");
  await fixture.resources.users.update(OPERATOR, id, { active: true });
  assert.equal(userOfSession(fixture, sessionToken), undefined, "a revoked session stays revoked");
});

Deno.test("a replicated deactivation or deletion immediately invalidates sessions and tokens", async () => {
  for (const change of [{ active: false }, undefined]) {
    await using fixture = await accountsFixture();
    const id = await fixture.user("ann");
    const { sessionToken, principal } = await fixture.signIn("ann");
    const created = await fixture.resources.tokens.create(principal, { name: "script" });
    assert.ok(created.kind === "created");
    await using elsewhere = await accountsFixture();
    elsewhere.node.accept([fixture.node.states.get(`user\0${id}`)!]);
    elsewhere.clock.advance(1000);
    if (change) await elsewhere.resources.users.update(OPERATOR, id, change);
    else await elsewhere.resources.users.delete(OPERATOR, id);
    fixture.node.accept([elsewhere.node.states.get(`user\0${id}`)!]);
    assert.equal(fixture.node.count("session"), 1);
    assert.equal(userOfSession(fixture, sessionToken), undefined);
    assert.equal(fixture.accounts.authenticator.authenticate({ bearer: created.secret!, ...CALLER }), undefined);
  }
});

Deno.test("changing the password ends all sessions except the current one", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  const here = await fixture.signIn("ann");
  const there = await fixture.signIn("ann");
  fixture.clock.advance(1000);
  const change = { password: "another horse", current_password: PASSWORD };
  assert.equal((await fixture.resources.users.update(here.principal, id, change)).kind, "updated");
  assert.ok(userOfSession(fixture, here.sessionToken));
  assert.equal(userOfSession(fixture, there.sessionToken), undefined);
  await fixture.resources.users.update(OPERATOR, id, { password: "third horse" });
  assert.equal(userOfSession(fixture, here.sessionToken), undefined);
});

Deno.test("a session created with the old password ends when the password change is replicated", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  const before = fixture.node.states.get(`user\0${id}`)!;
  fixture.clock.advance(1000);
  await fixture.resources.users.update(OPERATOR, id, { password: "another horse" });
  const changed = fixture.node.states.get(`user\0${id}`)!;

  await using cutOff = await accountsFixture();
  cutOff.clock.advance(5000); // Later than the change, by every clock.
  cutOff.node.accept([before]);
  const { sessionToken } = await cutOff.signIn("ann");
  cutOff.node.accept([changed]);
  assert.equal(userOfSession(cutOff, sessionToken), undefined);
});

Deno.test("an active session is extended with one write per day, and expires after 14 idle days", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const { sessionToken } = await fixture.signIn("ann");
  const writes = () => fixture.node.written.length;
  const before = writes();
  fixture.clock.advance(DAY_MS / 2);
  userOfSession(fixture, sessionToken);
  await Promise.resolve();
  assert.equal(writes(), before);
  fixture.clock.advance(12 * DAY_MS);
  for (let i = 0; i < 5; i++) assert.ok(userOfSession(fixture, sessionToken));
  while (writes() === before) await Promise.resolve();
  assert.equal(writes(), before + 1);
  fixture.clock.advance(13.5 * DAY_MS);
  assert.ok(userOfSession(fixture, sessionToken));
  for (let i = 0; i < 10; i++) await Promise.resolve();
  fixture.clock.advance(14 * DAY_MS + 1);
  assert.equal(userOfSession(fixture, sessionToken), undefined);
});

Deno.test("signing in on an unwritable store creates a server-local session", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  fixture.node.failures.push({ kind: "storage_failed", reason: "disk full" });
  const { sessionToken, principal } = await fixture.signIn("ann");
  assert.equal(fixture.node.count("session"), 0);
  assert.equal(fixture.accounts.sessions.list(principal).length, 1);
  fixture.node.failures.push({ kind: "storage_failed", reason: "disk full" });
  await fixture.accounts.sessions.delete(principal, principal.credential.id);
  assert.equal(userOfSession(fixture, sessionToken), undefined);
});

Deno.test("signing out works on an unwritable store", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const { sessionToken, principal } = await fixture.signIn("ann");
  fixture.node.failures.push({ kind: "unavailable", reason: "The clock is off" });
  assert.equal((await fixture.accounts.sessions.delete(principal, principal.credential.id)).kind, "deleted");
  assert.equal(userOfSession(fixture, sessionToken), undefined);
});

Deno.test("only the winner of an email conflict can sign in with that email", async () => {
  await using fixture = await accountsFixture();
  const id = await fixture.user("ann");
  const state = fixture.node.states.get(`user\0${id}`)!;
  const lost = new Map(state.fields);
  const later = (name: string) => ({
    ...lost.get(name)!,
    timestamp: lost.get(name)!.timestamp.replace(/^.{16}/, (t) => t.slice(0, 12) + "fff0"),
  });
  lost.set("email", later("email"));
  lost.set("password_hash", state.fields.get("github_username")!); // The value is arbitrary, because it must not be checked.
  lost.delete("username");
  fixture.node.accept([{ ...state, id: "01920000-0000-7000-8000-00000000abcd", fields: lost }]);
  fixture.clock.advance(1000);
  const outcome = await signIn(fixture);
  assert.ok(outcome.kind === "signed_in" && outcome.userId === id);
});

Deno.test("addresses and accounts are rate-limited separately, and a correct password is not counted", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  await fixture.user("bob");
  for (let i = 0; i < 40; i++) assert.equal((await signIn(fixture)).kind, "signed_in");
  for (let i = 0; i < 30; i++) {
    assert.equal((await signIn(fixture, { email: `nobody${i}@example.com` })).kind, "rejected");
  }
  const rejected = await signIn(fixture, { email: "bob@example.com" });
  assert.ok(rejected.kind === "rate_limited" && rejected.retryAfterSeconds === 10);
  assert.equal((await signIn(fixture)).kind, "signed_in", "a user with a session from this address");
  assert.equal(
    (await signIn(fixture, { email: "bob@example.com" }, "198.51.100.1")).kind,
    "signed_in",
    "another address",
  );
});

Deno.test("exhausting an account's attempts does not lock out its owner's known clients", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  await signIn(fixture, {}, "198.51.100.1");
  for (let i = 0; i < 15; i++) await signIn(fixture, { password: "wrong password" }, `203.0.113.${i}`);
  assert.equal((await signIn(fixture, {}, "203.0.113.99")).kind, "rate_limited");
  assert.equal((await signIn(fixture, {}, "198.51.100.1")).kind, "signed_in");
  for (let i = 0; i < 10; i++) await signIn(fixture, { password: "wrong password" }, "198.51.100.1");
  assert.equal(
    (await signIn(fixture, {}, "198.51.100.1")).kind,
    "rate_limited",
    "a known address gets no extra attempts",
  );
});

Deno.test("a known browser can sign in despite failed attempts from its address", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  await fixture.user("bob");
  const signInWith = (browser: string, more: Record<string, string> = {}) =>
    fixture.accounts.signIn.signIn({ email: "ann@example.com", password: PASSWORD, ...more }, { ...CALLER, browser });
  const first = await signInWith("");
  assert.ok(first.kind === "signed_in" && first.browser !== undefined);
  const { principal } = await fixture.signIn("ann");
  for (const { session_id } of fixture.accounts.sessions.list(principal)) {
    await fixture.accounts.sessions.delete(principal, session_id);
  }
  for (let i = 0; i < 40; i++) await signIn(fixture, { password: "wrong password" });
  assert.equal((await signIn(fixture)).kind, "rate_limited");
  assert.equal((await signInWith(first.browser)).kind, "signed_in");
  assert.equal(
    (await signInWith(first.browser, { email: "bob@example.com" })).kind,
    "rate_limited",
    "not in his account",
  );
  for (const forged of [first.browser.slice(0, -2) + "xx", first.browser.split(".")[0], ".", "x".repeat(5_000)]) {
    assert.equal((await signInWith(forged, { email: "bob@example.com" })).kind, "rate_limited", forged.slice(0, 60));
  }
});

Deno.test("a browser is known to every account that used it, and has its own rate limit", async () => {
  await using fixture = await accountsFixture();
  const names = ["ann", "bob", "chloe"];
  for (const name of names) await fixture.user(name);
  let browser = "";
  const attempt = (name: string, password = PASSWORD) =>
    fixture.accounts.signIn.signIn({ email: `${name}@example.com`, password }, { ...CALLER, browser });
  for (const name of names) {
    const outcome = await attempt(name);
    assert.ok(outcome.kind === "signed_in");
    browser = outcome.browser!;
  }
  for (let i = 0; i < 40; i++) await signIn(fixture, { email: `nobody${i}@example.com` });
  for (const name of names) assert.equal((await attempt(name)).kind, "signed_in", name);
  for (let i = 0; i < 10; i++) assert.equal((await attempt("ann", "wrong password")).kind, "rejected");
  assert.equal((await attempt("ann")).kind, "rate_limited");
  assert.equal((await attempt("bob")).kind, "signed_in");
});

Deno.test("a user can create a burst of 500 sessions, then one every three minutes", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  await fixture.user("bob");
  for (let i = 0; i < 500; i++) assert.equal((await signIn(fixture)).kind, "signed_in");
  const rejected = await signIn(fixture);
  assert.ok(rejected.kind === "rate_limited" && rejected.retryAfterSeconds === 180);
  assert.equal((await signIn(fixture, { email: "bob@example.com" })).kind, "signed_in");
  fixture.clock.advance(180_000);
  assert.equal((await signIn(fixture)).kind, "signed_in");
});

Deno.test("an empty server reports its state instead of a wrong password", async () => {
  await using fixture = await accountsFixture({ ready: false });
  assert.equal((await signIn(fixture)).kind, "unavailable");
});

Deno.test("disabling the address rate limit keeps the account rate limit", async () => {
  await using fixture = await accountsFixture({ config: { ipRateLimiting: false } });
  await fixture.user("ann");
  for (let i = 0; i < 40; i++) await signIn(fixture, { email: `nobody${i}@example.com` });
  assert.equal((await signIn(fixture)).kind, "signed_in");
  for (let i = 0; i < 10; i++) await signIn(fixture, { password: "wrong password" });
  assert.equal((await signIn(fixture, { email: "ANN@example.com" })).kind, "rate_limited");
});

Deno.test("with TOTP, the first sign-in enrolls the user, and each code works once", async () => {
  await using fixture = await accountsFixture({ config: { ...TOTP_ON, encrypt: "k".repeat(32) } });
  const id = await fixture.user("ann");
  const first = await signIn(fixture);
  assert.ok(first.kind === "signed_in" && first.totpSecret !== undefined && first.totpUri?.startsWith("otpauth://"));
  assert.ok(!JSON.stringify(fixture.node.get("user", id)!.fields).includes(first.totpSecret), "sealed");
  assert.equal(fixture.resources.users.get(OPERATOR, id)!.has_totp, true);

  const code = () =>
    new TOTP({ secret: Secret.fromBase32(first.totpSecret!) }).generate({ timestamp: fixture.clock.wallMs() });
  assert.equal((await signIn(fixture)).kind, "rejected");
  assert.equal((await signIn(fixture, { totpCode: "000000" })).kind, "rejected");
  const both = await Promise.all([1, 2].map(() => signIn(fixture, { totpCode: code() })));
  assert.deepEqual(both.map(({ kind }) => kind).sort(), ["rejected", "signed_in"]);
  const second = both.find(({ kind }) => kind === "signed_in")!;
  assert.ok(second.kind === "signed_in" && second.totpSecret === undefined);
  fixture.clock.advance(30_000);
  assert.equal((await signIn(fixture, { totpCode: code() })).kind, "signed_in");

  await fixture.accounts.access.resetTotp(OPERATOR, id);
  const again = await signIn(fixture);
  assert.ok(again.kind === "signed_in" && again.totpSecret !== first.totpSecret);
});

Deno.test("a recovery code replaces the TOTP code once, and its use is audited", async () => {
  await using fixture = await accountsFixture({ config: { ...TOTP_ON, encrypt: "k".repeat(32) } });
  const id = await fixture.user("ann");
  const first = await signIn(fixture);
  assert.ok(first.kind === "signed_in" && first.recoveryCodes.length === 8);
  const [code, other] = first.recoveryCodes;
  const both = await Promise.all([1, 2].map(() => signIn(fixture, { totpCode: code })));
  const done = both.find(({ kind }) => kind === "signed_in")!;
  assert.ok(both.some(({ kind }) => kind === "rejected") && done.kind === "signed_in" && done.codesLeft === 7);
  const noted = await fixture.accounts.audit.find({ text: "with a recovery code" }, { start: 0, itemsMax: 10 });
  assert.equal(noted.count, 1);

  const shown = await fixture.accounts.access.recoveryCodes(userOfSession(fixture, done.sessionToken)!, PASSWORD);
  assert.deepEqual(shown, { kind: "codes", codes: first.recoveryCodes.slice(1) });
  await fixture.accounts.access.resetTotp(OPERATOR, id);
  await signIn(fixture);
  assert.equal((await signIn(fixture, { totpCode: other })).kind, "rejected", "invalidated with its secret");
});

Deno.test("enrollment fails if the TOTP secret cannot be stored", async () => {
  await using fixture = await accountsFixture({ config: TOTP_ON });
  const id = await fixture.user("ann");
  fixture.node.failures.push({ kind: "storage_failed", reason: "disk full" });
  assert.equal((await signIn(fixture)).kind, "unavailable");
  assert.equal(fixture.resources.users.get(OPERATOR, id)!.has_totp, false);
});

Deno.test("on a full disk, signing out works, but ending another session reports a failure", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const [here, there] = [await fixture.signIn("ann"), await fixture.signIn("ann")];
  const end = ({ principal: { credential } }: typeof here) => {
    fixture.node.failures.push({ kind: "storage_failed", reason: "disk full" });
    return fixture.accounts.sessions.delete(here.principal, credential.id);
  };
  assert.equal((await end(there)).kind, "storage_failed");
  assert.ok(
    userOfSession(fixture, there.sessionToken),
    "the session stays listed because other servers still accept it",
  );
  assert.equal((await end(here)).kind, "deleted");
  assert.equal(userOfSession(fixture, here.sessionToken), undefined);
});

Deno.test("signing in for the 51st time ends the oldest session", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const oldest = await fixture.signIn("ann");
  for (let i = 0; i < 50; i++) {
    fixture.clock.advance(1);
    await signIn(fixture);
  }
  assert.equal(fixture.node.count("session"), 50);
  assert.equal(userOfSession(fixture, oldest.sessionToken), undefined);
});

Deno.test("hostile credentials neither authenticate nor throw", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  for (const email of ["", " ", "x".repeat(100_000), "__proto__", "ann@example.com\0"]) {
    assert.equal((await signIn(fixture, { email })).kind, "rejected", email.slice(0, 20));
  }
  for (const sessionToken of ["", "x", "x".repeat(100_000), "\0", "__proto__"]) {
    assert.equal(userOfSession(fixture, sessionToken), undefined);
    assert.equal(fixture.accounts.authenticator.authenticate({ bearer: sessionToken, ...CALLER }), undefined);
  }
});

Deno.test("a bearer credential can be a token or a session, and overrides the cookie", async () => {
  await using fixture = await accountsFixture();
  await fixture.user("ann");
  const { sessionToken, principal } = await fixture.signIn("ann");
  const created = await fixture.resources.tokens.create(principal, { name: "script" });
  assert.ok(created.kind === "created");
  const by = (bearer: string) =>
    fixture.accounts.authenticator.authenticate({ bearer, sessionToken, ...CALLER })?.credential.kind;
  assert.equal(by(created.secret!), "token");
  assert.equal(by(sessionToken), "session");
  assert.equal(by("wrong"), undefined);
});

Deno.test("a duplicate sign-in creates one session, also during TOTP enrollment and with a code", async () => {
  await using fixture = await accountsFixture({ config: TOTP_ON });
  await fixture.user("ann");
  const twice = async (more: Record<string, string>) => {
    const both = await Promise.all([signIn(fixture, more), signIn(fixture, more)]);
    assert.deepEqual([...both, await signIn(fixture, more)], Array(3).fill(both[0]));
    assert.ok(both[0].kind === "signed_in");
    return both[0];
  };
  const { totpSecret } = await twice({ request: "first form" });
  const code = new TOTP({ secret: Secret.fromBase32(totpSecret!) }).generate({ timestamp: fixture.clock.wallMs() });
  const { sessionToken } = await twice({ request: "second form", totpCode: code });
  assert.equal(fixture.node.count("session"), 2);
  assert.equal((await signIn(fixture, { request: "a thief's", totpCode: code })).kind, "rejected");

  const principal = userOfSession(fixture, sessionToken)!;
  await fixture.accounts.sessions.delete(principal, principal.credential.id);
  assert.equal((await signIn(fixture, { request: "second form", totpCode: code })).kind, "rejected", "it is over");
});
