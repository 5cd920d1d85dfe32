/** One seeded run that mixes everything that copies or deletes files with every kind of fault. */

import assert from "node:assert/strict";
import { shuffled } from "../../../src/base/mod.ts";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { isOngoing, operationsOf, statusOf, volumeLossOf } from "../../../src/model/spaces/mod.ts";
import { SnapshotError } from "../../../src/runtime/snapshots/mod.ts";
import type { Host } from "../spaces/host.ts";
import { FilesWorld, FORK_NAME } from "./world.ts";

const ROUNDS = 8;
/** A move takes about this long, so faults hit each of its phases. */
const FAULT_DELAY_MS_MAX = 50_000;
const FAULT_DURATION_MS_MAX = 60_000;

/** Each operation returns once its request is recorded. `other` is a server that does not host the space. */
const OPERATIONS: Readonly<Record<string, (world: FilesWorld, other: Host) => Promise<unknown>>> = {
  move: (world, other) => world.during(world.move(other)),
  "move again": (world, other) => world.during(world.move(other)),
  snapshot: (world, { spaces }) => request(world, spaces!.snapshots.requests.snapshot(OPERATOR, world.space()!)),
  async restore(world, { spaces }) {
    const { snapshots } = await world.during(spaces!.snapshots.browser.list(OPERATOR, world.space()!));
    const [{ snapshot_id = "latest" } = {}] = shuffled(snapshots, world.random);
    await request(world, spaces!.snapshots.requests.restore(OPERATOR, world.space()!, { snapshot_id }));
  },
  /** The space and its sibling write to one repository for their home. */
  "snapshots of all spaces": (world, { spaces }) =>
    request(world, Promise.all(world.spaces().map((space) => spaces!.snapshots.requests.snapshot(OPERATOR, space)))),
  async "overwrite the home"(world, { spaces }) {
    const { snapshots } = await world.during(spaces!.snapshots.browser.list(OPERATOR, world.space()!));
    const [{ snapshot_id = "latest", directories = [] } = {}] = shuffled(snapshots, world.random);
    const path = directories.find((directory) => directory.endsWith("home")) ?? "/home";
    world.isRestoringHome = true;
    await request(world, spaces!.snapshots.requests.restore(OPERATOR, world.space()!, { snapshot_id, path }));
  },
  fork: (world, { spaces }) =>
    request(world, spaces!.snapshots.requests.fork(OPERATOR, world.space()!, { name: FORK_NAME, start: true })),
  "undo a restore"(world, { spaces }) {
    world.isRestoringHome = world.space()!.restore_state?.undo?.kind === "path";
    return request(world, spaces!.snapshots.requests.undo(OPERATOR, world.space()!));
  },
  delete: (world, other) => deleteSpace(world, other),
  async undelete(world, other) {
    await deleteSpace(world, other);
    await world.settle();
    await world.passDays(world.random.below(7));
    await undelete(world);
  },
};

/** What a user or a limit does to an operation, just before its fault. `older` are the snapshots from before it. */
const INTERFERENCES: Readonly<Record<string, (world: FilesWorld, other: Host, older: readonly string[]) => unknown>> = {
  nothing() {},
  async "a cancellation"(world, other) {
    for (const space of world.spaces(other)) {
      for (const { id } of operationsOf(other.disk, space).filter(isOngoing).filter(({ kind }) => kind !== "setup")) {
        await world.during(other.spaces!.operations.cancel(OPERATOR, space, id));
      }
    }
  },
  "full repositories": (world) => world.limitRepositories(1),
  "a deletion of snapshots": deleteSnapshots,
  "a deletion from full repositories"(world, other, older) {
    world.limitRepositories(1);
    deleteSnapshots(world, other, older);
  },
};

/** The faults that leave the space with the files that it had. */
const FAULTS: Readonly<Record<string, (world: FilesWorld, victim: Host) => unknown>> = {
  crash: (world, victim) => world.kill(victim),
  partition: (world, victim) => world.isolate(victim),
  "full database disk": (_, victim) => victim.isDiskFull = true,
  "full or flaky engine": (_, victim) => victim.hasFaults = true,
  "full snapshot disks": ({ stores }) => stores.forEach((store) => store && (store.isFull = true)),
};

/** The faults after which the space can have other files. The newest ones must still exist. */
const DISASTERS: typeof FAULTS = {
  "rollback of one server": (world, victim) => rollBack(world, [victim]),
  "rollback of two servers": (world, victim) => rollBack(world, [...new Set([world.host ?? victim, victim])]),
  "rollback of all servers": (world) => rollBack(world, world.hosts),
  "destroyed volume disk"(world, victim) {
    if (world.random.below(2)) world.kill(victim);
    world.destroy(() => victim.engines[0].wipe());
  },
};

/** Throws if an edit disappears, or the space silently gets other files. Returns a description of each round. */
export async function runFilesSeed(seed: number): Promise<string[]> {
  using world = await FilesWorld.start(seed, { hasSibling: seed % 2 === 0 });
  const history: string[] = [];
  try {
    await world.settle(OPERATIONS.snapshot(world, world.hosts[1]));
    for (let round = 0; round < ROUNDS; round++) {
      const [[operation], [interference], [fault]] = [OPERATIONS, INTERFERENCES, { ...FAULTS, ...DISASTERS }]
        .map((choices) => shuffled(Object.keys(choices), world.random));
      history.push(`${operation} with ${interference} and ${fault}`);
      if (!await runRound(world, { operation, interference, fault })) return history;
    }
    await expireAndPrune(world);
    return history;
  } catch (cause) {
    throw new Error(`Seed ${seed} failed after [${history.join(", ")}]: ${cause}`, { cause });
  }
}

/** Returns false if a disaster has left a deleted space that no server can undelete. */
async function runRound(
  world: FilesWorld,
  { operation, interference, fault }: Record<"operation" | "interference" | "fault", string>,
): Promise<boolean> {
  const { random, host } = world;
  const [other] = shuffled(world.hosts.filter((candidate) => candidate !== host), random);
  world.edit();
  const before = world.read(), siblingBefore = world.readSibling(), lossId = world.space()!.volume_loss?.id;
  const older = world.catalogEntries().map(({ id }) => id);
  await OPERATIONS[operation](world, other);
  await world.pass(random.below(4) && random.below(FAULT_DELAY_MS_MAX));
  await INTERFERENCES[interference](world, other, older);
  world.edit();
  await (FAULTS[fault] ?? DISASTERS[fault])(world, random.below(2) ? host : other);
  await world.pass(random.below(FAULT_DURATION_MS_MAX));
  world.edit();
  // A week after a deletion, the files may go.
  const { connected } = world, exists = connected.length > 0 && connected.every((host) => world.space(host));
  if (exists && random.below(3) === 0) await world.passDays(8);
  await world.settle();
  if (world.space() === undefined && !await undelete(world)) {
    assert.ok(fault in DISASTERS, "No server can undelete the space");
    await world.passDays(6);
    return false;
  }
  await world.settle();
  await world.settle(
    other.spaces!.service.act(OPERATOR, world.space()!.space_id, random.below(2) ? "start" : "update"),
  );
  const after = world.read(), isKept = before.every((edit) => after.includes(edit));
  if (!isKept && !operation.includes("restore") && !fault.startsWith("rollback")) {
    assert.ok(fault in DISASTERS, `The space has ${after} instead of ${before}`);
    assert.notEqual(volumeLossOf(world.space()!)?.id ?? lossId, lossId, "The loss was not reported");
  }
  const dangling = world.catalogEntries().filter(({ hasData }) => !hasData());
  assert.deepEqual(dangling, [], "Listed snapshots have no data");
  assert.deepEqual(world.purged.filter(({ hasData }) => hasData()), [], "Purged snapshots still have data");
  await checkAndDeleteFork(world, fault in DISASTERS ? [] : before);
  if (world.isRestoringHome) world.endHomeRestore();
  else if (!(fault in DISASTERS)) {
    const siblingAfter = world.readSibling();
    assert.deepEqual(siblingBefore.filter((edit) => !siblingAfter.includes(edit)), [], "The sibling lost files");
  }
  if (!world.hasLostVolumes) assert.equal(world.space()!.volume_loss, undefined, "A loss was reported without one");
  if (random.below(2)) await world.during(other.spaces!.volumeLosses.dismiss(OPERATOR, world.space()!));
  if (random.below(4) === 0) await expireAndPrune(world);
  return true;
}

/** Checks that a fork that runs has its source's edits. One that has failed or was cancelled must not run. */
async function checkAndDeleteFork(world: FilesWorld, edits: readonly string[]): Promise<void> {
  const fork = world.spaces().find(({ name }) => name === FORK_NAME);
  if (fork === undefined) return;
  const copied = edits.length > 0 && statusOf(fork) === "running" ? world.read(fork.space_id) : edits;
  assert.deepEqual(edits.filter((edit) => !copied.includes(edit)), [], "The fork lacks files");
  await world.settle(world.host.spaces!.service.delete(OPERATOR, fork.space_id, { force: true }));
}

/** Lets copies expire and snapshots be pruned. What stays must be listed with a reason, and a snapshot must remain. */
async function expireAndPrune(world: FilesWorld): Promise<void> {
  const list = () => world.during(world.host.spaces!.snapshots.browser.list(OPERATOR, world.space()!));
  const { snapshots: before } = await list();
  await world.passDays(8);
  await world.settle();
  const { snapshots: after } = await list();
  assert.ok(before.length === 0 || after[0]?.created_at >= before[0].created_at, "The newest snapshot was pruned");
  if (!volumeLossOf(world.space()!)) return;
  const pruned = before.filter((old) =>
    old.has_space_volumes && !after.some((kept) => kept.snapshot_id === old.snapshot_id)
  );
  assert.deepEqual(pruned, [], "Snapshots were pruned despite a lost volume");
}

/** Copies data directories now, lets the operation finish and the user work, and then starts on the copies. */
async function rollBack(world: FilesWorld, hosts: readonly Host[]): Promise<void> {
  const restore = world.copyDataDirectories(hosts);
  await world.settle();
  world.edit();
  await restore();
  if (world.random.below(2)) { for (const host of hosts) host.start(); }
}

/** Starts to delete some of the given snapshots, or all. The round's fault then hits the deletion too. */
function deleteSnapshots(world: FilesWorld, { spaces }: Host, ids: readonly string[]): void {
  const snapshot_ids = shuffled([...new Set(ids)], world.random).slice(world.random.below(2) && ids.length / 4);
  const parts = world.catalogEntries().filter(({ id }) => snapshot_ids.includes(id));
  spaces!.snapshots.deletions.delete(OPERATOR, world.space()?.space_id ?? "", { snapshot_ids }).then(
    ({ is_purged }) => is_purged && world.purged.push(...parts),
    SnapshotError.rejectionOf,
  );
}

function deleteSpace(world: FilesWorld, { spaces }: Host): Promise<unknown> {
  return world.during(spaces!.service.delete(OPERATOR, world.space()!.space_id, { force: true }));
}

/** Undeletes the latest incarnation of the space, which has the greatest ID. A server may still offer an earlier one. */
async function undelete(world: FilesWorld): Promise<boolean> {
  const [latest] = world.hosts
    .flatMap(({ spaces }) =>
      spaces!.service.deletedSpaces(OPERATOR).filter(({ space }) => space.name !== FORK_NAME).map(({ space_id }) => ({
        spaces,
        space_id,
      }))
    )
    .sort((a, b) => b.space_id.localeCompare(a.space_id));
  if (latest === undefined) return false;
  return (await world.during(latest.spaces!.service.undelete(OPERATOR, latest.space_id))).kind === "created";
}

/** A request can be rejected, for example if there is no restore to undo. */
function request(world: FilesWorld, task: Promise<unknown>): Promise<unknown> {
  return world.during(task.catch(SnapshotError.rejectionOf));
}
