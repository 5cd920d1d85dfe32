import assert from "node:assert/strict";
import { systemEntropy } from "../../../src/base/mod.ts";
import { serverName } from "../../../src/cluster/node/mod.ts";
import { createSealer, OPERATOR, Permission, type Principal } from "../../../src/model/accounts/mod.ts";
import { statusOf } from "../../../src/model/spaces/mod.ts";
import { SnapshotError } from "../../../src/runtime/snapshots/mod.ts";
import { SnapshotCluster } from "./cluster.ts";

const WEEK_HOURS = 168;

function scenario(title: string, body: (cluster: SnapshotCluster) => Promise<void>): void {
  Deno.test(title, async () => {
    using cluster = await SnapshotCluster.start();
    await body(cluster);
  });
}

const summaryOf = (cluster: SnapshotCluster) => cluster.entry.snapshots.status.summary(cluster.space());
const idsOf = async (cluster: SnapshotCluster) => (await cluster.snapshots()).map(({ snapshot_id }) => snapshot_id);
const storedCounts = ({ stores: [, far, near] }: SnapshotCluster) => ({
  far: far.repositories.size,
  near: near.repositories.size,
});

scenario("a space is saved hourly in its own zone while it runs, and once after it stops", async (cluster) => {
  const { service, snapshots: { status } } = cluster.entry;
  await cluster.save("one");
  const before = (await cluster.snapshots()).length, savedMs = cluster.space().snapshot_state!.at_ms;
  await cluster.passHours(1);
  assert.ok(status.unsavedMs(cluster.space())! > 0);
  await cluster.until(() => cluster.space().snapshot_state!.at_ms > savedMs); // It may still be in progress.
  await cluster.settle(service.act(OPERATOR, cluster.space().space_id, "stop"));
  await cluster.passHours(1);
  await cluster.passHours(3);
  const added = (await cluster.snapshots()).slice(0, -before).map(({ trigger, consistency }) =>
    `${trigger} ${consistency}`
  );
  assert.deepEqual(added, ["stop stopped", "schedule live"]);
  assert.deepEqual([storedCounts(cluster), status.unsavedMs(cluster.space())], [{ far: 0, near: 1 }, 0]);
});

scenario("snapshots fail over to another server, but never outside the template's zones", async (cluster) => {
  const first = await cluster.save("one");
  cluster.setAlive(2, false);
  await cluster.edit("template", "box", {}, { zones: ["au"] });
  await cluster.save("two");
  assert.match(summaryOf(cluster).snapshot_warning, /No snapshot server is reachable/);
  assert.equal(storedCounts(cluster).far, 0);
  await cluster.edit("template", "box", {}, { zones: ["au", "gb"] });
  const second = await cluster.save("two");
  cluster.setAlive(2, true);
  assert.deepEqual((await idsOf(cluster)).slice(0, 2), [second, first]);
  await cluster.edit("template", "box", { disable_snapshots: true });
  await assert.rejects(cluster.save("three"), /template disables snapshots/);
});

scenario("a snapshot over the size limit fails, and evicts nothing", async (cluster) => {
  await cluster.save("small");
  const before = await idsOf(cluster);
  await cluster.save("x".repeat(1_000));
  assert.match(summaryOf(cluster).snapshot_warning, /exceed their limit.*max_repository_size/);
  assert.deepEqual(await idsOf(cluster), before);
  assert.ok(await cluster.save("small again"));
});

scenario("pruning waits until the loss of a volume is dismissed", async (cluster) => {
  const { space_id } = cluster.space(), first = await cluster.save("one");
  await cluster.edit("space", space_id, { volume_loss: { id: "loss", volumes: ["home"], detected_at_ms: 0 } });
  for (let day = 0; day < 2; day++) await cluster.passHours(25);
  assert.ok((await idsOf(cluster)).includes(first));
  await cluster.edit("space", space_id, { volume_loss_dismissed: "loss" });
  await cluster.passHours(1);
  assert.ok(!(await idsOf(cluster)).includes(first));
});

scenario("snapshots follow an undelete, and go a week after the last deletion", async (cluster) => {
  const { service } = cluster.hosts[0].spaces!, { space_id } = cluster.space(), first = await cluster.save("one");
  await cluster.during(service.delete(OPERATOR, space_id, { force: true }));
  await cluster.passHours(WEEK_HOURS - 3);
  await cluster.settle(service.undelete(OPERATOR, space_id));
  await cluster.passHours(5);
  assert.ok((await idsOf(cluster)).includes(first));
  await cluster.during(service.delete(OPERATOR, cluster.space().space_id));
  await cluster.passHours(WEEK_HOURS - 3);
  assert.equal(storedCounts(cluster).near, 1);
  await cluster.passHours(5);
  assert.equal(storedCounts(cluster).near, 0);
});

scenario(
  "a crash at any stage of a restore leaves the space running on the files that its status names",
  async (cluster) => {
    const { requests } = cluster.entry.snapshots, snapshot_id = await cluster.save("saved");
    const phaseOf = () => cluster.space().restore_state?.phase;
    const stages = [
      () => phaseOf() === "restoring",
      () => phaseOf() === "switching",
      () => cluster.space().volume_replacement !== undefined,
    ];
    cluster.write("newer");
    const outcomes = await Array.fromAsync(stages, async (isReached) => {
      await cluster.during(requests.restore(OPERATOR, cluster.space(), { snapshot_id }));
      await cluster.until(isReached);
      cluster.setAlive(0, false);
      cluster.setAlive(0, true);
      await cluster.settle();
      return `${phaseOf()} ${cluster.read()}`;
    });
    assert.deepEqual(outcomes, ["failed newer", "failed newer", "done saved"]);
    await cluster.settle(requests.undo(OPERATOR, cluster.space()));
    assert.equal(cluster.read(), "newer");
  },
);

scenario("a fork whose restore fails never starts empty, and can be retried", async (cluster) => {
  const { snapshots: { requests }, service } = cluster.entry, snapshot_id = await cluster.save("saved");
  const [repository] = cluster.stores[2].repositories.values();
  repository.isDamaged = true;
  await cluster.settle(requests.fork(OPERATOR, cluster.space(), { name: "copy", snapshot_id, start: true }));
  assert.equal(statusOf(cluster.space("copy")), "stopped");
  assert.match(cluster.space("copy").state!.reason, /no files yet.*damaged/);
  repository.isDamaged = false;
  await cluster.settle(requests.restore(OPERATOR, cluster.space("copy"), { snapshot_id }));
  await cluster.settle(service.act(OPERATOR, cluster.space("copy").space_id, "start"));
  const { user_id, shares, port_visibility } = cluster.space("copy");
  assert.deepEqual([cluster.read("copy"), user_id, shares, port_visibility], ["saved", "ana", [], {}]);
});

scenario("a recovery takes over name, shares and quota, where a fork exceeds the quota", async (cluster) => {
  const { snapshots: { requests, recoveries }, service } = cluster.entry;
  await cluster.save("saved");
  await cluster.edit("user", "ana", { max_spaces: 1 });
  await assert.rejects(cluster.during(requests.fork(OPERATOR, cluster.space(), { name: "copy" })), {
    rejection: {
      kind: "invalid",
      code: "quota_exceeded",
      fields: { user_id: "has reached the limit of 1 spaces: delete one first" },
    },
  });
  await assert.rejects(recoveries.recover(OPERATOR, cluster.space(), {}), /host of space "shop" is reachable/);
  cluster.setAlive(0, false);
  assert.deepEqual(recoveries.candidates(OPERATOR, cluster.space().node_id).map(({ name }) => name), ["shop"]);
  assert.throws(() => recoveries.candidates(OPERATOR, "typo"), SnapshotError);
  await cluster.settle(recoveries.recover(OPERATOR, cluster.space(), {}));
  assert.deepEqual([cluster.read(), cluster.space().shares, service.quotaWarning("ana")], ["saved", [{
    kind: "user",
    id: "bob",
  }], undefined]);
  await assert.rejects(recoveries.recover(OPERATOR, cluster.space("shop-lost"), {}), /already been recovered/);
});

scenario("a recovery gives a space that has never run another server, under the same ID", async (cluster) => {
  const { snapshots: { recoveries }, service } = cluster.entry, [lost, other] = cluster.hosts;
  const input = { name: "new", user_id: "ana", template_id: "box", selected_node_id: lost.nodeId };
  await cluster.during(service.create(OPERATOR, input));
  await cluster.edit("template", "box", { disable_snapshots: true });
  await cluster.during(service.create(OPERATOR, { ...input, name: "unsaved" }));
  await cluster.settle(service.act(OPERATOR, cluster.space("unsaved").space_id, "start"));
  const { space_id } = cluster.space("new");
  cluster.setAlive(0, false);
  assert.equal((await recoveries.plan(OPERATOR, cluster.space("new"), {})).snapshot, null);
  assert.equal(await cluster.during(recoveries.recover(OPERATOR, cluster.space("new"), {})), space_id);
  await cluster.settle(service.act(OPERATOR, space_id, "start"));
  assert.deepEqual([cluster.space("new").node_id, statusOf(cluster.space("new"))], [other.nodeId, "running"]);
  await assert.rejects(cluster.during(recoveries.recover(OPERATOR, cluster.space("unsaved"), {})), /has no snapshots/);
});

scenario("forks and recovered spaces are saved as soon as they have their files", async (cluster) => {
  const { requests, recoveries } = cluster.entry.snapshots, snapshot_id = await cluster.save("saved");
  const assertSavedPromptly = async (name: string) => {
    await cluster.until(() => cluster.space(name).snapshot_state !== undefined);
    const { snapshot_state, state } = cluster.space(name);
    assert.ok(snapshot_state!.error === "" && snapshot_state!.at_ms - state!.since_ms < 60_000, name);
  };
  for (const [name, start] of [["stopped", false], ["running", true]] as const) {
    await cluster.settle(requests.fork(OPERATOR, cluster.space(), { name, snapshot_id, start }));
    await assertSavedPromptly(name);
  }
  cluster.setAlive(0, false);
  await cluster.settle(recoveries.recover(OPERATOR, cluster.space(), {}));
  await assertSavedPromptly("shop");
});

scenario("a restore, fork or recovery that exceeds the host's free space fails before it writes", async (cluster) => {
  const { requests, recoveries } = cluster.entry.snapshots, snapshot_id = await cluster.save("saved");
  const engines = cluster.hosts.flatMap(({ engines }) => engines);
  const assertRejected = async (name: string, request: Promise<unknown>) => {
    const before = engines.map(({ volumeContents }) => volumeContents.size);
    await cluster.settle(request);
    assert.match(
      cluster.space(name).restore_state!.reason,
      /needs 1 kB.*Docker's volumes on .* only has room for 0 kB/,
    );
    assert.deepEqual(engines.map(({ volumeContents }) => volumeContents.size), before);
  };
  for (const engine of engines) engine.freeKib = 1;
  await assertRejected("shop", requests.restore(OPERATOR, cluster.space(), { snapshot_id }));
  await assertRejected("copy", requests.fork(OPERATOR, cluster.space(), { name: "copy", snapshot_id }));
  await assertRejected("far", requests.fork(OPERATOR, cluster.space(), { name: "far", zone: "gb" }));
  engines[0].freeKib = 2;
  await cluster.settle(requests.restore(OPERATOR, cluster.space("copy"), { snapshot_id }));
  assert.equal(cluster.space("copy").restore_state!.phase, "done");
  cluster.setAlive(0, false);
  await assertRejected("shop", recoveries.recover(OPERATOR, cluster.space(), {}));
  await cluster.settle(requests.restore(OPERATOR, cluster.space(), { snapshot_id, force: true }));
  assert.equal(cluster.space().restore_state!.phase, "done");
});

scenario("a repeated undo reports that it has redone the restore", async (cluster) => {
  const { requests, status } = cluster.entry.snapshots, snapshot_id = await cluster.save("saved");
  const [{ directories: [directory] }] = await cluster.snapshots();
  for (const path of [undefined, directory]) {
    cluster.write("newer");
    await cluster.settle(requests.restore(OPERATOR, cluster.space(), { snapshot_id, path }));
    for (const expected of [/^newer: Undid the restore/, /^saved: Reverted the last undo/, /^newer: Undid/]) {
      await cluster.settle(requests.undo(OPERATOR, cluster.space()));
      assert.match(`${cluster.read()}: ${(await status.restoreReport(cluster.space()))!.message}`, expected);
    }
  }
});

scenario("history is closed to shared users, read tokens and a space's next owner", async (cluster) => {
  const { browser, requests } = cluster.entry.snapshots,
    input = { snapshot_id: await cluster.save("secret"), name: "copy" };
  const user = (userId: string, ...permissions: number[]): Principal => ({
    ...OPERATOR,
    userId,
    can: (permission) => permission === Permission.UseSpaces || permissions.includes(permission),
  });
  const bob = user("bob", Permission.CopyFiles), space = cluster.space();
  await assert.rejects(browser.list(bob, space), /limited to the space's owner/);
  await assert.rejects(browser.download(bob, space, input), /limited to the space's owner/);
  await assert.rejects(requests.fork(bob, space, input), /limited to the space's owner/);
  await assert.rejects(requests.restore(bob, space, input), /limited to the space's owner/);
  await assert.rejects(browser.files(user("ana"), space, input), /Copy Files/);
  const reader = { ...OPERATOR, credential: { kind: "token", id: "token", scopes: ["read"] } } as Principal;
  await assert.rejects(browser.download(reader, space, input), /"spaces" scope/);
  await cluster.edit("space", space.space_id, { user_id: "bob" });
  await assert.rejects(browser.files(bob, space, input), /has no snapshot/);
});

scenario("restores and forks are rejected while any member is outdated", async (cluster) => {
  const { requests } = cluster.entry.snapshots, input = { snapshot_id: await cluster.save("one"), name: "copy" };
  cluster.describe(cluster.hosts[2], { protocolMax: 3 });
  await assert.rejects(requests.restore(OPERATOR, cluster.space(), input), /Restoring a space requires knot 0.4/);
  await assert.rejects(requests.fork(OPERATOR, cluster.space(), input), /Forking a space requires knot 0.4/);
});

scenario(
  "a damaged repository is replaced by a new one, and reported until an operator removes it",
  async (cluster) => {
    await cluster.save("one");
    const { repositories } = cluster.stores[2], [[id, damaged]] = repositories;
    const warnings = async () =>
      (await cluster.during(cluster.entry.snapshots.browser.list(OPERATOR, cluster.space()))).warnings;
    damaged.isDamaged = true;
    await cluster.passHours(WEEK_HOURS + 1);
    assert.ok(await cluster.save("two"));
    assert.deepEqual(await warnings(), ["The snapshot repository is damaged (simulated)"]);
    repositories.delete(id);
    await cluster.passHours(1);
    assert.deepEqual(await warnings(), []);
  },
);

scenario("the restore of a path does not change which snapshot is the latest", async (cluster) => {
  await cluster.save("saved");
  const [{ directories: [path] }] = await cluster.snapshots();
  for (const text of ["first mistake", "second mistake"]) {
    cluster.write(text);
    await cluster.settle(
      cluster.entry.snapshots.requests.restore(OPERATOR, cluster.space(), { snapshot_id: "latest", path }),
    );
    assert.equal(cluster.read(), "saved");
  }
  await cluster.settle(cluster.entry.snapshots.requests.undo(OPERATOR, cluster.space()));
  assert.equal(cluster.read(), "second mistake");
});

scenario("a transferred space is not saved while it may hold the former owner's dotfiles", async (cluster) => {
  await cluster.save("one");
  const { space_id, setup } = cluster.space(), former_owners = [{ user_id: "former", dotfiles_repo: "" }];
  await cluster.settle(cluster.entry.service.act(OPERATOR, space_id, "stop"));
  await cluster.passHours(1);
  await cluster.edit("space", space_id, { former_owners, setup: { ...setup, start: "" } });
  await assert.rejects(cluster.entry.snapshots.requests.snapshot(OPERATOR, cluster.space()), /Start it once/);
});

scenario("a snapshot server that cannot decrypt a repository's password is named in the error", async (cluster) => {
  const snapshot_id = await cluster.save("one");
  const [{ id }] = cluster.hosts[1].disk.list("snapshot_repository");
  await cluster.edit("snapshot_repository", id, { password: createSealer("x".repeat(32), systemEntropy).seal("p") });
  await cluster.settle();
  const [store] = cluster.hosts[2].disk.status().members.filter(({ self }) => self);
  const message = new RegExp(`Cannot decrypt the password .*server.encrypt on ${serverName(store)} `);
  assert.equal(await cluster.save("two"), "");
  assert.match(JSON.stringify(cluster.space().snapshot_state), message);

  const [path] = cluster.space().details!.directories;
  const files = cluster.entry.snapshots.browser.files(OPERATOR, cluster.space(), { snapshot_id, path });
  const rejection = JSON.stringify(await cluster.during(files.catch(SnapshotError.rejectionOf)));
  assert.match(rejection, /"code":"wrong_encryption_key"/);
  assert.match(rejection, message);
});
