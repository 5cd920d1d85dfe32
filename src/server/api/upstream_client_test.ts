import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { pack } from "msgpackr";
import { apiFixture, type TestResponse } from "../../../tests/support/in_process/api_fixture.ts";
import { ADMIN_ROLE_ID } from "../../cluster/records/mod.ts";

/** A recorded request of upstream's Go client. */
interface Recorded {
  readonly method: string;
  /** `{{role_id}}` is a placeholder for an ID from an earlier response. */
  readonly path: string;
  readonly accept: string;
  readonly contentType: string;
  /** Name of the header that carries the session. */
  readonly sessionHeader?: string;
  /** The API token is sent. */
  readonly bearer?: true;
  /** Base64. */
  readonly body?: string;
  /** Placeholders in the body for IDs from earlier responses. */
  readonly idsInBody?: Readonly<Record<string, string>>;
  /** What the client expects. */
  readonly status: number;
  /** The name under which the response returns an ID. */
  readonly answersId?: string;
}

const REQUESTS = new URL("../../../tests/fixtures/original_client.jsonl", import.meta.url);

/** Checks of the response fields that the client reads and prints. */
const RESPONSE_CHECKS: Readonly<Record<string, (body: TestResponse["body"]) => void>> = {
  "GET /api/auth/using-totp": (body) => assert.deepEqual(body, { using_totp: false }),
  "GET /api/ping": (body) => assert.deepEqual(Object.keys(body), ["status", "version", "zone"]),
  "GET /api/server-info": (body) => assert.deepEqual(Object.keys(body), ["version", "wildcard_domain", "clustered"]),
  "GET /api/users/whoami": (body) => assert.equal(body.email, "admin@example.com"),
  "GET /api/permissions": (body) => assert.equal(body.count, body.permissions.length),
  "GET /api/roles/{{role_id}}": (body) =>
    assert.deepEqual([body.name, body.permissions], ["role-msgpack27671", [1, 2]]),
  "GET /api/roles": (body) => assert.deepEqual([body.count, body.roles[1].name], [2, "role2-msgpack27671"]),
  "GET /api/groups": ({ groups: [group] }) => {
    assert.deepEqual([group.name, group.max_spaces, group.max_tunnels], ["group2-msgpack27671", 7, 0]);
  },
  "GET /api/users?state=&zone=": (body) => assert.equal(body.count, 2),
  "GET /api/users?state=inactive&zone=": (body) => assert.equal(body.count, 0),
  "GET /api/users/{{user_id}}/permissions": (body) => assert.deepEqual(body, { permissions: [1] }),
  "GET /api/users/{{user_id}}/has-permission?permission=1": (body) => assert.deepEqual(body, { has_permission: true }),
  "GET /api/users/{{user_id}}/quota": (body) => assert.equal(body.max_spaces, 16),
  "PUT /api/users/preferences/nav": (body) => assert.deepEqual(body, { starred: ["/templates", "/users"] }),
  "GET /api/users/preferences/nav": (body) => assert.deepEqual(body, { starred: ["/templates", "/users"] }),
  "GET /api/sessions": (body) => assert.ok(Array.isArray(body)),
  "GET /api/audit-logs?max-items=3&start=0": ({ items }) => {
    assert.equal(items.length, 3);
    for (const { audit_log_id: id } of items) assert.ok(Number.isSafeInteger(id), String(id));
  },
  "GET /api/cluster-info": (body) => assert.ok(Array.isArray(body)),
  "GET /api/search?q=msgpack27671": (body) => assert.equal(body.users[0].name, "vmsgpack27671"),
  "GET /api/icons": (body) => assert.ok(Array.isArray(body)),
};

Deno.test("each request of upstream's Go client gets the expected response", async () => {
  await using fixture = await apiFixture();
  await fixture.user("admin", { roles: [ADMIN_ROLE_ID] });
  const given: Record<string, string> = {};
  for (const line of (await Deno.readTextFile(REQUESTS)).trim().split("\n")) {
    const request: Recorded = JSON.parse(line);
    const { method, path, accept, contentType, sessionHeader, bearer, answersId } = request;
    const headers = {
      accept,
      "content-type": contentType,
      ...(sessionHeader && { [sessionHeader]: given.token }),
      ...(bearer && { authorization: `Bearer ${given.token_id}` }),
    };
    const name = `${method} ${path}`;
    const filled = path.replace(/\{\{(\w+)\}\}/, (_, id) => given[id]);
    const response = await fixture.send(method, filled, { headers, raw: bodyOf(request, given) });
    assert.equal(response.status, request.status, `${name}: ${response.text}`);
    if (response.text !== "") assert.match(response.headers.get("content-type")!, /^application\/json/, name);
    RESPONSE_CHECKS[name]?.(response.body);
    if (path === "/api/auth") given.token = response.body.token;
    if (answersId !== undefined) given[answersId] = response.body[answersId];
  }
});

/** Returns the recorded bytes, with the recorded IDs replaced by this server's. */
function bodyOf({ body, idsInBody = {} }: Recorded, given: Readonly<Record<string, string>>): BodyInit | undefined {
  if (body === undefined) return undefined;
  const bytes = Buffer.from(body, "base64");
  for (const [name, id] of Object.entries(idsInBody)) bytes.write(given[name], bytes.indexOf(id));
  return new Uint8Array(bytes);
}

const GO = { accept: "application/json, application/msgpack", "content-type": "application/msgpack" };

/** A template as the client sends it, with Go's zero values for unset fields. */
const TEMPLATE = {
  Name: "debian",
  Job: "image: debian",
  Description: "",
  Volumes: "",
  Groups: null,
  Platform: "docker",
  Active: true,
  WithTerminal: true,
  WithVSCodeTunnel: true,
  WithCodeServer: false,
  WithSSH: true,
  WithRunCommand: false,
  AllowNodeMigration: false,
  StartupScriptId: "",
  ShutdownScriptId: "",
  ScheduleEnabled: false,
  AutoStart: false,
  Schedule: null,
  ComputeUnits: 4,
  StorageUnits: 0,
  Zones: ["au"],
  MaxUptime: 0,
  MaxUptimeUnit: "",
  IconURL: "/icons/debian.svg",
  CustomFields: [{ Name: "branch", Description: "to check out" }],
  HealthCheckType: "",
  HealthCheckConfig: "",
  HealthCheckSkipSSLVerify: true,
  HealthCheckTimeout: 0,
  HealthCheckInterval: 0,
  HealthCheckMaxFailures: 0,
  HealthCheckAutoRestart: false,
  DisableUserActivity: false,
  Ports: [{ Name: "web", Port: 8080, Protocol: "http" }],
};

Deno.test("upstream's Go client manages templates, variables and tokens", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const send = async (method: string, path: string, body: unknown, status: number) => {
    const raw = body === undefined ? undefined : new Uint8Array(pack(body));
    const response = await fixture.send(method, path, { as, headers: GO, raw });
    assert.equal(response.status, status, `${method} ${path}: ${response.text}`);
    return response.body;
  };

  const { template_id: template } = await send("POST", "/api/templates", TEMPLATE, 201);
  await send("PUT", `/api/templates/${template}`, { ...TEMPLATE, Description: "Stable" }, 200);
  const read = await send("GET", `/api/templates/${template}`, undefined, 200);
  assert.deepEqual([read.description, read.with_vscode_tunnel, read.icon_url], ["Stable", true, TEMPLATE.IconURL]);
  assert.deepEqual([read.health_check_skip_ssl_verify, read.ports[0].port, read.zones], [true, 8080, ["au"]]);
  assert.deepEqual(read.custom_fields, [{ name: "branch", description: "to check out" }]);
  assert.deepEqual(await send("GET", `/api/templates/${template}/nodes`, undefined, 200), []);
  assert.equal((await send("GET", "/api/templates", undefined, 200)).templates[0].template_id, template);
  const job = { Platform: "docker", Job: "a: [", Volumes: "" };
  assert.equal((await send("POST", "/api/templates/validate", job, 200)).valid, false);
  const yaml = await send("GET", `/api/templates/${template}/export`, undefined, 200);
  assert.equal((await send("POST", "/api/templates/import", yaml, 200)).template_id, template);
  await send("DELETE", `/api/templates/${template}`, null, 200);

  const value = { Id: "", Name: "region", Zones: null, Local: false, Value: "eu", Protected: false, Restricted: false };
  const { templatevar_id: id } = await send("POST", "/api/templatevars", { ...value, IsManaged: false }, 201);
  await send("PUT", `/api/templatevars/${id}`, { ...value, Id: id, Value: "us" }, 200);
  assert.equal((await send("GET", `/api/templatevars/${id}`, undefined, 200)).value, "us");
  assert.equal((await send("GET", "/api/templatevars", undefined, 200)).variables[0].name, "region");
  await send("DELETE", `/api/templatevars/${id}`, null, 200);

  const { token_id: token } = await send("POST", "/api/tokens", { Name: "script", Scopes: ["read"] }, 201);
  await send("PUT", `/api/tokens/${token}`, { Name: "renamed", Scopes: null }, 200);
  const [{ name, scopes, expires_after: end }] = await send("GET", "/api/tokens", undefined, 200);
  assert.deepEqual([name, scopes, Number.isNaN(Date.parse(end))], ["renamed", ["read"], false]);
  await send("DELETE", `/api/tokens/${token}`, null, 200);
});

Deno.test("JSON requests can use null for omitted fields, and Go-style field names", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const nothing = { description: null, max_spaces: null, active: null, timezone: null, value: null, groups: null };
  const [user, template] = [{ username: "ann", email: "ann@example.com", password: "correct horse" }, {
    name: "debian",
    platform: "docker",
  }];
  for (const [path, body] of Object.entries({ users: user, templates: template, templatevars: { Name: "region" } })) {
    const created = await fixture.send("POST", `/api/${path}`, { as, body: { ...body, ...nothing } });
    assert.equal(created.status, 201, `${path}: ${created.text}`);
    const [, id] = Object.values<string>(created.body);
    const changed = await fixture.send("PUT", `/api/${path}/${id}`, { as, body: nothing });
    assert.equal(changed.status, 200, `${path}: ${changed.text}`);
  }
  const { body } = await fixture.send("GET", "/api/users/ann", { as });
  assert.deepEqual([body.active, body.max_spaces, body.groups], [true, 0, []]);
});
