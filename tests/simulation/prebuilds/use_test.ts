import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { statusOf } from "../../../src/model/spaces/mod.ts";
import { DriverError } from "../../../src/runtime/drivers/mod.ts";
import { archiveOf, HOUR_MS } from "../spaces/cluster.ts";
import { JOB, PrebuildCluster, REPO } from "./cluster.ts";

/** Calls `act` when the engine is asked to start the next worker of a copy, and uses its result as that call's fault. */
function onCopy({ engine }: PrebuildCluster, act: () => DriverError | "hang" | undefined): void {
  const { fault } = engine;
  let isCopying = false;
  engine.fault = (call) => {
    isCopying ||= call.method === "create" && call.subject.startsWith("knot-copy-");
    if (!isCopying || call.method !== "run") return fault(call);
    engine.fault = fault;
    return act();
  };
}

Deno.test("simultaneous spaces each get their own copy on any branch, and run the whole setup on top", async () => {
  using cluster = await PrebuildCluster.start();
  await cluster.ready();
  cluster.clock.skippedMs += 3 * HOUR_MS;
  const ids = [
    await cluster.launch("one", { branch: "next" }),
    await cluster.launch("two", { repo: REPO.replace("//", "//token@") }),
    await cluster.launch("three"),
  ];
  for (const id of ids) {
    const expected = { notice: "Using the prebuild of 3 hours ago (94191f2)", file: "prebuilt" };
    assert.deepEqual(await cluster.outcome(id), expected);
    const steps = cluster.scripts.steps.filter((step) => step.startsWith(id)).map((step) => step.split(" ")[1]);
    assert.deepEqual(steps, ["clone", "create", "start"]);
  }
  assert.equal(new Set(ids.map((id) => cluster.volumeOf(cluster.space(id)))).size, 3);
});

Deno.test("a space that does not match, opts out or may not read the repository gets no file", async () => {
  using cluster = await PrebuildCluster.start({ custom_fields: [{ name: "size", description: "" }] });
  await cluster.ready();
  await cluster.assertCold("url", /exactly this repository URL/, { repo: REPO.replace(".git", "") });
  await cluster.assertCold("field", /these custom fields/, { custom_fields: [{ name: "size", value: "big" }] });
  await cluster.assertCold("out", /created without one/, { no_prebuild: true });
  cluster.accessError = "cannot read it";
  await cluster.assertCold("denied", /cannot read it/);
  cluster.accessError = "";
  const empty = await cluster.launch("empty", { custom_fields: [{ name: "size", value: "" }] });
  assert.equal((await cluster.outcome(empty)).file, "prebuilt");
});

Deno.test("a space whose mount points differ from the prebuild's gets no file", async () => {
  using cluster = await PrebuildCluster.start({}, { ...JOB, hasFixedPaths: undefined });
  await cluster.ready();
  await cluster.assertCold("web", /differs from it in the job's mount points/);
});

Deno.test("a changed script, job or image ends a prebuild's use, and starts a build", async () => {
  using cluster = await PrebuildCluster.start({ on_create_script: "sleep 100" });
  const changes = {
    script: () => cluster.edit("template", "shop", { on_create_script: "sleep 101" }),
    job: () => cluster.edit("template", "shop", { job: JSON.stringify({ ...JOB, image: "other" }) }),
    image: () => void (cluster.engine.imageId = "sha256:newer"),
  };
  let prebuild = await cluster.ready();
  for (const [name, change] of Object.entries(changes)) {
    await change();
    await cluster.assertCold(name, /has changed since|host has none|still being built/);
    prebuild = await cluster.ready(prebuild);
  }
  assert.equal((await cluster.outcome(await cluster.launch("web"))).file, "prebuilt");
});

Deno.test("a deactivated builder's prebuild is not used, and is deleted", async () => {
  using cluster = await PrebuildCluster.start();
  await cluster.ready();
  await cluster.edit("user", "ana", { active: false });
  await cluster.assertCold("web", /may no longer use the template|host has none/);
  await cluster.pass(60_000);
  assert.deepEqual(cluster.builds, []);
  assert.match(cluster.state!.error, /The builder is not an active user/);
});

Deno.test("a space that has had files never gets a copy, even when its host has forgotten them", async () => {
  using cluster = await PrebuildCluster.start();
  const id = await cluster.launch("web");
  assert.match((await cluster.outcome(id)).notice, /^Not using a prebuild/);
  cluster.engine.volumeContents.set(cluster.volumeOf(cluster.space(id)), archiveOf("work"));
  await cluster.ready();
  await cluster.during(cluster.service.act(OPERATOR, id, "update"));
  await cluster.pass(2 * 60_000);
  assert.equal((await cluster.outcome(id)).file, "work");

  const input = { name: "old", template_id: "shop", user_id: "bob", repo: REPO, zone: "au" };
  const { id: old } = await cluster.during(cluster.service.create(OPERATOR, input)) as { id: string };
  const [{ labels }] = await cluster.during(cluster.engine.volumes({}));
  const relabeled = Object.entries(labels).map(([key, value]) => [key, value === id ? old : value]);
  await cluster.during(cluster.engine.createVolume({ name: `${old}-work`, labels: Object.fromEntries(relabeled) }));
  cluster.engine.volumeContents.set(`${old}-work`, archiveOf("older work"));
  await cluster.during(cluster.service.act(OPERATOR, old, "start"));
  assert.equal((await cluster.outcome(old)).file, "older work");
});

Deno.test("a full disk, a failed copy or a removed volume leaves a working space and no partial volume", async () => {
  using cluster = await PrebuildCluster.start();
  const prebuild = await cluster.ready();
  cluster.engine.freeKib = 0;
  await cluster.assertCold("full", /only has room for/);
  cluster.engine.freeKib = undefined;
  onCopy(cluster, () => new DriverError("transient", "no space left on device"));
  await cluster.assertCold("failed", /no space left on device/);
  assert.deepEqual((await cluster.volumes()).filter((name) => !name.endsWith("-work") && name !== "knot-tools"), []);
  cluster.engine.removeExternally(prebuild.state!.container_id);
  await cluster.during(cluster.engine.removeVolume(cluster.volumeOf(prebuild)));
  await cluster.assertCold("removed", /does not exist|volumes were lost|host has none|still being built/);
  await cluster.ready(prebuild);
});

Deno.test("a crash or a stop during the copy leaves no partial volume, and the next start copies again", async () => {
  for (const interruption of ["crash", "stop"]) {
    using cluster = await PrebuildCluster.start();
    await cluster.ready();
    let isCopying = false;
    onCopy(cluster, () => void (isCopying = true));
    const before = await cluster.volumes(), id = await cluster.launch("web");
    await cluster.until(() => isCopying);
    assert.equal(cluster.space(id).state?.reason, "Waiting for its copy of the prebuild.");
    if (interruption === "crash") {
      cluster.kill(cluster.host);
      cluster.revive(cluster.host);
    } else {
      await cluster.during(cluster.service.act(OPERATOR, id, "stop"));
      await cluster.until(() => statusOf(cluster.space(id)) === "stopped");
      await cluster.during(cluster.service.act(OPERATOR, id, "start"));
    }
    assert.equal((await cluster.outcome(id)).file, "prebuilt", interruption);
    await cluster.pass(2 * 60_000);
    assert.deepEqual(await cluster.volumes(), [...before, cluster.volumeOf(cluster.space(id))].sort(), interruption);
  }
});

Deno.test("a prebuild that is deleted during a copy keeps its volume until the copy has ended", async () => {
  using cluster = await PrebuildCluster.start();
  const prebuild = await cluster.ready(), source = cluster.volumeOf(prebuild);
  onCopy(cluster, () => void cluster.service.delete(OPERATOR, prebuild.space_id));
  const id = await cluster.launch("web");
  assert.equal((await cluster.outcome(id)).file, "prebuilt");
  await cluster.ready(prebuild);
  await cluster.pass(2 * 60_000);
  assert.ok(!(await cluster.volumes()).includes(source));
  assert.equal((await cluster.outcome(id)).file, "prebuilt");
});
