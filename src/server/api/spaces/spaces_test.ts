import assert from "node:assert/strict";
import { type ApiFixture, apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { memberStatus } from "../../../../tests/support/in_process/ui_fixture.ts";

/** The fields that upstream's clients read. */
const IN_BOTH =
  "space_id name description note template_name template_id pool_id pool_name zone username user_id platform shares depends_on " +
  "has_code_server has_ssh has_http_vnc has_terminal has_state is_deployed is_pending is_deleting tcp_ports http_ports " +
  "update_available is_remote has_vscode_tunnel vscode_tunnel_name started_at icon_url healthy health_known node_hostname " +
  "stack stack_prefix resource_usage alt_names custom_fields";
const IN_LISTS = "template_has_ssh template_has_terminal template_has_code_server template_has_vscode_tunnel";
const ALONE = "shell has_ever_started volume_data created_at created_at_formatted startup_script_id node_id";

/** Creates a space that its host reports as running. */
async function runningSpace({ node, resources }: ApiFixture, { userId, name }: { userId: string; name: string }) {
  const { nodeId } = node.status();
  const state = { server: nodeId, request: "1", phase: "running", since_ms: 0 };
  const fields = {
    name,
    user_id: userId,
    template_id: resources.templates.idOf("box")!,
    zone: "au",
    node_id: nodeId,
    custom_fields: [{ name: "branch", value: "main" }],
    wanted: { run: true, request: "1", restart: false, renew: false },
    state,
  };
  const id = crypto.randomUUID();
  await node.write([{ op: "create", kind: "space", id, fields }]);
  return id;
}

async function withTemplate(fixture: ApiFixture): Promise<string> {
  const as = await fixture.admin();
  const custom_fields = [{ name: "branch", description: "" }, { name: "size", description: "" }];
  const body = { name: "box", platform: "docker", job: "image: a", with_terminal: true, custom_fields };
  assert.equal((await fixture.send("POST", "/api/templates", { as, body })).status, 201);
  return as;
}

Deno.test("a space includes every field that upstream's clients read", async () => {
  await using fixture = await apiFixture();
  const as = await withTemplate(fixture);
  const id = await runningSpace(fixture, { userId: await fixture.user("ana"), name: "web" });
  const { spaces: [listed] } = (await fixture.send("GET", "/api/spaces?all_zones=true", { as })).body;
  const alone = (await fixture.send("GET", `/api/spaces/${id}`, { as })).body;
  const missing = (names: string, from: object) => names.split(" ").filter((name) => !Object.hasOwn(from, name));
  assert.deepEqual([missing(`${IN_BOTH} ${IN_LISTS}`, listed), missing(`${IN_BOTH} ${ALONE}`, alone)], [[], []]);
  assert.deepEqual([listed.template_has_terminal, listed.template_has_ssh], [true, false]);
});

Deno.test("spaces can be filtered by owner ID or name, and an empty filter is ignored", async () => {
  await using fixture = await apiFixture();
  const as = await withTemplate(fixture);
  const ana = await fixture.user("ana");
  await runningSpace(fixture, { userId: ana, name: "web" });
  const count = async (query: string) => (await fixture.send("GET", `/api/spaces?${query}`, { as })).body.count;
  for (const query of ["", "user_id=", `user_id=${ana}`, "user_id=ana", "user_id=ANA%40example.com"]) {
    assert.equal(await count(query), 1, query);
  }
  for (const query of ["user_id=root", "user_id=nobody"]) assert.equal(await count(query), 0, query);
});

Deno.test("a space reports an unreachable host, and its start stays pending", async () => {
  await using fixture = await apiFixture();
  const as = await withTemplate(fixture);
  const id = await runningSpace(fixture, { userId: await fixture.user("ana"), name: "web" });
  const received = async () => {
    const { state, reason } = (await fixture.send("GET", `/api/spaces/${id}`, { as })).body;
    return `${state}: ${reason}`;
  };
  assert.equal(await received(), "running: ");
  const far = memberStatus("gb", { state: "leaving" });
  fixture.node.setStatus({ members: [far] });
  await fixture.node.write([{ op: "update", kind: "space", id, fields: { node_id: far.id } }]);
  assert.match(await received(), /^running: The space's server is unreachable/);
  await fixture.send("POST", `/api/spaces/${id}/stop`, { as });
  assert.match(await received(), /^waiting: /);
});

function runsDocker({ node }: ApiFixture): void {
  const self = memberStatus("au", { self: true });
  node.setStatus({ members: [{ ...self, metadata: { ...self.metadata!, runtimes: ["docker"] } }] });
}

Deno.test("repeatedly creating and deleting spaces is rate-limited", async () => {
  await using fixture = await apiFixture();
  const as = await withTemplate(fixture);
  runsDocker(fixture);
  const make = () => fixture.send("POST", "/api/spaces", { as, body: { name: "web", template_id: "box" } });
  for (let created = 0; created < 500; created++) {
    const { space_id } = (await make()).body;
    await fixture.node.write([{ op: "delete", kind: "space", id: space_id }]);
  }
  const rejected = await make();
  assert.deepEqual([rejected.status, rejected.headers.get("Retry-After")], [429, "180"]);
  fixture.clock.advance(180_000);
  assert.equal((await make()).status, 201);
});

Deno.test("a rejected space creation names the invalid field and the valid choices", async () => {
  await using fixture = await apiFixture();
  const as = await withTemplate(fixture);
  runsDocker(fixture);
  const fields = async (input: object) => {
    const body = { name: "web", template_id: "box", ...input };
    return (await fixture.send("POST", "/api/spaces", { as, body })).body.fields;
  };
  assert.match((await fields({ zone: "mars" })).zone, /no server.* Choose one of these: au$/);
  assert.match(
    (await fields({ selected_node_id: "x" })).selected_node_id,
    /is not a server that can run this template/,
  );
  await runningSpace(fixture, { userId: fixture.resources.users.idOf("root")!, name: "Shop" });
  assert.match((await fields({ name: "shop" })).name, /is taken/);
  assert.equal((await fixture.send("GET", "/api/spaces/SHOP", { as })).body.name, "Shop");
  for (const name of ["Create", "deleted"]) assert.match((await fields({ name })).name, /is reserved/);
});

Deno.test("updating one custom field preserves the others", async () => {
  await using fixture = await apiFixture();
  const as = await withTemplate(fixture);
  const path = `/api/spaces/${await runningSpace(fixture, {
    userId: await fixture.user("ana"),
    name: "web",
  })}/custom-field`;
  const put = async (name: string, value: string) =>
    (await fixture.send("PUT", path, { as, body: { name, value } })).status;
  assert.deepEqual([await put("size", "L"), await put("branch", "dev"), await put("other", "x")], [200, 200, 400]);
  assert.deepEqual((await fixture.send("GET", `${path}/size`, { as })).body, { name: "size", value: "L" });
  assert.deepEqual((await fixture.send("GET", `${path}/branch`, { as })).body, { name: "branch", value: "dev" });
  assert.equal((await fixture.send("GET", `${path}/other`, { as })).status, 404);
});

Deno.test("users can stop all their own spaces, and user managers those of others", async () => {
  await using fixture = await apiFixture();
  const as = await withTemplate(fixture);
  const role = await fixture.role("developer", [7]);
  const [ana, ben] = [await fixture.user("ana", { roles: [role] }), await fixture.user("ben", { roles: [role] })];
  for (const [userId, name] of [[ana, "a1"], [ana, "a2"], [ben, "b1"]]) await runningSpace(fixture, { userId, name });
  const wanted = () => fixture.node.list("space").filter(({ fields }) => Object(fields.wanted).run).length;
  const stop = async (id: string, as: string) =>
    (await fixture.send("POST", `/api/spaces/${id}/stop-for-user`, { as })).status;
  const { sessionToken } = await fixture.signIn("ben");
  assert.deepEqual([await stop(ana, sessionToken), wanted()], [403, 3]);
  assert.deepEqual([await stop(ben, sessionToken), wanted()], [200, 2]);
  assert.deepEqual([await stop("ana", as), wanted()], [200, 0]);
  assert.deepEqual([await stop("ana", as), await stop("nobody", as)], [200, 404]);
});

Deno.test("the space list returns the requested user's spaces, or all without a user", async () => {
  await using fixture = await apiFixture();
  const as = await withTemplate(fixture);
  const userId = await fixture.user("ana");
  await runningSpace(fixture, { userId, name: "web" });
  const counts = ["", "?user_id=", `?user_id=${userId}`, "?user_id=ana", "?user_id=root", "?user_id=nobody"]
    .map(async (query) => (await fixture.send("GET", `/api/spaces${query}`, { as })).body.count);
  assert.deepEqual(await Promise.all(counts), [1, 1, 1, 1, 0, 0]);
});
