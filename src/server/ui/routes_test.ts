import assert from "node:assert/strict";
import { OPERATOR, Permission } from "../../model/accounts/mod.ts";
import { ADMIN_ROLE_ID } from "../../cluster/records/mod.ts";
import { SESSION_COOKIE } from "../http/mod.ts";
import { memberStatus, uiFixture, type Visitor } from "../../../tests/support/in_process/ui_fixture.ts";

const PAGES_BY_PERMISSION = [
  ["/users", Permission.ManageUsers],
  ["/users/create", Permission.ManageUsers],
  ["/groups", Permission.ManageGroups],
  ["/groups/create", Permission.ManageGroups],
  ["/roles", Permission.ManageRoles],
  ["/roles/create", Permission.ManageRoles],
  ["/templates/create", Permission.ManageTemplates],
  ["/variables", Permission.ManageVariables],
  ["/variables/create", Permission.ManageVariables],
  ["/audit-log", Permission.ViewAuditLogs],
  ["/cluster-info", Permission.ViewClusterInfo],
  ["/cluster-info/opinions", Permission.ViewClusterInfo],
  ["/cluster-info/events", Permission.ViewClusterInfo],
] as const;

Deno.test("a form in flight has no effect once its user loses access", async () => {
  await using fixture = await uiFixture();
  await fixture.user("boss", { roles: [ADMIN_ROLE_ID] });
  const changes = [{ path: "/groups/create", change: { active: false } }, {
    path: "/account/tokens",
    change: { active: true, password: "a new one for boss" },
  }];
  for (const { path, change } of changes) {
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    const response = fixture.app.request(`http://knot.example:3000${path}`, {
      method: "POST",
      body: readable,
      headers: {
        Cookie: `${SESSION_COOKIE}=${(await fixture.signIn("boss")).sessionToken}`,
        "Content-Type": "application/x-www-form-urlencoded",
        "Sec-Fetch-Site": "same-origin",
      },
    });
    const writer = writable.getWriter();
    await writer.write(new TextEncoder().encode("name="));
    await fixture.resources.users.update(OPERATOR, "boss", change);
    await writer.write(new TextEncoder().encode("late&access=full"));
    await writer.close();
    assert.equal((await response).status, 403, path);
    await fixture.resources.users.update(OPERATOR, "boss", { active: true });
  }
  assert.deepEqual([fixture.node.count("group"), fixture.node.count("api_token")], [0, 0]);
});

Deno.test("pages require sign-in, after which only reads are resumed", async () => {
  await using fixture = await uiFixture();
  const anonymous = await fixture.visitor();
  for (const path of ["/", "/account", "/templates", ...PAGES_BY_PERMISSION.map(([path]) => path)]) {
    const response = await anonymous.get(path);
    assert.equal(response.status, 303, path);
    const expected = path === "/" ? "/login" : `/login?next=${encodeURIComponent(path)}`;
    assert.equal(response.headers.get("Location"), expected);
    const written = await anonymous.post(path, { name: "x" });
    assert.notEqual(written.status, 200, path);
  }
});

Deno.test("every page rejects a user without its permission, and serves one with it", async () => {
  await using fixture = await uiFixture();
  fixture.node.setStatus({ clustered: true, members: [memberStatus("au", { self: true })] });
  const role = await fixture.role("changing", []);
  await fixture.user("ann", { roles: [role] });
  const ann = await fixture.visitor("ann");
  for (const [path, permission] of PAGES_BY_PERMISSION) {
    const others = Object.values(Permission).filter((other) => other !== permission);
    await fixture.resources.roles.update(OPERATOR, role, { permissions: others });
    assert.equal((await ann.get(path)).status, 403, path);
    if (path.endsWith("/create")) assert.equal((await ann.post(path, { name: "x" })).status, 403, path);
    await fixture.resources.roles.update(OPERATOR, role, { permissions: [permission] });
    const response = await ann.get(path);
    assert.equal(response.status, 200, path);
    await response.body?.cancel();
  }
});

Deno.test("the menu shows Cluster Info only in cluster mode and with its permission", async () => {
  await using fixture = await uiFixture();
  await fixture.user("ann");
  const [root, ann] = [await fixture.visitor("root"), await fixture.visitor("ann")];
  assert.ok(!(await (await root.get("/")).text()).includes("/cluster-info"));
  assert.equal((await root.get("/cluster-info")).status, 404);
  fixture.node.setStatus({ clustered: true, members: [memberStatus("au", { self: true })] });
  assert.ok((await (await root.get("/")).text()).includes('href="/cluster-info"'));
  assert.ok(!(await (await ann.get("/")).text()).includes("/cluster-info"));
});

Deno.test("every page forbids inline code, other origins, frames and caches", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  for (const path of ["/", "/login", "/users", "/templates/create", "/account", "/nowhere"]) {
    const response = await root.get(path);
    const policy = response.headers.get("Content-Security-Policy")!;
    assert.match(policy, /default-src 'none'; script-src 'self'; style-src 'self'/);
    assert.ok(!/unsafe|https?:|\*/.test(policy), policy);
    assert.equal(response.headers.get("Cache-Control"), "no-store");
    assert.equal(response.headers.get("X-Content-Type-Options"), "nosniff");
    const html = await response.text();
    assert.ok(!/<script(?![^>]*\ssrc=)|\sstyle=|\son\w+=|<style/.test(html), path);
    assert.ok(!/(?:src|href|action)="(?:https?:)?\/\//.test(html), path);
  }
});

Deno.test("a cross-site form is rejected by either CSRF header", async () => {
  await using fixture = await uiFixture({ url: "https://knot.public" });
  const root = await fixture.visitor("root");
  const send = async (headers: Record<string, string>) =>
    (await root.post("/groups/create", { name: "g" }, headers)).status;
  assert.equal(await send({ "Sec-Fetch-Site": "cross-site" }), 403);
  assert.equal(await send({ "Sec-Fetch-Site": "same-site", Origin: "http://evil.example" }), 403);
  assert.equal(await send({ "Sec-Fetch-Site": "", Origin: "null" }), 403);
  assert.equal((await fixture.resources.groups.list(OPERATOR)).length, 0);
  assert.equal(await send({ "Sec-Fetch-Site": "same-origin" }), 303);
});

Deno.test("a joining server reports its state on every URL and requests a retry", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  fixture.node.setReadiness({
    kind: "joining",
    tried: [{ address: "knot2.internal:3100", result: "refused <b>" }],
  });
  for (const path of ["/", "/users", "/login", "/setup"]) {
    const response = await root.get(path);
    assert.equal(response.status, 503);
    assert.ok(Number(response.headers.get("Retry-After")) > 0);
    const html = await response.text();
    assert.match(html, /Joining cluster…/);
    assert.match(html, /knot2\.internal:3100<\/dt><dd>refused &lt;b&gt;/);
  }
  assert.equal((await root.get("/static/style.css")).status, 200);
});

Deno.test("a URL with a trailing slash reaches the page", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  for (const path of ["/users/?q=ann", "//users"]) { // No redirect: behind a proxy, we would name it without its https.
    const response = await root.get(path);
    assert.equal(response.status, 200, path);
    assert.match(await response.text(), /<h1>Users/);
  }
});

Deno.test("an unknown URL or record returns a 404 page", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  for (const path of ["/nowhere", "/users/nobody/edit", "/groups/none/delete", "/static/none.css"]) {
    assert.equal((await root.get(path)).status, 404, path);
  }
  assert.match(await (await (await fixture.visitor()).get("/nowhere")).text(), /This page does not exist/);
});

Deno.test("a page exception is logged without revealing its cause", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  fixture.resources.users.page = () => {
    throw new Error("secret cause");
  };
  const response = await root.get("/users");
  assert.equal(response.status, 500);
  assert.ok(!(await response.text()).includes("secret cause"));
  assert.ok(fixture.log.lines.some((line) => line.level === "error" && line.message === "Page request failed"));
});

Deno.test("a form over the limit is rejected before it is read", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const response = await root.post("/groups/create", { name: "x" }, { "Content-Length": String(1024 ** 3) });
  assert.equal(response.status, 413);
});

Deno.test("form size and field limits apply regardless of the declared length", async () => {
  await using fixture = await uiFixture();
  const [root, anonymous] = [await fixture.visitor("root"), await fixture.visitor()];
  const post = (visitor: Visitor, path: string, body: string) => visitor.postRaw(path, body);
  const long = `password=${"x".repeat(64 * 1024)}`;
  const many = "a=&".repeat(2_001);
  assert.equal((await post(anonymous, "/login", long)).status, 413);
  assert.equal((await post(anonymous, "/login", many)).status, 413);
  assert.equal((await post(anonymous, "/login", "a=&".repeat(1_900))).status, 401);
  assert.equal((await post(root, "/groups/create", long)).status, 413);
  assert.equal((await post(root, "/groups/create", many)).status, 413);
  assert.equal((await post(root, "/variables/create", `name=ab&value=${"x".repeat(1024 * 1024)}`)).status, 303);
  assert.equal((await post(root, "/variables/create", `name=ac&value=${"x".repeat(3 * 1024 * 1024)}`)).status, 413);
  const fields = Object.fromEntries(Array.from({ length: 2_001 }, (_, at) => [`f${at}`, ""]));
  assert.equal((await root.post("/variables/create", fields)).status, 413);
});
