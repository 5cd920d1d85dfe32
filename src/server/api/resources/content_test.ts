import assert from "node:assert/strict";
import { apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { memberStatus } from "../../../../tests/support/in_process/ui_fixture.ts";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";
import type { MemberStatus } from "../../../cluster/node/mod.ts";

const TEMPLATE_FIELDS =
  ("template_id name description job volumes hash usage deployed groups platform active is_managed with_terminal with_vscode_tunnel " +
    "with_code_server with_ssh with_run_command allow_node_migration startup_script_id shutdown_script_id compute_units storage_units " +
    "schedule_enabled auto_start schedule zones max_uptime max_uptime_unit icon_url custom_fields health_check_type health_check_config " +
    "health_check_skip_ssl_verify health_check_timeout health_check_interval health_check_max_failures health_check_auto_restart " +
    "disable_user_activity ports").split(" ");

Deno.test("templates can be created, listed, read by ID and name, changed and deleted", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const created = await fixture.send("POST", "/api/templates", {
    as,
    body: {
      name: "debian",
      platform: "docker",
      job: "image: debian",
      ports: [{ name: "web", port: 80, protocol: "http" }],
    },
  });
  assert.equal(created.status, 201);
  const id = created.body.template_id;
  for (const name of [id, "debian"]) {
    const { body } = await fixture.send("GET", `/api/templates/${name}`, { as });
    for (const field of TEMPLATE_FIELDS) assert.ok(field in body, field);
    assert.equal(body.job, "image: debian");
  }
  const { body: list } = await fixture.send("GET", "/api/templates", { as });
  assert.deepEqual([list.count, list.templates[0].name, "job" in list.templates[0]], [1, "debian", false]);
  const bad = await fixture.send("PUT", "/api/templates/debian", {
    as,
    body: { platform: "vax", ports: [{ port: 0 }] },
  });
  assert.equal(bad.status, 400);
  assert.deepEqual(Object.keys(bad.body.fields).sort(), ["platform", "ports.0.port", "ports.0.protocol"]);
  assert.equal((await fixture.send("PUT", "/api/templates/debian", { as, body: { description: "new" } })).status, 200);
  assert.equal((await fixture.send("GET", `/api/templates/${id}`, { as })).body.description, "new");
  assert.equal((await fixture.send("DELETE", "/api/templates/debian", { as })).status, 200);
  assert.equal((await fixture.send("GET", `/api/templates/${id}`, { as })).status, 404);
});

Deno.test("an unprivileged user sees only summaries of the templates they may use", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const group = await fixture.group("devs");
  for (
    const [name, more] of [["all", {}], ["devs", { groups: [group] }], ["off", { active: false }], ["gb", {
      zones: ["gb"],
    }]] as const
  ) {
    await fixture.send("POST", "/api/templates", {
      as,
      body: { name, platform: "docker", job: "image: registry-password", ...more },
    });
  }
  await fixture.user("ann");
  const { sessionToken: ann } = await fixture.signIn("ann");
  const { body, text } = await fixture.send("GET", "/api/templates", { as: ann });
  assert.deepEqual(body.templates.map(({ name }: { name: string }) => name), ["all"]);
  assert.ok(!text.includes("registry-password"));
  assert.ok(!(await fixture.send("GET", "/api/templates/all", { as: ann })).text.includes("registry-password"));
  for (const name of ["devs", "off", "gb"]) {
    assert.equal((await fixture.send("GET", `/api/templates/${name}`, { as: ann })).status, 404);
  }
});

Deno.test("a template is exported as a string, or as YAML where that is accepted, and imported from either", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const job = "image: debian\nhostname: ${{ .space.name }}\n";
  await fixture.send("POST", "/api/templates", { as, body: { name: "debian", platform: "docker", job } });
  const quoted = await fixture.send("GET", "/api/templates/debian/export", { as });
  const plain = await fixture.send("GET", "/api/templates/debian/export", {
    as,
    headers: { accept: "application/yaml" },
  });
  assert.equal(quoted.body, plain.text);
  assert.ok(plain.text.includes("${{ .space.name }}"));

  const again = await fixture.send("POST", "/api/templates/import", { as, body: plain.text });
  assert.equal(again.status, 200);
  const renamed = plain.text.replace("name: debian", "name: copy");
  const created = await fixture.send("POST", "/api/templates/import", {
    as,
    raw: renamed,
    headers: { "content-type": "application/yaml" },
  });
  assert.deepEqual([created.status, Object.keys(created.body)], [201, ["status", "template_id"]]);
  assert.equal((await fixture.send("GET", "/api/templates/copy", { as })).body.job, job);
  for (const body of ["a: [", "name: x", { yaml: "x" }]) {
    assert.equal((await fixture.send("POST", "/api/templates/import", { as, body })).status, 400, JSON.stringify(body));
  }
  assert.equal((await fixture.send("GET", "/api/templates/none/export", { as })).status, 404);
});

Deno.test("validate returns errors with their locations", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const validate = async (body: unknown) => (await fixture.send("POST", "/api/templates/validate", { as, body })).body;
  assert.deepEqual(await validate({ platform: "docker", job: "image: a" }), { valid: true, errors: [] });
  const { valid, errors } = await validate({ platform: "docker", job: "image: a\nports: [1" });
  assert.deepEqual([valid, errors[0].field, errors[0].line], [false, "job", 2]);
});

Deno.test("variables are listed without values, and protected values are never returned", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const created = await fixture.send("POST", "/api/templatevars", {
    as,
    body: { name: "region", value: "eu", zones: ["au", "!us"] },
  });
  assert.deepEqual([created.status, Object.keys(created.body)], [201, ["status", "templatevar_id"]]);
  await fixture.send("POST", "/api/templatevars", { as, body: { name: "secret", value: "hunter22", protected: true } });
  const { body: list, text } = await fixture.send("GET", "/api/templatevars", { as });
  assert.equal(list.count, 2);
  assert.ok(!text.includes("hunter22") && !text.includes('"value"'));
  const { body: one } = await fixture.send("GET", "/api/templatevars/region", { as });
  for (const field of "templatevar_id name zones local value protected restricted is_managed".split(" ")) {
    assert.ok(field in one, field);
  }
  assert.deepEqual([one.value, [...one.zones].sort()], ["eu", ["!us", "au"]]);
  const hidden = await fixture.send("GET", "/api/templatevars/secret", { as });
  assert.deepEqual([hidden.body.value, hidden.body.protected], ["", true]);
  assert.equal(
    (await fixture.send("PUT", "/api/templatevars/region", { as, body: { zones: ["au", "au"] } })).status,
    400,
  );
  assert.equal((await fixture.send("PUT", "/api/templatevars/region", { as, body: { value: "us" } })).status, 200);
  assert.equal((await fixture.send("DELETE", "/api/templatevars/region", { as })).status, 200);
  assert.equal((await fixture.send("GET", "/api/templatevars/region", { as })).status, 404);
});

Deno.test("a 1 MiB value round-trips, and a larger one is rejected", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const value = "é".repeat(512 * 1024);
  assert.equal((await fixture.send("POST", "/api/templatevars", { as, body: { name: "big", value } })).status, 201);
  assert.equal((await fixture.send("GET", "/api/templatevars/big", { as })).body.value, value);
  const over = await fixture.send("PUT", "/api/templatevars/big", { as, body: { value: value + "x" } });
  assert.deepEqual([over.status, over.body.fields], [400, { value: "can have at most 1 MiB" }]);
});

Deno.test("search returns a few names per kind, limited to records that the caller may see", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  for (let i = 0; i < 7; i++) await fixture.group(`alpha ${i}`);
  await fixture.user("alphonse");
  await fixture.resources.templates.create(OPERATOR, {
    name: "Alpha",
    platform: "docker",
  });
  const { body } = await fixture.send("GET", "/api/search?q=ALPH", { as });
  assert.deepEqual(Object.keys(body).sort(), ["groups", "query", "templates", "users"]);
  assert.equal(body.groups.length, 5);
  assert.deepEqual(Object.keys(body.users[0]).sort(), ["description", "id", "name"]);
  const { sessionToken } = await fixture.signIn("alphonse");
  assert.deepEqual(Object.keys((await fixture.send("GET", "/api/search?q=alph", { as: sessionToken })).body), [
    "query",
    "templates",
  ]);
  assert.deepEqual((await fixture.send("GET", "/api/search?q=%20", { as })).body, { query: "" });
});

Deno.test("cluster-info is an array sorted by address, with upstream's field names", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const member = (id: string, address: string, more: Partial<MemberStatus> = {}): MemberStatus => ({
    id,
    self: false,
    state: "alive",
    incarnation: 1,
    metadata: {
      address,
      zone: "gb",
      hostname: "h",
      version: "1",
      apiEndpoint: "http://h",
      bootId: "b",
      startedAtMs: 0,
      protocolMin: 1,
      protocolMax: 1,
      publicKey: "",
      clusterKeyId: "",
      saidAt: 0,
      clusterId: "l",
    },
    lastContactMs: 1000,
    roundTripMs: 1.234,
    records: 7,
    inSync: true,
    shortId: id,
    label: id,
    problem: undefined,
    packetsBlocked: false,
    streamsBlocked: false,
    relayed: false,
    clockOffsetMs: undefined,
    ...more,
  });
  fixture.node.setStatus({
    clustered: true,
    members: [
      member("2", "b:1", { state: "suspect" }),
      member("1", "a:1", { self: true }),
      member("3", "", {
        state: "dead",
        metadata: undefined,
        lastContactMs: undefined,
        records: undefined,
        inSync: undefined,
      }),
    ],
  });
  const { body } = await fixture.send("GET", "/api/cluster-info", { as });
  assert.deepEqual(body.map((entry: { id: string; state: string }) => [entry.id, entry.state]), [["3", "Dead"], [
    "1",
    "Alive",
  ], ["2", "Suspect"]]);
  const { metadata } = body[1];
  for (const value of Object.values(metadata)) assert.equal(typeof value, "string");
  for (const name of ["zone", "hostname", "api_endpoint", "allocated_spaces", "running_spaces"]) {
    assert.ok(name in metadata, name);
  }
  assert.deepEqual([metadata.in_sync, metadata.records, metadata.round_trip_ms], ["true", "7", "1.2"]);
  assert.ok(!("in_sync" in body[0].metadata), "unknown values are omitted");
  assert.deepEqual(
    [metadata.incarnation, metadata.protocol_min, metadata.protocol_max, metadata.relayed],
    ["1", "1", "1", "false"],
  );
  assert.equal(metadata.uptime_seconds, String(Math.floor(fixture.clock.wallMs() / 1000)));
  assert.deepEqual((await fixture.send("GET", "/api/server-info", { as })).body, {
    version: "1.2.3",
    wildcard_domain: "",
    clustered: true,
  });
});

Deno.test("cluster-info includes peer views on request", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const [au, gb] = [memberStatus("au", { self: true }), memberStatus("gb")];
  fixture.node.setStatus({ clustered: true, members: [au, gb] });
  fixture.node.peerViews = () =>
    Promise.resolve(
      new Map([
        [au.id, [{ id: gb.id, state: "alive", path: "direct", roundTripMs: 1, silentMs: 20 }]],
        [gb.id, [{ id: au.id, state: "suspect", path: undefined, roundTripMs: undefined, silentMs: undefined }]],
      ]),
    ) as never;
  const plain = await fixture.send("GET", "/api/cluster-info", { as });
  assert.ok(!("seen_by" in plain.body[0].metadata));
  const { body } = await fixture.send("GET", "/api/cluster-info?opinions=1", { as });
  assert.deepEqual(body.map(({ metadata }: { metadata: { seen_by: string } }) => JSON.parse(metadata.seen_by)), [
    { [gb.id]: { state: "suspect" } },
    { [au.id]: { state: "alive", path: "direct", round_trip_ms: 1, silent_ms: 20 } },
  ]);
});

Deno.test("permissions are listed with number, name, group and description", async () => {
  await using fixture = await apiFixture();
  await fixture.user("ann");
  const { sessionToken: as } = await fixture.signIn("ann");
  const { body } = await fixture.send("GET", "/api/permissions", { as });
  assert.equal(body.count, body.permissions.length);
  assert.deepEqual(body.permissions.map(({ id }: { id: number }) => id), Object.values(Permission));
  for (const permission of body.permissions) {
    assert.deepEqual(Object.keys(permission), ["id", "name", "group", "description"]);
  }
});
