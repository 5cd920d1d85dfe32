import assert from "node:assert/strict";
import { systemClock } from "../../base/mod.ts";
import { cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";

Deno.test("templates round-trip through a file, and validate reports errors", async () => {
  await using ann = await cliFixture();
  await ann.run(
    ["templates", "create", "debian", "--file", "-"],
    "platform: docker\njob: |\n  image: debian:${{ .var.tag }}\n",
  );
  const { stdout: yaml } = await ann.run(["templates", "export", "debian"]);
  assert.match(yaml, /^name: debian\n(.*\n)*job: \|\n {2}image: debian:\$\{\{ \.var\.tag \}\}\n/);
  assert.equal(JSON.parse((await ann.run(["templates", "export", "debian", "--json"])).stdout).name, "debian");
  assert.match((await ann.run(["templates", "import", "-"], yaml)).stdout, /^Updated template /);
  const renamed = yaml.replace("debian", "other");
  assert.match((await ann.run(["templates", "import", "-"], renamed)).stdout, /^Created template /);

  assert.deepEqual(await ann.run(["templates", "validate", "-"], yaml), {
    code: 0,
    stdout: "- is valid\n",
    stderr: "Warning: -: job: .var.tag is not a variable in this zone\n",
  });
  const { code, stderr } = await ann.run(["templates", "validate", "-"], "platform: docker\njob: |\n  image: [x\n");
  assert.equal(code, 1);
  assert.match(stderr, /^knot: -: job, line \d: /);
});

Deno.test("an HTML response, such as a captive portal's, is reported as such", async () => {
  await using ann = await cliFixture();
  const fetch = () => Promise.resolve(new Response("<h1>Welcome</h1>", { headers: { "Content-Type": "text/html" } }));
  for (const args of [["groups", "list"], ["groups", "show", "a"], ["groups", "edit", "a", "--set", "max_spaces=1"]]) {
    const { code, stderr } = await ann.run(args, "", { fetch });
    assert.equal(code, 1);
    assert.match(
      stderr,
      /^knot: Cannot .*: the response from http:\S+ is not JSON\. Is this a knot server\?\n$/,
      args.join(" "),
    );
  }
});

Deno.test("a corrupted token is rejected without being printed", async () => {
  await using ann = await cliFixture();
  for (const command of [["users", "list"], ["ping"]]) {
    const run = (token: string) =>
      ann.run(command, "", {
        env: { KNOT_SERVER: "http://h", KNOT_TOKEN: token },
        fetch: (_url, { headers }) => Promise.resolve(Response.json({ users: [], sent: new Headers(headers) })),
      });
    assert.equal((await run("knot_abc\r")).code, 0);
    for (const token of ["knot_abc\rdef", "knot_abc…", " "]) {
      const { code, stderr } = await run(token);
      assert.deepEqual([code, stderr], [2, "knot: The token is malformed or incomplete. Copy it again\n"]);
    }
  }
});

Deno.test("knot audit lists actors and events", async () => {
  await using ann = await cliFixture();
  await ann.run(["groups", "create", "dev"]);
  const { stdout } = await ann.run(["audit", "--event", "Group Create"]);
  assert.match(stdout, /^WHEN +ACTOR +EVENT +DETAILS +ZONE\n.* ann +Group Create /);
  const [entry] = JSON.parse((await ann.run(["audit", "--limit", "1", "--json"])).stdout);
  const rejected = await ann.run(["audit", "--limit", "all"]);
  assert.deepEqual([rejected.code, rejected.stderr], [
    2,
    'knot: Cannot show the audit log: --limit must be a whole number, not "all"\n',
  ]);
  assert.equal(entry.event, "Group Create");
  assert.match((await ann.run(["audit", "--event", "Login Success"])).stdout, /ann signed in \(from \S+\)/);
});

Deno.test("knot events prints changes until the stream ends", async () => {
  await using ann = await cliFixture();
  const event = (data: unknown) => `event: message\ndata: ${JSON.stringify(data)}\n\n`;
  const text = 'event: connected\ndata: {"status":"ok"}\n\n: keep-alive\n\n' +
    event({ type: "users:changed", payload: { id: "1" } }) + event({ type: "groups:deleted", payload: { id: "2" } });
  const bytes = new TextEncoder().encode(text);
  const fetch = () => Promise.resolve(new Response(ReadableStream.from([bytes.subarray(0, 70), bytes.subarray(70)])));
  const followed = await ann.run(["events", "--follow"], "", { fetch });
  assert.equal(followed.stdout, "users:changed  1\ngroups:deleted  2\n");
  assert.match(followed.stderr, /closed the event stream: run the command again/);
  const { code, stdout } = await ann.run(["events", "--json"], "", { fetch });
  assert.deepEqual([code, stdout], [0, '{"type":"users:changed","payload":{"id":"1"}}\n']);
});

Deno.test("knot events exits when keepalives stop", async () => {
  await using ann = await cliFixture();
  const silent = new ReadableStream({ start: (controller) => controller.enqueue(new TextEncoder().encode(":\n")) });
  const { after } = systemClock;
  systemClock.after = (_delayMs, run) => after(20, run);
  try {
    const cut = new ReadableStream({ pull: (controller) => controller.error(new TypeError("error reading a body")) });
    for (const response of [new Response(silent), new Response(cut), new Promise<Response>(() => {})]) {
      const { code, stderr } = await ann.run(["events", "--follow"], "", { fetch: () => Promise.resolve(response) });
      assert.equal(code, 1);
      assert.match(stderr, /^knot: The event stream from http:\S+ timed out: run the command again\n$/);
    }
  } finally {
    systemClock.after = after;
  }
});
