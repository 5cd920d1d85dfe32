import assert from "node:assert/strict";
import { OPERATOR, Permission } from "../../../src/model/accounts/mod.ts";
import {
  conflictOf,
  cordonWrite,
  hostsFor,
  listPrebuilds,
  statusOf,
  templateUsage,
} from "../../../src/model/spaces/mod.ts";
import { HOUR_MS } from "../spaces/cluster.ts";
import { ENTRY, JOB, PrebuildCluster, REPO } from "./cluster.ts";

Deno.test("each host builds its entries one at a time, without the personal steps, and stops them", async () => {
  const australian = { ...ENTRY, repo: `${REPO}2`, zones: ["au"] };
  using cluster = await PrebuildCluster.start({ prebuilds: [ENTRY, australian] });
  await cluster.edit("user", "ana", { dotfiles_repo: "https://git.example.com/dotfiles.git" });
  await cluster.until(() => {
    assert.ok(cluster.builds.filter(({ prebuild }) => prebuild.phase !== "ready").length <= 1);
    return cluster.service.prebuilds.states("shop").filter(({ ready }) => ready).length === 3;
  });
  assert.deepEqual(listPrebuilds(cluster.host.disk).map(({ zone }) => zone).sort(), ["au", "au", "gb"]);
  assert.deepEqual(cluster.builds.map((space) => statusOf(space)), ["stopped", "stopped"]);
  assert.deepEqual([...new Set(cluster.scripts.steps.map((step) => step.split(" ")[1]))], ["clone", "create"]);
});

Deno.test("a request or the interval replaces a prebuild, whose own volumes are then deleted at once", async () => {
  using cluster = await PrebuildCluster.start({}, { ...JOB, volumes: ["SPACE-work", "USER-home", "cache"] });
  const first = await cluster.ready(), volume = cluster.volumeOf(first);
  const own = cluster.space(await cluster.launch("mine", { user_id: "ana" }));
  await cluster.outcome(own.space_id);
  await cluster.during(cluster.service.delete(OPERATOR, own.space_id, { force: true }));
  const user = { ...OPERATOR, can: (permission: number) => permission === Permission.UseSpaces };
  assert.equal((await cluster.service.prebuilds.request(user, "shop")).kind, "forbidden");
  await cluster.during(cluster.hosts[1].spaces!.service.prebuilds.request(OPERATOR, "shop"));
  assert.equal(cluster.state!.is_requested, true);
  const second = await cluster.ready(first);
  await cluster.pass(60_000);
  assert.deepEqual(cluster.service.deletedSpaces(OPERATOR).map(({ space }) => space.name), ["mine"]);
  const volumes = await cluster.volumes();
  assert.ok(!volumes.includes(volume));
  for (const kept of ["ana-home", "cache", cluster.volumeOf(own)]) assert.ok(volumes.includes(kept), kept);
  assert.deepEqual(cluster.builds.map(({ space_id }) => space_id), [second.space_id]);
  cluster.clock.skippedMs += 24 * HOUR_MS;
  await cluster.ready(second);
});

Deno.test("failed builds back off while the last good one stays in use, and a request retries at once", async () => {
  using cluster = await PrebuildCluster.start();
  const good = await cluster.ready(), attempts = new Set<string>();
  cluster.accessError = "The image has no git";
  await cluster.during(cluster.service.prebuilds.request(OPERATOR, "shop"));
  for (let minutes = 0; minutes < 45; minutes++) {
    await cluster.pass(60_000, 60_000);
    assert.ok(cluster.builds.length <= 2);
    if (cluster.state!.failed) attempts.add(cluster.state!.failed.space_id);
  }
  assert.equal(attempts.size, 5); // After 2, 4, 8 and 16 minutes.
  assert.deepEqual([cluster.state!.error, statusOf(cluster.state!.failed!)], ["The image has no git", "stopped"]);
  cluster.accessError = "";
  assert.equal((await cluster.outcome(await cluster.launch("web"))).file, "prebuilt");
  await cluster.during(cluster.service.prebuilds.request(OPERATOR, "shop"));
  await cluster.pass(2 * 60_000);
  assert.notEqual(cluster.state!.ready!.space_id, good.space_id);
});

Deno.test("a failed first build is reported, spaces set up without it, and a corrected script builds at once", async () => {
  using cluster = await PrebuildCluster.start({ on_create_script: "exit 3" });
  await cluster.until(() => cluster.state?.failed !== undefined);
  assert.match(cluster.state!.error, /Running the creation script failed with exit code 3/);
  const id = await cluster.launch("web");
  await cluster.until(() => cluster.space(id).setup.status === "failed");
  assert.equal(cluster.space(id).prebuild_notice, "Not using a prebuild. Its build has failed");
  await cluster.edit("template", "shop", { on_create_script: "true" });
  await cluster.pass(10_000);
  assert.deepEqual([cluster.state!.failed, cluster.state!.building?.prebuild.failures], [undefined, 0]);
  await cluster.ready();
});

Deno.test("a build whose clone is on the builder's volume fails, and suggests working_dir", async () => {
  using cluster = await PrebuildCluster.start({}, { ...JOB, volumes: ["USER-home", "SPACE-work"] });
  await cluster.until(() => cluster.state?.failed !== undefined);
  assert.match(cluster.state!.error, /is not on a volume of the space.*working_dir/);
});

Deno.test("a build that a crash of its host interrupts is repeated", async () => {
  using cluster = await PrebuildCluster.start({ on_create_script: "sleep 100" });
  await cluster.until(() => cluster.builds[0]?.setup.step === "create");
  const [interrupted] = cluster.builds;
  cluster.kill(cluster.host);
  cluster.revive(cluster.host);
  await cluster.ready(interrupted);
});

Deno.test("a host keeps its prebuild across a restart and an outage of its engine", async () => {
  using cluster = await PrebuildCluster.start();
  const { space_id } = await cluster.ready();
  cluster.kill(cluster.host);
  cluster.host.unreachableEngines.add("docker");
  cluster.revive(cluster.host);
  await cluster.pass(5 * 60_000, 60_000);
  cluster.heal();
  await cluster.pass(5 * 60_000, 60_000);
  assert.deepEqual(cluster.builds.map((space) => space.space_id), [space_id]);
});

Deno.test("a host that is cordoned, full or short of room or quota builds nothing, and says why", async () => {
  using cluster = await PrebuildCluster.start();
  const first = await cluster.ready(), { disk, nodeId } = cluster.host;
  const expect = async (error: RegExp) => {
    await cluster.pass(60_000);
    assert.match(cluster.state!.error, error);
    assert.deepEqual(cluster.builds.map(({ space_id }) => space_id), [first.space_id]);
  };
  await disk.write([cordonWrite(disk, nodeId, { is_cordoned: true })]);
  await cluster.during(cluster.service.prebuilds.request(OPERATOR, "shop"));
  await expect(/knot1 is cordoned/);
  cluster.describe(cluster.host, { services: { fullDisk: "/var/lib/docker" } } as never);
  await disk.write([cordonWrite(disk, nodeId, { is_cordoned: false })]);
  await expect(/has a full disk/);
  cluster.engine.freeKib = 0;
  cluster.describe(cluster.host, {});
  await expect(/Cannot begin a build: The volumes need .* only has room/);
  await cluster.edit("user", "ana", { max_spaces: 2 });
  cluster.engine.freeKib = undefined;
  await expect(/The builder has reached the limit of 2 spaces/);
  await cluster.edit("user", "ana", { max_spaces: 0 });
  await cluster.ready(first);
  assert.equal(cluster.state!.error, "");
});

Deno.test("a drain deletes the host's prebuild, and moves a space that was copied from it with its files", async () => {
  using cluster = await PrebuildCluster.start();
  await cluster.ready();
  const id = await cluster.launch("web"), { maintenance } = cluster.host.spaces!;
  await cluster.outcome(id);
  await cluster.during(maintenance.drain(OPERATOR, "knot1", { zone: "gb" }));
  await cluster.pass(10 * 60_000, 60_000);
  const status = await cluster.during(maintenance.drainStatus(OPERATOR, "knot1"));
  assert.equal(status.kind === "ok" && status.value?.message, "The drain has ended: 1 of 1 moved");
  assert.deepEqual([cluster.builds, cluster.space(id).zone, statusOf(cluster.space(id))], [[], "gb", "running"]);
});

Deno.test("the prebuilds of a removed entry, a deleted template and a removed server are deleted", async () => {
  using cluster = await PrebuildCluster.start({ prebuilds: [ENTRY, { ...ENTRY, repo: `${REPO}2` }] });
  const all = () => listPrebuilds(cluster.host.disk);
  await cluster.until(() => all().filter(({ prebuild }) => prebuild.phase === "ready").length === 4);
  await cluster.edit("template", "shop", { prebuilds: [ENTRY] });
  await cluster.until(() => all().length === 2);
  cluster.kill(cluster.hosts[1]);
  cluster.describe(cluster.hosts[1], { state: "left" });
  await cluster.until(() => all().length === 1);
  await cluster.host.disk.write([{ op: "delete", kind: "template", id: "shop" }]);
  await cluster.until(() => all().length === 0);
});

Deno.test("a prebuild cannot be altered or handed over, and the rules for users' spaces ignore it", async () => {
  const closed = Array.from({ length: 7 }, () => ({ enabled: true, from: "1:00am", to: "1:01am" }));
  const limits = { schedule_enabled: true, schedule: closed, max_uptime: 1, max_uptime_unit: "minute" };
  using cluster = await PrebuildCluster.start({ ...limits, on_create_script: "sleep 200", require_update: true });
  const space = await cluster.ready(), { space_id: id } = space, { disk } = cluster.host, { service } = cluster;
  const ana = { ...OPERATOR, userId: "ana" }, { sharing, snapshots } = cluster.host.spaces!;
  const attempts = [
    service.act(ana, id, "start"),
    service.update(ana, id, { repo: "https://git.example.com/other.git" }),
    service.transfer(ana, id, { user_id: "bob" }),
    service.fork(ana, { source: space, name: "copy", subjects: [], action: { kind: "snapshot", snapshot_id: "1" } }),
    sharing.share(ana, space, { shares: ["bob"] }),
    sharing.configurePort(ana, space, { port: "80", input: { visibility: "public" } }),
    ...(["move", "restore", "shell", "write_files", "sftp"] as const).map((access) => conflictOf(disk, space, access)),
  ];
  for (const outcome of await cluster.during(Promise.all(attempts))) {
    assert.match(JSON.stringify(outcome), /a prebuild/);
  }
  cluster.describe(cluster.hosts[1], { services: { snapshotStorage: "disk" } } as never);
  assert.match(JSON.stringify(snapshots.status.summary(space)), /A prebuild is a cache/);
  assert.equal(templateUsage(disk).size, 0);
  assert.deepEqual(hostsFor(disk, { platform: "container", zones: [] }).map((host) => host.total_spaces), [0, 0]);
  assert.equal(service.quotaOf("ana").used.spaces, listPrebuilds(disk).length);
  await cluster.edit("space", id, { wanted: { run: true, request: "from-0.4", restart: false, renew: false } });
  await cluster.until(() => cluster.space(id).state?.request === "from-0.4");
  assert.equal(statusOf(cluster.space(id)), "stopped");
});

Deno.test("a prebuild that knot 0.4 has given to a user is an ordinary space, whose volume is retained", async () => {
  using cluster = await PrebuildCluster.start();
  const first = await cluster.ready(), volume = cluster.volumeOf(first);
  await cluster.edit("space", first.space_id, { user_id: "bob" });
  await cluster.ready(first);
  assert.equal(cluster.space(first.space_id).prebuild, undefined);
  await cluster.during(cluster.service.delete(OPERATOR, first.space_id));
  await cluster.passDays(1);
  assert.ok((await cluster.volumes()).includes(volume));
});

Deno.test("a build publishes none of the job's ports, which a user's space may need", async () => {
  const ports = [{ hostPort: 8080, containerPort: 80, protocol: "tcp" as const }];
  using cluster = await PrebuildCluster.start({}, { ...JOB, ports });
  await cluster.until(() => cluster.builds[0]?.setup.step === "create");
  assert.deepEqual(cluster.engine.runningSpecs().map((spec) => spec.ports), [[]]);
  await cluster.ready();
  await cluster.outcome(await cluster.launch("web"));
  assert.deepEqual(cluster.engine.runningSpecs().map((spec) => spec.ports), [ports]);
});
