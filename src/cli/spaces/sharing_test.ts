import assert from "node:assert/strict";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";
import { fleetFixture } from "../../../tests/support/in_process/fleet_fixture.ts";

Deno.test("the CLI shares with a warning, opens ports, and transfers only after confirmation", async () => {
  await using ann = await cliFixture();
  const { node, resources: { templates, users } } = ann.server;
  const ben = await ann.server.user("ben");
  await ann.server.group("web & design");
  await templates.create(OPERATOR, { name: "box", platform: "docker", job: "image: a", max_port_visibility: "public" });
  const fields = { name: "shop", user_id: users.idOf("ann")!, template_id: templates.idOf("box")! };
  await node.write([{ op: "create", kind: "space", id: "id", fields }]);
  const run = (command: string, ...args: string[]) => ann.run(["spaces", command, "shop", ...args]);

  const shared = await run("share", "ben", "--group", "web & design");
  assert.match(shared.stdout, /ben +user\nweb & design +group/);
  assert.match(shared.stderr, /generated Git SSH key/);
  await run("unshare", "--group", "web & design");
  assert.deepEqual(JSON.parse((await run("share", "--json")).stdout), [{ kind: "user", id: ben, name: "ben" }]);

  assert.match((await run("ports", "--visibility", "public")).stderr, /requires a PORT/);
  assert.match((await run("ports", "8080", "--visibility", "public")).stdout, /8080 .*no +public/);

  assert.match((await run("transfer", "ben")).stderr, /Add --yes/);
  assert.equal(node.get("space", "id")!.fields.user_id, fields.user_id);
  assert.equal((await run("transfer", "ben", "--yes")).code, 0);
  assert.equal(node.get("space", "id")!.fields.user_id, ben);
});

Deno.test("transfer names an unknown recipient, and the new name of a space whose name is taken", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { shop: "new", blog: "new" });
  await fleet.addSpaces("ben", { shop: "new" });
  assert.match((await fleet.knot("root", "spaces transfer ann--shop bne --yes")).stderr, /"bne" is not an active user/);
  assert.equal(
    (await fleet.knot("root", "spaces transfer ann--shop ben --yes")).stdout,
    'Transferred space "ann--shop" to ben as "shop-1", because "shop" is taken\n',
  );
  assert.equal((await fleet.knot("ann", "spaces transfer blog ben --yes")).stdout, 'Transferred space "blog" to ben\n');
});
