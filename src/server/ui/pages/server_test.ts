import assert from "node:assert/strict";
import { memberStatus, uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import { linkedPair } from "../../../../tests/fakes/linked_pair.ts";
import { isCordoned } from "../../../model/spaces/mod.ts";

Deno.test("Cluster Info leads to a server's page, where an admin cordons, drains and uncordons it", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const root = await fixture.visitor("root"), { nodeId } = fixture.node.status();
  const path = `/cluster-info/servers/${nodeId}`, text = async (path: string) => await (await root.get(path)).text();
  assert.ok((await text("/cluster-info")).includes(`href="${path}"`));
  await root.post(`${path}/cordon`);
  assert.match(await text("/cluster-info"), /class="tag">Cordoned</);
  const rejected = await root.post(`${path}/drain`, { zone: "mars" });
  assert.deepEqual([rejected.status, /matches no other live server/.test(await rejected.text())], [422, true]);
  await root.post(`${path}/drain`, { zone: "" });
  assert.match(await text(path), /The server has nothing to move/);
  await root.post(`${path}/uncordon`);
  assert.match(await text(path), /Takes new spaces/);
  assert.equal((await root.get("/cluster-info/servers/nowhere")).status, 404);
});

Deno.test("a standalone server has its page in the menu, without a drain, and explains how to add a server", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  fixture.node.setStatus({ clustered: false });
  const root = await fixture.visitor("root");
  assert.match(await (await root.get("/")).text(), /href="\/server"/);
  const html = await (await root.get((await root.get("/server")).headers.get("Location")!)).text();
  assert.match(html, /Takes new spaces.*Last backup.*30 GB of 80 GB free.*knot init.*knot cluster invite/s);
  assert.doesNotMatch(html, /Drain…|href="\/cluster-info"/);
  assert.equal((await root.get("/cluster-info")).status, 404);
  await fixture.user("ann");
  const ann = await fixture.visitor("ann");
  assert.equal((await ann.get((await ann.get("/server")).headers.get("Location")!)).status, 403);
});

Deno.test("a user who may only view Cluster Info cannot cordon a server", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const { resources: { roles }, node } = fixture, { nodeId } = node.status();
  await roles.create(OPERATOR, { name: "viewer", permissions: [Permission.ViewClusterInfo] });
  await fixture.user("ann", { roles: [roles.idOf("viewer")!] });
  const ann = await fixture.visitor("ann");
  assert.ok(!(await (await ann.get("/cluster-info")).text()).includes("/cluster-info/servers/"));
  assert.equal((await ann.post(`/cluster-info/servers/${nodeId}/cordon`)).status, 403);
  assert.equal(isCordoned(node, nodeId), false);
});

Deno.test("the list and the server's page show a running space on a dead host as unreachable", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const { node, resources } = fixture, lost = memberStatus("gb", { state: "dead" });
  node.setStatus({ members: [...node.status().members, lost] });
  const wanted = { run: true, request: "r", restart: false, renew: false };
  const state = { server: lost.id, request: "r", phase: "running" };
  const fields = { name: "shop", user_id: resources.users.idOf("root")!, node_id: lost.id, wanted, state };
  await node.write([{ op: "create", kind: "space", id: crypto.randomUUID(), fields }]);
  const root = await fixture.visitor("root");
  assert.match(await (await root.get("/spaces")).text(), /shop: Unreachable.*is unreachable/s);
  const page = await (await root.get(`/cluster-info/servers/${lost.id}`)).text();
  assert.match(page, /Recover all….*Forget….*root · no snapshot.*Unreachable/s);
});

Deno.test("a server's page shows the facts that it reports, and those of knot 0.4 as unknown", async () => {
  const [links, farLinks] = linkedPair();
  await using fixture = await uiFixture({ runsSpaces: true, links });
  await using far = await uiFixture({ runsSpaces: true, links: farLinks });
  Object.assign(far.spaces.drivers.available[0], { ignoredLimits: ["memory", "cpus"] });
  const member = memberStatus("gb"), root = await fixture.visitor("root");
  fixture.node.setStatus({ members: [...fixture.node.status().members, member] });
  const text = async () =>
    (await (await root.get(`/cluster-info/servers/${member.id}`)).text()).replace(/<[^>]*>/g, "");
  assert.match(
    await text(),
    /Version1\.2\.3.*gb\.internal:3100.*Ignored limitsDocker: memory, cpus.*Last backupNot scheduled.*30 GB of 80 GB free/s,
  );
  links.call = () => Promise.reject(new StreamError("unsupported", "no such service"));
  assert.match(
    await text(),
    /Version1\.2\.3.*Ignored limitsUnknown.*Last backupUnknown.*DisksUnknown\. The server runs/s,
  );
});

Deno.test("an admin recovers the spaces of a dead server and forgets it, which nobody else may", async () => {
  await using fixture = await uiFixture({ runsSpaces: true });
  const { node, resources, spaces: { service } } = fixture, lost = memberStatus("gb", { state: "dead" });
  const [self] = node.status().members, path = `/cluster-info/servers/${lost.id}`;
  node.setStatus({ members: [self, lost].map((one) => ({ ...one, metadata: { ...one.metadata!, protocolMax: 5 } })) });
  await resources.templates.create(OPERATOR, { name: "box", platform: "container", job: "image: box" });
  const fields = {
    user_id: resources.users.idOf("root")!,
    node_id: lost.id,
    template_id: resources.templates.idOf("box")!,
  };
  const state = { server: lost.id, request: "", phase: "stopped", has_started: true };
  const space = [crypto.randomUUID(), crypto.randomUUID()];
  await node.write([
    { op: "create", kind: "space", id: space[0], fields: { ...fields, name: "fresh" } },
    { op: "create", kind: "space", id: space[1], fields: { ...fields, name: "unsaved", state } },
  ]);
  const root = await fixture.visitor("root"), text = async (path: string) => await (await root.get(path)).text();
  assert.match(
    await text(`${path}/recover`),
    /Recover 1 space of knot-gb.*To zone au.*cannot be recovered.*unsaved of root/s,
  );
  const results = (await root.post(`${path}/recover`, { space })).headers.get("Location")!;
  assert.match(await text(results), /Recovery of 2 spaces.*1 recovered, 1 failed/s);
  assert.equal(service.get(OPERATOR, space[0])?.node_id, self.id);

  await fixture.user("ann", {
    roles: [await fixture.role("ops", [Permission.ViewClusterInfo, Permission.ManageSpaces])],
  });
  assert.equal((await (await fixture.visitor("ann")).post(`${path}/forget`)).status, 403);
  await root.post(`/cluster-info/servers/${self.id}/forget`);
  assert.match(await text("/cluster-info"), /is alive, so it cannot be forgotten/);
  assert.match(await text(`${path}/forget`), /It hosts 1 space whose volumes stay unavailable/);
  await root.post(`${path}/forget`);
  assert.deepEqual(node.status().members.map(({ id }) => id), [self.id]);
  assert.match(await text("/cluster-info"), /Forgot knot-gb.*knot cluster invite.*knot cluster join/s);
});
