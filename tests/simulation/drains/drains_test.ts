import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { hostForCopy } from "../../../src/model/spaces/mod.ts";
import type { DrainReport } from "../../../src/runtime/maintenance/mod.ts";
import { SchedulerZone } from "../spaces/scheduler_zone.ts";
import { DrainCluster } from "./cluster.ts";

function left({ items }: DrainReport): string[] {
  return items.filter(({ status }) => status === "left").map(({ name, message }) => `${name}: ${message}`);
}

function cordon(cluster: DrainCluster, server: string, isCordoned = true) {
  return cluster.during(cluster.entry.maintenance.setCordon(OPERATOR, server, { isCordoned }));
}

Deno.test("a cordoned server keeps its spaces, and takes none by creation, move, reassignment or fork", async () => {
  using cluster = await DrainCluster.start();
  const { service, moves } = cluster.entry, [first, second, entry] = cluster.hosts;
  await cluster.create("stays");
  await cluster.create("other", { on: 1 });
  await cluster.act("other", "stop");
  await cordon(cluster, "knot1");
  const other = cluster.space("other"), input = { name: "new", template_id: "plain", user_id: "ana" };
  for (
    const attempt of [
      service.create(OPERATOR, { ...input, selected_node_id: first.nodeId }),
      moves.request(OPERATOR, other, { node_id: "knot1" }),
      service.update(OPERATOR, other.space_id, { selected_node_id: first.nodeId }),
    ]
  ) assert.match(JSON.stringify(await cluster.during<unknown>(attempt)), /"invalid".*knot1 is cordoned/);
  const templates = { get: () => ({ platform: "container", zones: [] }) };
  const host = hostForCopy({ node: entry.disk, resources: { templates } as never }, cluster.space("stays"), undefined);
  assert.equal("node_id" in host && host.node_id, second.nodeId);

  await cluster.act("stays", "stop");
  const change = service.update(OPERATOR, cluster.space("stays").space_id, { template_id: "local" });
  assert.equal((await cluster.during(change)).kind, "updated");
  await cluster.act("stays", "start");
  assert.equal(cluster.where("stays"), "running on knot1");
  await cordon(cluster, "knot1", false);
  await cluster.create("new");
});

Deno.test("placement avoids a server whose disk is full, and names the disk if no other one fits", async () => {
  using cluster = await DrainCluster.start();
  const create = (name: string, zone: string) =>
    cluster.during(cluster.entry.service.create(OPERATOR, { name, zone, template_id: "plain", user_id: "ana" }));
  const full = { services: { fullDisk: "/var/lib/docker" } };
  cluster.setMembers({ knot1: full, knot3: full });
  await create("shop", "au");
  assert.equal(cluster.entry.service.list(OPERATOR)[0].node_id, cluster.hosts[1].nodeId);
  assert.match(JSON.stringify(await create("blog", "gb")), /knot3 has a full disk \(\/var\/lib\/docker\).*these: au/);
});

Deno.test("a cordon is rejected while a member runs 0.3, and a drain while its server is down", async () => {
  using cluster = await DrainCluster.start();
  const drain = (input = {}) => cluster.during(cluster.entry.maintenance.drain(OPERATOR, "knot1", input));
  cluster.setMembers({ knot2: { protocolMax: 3, version: "0.3.0" } });
  for (const outcome of [await cordon(cluster, "knot1"), await drain()]) {
    assert.match(JSON.stringify(outcome), /requires knot 0.4 .*knot2, knot 0.3.0/);
  }
  cluster.setMembers({ knot1: { state: "dead" } });
  assert.match(JSON.stringify(await drain()), /knot spaces recover --server knot1/);
  cluster.setMembers();
  assert.match(JSON.stringify(await drain({ zone: "mars" })), /mars.* matches no other live server/);
  assert.match(JSON.stringify(await cordon(cluster, "au")), /ambiguous/);
  assert.equal(cluster.entry.service.hostsFor(OPERATOR, "plain").length, 3);
});

Deno.test("a drain moves spaces and their user's volume within the zone, and a second drain brings them back", async () => {
  using cluster = await DrainCluster.start();
  for (const name of ["shop", "blog", "idle"]) await cluster.create(name, { template: "home" });
  await cluster.create("tool", { user: "bob" });
  await cluster.act("idle", "stop");
  cluster.write("shop", "home", "first");

  const report = await cluster.drain("knot1");
  assert.deepEqual([report.phase, report.moved, left(report)], ["done", 5, []]);
  assert.deepEqual(["shop", "blog", "idle", "tool"].map((name) => cluster.where(name)), [
    "running on knot2",
    "running on knot2",
    "stopped on knot2",
    "running on knot2",
  ]);
  for (const name of ["shop", "blog"]) {
    assert.deepEqual([cluster.read(name, "work"), cluster.read(name, "home")], [name, "first"]);
  }
  assert.equal((await cluster.drain("knot1")).message, "The server has nothing to move");

  cluster.write("blog", "home", "second");
  await cordon(cluster, "knot1", false);
  assert.deepEqual(left(await cluster.drain("knot2")), []);
  await cluster.act("idle", "start");
  for (const name of ["shop", "blog", "idle"]) {
    assert.deepEqual([cluster.where(name), cluster.read(name, "home")], ["running on knot1", "second"]);
  }
});

Deno.test("a drain never overwrites the user's volume at the target, and lists the one that it left", async () => {
  using cluster = await DrainCluster.start();
  await cluster.create("shop", { template: "home" });
  await cluster.create("there", { template: "home", on: 1 });
  cluster.write("shop", "home", "source");
  cluster.write("there", "home", "target");
  assert.match(left(await cluster.drain("knot1")).join(), /^ana-home: knot2 already has the user's volume/);
  assert.deepEqual([cluster.read("shop", "work"), cluster.read("shop", "home")], ["shop", "target"]);
  assert.ok(cluster.hosts[0].engines[0].volumeContents.has("ana-home"));
  assert.match(left(await cluster.drain("knot1")).join(), /^ana-home: No space of its user could take it along/);
});

Deno.test("a user's volume that no space mounts moves with another space, unless the target has one", async () => {
  using cluster = await DrainCluster.start();
  const remove = (name: string) =>
    cluster.during(cluster.entry.service.delete(OPERATOR, cluster.space(name).space_id, { force: true }));
  for (const user of ["ana", "bob"]) {
    await cluster.create(`${user}-old`, { template: "home", user });
    cluster.write(`${user}-old`, "home", "source");
    await remove(`${user}-old`);
    for (const name of ["first", "second"]) await cluster.create(`${user}-${name}`, { user });
  }
  await cluster.create("bob-new", { template: "home", user: "bob", on: 1 });
  cluster.write("bob-new", "home", "target");

  const report = await cluster.drain("knot1");
  assert.equal(report.moved, 5);
  assert.match(left(report).join(), /^bob-home: knot2 already has the user's volume\. Save/);
  const unused = await cluster.during(cluster.hosts[1].spaces!.unusedVolumes.list(OPERATOR));
  assert.deepEqual(unused.map(({ user_id, reason }) => [user_id, reason]), [["ana", "user_volume"]]);
  await cluster.create("ana-new", { template: "home", on: 1 });
  assert.deepEqual([cluster.read("ana-new", "home"), cluster.read("bob-new", "home")], ["source", "target"]);
});

Deno.test("a drain leaves a space whose template's zones have no target, and moves it when repeated", async () => {
  using cluster = await DrainCluster.start();
  await cluster.create("shop");
  await cluster.create("bound", { template: "local" });
  await cordon(cluster, "knot2");
  assert.deepEqual(left(await cluster.drain("knot1")), [
    'bound: No other server can run template "local": knot2 is cordoned',
  ]);
  assert.deepEqual([cluster.where("shop"), cluster.where("bound")], ["running on knot3", "running on knot1"]);
  await cordon(cluster, "knot2", false);
  assert.deepEqual(left(await cluster.drain("knot1")), []);
  assert.deepEqual([cluster.where("bound"), cluster.read("bound", "work")], ["running on knot2", "bound"]);
});

Deno.test("lifting the cordon cancels a drain, and restarts the spaces that it had stopped", async () => {
  using cluster = await DrainCluster.start();
  for (const name of ["shop", "blog"]) await cluster.create(name, { template: "home" });
  const report = await cluster.drain(
    "knot1",
    {},
    () => cluster.space("shop").move || cluster.space("blog").move ? cordon(cluster, "knot1", false) : undefined,
  );
  assert.deepEqual([report.phase, report.moved], ["cancelled", 0]);
  await cluster.until(() => ["shop", "blog"].every((name) => cluster.where(name) === "running on knot1"));
});

Deno.test("a drain hands a scheduler's running space to a server of the same scheduler without a restart", async () => {
  using zone = await SchedulerZone.start();
  const [a, b] = zone.hosts;
  await zone.create(a, "shop");
  await zone.act(a, "shop", "start");
  const before = zone.view(a, "shop")!.state!;
  await zone.settle(b.spaces!.maintenance.drain(OPERATOR, a.nodeId, {}));
  const status = await zone.settle(b.spaces!.maintenance.drainStatus(OPERATOR, a.nodeId));
  assert.match(JSON.stringify(status), /"phase":"done".*Handed over to .*same scheduler"/);
  const after = zone.view(a, "shop")!;
  assert.deepEqual([after.node_id, after.state?.phase, after.state?.container_id], [
    b.nodeId,
    "running",
    before.container_id,
  ]);
  assert.deepEqual([zone.ownerOf("shop"), a.spaces!.ledger.get("shop")], [b, undefined]);
  assert.ok(Object.values(b.spaces!.ledger.get("shop")!.volumes).includes("shop-data"));
});

Deno.test("a space with the runner's home volume is not moved to a server that would not mount it", async () => {
  using cluster = await DrainCluster.start();
  await cluster.create("shop");
  cluster.setMembers({ knot2: { protocolMax: 4, capabilities: undefined } });
  const plain = cluster.space("shop");
  const space = { ...plain, details: { ...plain.details!, is_runner: true, directories: ["/home/dev"] } };
  const plan = async (node_id: string) =>
    JSON.stringify(await cluster.during(cluster.entry.moves.plan(OPERATOR, space, { node_id })));
  assert.match(await plan("knot2"), /upgrade_required.*Server knot2 would not mount/);
  assert.match(await plan("knot3"), /"planned"/);
});
