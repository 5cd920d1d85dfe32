import assert from "node:assert/strict";
import { OPERATOR, Permission, type Principal } from "../../../src/model/accounts/mod.ts";
import { isRestoring } from "../../../src/model/spaces/mod.ts";
import { spaceRecord, templateRecord, WANTED } from "../spaces/cluster.ts";
import { SnapshotCluster } from "./cluster.ts";

function scenario(title: string, body: (cluster: SnapshotCluster) => Promise<void>): void {
  Deno.test(title, async () => {
    using cluster = await SnapshotCluster.start();
    await body(cluster);
  });
}

const SHOP = "00000000-0000-7000-8000-00000000feed";
const idsOf = async (cluster: SnapshotCluster) => (await cluster.snapshots()).map(({ snapshot_id }) => snapshot_id);
const remove = (cluster: SnapshotCluster, input: object, principal = OPERATOR) =>
  cluster.during(cluster.entry.snapshots.deletions.delete(principal, SHOP, input));
const search = (cluster: SnapshotCluster, principal = OPERATOR) =>
  cluster.during(cluster.entry.snapshots.deletions.search(principal, SHOP, { path: "/" }));
const isStored = ({ stores: [, far, near] }: SnapshotCluster, text: string) =>
  [...far.repositories.values(), ...near.repositories.values()].flatMap(({ snapshots }) => [...snapshots.values()])
    .some((contents) => Object.values(contents).includes(btoa(text)));
const userOf = (userId: string, scopes: string[] = []) =>
  ({
    ...OPERATOR,
    userId,
    admin: false,
    can: (permission: number) => permission === Permission.UseSpaces || permission === Permission.CopyFiles,
    credential: { kind: "token", scopes },
  }) as unknown as Principal;

scenario("deleting a snapshot frees a repository that is at its limit on a full disk", async (cluster) => {
  const large = await cluster.save("x".repeat(600));
  assert.equal(await cluster.save("y".repeat(300)), "");
  assert.match(cluster.space().snapshot_state!.error, /--delete ID.*--exclude PATH/);
  cluster.stores[2].isFull = true;
  const { is_purged, freed_bytes } = await remove(cluster, { snapshot_ids: [large] });
  assert.deepEqual([is_purged, freed_bytes], [true, 800]);
  assert.notEqual(await cluster.save("y".repeat(300)), "");
});

scenario("a mistyped ID, a dry run, a scoped token and a shared user delete nothing", async (cluster) => {
  const id = await cluster.save("one"), input = { snapshot_ids: [id] };
  await assert.rejects(remove(cluster, { snapshot_ids: [id, "typo"] }), /no snapshot "typo"/);
  await assert.rejects(remove(cluster, { snapshot_ids: ["latest"] }), /invalid/);
  await assert.rejects(remove(cluster, {}), /invalid/);
  await assert.rejects(remove(cluster, input, userOf("ana", ["spaces"])), /requires an unscoped token/);
  await assert.rejects(remove(cluster, input, userOf("bob")), /limited to the space's owner/);
  await assert.rejects(remove(cluster, input, userOf("eve")), /not_found/);
  assert.equal((await remove(cluster, { ...input, dry_run: true })).snapshots.length, 1);
  assert.ok(isStored(cluster, "one") && (await idsOf(cluster)).includes(id));
  assert.ok((await remove(cluster, input, userOf("ana"))).is_purged);
});

scenario("an unreachable repository is not searched and not purged, until the request is repeated", async (cluster) => {
  const near = await cluster.save("near");
  cluster.setAlive(2, false);
  const far = await cluster.save("far"), input = { snapshot_ids: [near, far] };
  assert.equal((await search(cluster)).is_complete, false);
  const { is_purged, not_purged } = await remove(cluster, input);
  assert.match(not_purged.join(), /space "shop" at near\/.*unreachable/);
  assert.deepEqual([is_purged, isStored(cluster, "near"), isStored(cluster, "far")], [false, true, false]);
  assert.ok((await remove(cluster, { snapshot_ids: [far] })).is_purged, "a space's part is in one repository only");
  cluster.setAlive(2, true);
  await cluster.pass(5_000);
  assert.deepEqual([(await remove(cluster, input)).is_purged, isStored(cluster, "near")], [true, false]);
});

scenario("a deletion that fails halfway hides the snapshot, and maintenance finishes it", async (cluster) => {
  const id = await cluster.save("secret"), store = cluster.stores[2], { purge } = store;
  store.purge = () => Promise.reject(new Error("Input/output error"));
  assert.match((await remove(cluster, { snapshot_ids: [id] })).not_purged.join(), /Input\/output error/);
  assert.ok(!(await idsOf(cluster)).includes(id) && isStored(cluster, "secret"));
  assert.ok((await search(cluster)).snapshots.some(({ snapshot_id }) => snapshot_id === id));
  store.purge = purge;
  cluster.write("clean");
  await cluster.passHours(1);
  assert.equal(isStored(cluster, "secret"), false);
});

scenario("a deletion is rejected during a restore and during a fork, which both succeed", async (cluster) => {
  const snapshot_id = await cluster.save("one"), { requests } = cluster.entry.snapshots;
  const operations = {
    shop: () => requests.restore(OPERATOR, cluster.space(), { snapshot_id }),
    copy: () => requests.fork(OPERATOR, cluster.space(), { name: "copy", snapshot_id, start: true }),
  };
  for (const [name, start] of Object.entries(operations)) {
    cluster.write("two");
    await cluster.during(start());
    assert.ok(isRestoring(cluster.space(name)));
    await assert.rejects(remove(cluster, { snapshot_ids: [snapshot_id] }), /is being restored or forked/);
    await cluster.settle();
    assert.equal(cluster.read(name), "one");
  }
});

scenario("a purge by path reaches forks, and works through the ID of a deleted space", async (cluster) => {
  const snapshot_id = await cluster.save("secret"), { snapshots: { requests }, service } = cluster.entry;
  await cluster.settle(requests.fork(OPERATOR, cluster.space(), { name: "copy", snapshot_id, start: true }));
  await cluster.settle(requests.snapshot(OPERATOR, cluster.space("copy")));
  await cluster.settle(service.delete(OPERATOR, SHOP, { force: true }));
  const found = (await search(cluster, userOf("ana"))).snapshots.map((one) =>
    `${one.space_name} ${one.is_space_deleted}`
  );
  assert.deepEqual(new Set(found), new Set(["shop true", "copy false"]));
  await assert.rejects(search(cluster, userOf("bob")), /not_found/);
  assert.ok((await remove(cluster, { containing: "/" }, userOf("ana"))).is_purged);
  assert.equal(isStored(cluster, "secret"), false);
  assert.equal(cluster.entry.snapshots.status.summary(cluster.space("copy")).last_snapshot_at, null);
});

scenario("a purge by path reports a snapshot that was saved after the confirmation", async (cluster) => {
  await cluster.save("secret");
  const snapshot_ids = await idsOf(cluster), later = await cluster.save("secret");
  const { not_purged } = await remove(cluster, { snapshot_ids, containing: "/" });
  assert.deepEqual(not_purged, [`Snapshot ${later} also contains /`]);
});

scenario("a search warns of a wildcard and of a path outside the saved volumes", async (cluster) => {
  await cluster.save("secret");
  const [home] = cluster.space().details!.directories, { deletions } = cluster.entry.snapshots;
  const warningsOf = async (path: string) =>
    (await cluster.during(deletions.search(OPERATOR, SHOP, { path }))).warnings.join();
  assert.match(await warningsOf(`${home}/*.env`), /Wildcards are not expanded/);
  assert.equal(await warningsOf("/typo"), `"/typo" is in none of the volumes that the snapshots hold: ${home}`);
  assert.equal(await warningsOf(`${home}/absent`), "");
  assert.match((await remove(cluster, { containing: "/typo" })).warnings.join(), /is in none of the volumes/);
});

scenario("a shared home whose snapshots only record a sibling's mount point is not called clean", async (cluster) => {
  const { node_id, zone } = cluster.space(), { deletions, requests } = cluster.entry.snapshots;
  const [here, there] = ["a0", "a1"].map((suffix) => `00000000-0000-7000-8000-0000000000${suffix}`);
  await cluster.settle(cluster.hosts[1].disk.write([
    templateRecord("here", { platform: "container", volumes: ["USER-home"], hasFixedPaths: true }),
    templateRecord("there", { platform: "container", volumes: ["USER-home"] }),
    spaceRecord(here, { name: "here", zone, node_id, template_id: "here", wanted: WANTED }),
    spaceRecord(there, { name: "there", zone, node_id, template_id: "there", wanted: WANTED }),
  ]));
  for (const name of ["here", "there"]) await cluster.settle(requests.snapshot(OPERATOR, cluster.space(name)));
  const [path] = cluster.space("here").details!.directories, [elsewhere] = cluster.space("there").details!.directories;
  const find = () => cluster.during(deletions.search(OPERATOR, here, { path }));
  const { is_complete, snapshots } = await find();
  assert.ok(is_complete && snapshots.some(({ directories }) => directories.includes(elsewhere)));
  const own = snapshots.filter(({ directories }) => directories.includes(path));
  await remove(cluster, { snapshot_ids: own.map(({ snapshot_id }) => snapshot_id) });

  assert.match((await find()).not_searched.join(), new RegExp(`specify the path below ${elsewhere}`));
  assert.equal((await cluster.during(deletions.delete(OPERATOR, here, { containing: path }))).is_purged, false);
  assert.ok((await cluster.during(deletions.delete(OPERATOR, here, { containing: elsewhere }))).is_purged);
  assert.ok((await find()).is_complete);
});

scenario("a new owner cannot reach the former owner's snapshots and is told so, but a manager can", async (cluster) => {
  const id = await cluster.save("secret");
  await cluster.edit("space", SHOP, { user_id: "bob" });
  const { snapshots, warnings } = await search(cluster, userOf("bob"));
  assert.match(warnings.join(), /was transferred/);
  assert.ok(snapshots.every(({ snapshot_id }) => snapshot_id !== id));
  await assert.rejects(remove(cluster, { snapshot_ids: [id] }, userOf("bob")), /no snapshot/);
  assert.ok((await remove(cluster, { snapshot_ids: [id] })).is_purged);
  assert.equal(isStored(cluster, "secret"), false);
});

scenario("a stopped space whose last snapshot was deleted counts as unsaved, and is saved again", async (cluster) => {
  const { service, snapshots: { status } } = cluster.entry;
  await cluster.save("old");
  cluster.write("newest");
  await cluster.settle(service.act(OPERATOR, SHOP, "stop"));
  await cluster.until(() => status.unsavedMs(cluster.space()) === 0);
  await remove(cluster, { snapshot_ids: (await idsOf(cluster)).slice(0, 1) });
  await cluster.pass(1_000);
  assert.ok(status.unsavedMs(cluster.space())! > 0 && !isStored(cluster, "newest"));
  await cluster.passHours(2);
  assert.ok(isStored(cluster, "newest"));
});

scenario("exclusions are normalized, validated and inherited by a fork", async (cluster) => {
  const { setExclusions, requests } = cluster.entry.snapshots, [home] = cluster.space().details!.directories;
  const set = (paths: string[], principal = OPERATOR) =>
    cluster.during(setExclusions(principal, cluster.space(), { paths }));
  for (const path of ["/", "relative", `${home}/*.log`, "/outside/volumes", `${home}/${"x".repeat(5_000)}`]) {
    await assert.rejects(set([path]), /invalid/);
  }
  await assert.rejects(set([`${home}/a`], userOf("ana", ["spaces"])), /requires an unscoped token/);
  assert.deepEqual(await set([`${home}/b/`, `${home}/c/../b`]), [`${home}/b`]);
  await cluster.pass(1_000);
  const snapshot_id = await cluster.save("one");
  assert.deepEqual((await cluster.snapshots())[0].excluded_paths, [`${home}/b`]);
  const restore = requests.restore(OPERATOR, cluster.space(), { snapshot_id, path: `${home}/b/file` });
  await assert.rejects(cluster.during(restore), /does not contain .*, because .*\/b was excluded/);
  await cluster.settle(requests.fork(OPERATOR, cluster.space(), { name: "copy", snapshot_id }));
  assert.deepEqual(cluster.space("copy").snapshot_excludes, [`${home}/b`]);
  assert.match(cluster.space("copy").restore_state!.reason, /excludes .*\/b, so those files are missing$/);
});

scenario("a 0.4 snapshot server is reported as not purged, and no path can be excluded beside it", async (cluster) => {
  const id = await cluster.save("secret"), paths = [`${cluster.space().details!.directories[0]}/key`];
  cluster.describe(cluster.hosts[2], { protocolMax: 4, version: "0.4.0" });
  assert.match((await search(cluster)).not_searched.join(), /must be upgraded to knot 0.5/);
  assert.match((await remove(cluster, { snapshot_ids: [id] })).not_purged.join(), /must be upgraded to knot 0.5/);
  await assert.rejects(
    cluster.entry.snapshots.setExclusions(OPERATOR, cluster.space(), { paths }),
    /requires knot 0.5/,
  );
});

scenario("a snapshot cannot be deleted while its host may still add parts to it", async (cluster) => {
  const snapshot_ids = [await cluster.save("secret")], finished = cluster.space().snapshot_state!;
  const at_ms = Date.parse((await cluster.snapshots())[0].created_at) - 1_000;
  const subjects = [...finished.subjects!, "volume:home"];
  await cluster.edit("space", SHOP, { snapshot_state: { ...finished, at_ms, subjects } });
  await assert.rejects(remove(cluster, { snapshot_ids }), /is still being saved/);
  await cluster.edit("space", SHOP, { snapshot_state: { ...finished, subjects } });
  assert.ok((await remove(cluster, { snapshot_ids })).is_purged);
});
