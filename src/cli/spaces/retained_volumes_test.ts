import assert from "node:assert/strict";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";

/** A second server and its unused volumes. */
const FAR = "https://127.0.0.2:3000";
const VOLUMES = [{
  name: "s1-home",
  size_bytes: 4096,
  space_name: "web",
  username: "ann",
  node_hostname: "knot-gb",
  seconds_left: 6 * 86_400,
  reason: "moved",
  message: "its space has moved",
}];

Deno.test("undelete restores a space by name", async () => {
  await using ann = await cliFixture();
  const user_id = ann.server.node.findByName("user", "username", "ann")!.id;
  const space = { name: "web", user_id };
  await ann.server.node.write([
    { op: "create", kind: "kept_volume", id: "old", fields: { space, volumes: { "old-home": "old-home" } } },
  ]);
  assert.match((await ann.run(["spaces", "undelete"])).stdout, /^NAME .*\nweb +ann .*in 7 days +old\n$/);
  assert.match((await ann.run(["spaces", "undelete", "shop"])).stderr, /not found\. See knot spaces undelete/);
  const back = await ann.run(["spaces", "undelete", "web"]);
  assert.match(back.stdout, /^Undeleted space "web"/, back.stderr);
  assert.equal(ann.server.node.findByName("space", "name", "web", user_id)?.fields.name, "web");
});

Deno.test("unused volumes of all servers are listed, and deleted after confirmation", async () => {
  await using ann = await cliFixture();
  const far = memberStatus("gb", {});
  ann.server.node.setStatus({
    members: [{ ...far, metadata: { ...far.metadata!, apiEndpoint: FAR, runtimes: ["docker"] } }],
  });
  const requests: string[] = [];
  const fetch = (url: string, { method = "GET" }: { method?: string }) => {
    requests.push(`${method} ${url}`);
    const home = { count: 0, volumes: [], other_servers: [{ hostname: "knot-gb", url: `${FAR}/` }] };
    return Promise.resolve(Response.json(url.startsWith(FAR) ? { volumes: VOLUMES, other_servers: [] } : home));
  };
  const run = (args: readonly string[], typed?: string) =>
    ann.run(["spaces", "volumes", ...args], "", {
      fetch,
      stdinIsTerminal: typed !== undefined,
      readLine: () => Promise.resolve(typed),
    });
  assert.match((await run([])).stdout, /^NAME .*\ns1-home +4 kB +web +ann +knot-gb +in 6 days +its space has moved\n$/);
  assert.match((await run(["delete", "s1-home"])).stderr, /confirmation requires a terminal\. Add --yes/);
  assert.match((await run(["delete", "s1-home"], "n")).stderr, /of space "web" on knot-gb.*Nothing was deleted/s);
  assert.ok(!requests.some((call) => call.startsWith("DELETE")));
  assert.match((await run(["delete", "s1-home"], "y")).stdout, /^Deleted volume "s1-home"/);
  assert.equal(requests.at(-1), `DELETE ${FAR}/api/volumes/unused/s1-home`);
});

Deno.test("undelete requires --server if several servers have the space's volumes", async () => {
  await using ann = await cliFixture();
  const requests: string[] = [];
  const fetch = (url: string, { method = "GET" }: { method?: string }) => {
    requests.push(`${method} ${url}`);
    const isFar = url.startsWith(FAR);
    const row = { space_id: "s1", name: "web", username: "ann", node_hostname: isFar ? "knot-gb" : "knot-au" };
    return Promise.resolve(Response.json({ spaces: [row], other_servers: isFar ? [] : [{ url: FAR }] }));
  };
  const undelete = (...args: string[]) => ann.run(["spaces", "undelete", ...args], "", { fetch });
  for (const name of ["web", "s1"]) {
    assert.match((await undelete(name)).stderr, /2 matches found\. Select one by its ID or with --server/);
  }
  assert.match((await undelete("web", "--server", "knot-fr")).stderr, /not found/);
  assert.match((await undelete("web", "--server", "knot-gb")).stdout, /^Undeleted space "web"/);
  assert.equal(requests.at(-1), `POST ${FAR}/api/spaces/s1/undelete`);
});
