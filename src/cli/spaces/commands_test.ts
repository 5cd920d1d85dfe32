import assert from "node:assert/strict";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";

const NEVER = "1970-01-01T00:00:00.000Z";

/** Mocks `fetch`: accepts every write, and returns these bodies to successive reads, repeating the last. */
function responding(...bodies: readonly object[]) {
  let reads = 0;
  return (_url: string, { method = "GET" }: { method?: string }) =>
    Promise.resolve(Response.json(method === "GET" ? bodies[Math.min(reads++, bodies.length - 1)] : {}));
}

Deno.test("start prints its progress, and the reason for a failure", async () => {
  await using ann = await cliFixture();
  const start = async (...bodies: object[]) =>
    await ann.run(["spaces", "start", "web"], "", { fetch: responding(...bodies), stdoutIsTerminal: true });
  const failing = { state: "starting", reason: "port 80 is already allocated" };
  assert.equal(
    (await start({ state: "starting", reason: "" }, failing, failing, { state: "running" })).stderr,
    "starting …\nstarting: port 80 is already allocated …\n",
  );
  const closed = await start({ state: "starting" }, {
    state: "stopped",
    reason: "The template's schedule does not allow a start now.",
  });
  assert.equal(closed.code, 1);
  assert.match(closed.stderr, /knot: Cannot start space "web": The template's schedule does not allow a start now\./);
});

Deno.test("start keeps waiting after a dropped connection", async () => {
  await using ann = await cliFixture();
  const bodies = [{ state: "starting" }, undefined, { state: "running" }];
  const fetch = (_url: string, { method = "GET" }: { method?: string }) => {
    const body = method === "GET" ? bodies.shift() : {};
    return body === undefined
      ? Promise.reject(new TypeError("connection reset"))
      : Promise.resolve(Response.json(body));
  };
  assert.deepEqual(await ann.run(["spaces", "start", "web"], "", { fetch }), {
    code: 0,
    stdout: 'Space "web" is running\n',
    stderr: "",
  });
});

Deno.test("show omits the start time of a stopped space", async () => {
  await using ann = await cliFixture();
  const space = { name: "web", state: "stopped", started_at: NEVER };
  const { stdout } = await ann.run(["spaces", "show", "web"], "", { fetch: responding(space) });
  assert.match(stdout, /^started_at: *$/m);
});

Deno.test("an invalid --tail and an empty archive are rejected", async () => {
  await using ann = await cliFixture();
  const run = async (...args: string[]) => {
    const { code, stderr } = await ann.run(["spaces", ...args], "", { fetch: responding({}) });
    return `${code} ${stderr}`;
  };
  assert.match(await run("logs", "web", "--tail", "x"), /^2 .*a number of lines/);
  const openFile = () => new Blob([]).stream();
  const empty = await ann.run(["spaces", "import", "web", "home.tar"], "", { fetch: responding({}), openFile });
  assert.match(empty.stderr, /Cannot import "home\.tar" into space "web": the file is empty/);
});

Deno.test("export and import use the standard streams for -", async () => {
  await using ann = await cliFixture();
  const saved = await ann.run(["spaces", "export", "web", "-"], "", {
    fetch: () => Promise.resolve(new Response("an archive")),
  });
  assert.deepEqual(saved, { code: 0, stdout: "an archive", stderr: 'Exported the volumes of space "web": 0.0 MB\n' });
  let sent = "";
  const filled = await ann.run(["spaces", "import", "web", "-"], "", {
    inputBytes: () => new Blob(["an archive"]).stream(),
    fetch: async (_url, { body }) => {
      sent += await new Response(body).text();
      return new Response();
    },
  });
  assert.deepEqual([filled.code, sent], [0, "an archive"], filled.stderr);
});

Deno.test("cp names a downloaded directory after its source path", async () => {
  await using ann = await cliFixture();
  const names: unknown[] = [];
  for (const path of ["/srv/data/", "/srv/data/.", "/"]) {
    await ann.run(["spaces", "cp", `web:${path}`, "."], "", {
      fetch: responding({}),
      isDirectory: () => true,
      unpackFiles: (_archive, _directory, name) => {
        names.push(name);
        return Promise.resolve([]);
      },
    });
  }
  assert.deepEqual(names, ["data", ".", "."]);
});

Deno.test("exec passes options to the program without --", async () => {
  await using ann = await cliFixture();
  let sent = "";
  const fetch = (_url: string, { body = "" }: { body?: unknown }) => {
    sent = String(body);
    return Promise.resolve(new Response('{"exit_code":0}\n'));
  };
  assert.equal((await ann.run(["spaces", "exec", "web", "--workdir", "/tmp", "ls", "-l", "/"], "", { fetch })).code, 0);
  assert.deepEqual(JSON.parse(sent), { command: ["ls", "-l", "/"], workdir: "/tmp" });
});

Deno.test("logs accepts docker's durations and negative tail, and cp an owner with a dot", async () => {
  await using ann = await cliFixture();
  const urls: string[] = [];
  const fetch = (url: string) => (urls.push(url.split("/api/spaces/")[1]), Promise.resolve(new Response("")));
  await ann.run(["spaces", "logs", "web", "-f", "--tail=-1", "--since", "1.5h", "--until", "500ms"], "", { fetch });
  await ann.run(["spaces", "cp", "ann.lee--web:/a", "-"], "", { fetch });
  assert.deepEqual(urls, ["web/logs?tail=all", "ann.lee--web/files?path=%2Fa"]);
});

Deno.test("delete explains how to undo it, if the space ever had volumes", async () => {
  await using ann = await cliFixture();
  const remove = async (has_ever_started: boolean) =>
    (await ann.run(["spaces", "delete", "web"], "", { fetch: responding({ has_ever_started }) })).stdout;
  assert.equal(await remove(false), 'Deleted space "web"\n');
  assert.match(await remove(true), /^Deleted space "web"\. Bring it back .* knot spaces undelete web\n$/);
});

Deno.test("delete does not offer undelete if the space's host was removed", async () => {
  await using ann = await cliFixture();
  const fetch = responding({ has_ever_started: true, host_state: "removed" });
  assert.equal((await ann.run(["spaces", "delete", "web"], "", { fetch })).stdout, 'Deleted space "web"\n');
});

Deno.test("list shows the ID of a deleted owner's space if the server has no name for it", async () => {
  await using ann = await cliFixture();
  const fetch = responding({ user_id: "u1", spaces: [{ space_id: "s1", name: "web", user_id: "gone", username: "" }] });
  assert.match(
    (await ann.run(["spaces", "list", "--all-users"], "", { fetch })).stdout,
    /^s1 .* Space "web" of a deleted user$/m,
  );
});

Deno.test("edit switches the template by name", async () => {
  await using ann = await cliFixture();
  const { node } = ann.server;
  const user_id = node.findByName("user", "username", "ann")!.id;
  const { nodeId } = node.status();
  await node.write([
    { op: "create", kind: "template", id: "t1", fields: { name: "Box", platform: "docker", active: true } },
    { op: "create", kind: "space", id: "s1", fields: { name: "web", user_id, template_id: "t0", node_id: nodeId } },
  ]);
  const unknown = await ann.run(["spaces", "edit", "web", "--template", "Bax"]);
  assert.match(unknown.stderr, /Cannot edit space "web": "Bax" not found; available: Box/);
  const rejected = await ann.run(["spaces", "edit", "web", "--template", "box"]);
  assert.match(rejected.stderr, /template_id cannot run now on the server of this space/);
  const self = memberStatus("au", { self: true });
  node.setStatus({ members: [{ ...self, id: nodeId, metadata: { ...self.metadata!, runtimes: ["docker"] } }] });
  const changed = await ann.run(["spaces", "edit", "web", "--template", "Box"]);
  assert.equal(changed.stdout, 'Updated space "web"\n', changed.stderr);
  assert.equal(node.get("space", "s1")?.fields.template_id, "t1");
});

Deno.test("list qualifies the names of shared spaces, and show reports health and an available update", async () => {
  await using ann = await cliFixture();
  const own = { name: "web", user_id: "1", update_available: true, health_known: true, healthy: false };
  const spaces = [own, { name: "web", user_id: "2", username: "ben" }];
  const listed = await ann.run(["spaces", "list"], "", { fetch: responding({ user_id: "1" }, { spaces }) });
  assert.match(listed.stdout, /^web .*\nben--web /m);
  const shown = await ann.run(["spaces", "show", "web"], "", { fetch: responding(own) });
  assert.match(shown.stdout, /health: +unhealthy\nupdate: +available: run knot spaces update web/);
});

Deno.test("create --start --no-wait requests the start and returns", async () => {
  await using ann = await cliFixture();
  const requests: string[] = [];
  const fetch = (url: string, { method = "GET" }: { method?: string }) => {
    requests.push(`${method} ${new URL(url).pathname}`);
    const templates = [{ template_id: "t", name: "box" }];
    return Promise.resolve(Response.json({ ...templates[0], templates, space_id: "s" }));
  };
  const { stdout } = await ann.run("spaces create web --template box --zone au --start --no-wait".split(" "), "", {
    fetch,
  });
  assert.equal(stdout, 'Created space "web". Follow its start with knot spaces wait web\n');
  assert.equal(requests.at(-1), "POST /api/spaces/s/start");
});
