import assert from "node:assert/strict";
import { cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";
import { fleetFixture } from "../../../tests/support/in_process/fleet_fixture.ts";

Deno.test("the spaces of a forgotten server are still listed by its hostname", async () => {
  await using ann = await cliFixture();
  const { node } = ann.server, user_id = node.findByName("user", "username", "ann")!.id;
  await node.write([
    { op: "create", kind: "space", id: "s1", fields: { name: "web", user_id, node_id: "gone" } },
    { op: "create", kind: "space", id: "s2", fields: { name: "other", user_id, node_id: node.status().nodeId } },
    { op: "create", kind: "cluster", id: "server-gone", fields: { hostname: "knot9" } },
  ]);
  assert.match(
    (await ann.run(["spaces", "list", "--server", "knot9"])).stdout,
    /^NAME.*\nweb .*knot9 \(removed\).*\n$/,
  );
  assert.match((await ann.run(["spaces", "list", "--server", "knot8"])).stderr, /not a known server/);
});

Deno.test("deleting a user lists the spaces that remain, by IDs that still address them", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { web: "stopped" });
  await fleet.send("ann", "POST", "/api/spaces/web/share", { shares: ["ben"] });
  const { space_id } = fleet.space("web"), { stdout, stderr } = await fleet.knot("root", "users delete ben");
  assert.deepEqual([stdout, stderr], ['Deleted user "ben"\n', ""]);
  assert.match((await fleet.knot("root", "users delete ann")).stderr, new RegExp(`remain.*\nweb +${space_id}\n`, "s"));
  assert.equal((await fleet.knot("root", `spaces transfer ${space_id} root --yes`)).code, 0);
});

Deno.test("recovering a lost server's space that has never run succeeds without a snapshot", async () => {
  await using fleet = await fleetFixture();
  const fields = {
    name: "web",
    user_id: fleet.resources.users.idOf("ann")!,
    template_id: fleet.templateId,
    node_id: "gone",
  };
  await fleet.node.write([{ op: "create", kind: "space", id: "s1", fields }]);
  const { code, stdout, stderr } = await fleet.knot("root", "spaces recover --node gone --yes");
  assert.match(stdout, /^Recovered space "ann--web" .*empty and stopped\n$/, stderr);
  assert.deepEqual([code, fleet.space("web").node_id], [0, fleet.node.status().nodeId]);
});

Deno.test("a space that no server can run is rejected with its template's name", async () => {
  await using fleet = await fleetFixture({ zones: ["moon"] });
  const { stderr } = await fleet.knot("root", "spaces create web --template box");
  assert.match(stderr, /template_id refers to "box", which no server can run now\. A server of its zones needs/);
});

Deno.test("a deleted owner's space is listed under a name that addresses it", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { web: "stopped" });
  await fleet.send("ann", "POST", "/api/spaces/web/share", { shares: ["ben"] });
  const name = `deleted_${fleet.space("web").user_id.slice(-8)}--web`;
  await fleet.knot("root", "users delete ann");
  await fleet.user("ann", {}); // A new user of the same name does not inherit it.
  assert.match((await fleet.knot("root", "spaces list --all-users")).stdout, new RegExp(`^${name} `, "m"));
  assert.equal((await fleet.send("ben", "GET", `/api/spaces/${name}`)).body.qualified_name, name);
  assert.equal((await fleet.send("root", "GET", "/api/spaces/ann--web")).status, 404);
  assert.equal((await fleet.knot("root", `spaces transfer ${name} root --yes`)).code, 0);
});
