import assert from "node:assert/strict";
import { cliFixture, CONNECTION } from "../../../tests/support/in_process/cli_records_fixture.ts";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import type { Admin } from "../../ops/admin/mod.ts";
import { runIn } from "../run_fixture.ts";

const SERVER = "http://127.0.0.1:3000";

Deno.test("whoami names the user, and logout revokes and deletes the token", async () => {
  await using ann = await cliFixture();
  assert.equal((await ann.run(["whoami"])).stdout, `Connected to ${SERVER} as ann (ann@example.com)\n`);
  const json = JSON.parse((await ann.run(["whoami", "--json"])).stdout);
  assert.deepEqual(Object.keys(json), ["server", "user_id", "username", "email"]);

  const saved = ann.files.get(CONNECTION)!;
  assert.equal((await ann.run(["logout"])).stdout, `Signed out of ${SERVER}, and revoked the token\n`);
  assert.match((await ann.run(["whoami"])).stderr, /Not connected/);
  assert.deepEqual(await ann.run(["logout"]), { code: 0, stdout: "Not connected\n", stderr: "" });

  ann.files.set(CONNECTION, saved);
  assert.match((await ann.run(["whoami"])).stderr, /no longer accepts the token/);
  assert.equal((await ann.run(["logout"])).stdout, `Signed out of ${SERVER}\n`);
});

Deno.test("logout keeps a token that it cannot revoke, unless it is forced", async () => {
  await using ann = await cliFixture();
  const offline = { fetch: () => Promise.reject(new TypeError("connection refused")) };
  const { code, stderr } = await ann.run(["logout"], "", offline);
  assert.deepEqual([code, ann.files.has(CONNECTION)], [1, true]);
  assert.match(stderr, /still signed in/);
  assert.match((await ann.run(["logout", "--force"], "", offline)).stderr, /could not be revoked/);
  assert(!ann.files.has(CONNECTION));
});

Deno.test("ping and cluster members use the saved connection only without a server configuration", async () => {
  await using ann = await cliFixture();
  const urls: string[] = [];
  const fetch = (url: string) => (urls.push(url), Promise.resolve(Response.json({ version: "1", zone: "au" })));

  ann.files.set(CONNECTION, JSON.stringify({ server: "https://knot.example.com", token: "t" }));
  const ping = async (io = {}) => JSON.parse((await ann.run(["ping", "--json"], "", { fetch, ...io })).stdout);
  assert.deepEqual(await ping(), { server: "https://knot.example.com", healthy: true, version: "1", zone: "au" });
  assert.doesNotMatch((await ping({ env: { KNOT_DATA_DIR: "/data" } })).server, /example/);
  ann.files.set("/work/knot.toml", "[server]\n");
  assert.doesNotMatch((await ping()).server, /example/);
  assert.match((await ann.run(["cluster", "members"])).stderr, /no server is running/);
});

Deno.test("cluster members prints the same through the saved connection as on the server", async () => {
  await using ann = await cliFixture();
  const { node } = ann.server, still = { roundTripMs: 1.5, clockOffsetMs: 0 };
  const members = [
    memberStatus("au", { ...still, self: true }),
    memberStatus("gb", { ...still, relayed: true }),
    memberStatus("us", { ...still, state: "left" }),
  ];
  node.setStatus({ members });
  const admin = { members: () => Promise.resolve(node.status()), peerViews: () => node.peerViews() };
  const connection = { admin: admin as unknown as Admin, [Symbol.asyncDispose]: () => Promise.resolve() };
  for (const flags of [[], ["--json"], ["--connectivity"]]) {
    const args = ["cluster", "members", ...flags];
    const local = await runIn({ admin: { connect: () => Promise.resolve(connection) } }, ...args);
    assert.equal(local.code, 0, local.stderr);
    assert.deepEqual(await ann.run(args), local);
  }
});
