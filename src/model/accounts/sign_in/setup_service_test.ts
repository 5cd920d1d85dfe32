import { OPERATOR } from "../mod.ts";
import assert from "node:assert/strict";
import {
  type AccountsFixture,
  accountsFixture,
  CALLER,
  PASSWORD,
} from "../../../../tests/support/in_process/accounts_fixture.ts";

const WHO = { username: "root", email: "root@example.com", password: PASSWORD };

/** Waits for the token file to be complete or removed, and returns its contents. */
async function tokenFile(fixture: AccountsFixture, expected: "there" | "gone"): Promise<string> {
  const deadline = Date.now() + 5_000;
  while (Date.now() < deadline) {
    const text = await Deno.readTextFile(`${fixture.dataDir}/setup-token`).catch(() => undefined);
    if (expected === "gone" && text === undefined) return "";
    if (expected === "there" && text?.endsWith("\n")) return text.trim();
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
  throw new Error(`The setup token's file is not ${expected} in time`);
}

Deno.test("an empty server prints one setup link and stores the token in a private file", async () => {
  await using fixture = await accountsFixture({ ready: false });
  const token = await tokenFile(fixture, "there");
  const { mode } = await Deno.stat(`${fixture.dataDir}/setup-token`);
  assert.equal(mode! & 0o777, 0o600);
  const links = fixture.log.lines.filter(({ fields }) => JSON.stringify(fields)?.includes(token));
  assert.equal(links.length, 1);
  assert.ok(JSON.stringify(links[0].fields).includes(`http://127.0.0.1:3000/setup?token=${token}`));
  assert.ok(fixture.accounts.setup.needed);
  assert.ok(fixture.accounts.setup.checkToken(token));
  for (const wrong of ["", token.slice(1), `${token} `]) assert.ok(!fixture.accounts.setup.checkToken(wrong));
  fixture.node.setStatus({});
  assert.equal(await tokenFile(fixture, "there"), token, "one token a start");
});

Deno.test("setUp() creates the first admin in one write and removes the token", async () => {
  await using fixture = await accountsFixture({ ready: false });
  const token = await tokenFile(fixture, "there");
  const outcome = await fixture.accounts.setup.setUp({ ...WHO, token }, CALLER);
  assert.ok(outcome.kind === "set_up");
  assert.equal(fixture.node.written.length, 1);
  assert.equal(fixture.resources.users.get(OPERATOR, "root")!.id, outcome.userId);
  const { principal } = await fixture.signIn("root");
  assert.ok(principal.admin);
  await tokenFile(fixture, "gone");
  assert.ok(!fixture.accounts.setup.needed && !fixture.accounts.setup.checkToken(token));
  assert.equal((await fixture.accounts.setup.setUp({ ...WHO, token }, CALLER)).kind, "already_set_up");
});

Deno.test("setUp() fails for a wrong token, invalid fields, a joining server or a busy disk", async () => {
  await using fixture = await accountsFixture({ ready: false });
  const { setup } = fixture.accounts;
  const token = await tokenFile(fixture, "there");
  assert.equal((await setup.setUp({ ...WHO, token: "guess" }, CALLER)).kind, "wrong_token");
  const invalid = await setup.setUp({ username: "1", email: "", password: "x", token }, CALLER);
  assert.ok(invalid.kind === "invalid");
  assert.deepEqual(Object.keys(invalid.fields).sort(), ["email", "password", "username"]);
  fixture.node.failures.push({ kind: "storage_failed", reason: "disk full" });
  const setUp = fixture.node.setUp.bind(fixture.node);
  fixture.node.setUp = () => Promise.resolve({ kind: "storage_failed", reason: "disk full" });
  assert.equal((await setup.setUp({ ...WHO, token }, CALLER)).kind, "storage_failed");
  fixture.node.setUp = setUp;
  fixture.node.setReadiness({ kind: "joining", tried: [] });
  assert.equal((await setup.setUp({ ...WHO, token }, CALLER)).kind, "joining");
  assert.equal(fixture.node.count("user"), 0);
});

Deno.test("setup token attempts are rate-limited per address", async () => {
  await using fixture = await accountsFixture({ ready: false });
  const kinds = [];
  for (let i = 0; i < 31; i++) {
    kinds.push((await fixture.accounts.setup.setUp({ ...WHO, token: "guess" }, CALLER)).kind);
  }
  assert.deepEqual([kinds[29], kinds[30]], ["wrong_token", "rate_limited"]);
});

Deno.test("the token is removed after setup on another server, and recreated if needed", async () => {
  await using fixture = await accountsFixture({ ready: false });
  const first = await tokenFile(fixture, "there");
  fixture.node.setReadiness({ kind: "joining", tried: [] });
  await tokenFile(fixture, "gone");
  fixture.node.setReadiness({ kind: "setup_needed", tried: [{ address: "knot2:3100", result: "no answer" }] });
  const second = await tokenFile(fixture, "there");
  assert.notEqual(second, first);
  assert.ok(JSON.stringify(fixture.log.lines.at(-1)).includes("knot2:3100"), "the log lists the connection attempts");
  assert.ok(!fixture.accounts.setup.checkToken(first));
});

Deno.test("a populated server removes a leftover setup token", async () => {
  await using earlier = await accountsFixture();
  await Deno.writeTextFile(`${earlier.dataDir}/setup-token`, "left behind\n");
  await using _fixture = await accountsFixture({ config: { dataDir: earlier.dataDir } });
  await tokenFile(earlier, "gone");
});

Deno.test("failing to remove an old token does not crash the server", async () => {
  await using earlier = await accountsFixture();
  await Deno.mkdir(`${earlier.dataDir}/setup-token/mounted`, { recursive: true });
  await using fixture = await accountsFixture({ config: { dataDir: earlier.dataDir } });
  await fixture.accounts.close();
  assert.ok(fixture.log.lines.some(({ message }) => message.includes("setup token")));
});

Deno.test("close() removes an unused token and leaks no listener or timer", async () => {
  await using fixture = await accountsFixture({ ready: false });
  await tokenFile(fixture, "there");
  fixture.resources.close();
  await fixture.accounts.close();
  assert.equal(await Deno.stat(`${fixture.dataDir}/setup-token`).catch(() => "gone"), "gone");
  assert.deepEqual([fixture.node.listeners, fixture.clock.timers], [0, 0]);
});

Deno.test("an unwritable token file is logged, and the setup link still works", async () => {
  await using fixture = await accountsFixture({ ready: false, config: { dataDir: "/proc/nowhere" } });
  const link = JSON.stringify(fixture.log.lines).match(/token=([\w-]{43})/)!;
  const outcome = await fixture.accounts.setup.setUp({ ...WHO, token: link[1] }, CALLER);
  assert.equal(outcome.kind, "set_up");
  await fixture.accounts.close();
  assert.ok(fixture.log.lines.some(({ level, message }) => level === "warn" && message.includes("setup token")));
});
