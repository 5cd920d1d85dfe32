import assert from "node:assert/strict";
import { type ApiFixture, apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { memberStatus } from "../../../../tests/support/in_process/ui_fixture.ts";
import { OPERATOR, PERMISSIONS } from "../../../model/accounts/mod.ts";
import { ADMIN_ROLE_ID } from "../../../cluster/records/mod.ts";
import type { Access } from "./auth_middleware.ts";
import { accessOf } from "../mod.ts";

/** The complete list of public routes. */
const OPEN = [
  "GET /agents/knot_agent_linux_amd64.zip",
  "GET /agents/knot_agent_linux_arm64.zip",
  "GET /health",
  "GET /healthz",
  "GET /readyz",
  "POST /api/auth",
  "POST /api/auth/web",
  "GET /api/auth/using-totp",
  "GET /api/members/proof",
  "GET /api/openapi.json",
  "POST /api/setup",
];

/** The complete list of routes for any signed-in user. They return only the caller's own or filtered data. */
const SIGNED_IN = [
  "POST /api/auth/logout",
  "GET /api/ping",
  "GET /api/server-info",
  "GET /api/permissions",
  "GET /api/users/whoami",
  "PUT /api/users/whoami/ssh-public-key",
  "PUT /api/users/whoami/ssh-private-key",
  "GET /api/users/preferences/nav",
  "PUT /api/users/preferences/nav",
  "GET /api/icons",
  "GET /api/members",
  "GET /api/groups",
  "GET /api/roles",
  "GET /api/templates",
  "GET /api/templates/:id",
  "GET /api/templates/:id/nodes",
  "GET /api/templates/:id/zones",
  "GET /api/users/whoami/git-key",
  "POST /api/users/whoami/git-key",
  "GET /api/users/whoami/service-password",
  "POST /api/users/whoami/service-password",
  "GET /api/users/whoami/git-credentials",
  "POST /api/users/whoami/git-credentials",
  "DELETE /api/users/whoami/git-credentials/:id",
  "GET /api/users/whoami/secrets",
  "POST /api/users/whoami/secrets",
  "DELETE /api/users/whoami/secrets/:id",
  "GET /api/tokens",
  "POST /api/tokens",
  "PUT /api/tokens/:id",
  "DELETE /api/tokens/:id",
  "GET /api/sessions",
  "DELETE /api/sessions/:id",
  "GET /api/search",
  "GET /api/events",
];

/** GET routes that reveal secrets, open a connection or prepare a change, so the `read` scope does not cover them. */
const WHOLE = [
  "GET /api/spaces/:id/snapshots/search",
  "GET /api/spaces/:id/snapshots/:snapshot/files",
  "GET /api/spaces/:id/snapshots/:snapshot/download",
  "GET /api/spaces/:id/recover/plan",
  "GET /api/users/whoami/git-key",
  "GET /api/users/whoami/service-password",
  "GET /api/users/whoami/git-credentials",
  "GET /api/users/whoami/secrets",
  "GET /api/spaces/:id/move/plan",
  "GET /proxy/spaces/:id/ssh",
  "GET /proxy/spaces/:id/ssh/",
  "GET /proxy/spaces/:id/port/:port",
  "GET /proxy/spaces/:id/session",
  "GET /proxy/spaces/:id/session/:port",
  "GET /proxy/spaces/:id/exec",
  "GET /space-io/:id/run",
  "GET /space-io/:id/copy",
  "GET /proxy/spaces/:id/terminal/:shell",
  "GET /api/templates/:id/export",
  "GET /api/spaces/:id/files",
  "GET /api/spaces/:id/volumes",
  "GET /api/volumes/unused/:name/download",
];

interface Route {
  readonly name: string;
  readonly method: string;
  readonly path: string;
  readonly access: readonly Access[];
}

function routesOf(fixture: ApiFixture): Route[] {
  const routes = new Map<string, Route>();
  for (const { method, path, handler } of fixture.api.app.routes) {
    if (method === "ALL") continue;
    const name = `${method} ${path}`;
    const access = accessOf(handler);
    const before = routes.get(name)?.access ?? [];
    routes.set(name, { name, method, path, access: access ? [...before, access] : before });
  }
  return [...routes.values()];
}

/** Uses IDs of existing records, so that a 404 cannot hide a missing access check. */
async function pathOf(fixture: ApiFixture, route: Route, as?: string): Promise<string> {
  if (!route.path.includes(":id")) return route.path;
  const ids: Record<string, () => Promise<string> | string> = {
    users: () => fixture.resources.users.get(OPERATOR, "somebody")!.id,
    groups: async () => (await fixture.resources.groups.list(OPERATOR))[0].id,
    roles: () => fixture.resources.roles.get(OPERATOR, "plain")!.id,
    templates: async () => (await fixture.resources.templates.list(OPERATOR))[0].id,
    templatevars: async () => (await fixture.resources.variables.list(OPERATOR))[0].id,
    tokens: () => "any",
    sessions: () => "any",
    servers: () => fixture.node.status().nodeId,
    spaces: () =>
      route.path.endsWith("-for-user")
        ? fixture.resources.users.idOf("root") ?? "somebody"
        : fixture.node.list("space")[0].id,
  };
  const collection = /^\/(logs|space-io)\//.test(route.path) ? "spaces" : route.path.split("/")[2];
  const id = await ids[collection]();
  const path = route.path.replace(":id", id).replace(":name", "branch").replace(":port", "8080");
  if (!path.endsWith("/:version")) return path;
  const history = await fixture.send("GET", path.replace("/:version", ""), { as });
  return path.replace(":version", history.body.events?.[0].version ?? "any");
}

async function populated(): Promise<ApiFixture> {
  const fixture = await apiFixture();
  fixture.node.setStatus({ members: [memberStatus("au", { id: fixture.node.status().nodeId, self: true })] });
  await fixture.user("somebody");
  await fixture.group("devs");
  await fixture.role("plain", []);
  const custom_fields = [{ name: "branch", description: "" }];
  const template = { name: "debian", platform: "docker", job: "image: a", custom_fields };
  await fixture.resources.templates.create(OPERATOR, template);
  await fixture.resources.variables.create(OPERATOR, { name: "region", value: "b" });
  const { users, templates } = fixture.resources;
  const space = { user_id: users.idOf("somebody")!, name: "web", template_id: templates.idOf("debian")! };
  await fixture.node.write([{ op: "create", kind: "space", id: crypto.randomUUID(), fields: space }]);
  return fixture;
}

Deno.test("every route declares its access, and only allowlisted routes are public", async () => {
  await using fixture = await populated();
  const routes = routesOf(fixture);
  assert.ok(routes.length > 45, "the walk finds the routes");
  for (const { name, access } of routes) assert.equal(access.length, 1, `${name} declares ${access.length} accesses`);
  const named = (kind: Access["kind"]) =>
    routes.filter(({ access }) => access[0].kind === kind).map(({ name }) => name);
  assert.deepEqual(named("open").sort(), [...OPEN].sort());
  assert.deepEqual(named("signed_in").sort(), [...SIGNED_IN].sort());
});

Deno.test("only public routes serve unauthenticated clients", async () => {
  await using fixture = await populated();
  for (const route of routesOf(fixture)) {
    if (OPEN.includes(route.name)) continue;
    const path = await pathOf(fixture, route);
    const body = ["POST", "PUT"].includes(route.method) ? {} : undefined;
    for (const as of [undefined, "", "wrong", "x".repeat(43)]) {
      const { status, body: result } = await fixture.send(route.method, path, { as, body });
      assert.equal(status, 401, `${route.name} as ${as}`);
      assert.deepEqual(Object.keys(result), ["error", "code"]);
    }
    const cookie = { cookie: "__KNOT_WEBUI_SESSION=wrong" };
    assert.equal((await fixture.send(route.method, path, { body, headers: cookie })).status, 401, route.name);
  }
});

Deno.test("a route rejects a user who has every permission except the required one", async () => {
  await using fixture = await populated();
  const before = () =>
    [...fixture.node.states.values()].filter(({ kind }) => !["session", "user", "cluster"].includes(kind)).length;
  const count = before();
  let walked = 0;
  const enoughFor = ([access]: Route["access"]) =>
    "permission" in access ? [access.permission, ...("or" in access ? access.or : [])].join("-") : "";
  const kinds = new Set(routesOf(fixture).map(({ access }) => enoughFor(access)).filter(Boolean));
  for (const enough of kinds) {
    const others = PERMISSIONS.map(({ id }) => id).filter((id) => !enough.split("-").includes(String(id)));
    const role = await fixture.role(`all-but-${enough}`, others);
    await fixture.user(`u-${enough}`, { roles: [role] });
    const { sessionToken } = await fixture.signIn(`u-${enough}`);
    for (const route of routesOf(fixture)) {
      if (enoughFor(route.access) !== enough) continue;
      const body = ["POST", "PUT"].includes(route.method) ? { name: "x" } : undefined;
      const { status, text } = await fixture.send(route.method, await pathOf(fixture, route), {
        as: sessionToken,
        body,
      });
      assert.equal(status, 403, `${route.name} without ${enough}: ${text}`);
      walked++;
    }
  }
  assert.ok(walked >= 30, `${walked} routes have a permission`);
  assert.equal(before(), count + kinds.size, "only the roles of this test were created");
});

/** Sends a request to a route, with the id of a record that exists. */
async function callRoute(fixture: ApiFixture, as: string, route: Route): Promise<{ status: number; text: string }> {
  const path = `${await pathOf(fixture, route, as)}${route.path.endsWith("has-permission") ? "?permission=0" : ""}`;
  const changes = { name: "changed", value: "changed", job: "image: changed" };
  if (route.path !== "/api/events") {
    return await fixture.send(route.method, path, { as, body: /^P/.test(route.method) ? changes : undefined });
  }
  const request = new Request(`http://127.0.0.1:3000${path}`, { headers: { authorization: `Bearer ${as}` } });
  return { status: (await fixture.api.app.fetch(request)).status, text: "" }; // It never ends.
}

/** Returns all stored data except for the tokens' last use. */
function stored(fixture: ApiFixture): string {
  const records = [...fixture.node.states.values()].map(({ kind, id, fields, sets, deletedAt }) => [
    kind,
    id,
    [...fields].filter(([name]) => name !== "last_used_at").map(([name, { value }]) => [name, String(value)]),
    [...sets].map(([name, elements]) => [name, [...elements.keys()]]),
    deletedAt,
  ]);
  return JSON.stringify(records);
}

async function tokenOf(fixture: ApiFixture, as: string, scopes: string[]): Promise<string> {
  const { status, body } = await fixture.send("POST", "/api/tokens", { as, body: { name: scopes.join(), scopes } });
  assert.equal(status, 201);
  return body.token_id;
}

Deno.test("a read-scoped token can use every GET route, but cannot write or read secrets", async () => {
  await using fixture = await populated();
  const as = await fixture.admin();
  const { templates, variables } = fixture.resources;
  const text = {
    job: "image: a # SECRET job",
    volumes: "# SECRET volumes",
    health_check_config: "SECRET check",
  };
  await templates.update(OPERATOR, "debian", text);
  await variables.update(OPERATOR, "region", { value: "SECRET value" });
  await variables.create(OPERATOR, { name: "hidden", value: "SECRET protected", protected: true });
  await fixture.resources.users.update(OPERATOR, "root", { service_password: "SECRET service" });
  const token = await tokenOf(fixture, as, ["read"]);
  const before = stored(fixture);
  for (const route of routesOf(fixture)) {
    const { name } = route;
    if (OPEN.includes(name)) continue;
    const { status, text } = await callRoute(fixture, token, route);
    assert.equal(stored(fixture), before, `${name} changed something`);
    assert.doesNotMatch(text, /SECRET|scrypt/, name);
    const isReading = name.startsWith("GET ") && !WHOLE.includes(name);
    const isElsewhere = text.includes(`"code":"space_unreachable"`); // The space is on no server here.
    const success = /:id\/(move|snapshot|restore|drain)$/.test(name) ? 404 : 200; // None was ever requested.
    assert.equal(isElsewhere ? 200 : status, isReading ? success : 403, `${name}: ${text}`);
  }
  for (const path of ["/api/users/whoami", "/api/templates/debian", "/api/templatevars/region"]) {
    assert.match((await fixture.send("GET", path, { as })).text, /SECRET/, `${path} shows its owner the secret`);
  }
  assert.equal((await fixture.send("HEAD", "/api/users", { as: token })).status, 200);
});

Deno.test("a scoped token can access its scope and its owner's identity", async () => {
  await using fixture = await populated();
  const as = await fixture.admin();
  const everywhere = ["GET /api/members", "GET /api/ping", "GET /api/server-info", "GET /api/users/whoami"];
  const parts: Record<string, string> = {
    users: "/api/users",
    groups: "/api/(deleted/)?groups",
    roles: "/api/(deleted/)?roles",
    templates: "/api/(deleted/)?templates",
    variables: "/api/(deleted/)?templatevars",
    metrics: "/metrics",
    spaces: "/(api/(recoverable-)?spaces|api/volumes|api/ssh|logs|space-io)",
    mcp: "nothing",
    methods: "nothing",
    tunnels: "nothing",
  };
  for (const [scope, prefix] of Object.entries(parts)) {
    const token = await tokenOf(fixture, as, [scope]);
    for (const route of routesOf(fixture)) {
      const { name, method, path } = route;
      if (OPEN.includes(name) || method === "DELETE") continue; // The records are needed for the next scope.
      const isPart = new RegExp(`^${prefix}(/|$)`).test(path.replace("/proxy/", "/api/")) &&
        !/\/whoami\/(git-|service-password|secrets)/.test(path);
      const { status, text } = await callRoute(fixture, token, route);
      assert.equal(status !== 403, isPart || everywhere.includes(name), `${name} with ${scope}: ${status} ${text}`);
    }
  }
});

Deno.test("a users-scoped token can neither create nor take over an admin", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  await fixture.user("chief", { roles: [ADMIN_ROLE_ID] });
  const author = await fixture.role("author", [1]);
  // Upstream's Transfer Spaces permission, which allows listing users.
  const lister = await fixture.role("lister", [10]);
  const developer = await fixture.role("developer", [7, 14]);
  const token = await tokenOf(fixture, as, ["users"]);
  const make = async (username: string, roles: string[]) => {
    const body = { username, email: `${username}@example.com`, password: "long enough", roles };
    return (await fixture.send("POST", "/api/users", { as: token, body })).status;
  };
  assert.deepEqual(await Promise.all([make("a1", []), make("a2", [developer])]), [201, 201]);
  const others = [make("a3", [ADMIN_ROLE_ID]), make("a4", [author]), make("a5", [lister])];
  assert.deepEqual(await Promise.all(others), [403, 403, 403]);
  assert.equal(
    (await fixture.send("PUT", "/api/users/a1", { as: token, body: { roles: [ADMIN_ROLE_ID] } })).status,
    403,
  );
  assert.equal(
    (await fixture.send("PUT", "/api/users/chief", { as: token, body: { password: "long enough" } })).status,
    403,
  );
  for (const body of [{ password: "long enough" }, { github_username: "x" }, { roles: [] }]) {
    assert.equal((await fixture.send("PUT", "/api/users/root", { as: token, body })).status, 403); // Its own user is an admin.
  }
});

Deno.test("a request in flight has no effect once its user is deactivated", async () => {
  await using fixture = await apiFixture();
  const authorization = `Bearer ${await fixture.admin()}`;
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const headers = { authorization, "content-type": "application/json" };
  const request = new Request("http://127.0.0.1:3000/api/groups", { method: "POST", headers, body: readable });
  const result = fixture.api.app.fetch(request);
  const writer = writable.getWriter();
  await writer.write(new TextEncoder().encode('{"name":'));
  await fixture.user("other", { roles: [ADMIN_ROLE_ID] });
  await fixture.resources.users.update(OPERATOR, "root", { active: false });
  await writer.write(new TextEncoder().encode('"late"}'));
  await writer.close();
  assert.equal((await result).status, 401);
  assert.equal(fixture.node.count("group"), 0);
});
