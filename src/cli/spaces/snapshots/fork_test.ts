import assert from "node:assert/strict";
import type { AccountsFixture } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { cliFixture } from "../../../../tests/support/in_process/cli_records_fixture.ts";
import { memberStatus, uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";
import { OPERATOR } from "../../../model/accounts/mod.ts";
import { cordonWrite } from "../../../model/spaces/mod.ts";

/** Creates the stopped space "shop" on a server in zone au, beside one in zone gb. Returns a function that cordons au. */
async function twoZones({ node, resources }: Pick<AccountsFixture, "node" | "resources">, username: string) {
  const members = ["au", "gb"].map((zone) => memberStatus(zone)).map((member) => ({
    ...member,
    metadata: { ...member.metadata!, protocolMax: 4, runtimes: ["docker"], services: { snapshotStorage: member.id } },
  }));
  node.setStatus({ members });
  await resources.templates.create(OPERATOR, { name: "box", platform: "docker", job: "image: a" });
  const [{ id: node_id }] = members, id = crypto.randomUUID();
  const state = { server: node_id, request: "", phase: "stopped", has_started: true };
  const owner = { user_id: resources.users.idOf(username)!, template_id: resources.templates.idOf("box")! };
  await node.write([{
    op: "create",
    kind: "space",
    id,
    fields: { name: "shop", zone: "au", node_id, state, ...owner },
  }]);
  return { id, cordon: () => node.write([cordonWrite(node, node_id, { is_cordoned: true })]) };
}

const WARNING = /The fork goes to zone gb instead of zone au, because knot-au is cordoned/;

Deno.test("a fork from a cordoned host names its zone and the cause, unless the user chose the zone", async () => {
  await using ann = await cliFixture();
  const { cordon } = await twoZones(ann.server, "ann");
  const fork = (...args: string[]) => ann.run(["spaces", "fork", "shop", ...args, "--no-wait"]);
  const usual = await fork("usual", "--json");
  assert.deepEqual([usual.stderr, JSON.parse(usual.stdout).zone], ["", "au"]);
  await cordon();
  const moved = await fork("moved");
  assert.match(moved.stderr, WARNING);
  assert.match(moved.stdout, /as "moved" in zone gb\./);
  assert.equal((await fork("chosen", "--zone", "gb")).stderr, "");
  assert.match((await fork("insisted", "--zone", "au")).stderr, /knot-au is cordoned/);
  const { stderr } = await ann.run(["spaces", "create", "new", "--template", "box"]);
  assert.match(stderr, /No server in zone au can run template "box" now, so the default is zone gb/);
});

Deno.test("the fork form names the zone that replaces a cordoned host's", async () => {
  await using fixture = await uiFixture();
  const { id, cordon } = await twoZones(fixture, "root"), root = await fixture.visitor("root");
  const form = async () => await (await root.get(`/spaces/${id}/fork`)).text();
  assert.doesNotMatch(await form(), /The fork goes to/);
  await cordon();
  assert.match(await form(), WARNING);
});
