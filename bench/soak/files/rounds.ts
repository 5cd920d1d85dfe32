/** The operations and faults of the files soak. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { pause, type Random, shuffled, systemClock } from "../../../src/base/mod.ts";
import { isolate, startFiller } from "../../../tests/engines/move/faults.ts";
import { DEADLINE_MS, requestMove, shell, SPACE_PATH, untilRunning } from "../../../tests/engines/move/space.ts";
import { takeSnapshot, untilTaskEnds } from "../../../tests/support/engines/snapshots.ts";
import { until, ZONES } from "../../../tests/support/mod.ts";
import {
  assertEditsExist,
  edit,
  editsInSibling,
  editsInSpace,
  type FilesFixture,
  REPOSITORY_MEGABYTES,
  settle,
  SIBLING_PATH,
  SNAPSHOT_SERVER,
  undelete,
} from "./fixture.ts";

const DAY_MS = 86_400_000;
/** A snapshot server maintains its repositories this long after its start. */
const MAINTENANCE_DELAY_MS = 15_000;
/** Longer than a failure takes to be detected. */
const FAULT_DURATION_MS = 10_000;
/** A file that fills the space's repository. */
const BALLAST = "/work/ballast";
/** A file in the owner's volume that must disappear from all snapshots. */
const SECRET = "/shared/secret";

/** One round, with servers by index. */
interface Round extends FilesFixture {
  readonly host: number;
  /** The server that the fault hits. */
  readonly victim: number;
  readonly random: Random;
  /** Requests the operation and waits for the moment of the fault. */
  begin(): Promise<void>;
  /** Checks that run once the fault has ended and the space runs. */
  readonly checks: (() => Promise<void>)[];
}

/** The operations by name. Each resolves once it is under way. */
export const OPERATIONS = {
  async restore(round: Round) {
    const [{ snapshot_id }] = shuffled(await snapshotsOf(round), round.random);
    await post(round, "restore", { snapshot_id });
  },

  /** Both snapshots write to the repository of the owner's volume, if the spaces are on one host. */
  async "snapshots of both spaces"(round: Round) {
    await Promise.all([SPACE_PATH, SIBLING_PATH].map((path) => post(round, "snapshot", undefined, path)));
  },

  /** The fault may interrupt the deletion, which a second request must then complete. */
  async "deletion of snapshots"(round: Round) {
    const api = round.cluster.admins[round.host];
    await shell(api, `echo secret >${SECRET}`);
    await trySnapshot(round);
    await shell(api, `rm ${SECRET}`);
    const first = api.request("POST", `${SPACE_PATH}/snapshots/delete`, { containing: SECRET }).catch(() => {});
    round.checks.push(() => first.then(() => purge(round, SECRET)));
  },

  move: ({ cluster, host }: Round) => requestMove(cluster.admins[host], ZONES[1 - host]),
  snapshot: (round: Round) => post(round, "snapshot"),
  delete: deleteSpace,

  async undelete(round: Round) {
    await deleteSpace(round);
    await until("The space is undeleted", DEADLINE_MS, () => undelete(round.cluster.admins));
  },

  /** Takes a snapshot and makes all of them two days older, which is the only way to have them pruned today. */
  async prune(round: Round) {
    const server = round.cluster.servers[SNAPSHOT_SERVER], storage = join(round.directory, "snapshots");
    await trySnapshot(round);
    await server.kill();
    for await (const { name, isDirectory } of Deno.readDir(storage)) {
      const path = join(storage, name, "knot.json");
      const text = isDirectory && await Deno.readTextFile(path).catch(() => "");
      if (!text) continue;
      const catalog = JSON.parse(text);
      for (const entry of catalog.entries) entry.at_ms -= 2 * DAY_MS;
      await Deno.writeTextFile(path, JSON.stringify({ ...catalog, pruned_at_ms: 0 }));
    }
    await server.start();
    await pause(systemClock, MAINTENANCE_DELAY_MS);
  },
};

/** The faults by name. Each has ended when its promise resolves. */
export const FAULTS = {
  /** It may come too late, or find nothing that can be cancelled. */
  async cancellation({ cluster, host, begin }: Round) {
    await begin();
    const api = cluster.admins[host], { body } = await api.request("GET", `${SPACE_PATH}/operations`);
    for (const { id, can_cancel } of body.operations ?? []) {
      if (can_cancel) await api.request("DELETE", `${SPACE_PATH}/operations/${id}`);
    }
  },

  /** Saves a large file and replaces it, so that no further snapshot fits until that one is deleted. */
  async "full repository"(round: Round) {
    const [api] = round.cluster.admins, bytes = 0.6 * REPOSITORY_MEGABYTES * 1_000_000;
    const fill = () => shell(api, `head -c ${bytes} /dev/urandom >${BALLAST}`);
    await fill();
    await takeSnapshot(api, "shop");
    await fill();
    assert.match(await trySnapshot(round), /would exceed/);
    await round.begin();
    round.checks.unshift(async () => {
      await shell(api, `rm -f ${BALLAST}`);
      await purge(round, BALLAST);
    });
  },

  async crash({ cluster, victim, begin }: Round) {
    await begin();
    await cluster.servers[victim].kill();
    await cluster.servers[victim].start();
  },

  async partition({ cluster: { lab }, victim, begin }: Round) {
    await begin();
    await lab.drop(isolate(lab.hosts[victim]));
    await pause(systemClock, FAULT_DURATION_MS);
    await lab.heal();
  },

  async "full disk"({ engines, victim, host, begin }: Round) {
    await using filler = await startFiller(engines[victim] ?? engines[host]);
    await begin();
    await filler.fill();
    await pause(systemClock, FAULT_DURATION_MS);
  },

  "rollback of one server": (round: Round) => rollBack(round, [round.victim]),
  "rollback of all servers": (round: Round) => rollBack(round, [0, 1, 2]),
};

/** Runs one operation with a fault, and checks the files. Returns the outcome. */
export async function runRound(
  fixture: FilesFixture,
  { operation, fault, random, delayMs }: {
    operation: keyof typeof OPERATIONS;
    fault: keyof typeof FAULTS;
    random: Random;
    delayMs: number;
  },
): Promise<string> {
  const [api] = fixture.cluster.admins, zone = await untilRunning(api);
  const host = ZONES.findIndex((other) => other === zone);
  const other = operation === "move" ? 1 - host : SNAPSHOT_SERVER;
  const victim = operation === "prune" || random.below(2) ? other : host;
  const begin = async (): Promise<void> => {
    await OPERATIONS[operation](round);
    await pause(systemClock, delayMs);
  };
  const round: Round = { ...fixture, host, victim, random, begin, checks: [] };
  await edit(fixture);
  const before = await editsInSpace(api), siblingBefore = await editsInSibling(api);
  await FAULTS[fault](round);
  await settle(fixture);
  const report = await api.request(
    "GET",
    `${SPACE_PATH}/${operation.startsWith("snapshots") ? "snapshot" : operation}`,
  );
  for (const check of round.checks) await check();
  const after = await editsInSpace(api), siblingAfter = await editsInSibling(api);
  assert.deepEqual(siblingBefore.filter((name) => !siblingAfter.includes(name)), [], "The sibling lost edits");
  if (operation !== "restore") {
    assert.deepEqual(before.filter((name) => !after.includes(name)), [], "The space lost edits");
  }
  // A server lists no volumes until it has reached its engine.
  await until("Every edit can be read", DEADLINE_MS, () => assertEditsExist(fixture).then(() => true));
  assert.equal((await api.get(SPACE_PATH)).volume_loss, null);
  const { length: snapshots } = await snapshotsOf(fixture);
  return `knot${victim + 1} was hit; ${snapshots} snapshots. ${report.body?.message ?? ""}`;
}

/** Copies data directories, lets the operation finish and the user work, and then starts on the copies. */
async function rollBack(round: Round, indexes: readonly number[]): Promise<void> {
  const servers = indexes.map((index) => round.cluster.servers[index]);
  const copyOf = (index: number) => join(round.directory, `data-${index}`);
  await round.begin();
  for (const { process } of servers) process.signal("SIGSTOP");
  await Promise.all(servers.map(({ dataDir }, index) => copy(dataDir, copyOf(index))));
  for (const { process } of servers) process.signal("SIGCONT");
  await settle(round);
  await edit(round);
  await Promise.all(servers.map((server) => server.kill()));
  await Promise.all(servers.map(({ dataDir }, index) => copy(copyOf(index), dataDir)));
  await Promise.all(servers.map((server) => server.start()));
}

async function copy(from: string, to: string): Promise<void> {
  const args = ["-ec", 'rm -rf "$2"; cp -a "$1" "$2"', "sh", from, to];
  const { success, stderr } = await new Deno.Command("sh", { args }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
}

/** Takes a snapshot, which a full repository rejects. Returns the outcome. */
async function trySnapshot(round: Round): Promise<string> {
  await post(round, "snapshot");
  return (await untilTaskEnds(round.cluster.admins[round.host], "shop", "snapshot")).message;
}

/** Deletes all snapshots that contain a path. Afterwards none may be found, and a new snapshot must fit. */
async function purge({ cluster: { admins: [api] } }: Round, path: string): Promise<void> {
  await until(`${path} is purged`, DEADLINE_MS, async () => {
    const { body } = await api.request("POST", `${SPACE_PATH}/snapshots/delete`, { containing: path });
    assert.ok(body.is_purged, JSON.stringify(body));
    return true;
  });
  const { is_complete, snapshots } = await api.get(`${SPACE_PATH}/snapshots/search?path=${path}`);
  assert.deepEqual({ is_complete, snapshots }, { is_complete: true, snapshots: [] });
  await takeSnapshot(api, "shop");
}

function snapshotsOf({ cluster }: FilesFixture): Promise<{ snapshot_id: string }[]> {
  return until("The space has a snapshot", DEADLINE_MS, async () => {
    const { snapshots } = await cluster.admins[SNAPSHOT_SERVER].get(`${SPACE_PATH}/snapshots`);
    const whole = snapshots.filter(({ has_space_volumes }: { has_space_volumes: boolean }) => has_space_volumes);
    return whole.length > 0 && whole;
  });
}

async function deleteSpace(round: Round): Promise<void> {
  await post(round, "stop");
  const api = round.cluster.admins[round.host];
  await until(
    "The space is deleted",
    DEADLINE_MS,
    async () => (await api.request("DELETE", SPACE_PATH)).status === 200,
  );
}

async function post({ cluster, host }: Round, action: string, input?: object, path = SPACE_PATH): Promise<void> {
  await until(`The ${action} is accepted`, DEADLINE_MS, async () => {
    const { status, body } = await cluster.admins[host].request("POST", `${path}/${action}`, input);
    assert.equal(status, 200, body?.error);
    return true;
  });
}
