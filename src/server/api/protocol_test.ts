import { OPERATOR } from "../../model/accounts/mod.ts";
import assert from "node:assert/strict";
import { pack, Unpackr } from "msgpackr";
import { apiFixture } from "../../../tests/support/in_process/api_fixture.ts";

const MESSAGE_PACK = "application/msgpack";

Deno.test("MessagePack requests and responses match upstream's client", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const raw = new Uint8Array(pack({ name: "devs", max_spaces: 3 }));
  const created = await fixture.send("POST", "/api/groups", { as, raw, headers: { "content-type": MESSAGE_PACK } });
  assert.equal(created.status, 201);
  const response = await fixture.api.app.request("/api/groups/devs", {
    headers: { authorization: `Bearer ${as}`, accept: MESSAGE_PACK },
  });
  assert.equal(response.headers.get("content-type"), MESSAGE_PACK);
  const group = new Unpackr({ useRecords: false }).unpack(new Uint8Array(await response.arrayBuffer()));
  assert.deepEqual([group.name, group.max_spaces, group.group_id], ["devs", 3, created.body.group_id]);
  const rejected = await fixture.api.app.request("/api/groups", { headers: { accept: `${MESSAGE_PACK};q=1, */*` } });
  assert.match(
    new Unpackr({ useRecords: false }).unpack(new Uint8Array(await rejected.arrayBuffer())).error,
    /Authentication required/,
  );
});

Deno.test("unsupported media types return 415, and malformed bodies 400", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const post = (raw: BodyInit, type?: string) =>
    fixture.send("POST", "/api/groups", { as, raw, headers: type === undefined ? {} : { "content-type": type } });
  assert.equal((await post("{}", "text/plain")).status, 415);
  assert.equal((await post("a=b", "application/x-www-form-urlencoded")).status, 415);
  assert.match((await post(new Uint8Array(0))).body.fields.name, /required/, "an empty body has no fields");
  assert.equal((await post(new TextEncoder().encode("{}"))).status, 415);
  for (const text of ["{", "", "nul", '{"a":1}}']) {
    assert.equal((await post(text, "application/json")).status, 400, text);
  }
  const hostile = [
    new Uint8Array(0),
    new Uint8Array([0xc1]),
    new Uint8Array([0xdd, 0xff, 0xff, 0xff, 0xff]),
    new Uint8Array([0xdb, 0xff, 0xff, 0xff, 0xff, 0x61]),
    new Uint8Array(9_000).fill(0x91),
  ];
  for (const bytes of hostile) assert.equal((await post(bytes, MESSAGE_PACK)).status, 400, `${bytes.slice(0, 5)}`);
  for (const text of ["[]", "7", "null", '"x"']) {
    const { status, body } = await post(text, "application/json; charset=utf-8");
    assert.deepEqual([status, Object.keys(body)], [400, ["error", "code", "fields"]], text);
  }
});

Deno.test("__proto__ in a body causes no prototype pollution", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const raw = '{"name":"devs","__proto__":{"max_spaces":7},"constructor":{"prototype":{"polluted":true}}}';
  assert.equal(
    (await fixture.send("POST", "/api/groups", { as, raw, headers: { "content-type": "application/json" } })).status,
    201,
  );
  assert.equal((await fixture.send("GET", "/api/groups/devs", { as })).body.max_spaces, 0);
  assert.equal(({} as { polluted?: boolean }).polluted, undefined);
});

Deno.test("If-Match merges edits of different fields", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  await fixture.user("ann", { max_spaces: 1 });
  const read = await fixture.send("GET", "/api/users/ann", { as });
  const tag = read.headers.get("etag")!;
  assert.match(tag, /^"[0-9a-f]{16}"$/);
  await fixture.send("PUT", "/api/users/ann", { as, body: { max_spaces: 2 } });
  const whole = { ...read.body, github_username: "ann" };
  const changed = await fixture.send("PUT", "/api/users/ann", { as, body: whole, headers: { "if-match": tag } });
  assert.equal(changed.status, 200);
  const { body: after, headers } = await fixture.send("GET", "/api/users/ann", { as });
  assert.deepEqual([after.max_spaces, after.github_username], [2, "ann"]);
  assert.equal(changed.headers.get("etag"), headers.get("etag"));
  const stale = await fixture.send("PUT", "/api/users/ann", { as, body: whole });
  assert.equal(stale.status, 200);
  assert.equal((await fixture.send("GET", "/api/users/ann", { as })).body.max_spaces, 1, "without it, the body counts");
});

Deno.test("If-Match rejects overwriting a concurrent change", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  await fixture.group("devs");
  const read = await fixture.send("GET", "/api/groups/devs", { as });
  const ifMatch = { "if-match": read.headers.get("etag")! };
  await fixture.send("PUT", "/api/groups/devs", { as, body: { max_spaces: 7 } });
  const late = await fixture.send("PUT", "/api/groups/devs", { as, body: { max_spaces: 8 }, headers: ifMatch });
  assert.equal(late.status, 412);
  assert.deepEqual(late.body.fields, { max_spaces: "was modified by another user" });
  assert.equal(fixture.resources.groups.get(OPERATOR, "devs")!.max_spaces, 7);
  for (const body of [{ max_spaces: 7 }, { max_spaces: 0 }, { compute_units: 3 }]) {
    const { status } = await fixture.send("PUT", "/api/groups/devs", { as, body, headers: ifMatch });
    assert.equal(status, 200, "agreed, untouched, or another field");
  }
  assert.equal(fixture.resources.groups.get(OPERATOR, "devs")!.max_spaces, 7);
});

Deno.test("If-Match accepts only one of several concurrent edits of a field", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  await fixture.group("devs");
  const headers = { "if-match": (await fixture.send("GET", "/api/groups/devs", { as })).headers.get("etag")! };
  const put = (body: object) => fixture.send("PUT", "/api/groups/devs", { as, body, headers });
  const responses = await Promise.all([1, 2, 3].map((max_spaces) => put({ max_spaces })));
  assert.deepEqual(responses.map(({ status }) => status), [200, 412, 412]);
  assert.equal(fixture.resources.groups.get(OPERATOR, "devs")!.max_spaces, 1);
  const others = await Promise.all([put({ compute_units: 5 }), put({ storage_units: 6 }), put({ max_tunnels: 7 })]);
  assert.deepEqual(others.map(({ status }) => status), [200, 200, 200], "edits of different fields are merged");
  const { compute_units, storage_units, max_tunnels } = fixture.resources.groups.get(OPERATOR, "devs")!;
  assert.deepEqual([compute_units, storage_units, max_tunnels], [5, 6, 7]);
});

Deno.test("a write returns the ETag of its own version, not of a later one", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  await fixture.group("devs");
  const responses = await Promise.all(
    [1, 2].map((max_spaces) => fixture.send("PUT", "/api/groups/devs", { as, body: { max_spaces } })),
  );
  const [first, second] = responses.map(({ headers }) => headers.get("etag")!);
  assert.notEqual(first, second);
  assert.equal(second, (await fixture.send("GET", "/api/groups/devs", { as })).headers.get("etag"));
  const put = (tag: string, body: object) =>
    fixture.send("PUT", "/api/groups/devs", { as, body, headers: { "if-match": tag } });
  assert.equal((await put(first, { max_spaces: 3 })).status, 412);
  assert.equal((await put(second, { max_spaces: 3 })).status, 200);
  assert.equal((await put(second, { max_spaces: 4 })).status, 412);
  assert.equal((await put(second, { compute_units: 4 })).status, 200, "the returned version is known");
});

Deno.test("If-Match returns 412 for an unknown version, and * matches any", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  await fixture.group("devs");
  const put = (tag: string) =>
    fixture.send("PUT", "/api/groups/devs", { as, body: { max_spaces: 2 }, headers: { "if-match": tag } });
  for (const tag of ['"0123456789abcdef"', "nonsense", '""']) {
    const { status, body } = await put(tag);
    assert.equal(status, 412);
    assert.match(body.error, /fetch the record again/);
  }
  assert.equal((await put("*")).status, 200);
  assert.equal(
    (await put('"0123456789abcdef", ' + (await fixture.send("GET", "/api/groups/devs", { as })).headers.get("etag")))
      .status,
    200,
  );
});

Deno.test("an ETag modified by a compressing proxy is recognized", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  await fixture.group("devs");
  const get = () => fixture.send("GET", "/api/groups/devs", { as });
  for (const mark of [(tag: string) => `W/${tag}`, (tag: string) => tag.replace(/"$/, '-gzip"')]) { // nginx; Apache, Caddy
    const tag = mark((await get()).headers.get("etag")!);
    const headers = { "if-match": tag };
    const changed = await fixture.send("PUT", "/api/groups/devs", { as, headers, body: { max_spaces: tag.length } });
    assert.equal(changed.status, 200, tag);
  }
});

Deno.test("a user's unversioned fields are returned regardless of the client's ETag", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const user_id = await fixture.user("ann");
  const tag = (await fixture.send("GET", "/api/users/ann", { as })).headers.get("etag")!;
  const space = { op: "create", kind: "space", id: "01920000-0000-7000-8000-000000000001" } as const;
  await fixture.node.write([{ ...space, fields: { user_id, name: "a", template_id: "" } }]);
  const { body } = await fixture.send("GET", "/api/users/ann", { as, headers: { "if-none-match": tag } });
  assert.equal(body.number_spaces, 1);
});

Deno.test("If-Match uses the full template even if another caller read a redacted view of that version", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  await fixture.user("ann");
  const ann = (await fixture.signIn("ann")).sessionToken;
  const template = { name: "debian", platform: "docker", job: "image: a", volumes: "volumes:\n  home:" };
  await fixture.send("POST", "/api/templates", { as, body: template });
  await fixture.send("GET", "/api/templates/debian", { as: ann });
  const tag = (await fixture.send("GET", "/api/templates/debian", { as })).headers.get("etag")!;
  await fixture.send("PUT", "/api/templates/debian", { as, body: { description: "by another admin" } });
  await fixture.send("PUT", "/api/templates/debian", { as, body: { volumes: "" }, headers: { "if-match": tag } });
  assert.equal((await fixture.send("GET", "/api/templates/debian", { as })).body.volumes, "");
});

Deno.test("If-Match rejects a merge that would empty the group restriction", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const [a, b, c] = [await fixture.group("a"), await fixture.group("b"), await fixture.group("c")];
  await fixture.send("POST", "/api/templates", { as, body: { name: "debian", platform: "docker", groups: [a, b] } });
  const tag = (await fixture.send("GET", "/api/templates/debian", { as })).headers.get("etag")!;
  const put = (groups: string[]) =>
    fixture.send("PUT", "/api/templates/debian", { as, body: { groups }, headers: { "if-match": tag } });
  assert.equal((await put([a])).status, 200);
  assert.equal((await put([b])).status, 412);
  assert.deepEqual((await fixture.send("GET", "/api/templates/debian", { as })).body.groups, [a]);
  assert.equal((await put([b, c])).status, 200, "something is left");
  assert.deepEqual((await fixture.send("GET", "/api/templates/debian", { as })).body.groups, [c]);
});

Deno.test("wait and copies are passed to the node, and invalid values return 400 without a write", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const cases: Array<[string, unknown]> = [
    ["", undefined],
    ["?wait=&copies=", undefined], // Generated clients send unset parameters like this.
    ["?wait=1s", { waitMs: 1_000, copies: "all" }],
    ["?wait=250ms&copies=majority", { waitMs: 250, copies: "majority" }],
    ["?copies=2", { waitMs: 1_000, copies: 2 }],
    ["?wait=99999s&copies=all", { waitMs: 30_000, copies: "all" }],
  ];
  for (const [index, [query, options]] of cases.entries()) {
    assert.equal((await fixture.send("POST", `/api/groups${query}`, { as, body: { name: `g${index}` } })).status, 201);
    assert.deepEqual(fixture.node.written.at(-1)!.options, options, query);
  }
  const count = fixture.node.count("group");
  for (const query of ["?wait=soon", "?copies=few", "?copies=0", "?wait=-1s"]) {
    assert.equal(
      (await fixture.send("POST", `/api/groups${query}`, { as, body: { name: "late" } })).status,
      400,
      query,
    );
  }
  assert.equal(fixture.node.count("group"), count);
});

Deno.test("a read with wait returns when the record arrives, and is authorized again", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const reading = fixture.send("GET", "/api/groups/devs?wait=5s", { as });
  assert.equal((await fixture.send("GET", "/api/groups/devs", { as })).status, 404);
  await fixture.group("devs");
  const read = await reading;
  assert.deepEqual([read.status, read.body.name], [200, "devs"]);
  assert.equal((await fixture.send("GET", "/api/groups/ops?wait=soon", { as })).status, 400);

  const { sessionToken: lost } = await fixture.signIn("root");
  const rejected = fixture.send("GET", "/api/groups/ops?wait=5s", { as: lost });
  assert.equal((await fixture.send("POST", "/api/auth/logout", { as: lost })).status, 200);
  await fixture.group("ops");
  assert.equal((await rejected).status, 401);
});

Deno.test("a failed write returns 507, or 503 with Retry-After", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  fixture.node.failures.push({ kind: "storage_failed", reason: "ENOSPC /srv/knot.db" });
  const full = await fixture.send("POST", "/api/groups", { as, body: { name: "devs" } });
  assert.equal(full.status, 507);
  assert.ok(!full.text.includes("/srv"));
  fixture.node.failures.push({ kind: "unavailable", reason: "The clock is 40 s off" });
  const busy = await fixture.send("POST", "/api/groups", { as, body: { name: "devs" } });
  assert.deepEqual([busy.status, busy.headers.get("retry-after"), busy.body.error], [
    503,
    "1",
    "The clock is 40 s off",
  ]);
});

Deno.test("unknown routes under /api are 404 in JSON", async () => {
  await using fixture = await apiFixture();
  for (
    const [method, path] of [["GET", "/api/nothing"], ["DELETE", "/api/users/a/b/c"], ["POST", "/api/"]]
  ) {
    const { status, body } = await fixture.send(method, path);
    assert.deepEqual([status, body], [404, { error: "Route not found", code: "route_not_found" }], `${method} ${path}`);
  }
});

Deno.test("trailing slashes in the server URL or path reach the same route", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  assert.equal((await fixture.send("POST", "//api/groups/", { as, body: { name: "a/" } })).status, 201);
  assert.equal((await fixture.send("GET", "/api/groups/a%2F", { as })).body.name, "a/");
  // An empty script variable must not select a shorter path.
  assert.equal((await fixture.send("DELETE", "/api/users//sessions", { as })).status, 404);
});

Deno.test("an unsupported method returns 405 with the allowed methods", async () => {
  await using fixture = await apiFixture();
  for (
    const [method, path, allow] of [
      ["PATCH", "/api/groups", "GET, POST"],
      ["DELETE", "/api/users", "GET, POST"],
      ["POST", "/api/groups/x", "DELETE, GET, PUT"],
    ]
  ) {
    const { status, headers, body } = await fixture.send(method, path);
    assert.deepEqual([status, headers.get("allow")], [405, allow], `${method} ${path}`);
    assert.match(body.error, new RegExp(`${method} is not allowed`));
  }
});

Deno.test("a client disconnect during the body is not a server error", async () => {
  await using fixture = await apiFixture();
  const raw = new ReadableStream({ pull: (controller) => controller.error(new Error("connection reset")) });
  const headers = { "content-type": "application/json" };
  const { status } = await fixture.send("POST", "/api/auth", { raw, headers });
  assert.equal(status, 400);
  assert.ok(!fixture.log.lines.some(({ level }) => level === "error"));
});

Deno.test("a handler exception is logged and returns 500 without details", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  fixture.resources.groups.list = () => {
    throw new Error("secret detail");
  };
  const { status, text } = await fixture.send("GET", "/api/groups", { as });
  assert.equal(status, 500);
  assert.ok(!text.includes("secret detail"));
  assert.ok(
    fixture.log.lines.some(({ level, fields }) =>
      level === "error" && JSON.stringify(fields).includes("secret detail")
    ),
  );
});

Deno.test("responses include security headers", async () => {
  await using fixture = await apiFixture();
  for (const path of ["/api/ping", "/api/nothing", "/api/auth/using-totp"]) {
    const { headers } = await fixture.send("GET", path);
    assert.equal(headers.get("x-content-type-options"), "nosniff", path);
    assert.equal(headers.get("cache-control"), "no-store", path);
    assert.match(headers.get("content-security-policy")!, /default-src 'none'/, path);
  }
});

Deno.test("cursor pagination is stable under concurrent deletions", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const names = ["a", "B", "c 2", "c 10", "d"];
  for (const name of names.toReversed()) await fixture.group(name);
  const part = async (query: string) => (await fixture.send("GET", `/api/groups?${query}`, { as })).body;
  const first = await part("limit=2");
  assert.deepEqual([first.count, first.groups.map(({ name }: { name: string }) => name)], [5, ["a", "B"]]);
  await fixture.send("DELETE", "/api/groups/B", { as });
  const second = await part(`limit=2&cursor=${first.next_cursor}`);
  assert.deepEqual(second.groups.map(({ name }: { name: string }) => name), ["c 2", "c 10"]);
  const last = await part(`limit=2&cursor=${second.next_cursor}`);
  assert.deepEqual([last.groups[0].name, "next_cursor" in last], ["d", false]);
  assert.deepEqual(Object.keys(await part("")), ["count", "groups"]);
  assert.deepEqual((await part("limit=none")).fields, { limit: "must be a positive integer" });
});
