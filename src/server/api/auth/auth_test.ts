import assert from "node:assert/strict";
import { apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { PASSWORD } from "../../../../tests/support/in_process/accounts_fixture.ts";

const COOKIE = "__KNOT_WEBUI_SESSION";

Deno.test("signing in returns a bearer token, and signing out revokes it", async () => {
  await using fixture = await apiFixture();
  await fixture.user("ann");
  const signedIn = await fixture.send("POST", "/api/auth", { body: { email: "Ann@example.com", password: PASSWORD } });
  assert.equal(signedIn.status, 200);
  assert.deepEqual(Object.keys(signedIn.body), ["status", "token", "totp_secret"]);
  assert.equal(signedIn.headers.get("set-cookie"), null);
  const as = signedIn.body.token;
  assert.deepEqual((await fixture.send("GET", "/api/ping", { as })).body, {
    status: true,
    version: "1.2.3",
    zone: "au",
  });
  assert.deepEqual((await fixture.send("POST", "/api/auth/logout", { as })).body, { status: true });
  assert.equal((await fixture.send("GET", "/api/ping", { as })).status, 401);
});

Deno.test("the session cookie works alongside a proxy's Basic credentials", async () => {
  await using fixture = await apiFixture();
  const cookie = `${COOKIE}=${await fixture.admin()}`;
  const ping = (authorization: string) => fixture.send("GET", "/api/ping", { headers: { authorization, cookie } });
  assert.equal((await ping("Basic YW5uOnNlY3JldA==")).status, 200);
  assert.equal((await ping("Bearer wrong")).status, 401);
  assert.equal((await ping("Bearer")).status, 401);
});

Deno.test("all failed sign-ins get the same response", async () => {
  await using fixture = await apiFixture();
  await fixture.user("ann");
  await fixture.user("off", { active: false });
  const tries = [
    { email: "ann@example.com", password: "wrong password" },
    { email: "nobody@example.com", password: PASSWORD },
    { email: "off@example.com", password: PASSWORD },
  ];
  for (const body of tries) {
    const { status, body: response } = await fixture.send("POST", "/api/auth", { body });
    assert.deepEqual([status, response], [401, {
      error: "invalid email, password or TOTP code",
      code: "invalid_credentials",
    }]);
  }
  assert.equal((await fixture.send("POST", "/api/auth", { body: { email: 7 } })).status, 400);
});

Deno.test("too many failed sign-ins return 429 with Retry-After", async () => {
  await using fixture = await apiFixture();
  await fixture.user("ann");
  const attempt = (ip: string, password: string) =>
    fixture.send("POST", "/api/auth", { body: { email: "ann@example.com", password }, ip });
  const responses = await Promise.all(Array.from({ length: 11 }, (_, i) => attempt(`192.0.2.${i}`, "wrong password")));
  assert.deepEqual(responses.map(({ status }) => status).sort(), [...Array(10).fill(401), 429]);
  const rejected = await attempt("192.0.2.77", PASSWORD);
  assert.equal(rejected.status, 429);
  assert.ok(Number(rejected.headers.get("retry-after")) > 0);
  fixture.clock.advance(30_000);
  assert.equal((await attempt("192.0.2.77", PASSWORD)).status, 200);
});

Deno.test("the web sign-in sets an HttpOnly, SameSite cookie", async () => {
  await using fixture = await apiFixture({ deps: { url: "https://knot.example" } });
  await fixture.user("ann");
  const body = { email: "ann@example.com", password: PASSWORD };
  const plain = await fixture.send("POST", "/api/auth/web", { body });
  const set = plain.headers.get("set-cookie")!;
  for (const part of [`${COOKIE}=`, "HttpOnly", "SameSite=Lax", "Path=/", "Max-Age=1209600"]) {
    assert.ok(set.includes(part), part);
  }
  assert.ok(!set.includes("Secure"), "the request used HTTP and a host other than the public one");
  const proxied = await fixture.send("POST", "/api/auth/web", { body, headers: { host: "knot.example" } });
  assert.ok(proxied.headers.get("set-cookie")!.includes("Secure"));
  const [cookie, browser] = plain.headers.getSetCookie().map((line) => line.split(";")[0]);
  assert.match(browser, /^__KNOT_BROWSER=/);
  assert.equal((await fixture.send("GET", "/api/users/whoami", { headers: { cookie } })).body.username, "ann");
});

Deno.test("cross-site requests cannot use the session cookie", async () => {
  await using fixture = await apiFixture();
  await fixture.user("ann");
  const { sessionToken } = await fixture.signIn("ann");
  const cookie = `${COOKIE}=${sessionToken}`;
  const rename = (headers: Record<string, string>) =>
    fixture.send("PUT", "/api/users/ann", { body: { timezone: "UTC" }, headers: { cookie, ...headers } });
  for (
    const headers of [
      { origin: "https://evil.example" },
      { origin: "null" },
      { origin: "http://127.0.0.1:3001" },
      { "sec-fetch-site": "cross-site", origin: "https://evil.example" },
      { "sec-fetch-site": "same-site", origin: "http://other.127.0.0.1:3000" },
      { "sec-fetch-site": "cross-site" },
    ]
  ) assert.equal((await rename(headers as Record<string, string>)).status, 403, JSON.stringify(headers));
  for (
    const headers of [{}, { origin: "http://127.0.0.1:3000" }, { "sec-fetch-site": "same-origin" }]
  ) assert.equal((await rename(headers as Record<string, string>)).status, 200, JSON.stringify(headers));
  const login = await fixture.send("POST", "/api/auth/web", {
    body: { email: "ann@example.com", password: PASSWORD },
    headers: { origin: "https://evil.example" },
  });
  assert.equal(login.status, 403);
});

Deno.test("setup creates the first admin once, with the token from the data directory", async () => {
  await using fixture = await apiFixture({ ready: false });
  const who = { username: "root", email: "root@example.com", password: PASSWORD };
  assert.equal((await fixture.send("GET", "/readyz")).status, 503);
  assert.equal((await fixture.send("GET", "/api/users", { as: "x" })).status, 503);
  assert.equal((await fixture.send("POST", "/api/setup", { body: { ...who, token: "guess" } })).status, 403);
  assert.equal((await fixture.send("POST", "/api/setup", { body: {} })).status, 403);
  const token = (await readSetupToken(fixture.dataDir)).trim();
  const bad = await fixture.send("POST", "/api/setup", { body: { ...who, token, password: "short" } });
  assert.deepEqual([bad.status, Object.keys(bad.body.fields)], [400, ["password"]]);
  const both = await Promise.all([1, 2].map(() => fixture.send("POST", "/api/setup", { body: { ...who, token } })));
  assert.deepEqual(both.map(({ status }) => status).sort(), [201, 409]);
  const created = both.find(({ status }) => status === 201)!;
  assert.deepEqual(Object.keys(created.body), ["status", "user_id"]);
  assert.equal((await fixture.send("POST", "/api/setup", { body: { ...who, token } })).status, 409);
  assert.equal((await fixture.send("GET", "/readyz")).status, 200);
  const { body } = await fixture.send("POST", "/api/auth", { body: who });
  assert.equal((await fixture.send("GET", "/api/roles", { as: body.token })).status, 200);
});

Deno.test("a joining server reports its state and offers no setup", async () => {
  await using fixture = await apiFixture({ ready: false });
  fixture.node.setReadiness({ kind: "joining", tried: [] });
  assert.match((await fixture.send("GET", "/readyz")).body.error, /joining/);
  const tried = [{ address: "knot2:3100", result: "its cluster key has another id" }];
  fixture.node.setReadiness({ kind: "joining", tried });
  assert.match((await fixture.send("GET", "/readyz")).body.error, /knot2:3100: its cluster key has another id$/);
  fixture.node.setReadiness({ kind: "setup_needed", tried });
  assert.match((await fixture.send("GET", "/readyz")).body.error, /setup.*knot2:3100: its cluster key has another id$/);
  fixture.node.setReadiness({ kind: "joining", tried: [], progress: { received: 1_132 } });
  assert.match((await fixture.send("GET", "/readyz")).body.error, /: 1,132 records so far$/);
  fixture.node.setReadiness({ kind: "joining", tried: [], progress: { received: 1_132, expected: 20_000 } });
  assert.match((await fixture.send("GET", "/readyz")).body.error, /: 1,132 of 20,000 records$/);
  assert.equal((await fixture.send("POST", "/api/setup", { body: {} })).status, 503);
  for (const path of ["/health", "/healthz"]) assert.equal((await fixture.send("GET", path)).text, "OK");
});

async function readSetupToken(dataDir: string): Promise<string> {
  const deadline = Date.now() + 5_000;
  while (true) {
    try {
      const text = await Deno.readTextFile(`${dataDir}/setup-token`);
      if (text.length > 40) return text;
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

Deno.test("callers see only their own tokens and sessions, without the secrets", async () => {
  await using fixture = await apiFixture();
  await fixture.user("ann");
  await fixture.user("bob");
  const { sessionToken: ann } = await fixture.signIn("ann");
  const { sessionToken: bob } = await fixture.signIn("bob");
  const { status, body: created } = await fixture.send("POST", "/api/tokens", { as: ann, body: { name: "script" } });
  assert.equal(status, 201);
  assert.equal((await fixture.send("GET", "/api/users/whoami", { as: created.token_id })).body.username, "ann");
  const { body: list } = await fixture.send("GET", "/api/tokens", { as: ann });
  assert.deepEqual(Object.keys(list[0]).sort(), ["expires_after", "last_used_at", "name", "scopes", "token_id"]);
  assert.notEqual(list[0].token_id, created.token_id);
  assert.deepEqual((await fixture.send("GET", "/api/tokens", { as: bob })).body, []);
  for (const id of [list[0].token_id, created.token_id]) {
    assert.equal((await fixture.send("DELETE", `/api/tokens/${id}`, { as: bob })).status, 404);
  }
  assert.equal(
    (await fixture.send("PUT", `/api/tokens/${list[0].token_id}`, { as: ann, body: { name: "new" } })).status,
    200,
  );
  assert.equal((await fixture.send("DELETE", `/api/tokens/${created.token_id}`, { as: ann })).status, 200);
  assert.equal((await fixture.send("GET", "/api/users/whoami", { as: created.token_id })).status, 401);

  const { body: sessions } = await fixture.send("GET", "/api/sessions", { as: ann });
  assert.deepEqual(Object.keys(sessions[0]).sort(), ["current", "expires_at", "ip", "session_id", "user_agent"]);
  assert.equal(sessions[0].current, true);
  assert.equal((await fixture.send("DELETE", `/api/sessions/${sessions[0].session_id}`, { as: bob })).status, 404);
  assert.equal((await fixture.send("DELETE", `/api/sessions/${sessions[0].session_id}`, { as: ann })).status, 200);
  assert.equal((await fixture.send("GET", "/api/sessions", { as: ann })).status, 401);
});
