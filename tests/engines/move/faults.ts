/** Moves between real servers and engines, with a fault at a chosen moment. */

import assert from "node:assert/strict";
import { openEngine } from "../../../src/runtime/drivers/mod.ts";
import { collectStdout } from "../../support/collect_stdout.ts";
import { until, ZONES } from "../../support/mod.ts";
import { containerSpec } from "../../fakes/container_spec.ts";
import { type RealEngine, TEST_IMAGE } from "../../support/engines/real_engine.ts";
import type { MoveFixture } from "./fixture.ts";
import { DEADLINE_MS, manifest, requestMove, shell, SPACE_PATH, untilMoveEnds, untilRunning } from "./space.ts";

/** The size of the volume disks that the faults need. They also hold the agent. */
export const VOLUME_DISK_BYTES = 384 << 20;

/** One move, with servers by index. */
interface Round extends MoveFixture {
  readonly source: number;
  readonly target: number;
  /** Requests the move and waits for the moment of the fault. */
  begin(): Promise<void>;
}

/** The faults by name. Each has ended when its promise resolves. */
export const MOVE_FAULTS = {
  "kill the source": (round: Round) => crash(round, round.source),
  "kill the target": (round: Round) => crash(round, round.target),

  async "cut the link"({ cluster, source, target, begin }: Round) {
    await begin();
    await cluster.lab.drop(isolate(cluster.lab.hosts[target]));
    await untilMoveEnds(cluster.admins[source]);
    await cluster.lab.heal();
  },

  async "fill the target's disk"({ cluster, engines, source, target, begin }: Round) {
    await using filler = await startFiller(engines[target % engines.length]);
    await begin();
    await filler.fill();
    await untilMoveEnds(cluster.admins[source]);
  },

  async "conflicting move"({ cluster, source, target, begin }: Round) {
    const third = [0, 1, 2].find((index) => index !== source && index !== target)!;
    await cluster.lab.drop(isolate(cluster.lab.hosts[third]));
    await begin();
    await requestMove(cluster.admins[third], ZONES[third]);
    await cluster.lab.heal();
  },
};

/** Runs one move with a fault, and checks that the space ends complete on exactly one server. Returns the outcome. */
export async function runFaultRound(
  fixture: MoveFixture,
  fault: keyof typeof MOVE_FAULTS,
  delayMs: number,
): Promise<string> {
  const { cluster } = fixture;
  const [api] = cluster.admins;
  const zone = await untilRunning(api);
  const source = ZONES.findIndex((other) => other === zone);
  const target = source === 1 ? 0 : 1;
  await shell(api, "date >>/work/rounds");
  const before = await manifest(api);
  const begin = async (): Promise<void> => {
    await requestMove(cluster.admins[source], ZONES[target]);
    await new Promise((resolve) => setTimeout(resolve, delayMs));
  };
  await MOVE_FAULTS[fault]({ ...fixture, source, target, begin });
  await cluster.allAlive(DEADLINE_MS);
  const { message } = await until("All servers agree on the outcome", DEADLINE_MS, async () => {
    const reports = await Promise.all(cluster.admins.map((admin) => untilMoveEnds(admin)));
    const zones = await Promise.all(cluster.admins.map(untilRunning));
    return new Set(reports.map(({ move_id }, index) => move_id + zones[index])).size === 1 && reports[0];
  });
  assert.equal(await until("The space responds", DEADLINE_MS, () => manifest(api)), before);
  await assertSingleCopy(fixture);
  return message;
}

/** Deletes the retained copies, and checks that one container and one volume remain. */
async function assertSingleCopy({ cluster, engines }: MoveFixture): Promise<void> {
  const { space_id } = await cluster.admins[0].get(SPACE_PATH);
  await until("One container and one volume remain", DEADLINE_MS, async () => {
    for (const admin of cluster.admins) {
      for (const { name, reason } of (await admin.get("/api/volumes/unused")).volumes) {
        if (["moved", "move_unconfirmed"].includes(reason)) await admin.remove(`/api/volumes/unused/${name}`);
      }
    }
    const found = { containers: 0, volumes: 0 };
    for (const real of engines) {
      using engine = openEngine(real);
      found.containers += (await engine.containers({ "knot.space": space_id })).length;
      found.volumes += (await engine.volumes({})).filter(({ name }) => name.startsWith(space_id)).length;
    }
    assert.deepEqual(found, { containers: 1, volumes: 1 });
    return true;
  });
}

/** Returns the firewall rules that cut a server off. */
export function isolate({ address }: { address: string }): { from?: string; to?: string }[] {
  return [{ from: address }, { to: address }];
}

async function crash({ cluster, begin }: Round, index: number): Promise<void> {
  const server = cluster.servers[index];
  await begin();
  await server.kill();
  await server.start();
  await server.ready();
}

/** Starts a container that can fill the engine's volume disk, which must be a small one of its own. */
export async function startFiller(real: RealEngine): Promise<{ fill(): Promise<unknown> } & AsyncDisposable> {
  const engine = openEngine(real);
  const mounts = [{ source: "filler", target: "/filler", modes: [] }];
  const id = await engine.create(
    containerSpec("filler", {
      image: TEST_IMAGE,
      command: ["sleep", "3600"],
      network: "none",
      stopSignal: "SIGKILL",
      mounts,
    }),
  );
  await engine.start(id);
  const run = async (...command: string[]): Promise<string> => collectStdout(await engine.run(id, { command }));
  return {
    fill: () => run("dd", "if=/dev/zero", "of=/filler/zeros", "bs=1M", `count=${VOLUME_DISK_BYTES >> 20}`),
    async [Symbol.asyncDispose]() {
      await run("rm", "-f", "/filler/zeros");
      await engine.remove(id);
      engine[Symbol.dispose]();
    },
  };
}
