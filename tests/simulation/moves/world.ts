/** Three simulated servers and one space, whose files change whenever it runs. */

import assert from "node:assert/strict";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { findSpace, isInProgress, moveStatusOf, type Space } from "../../../src/model/spaces/mod.ts";
import { archiveOf, SETUP_SCRIPTS, SpaceCluster, spaceRecord, templateRecord, WANTED } from "../spaces/cluster.ts";
import type { Host } from "../spaces/host.ts";
import type { SimulatedTemplate } from "../spaces/templates.ts";

export const SPACE_ID = "00000000-0000-7000-8000-00000000feed";
/** The space's own volumes. It also mounts `cache`, which belongs to everybody. */
export const VOLUMES = ["home", "data"];
const PLAN: SimulatedTemplate = {
  platform: "container",
  volumes: [...VOLUMES.map((name) => `SPACE-${name}`), "cache"],
};

/** The world of the move simulation. Passing time checks the invariants. */
export class MoveWorld extends SpaceCluster {
  /** The number of edits to the space's files so far. */
  #revision = 0;

  /** Starts the servers, with the space running on the first. */
  static async start(seed: number): Promise<MoveWorld> {
    const world = new MoveWorld({ seed, hosts: [{}, { engines: ["podman"] }, {}] });
    const space = { name: "shop", node_id: world.hosts[0].nodeId, wanted: WANTED, repo: "https://git.test/shop.git" };
    await world.begin([templateRecord("box", PLAN, SETUP_SCRIPTS), spaceRecord(SPACE_ID, space)]);
    await world.settle();
    return world;
  }

  /** Returns the space as a server sees it. */
  space({ disk }: Host = this.hosts[0]): Space {
    return findSpace(disk, SPACE_ID)!;
  }

  /** Requests a move through a server. */
  async move(via: Host, to: Host): Promise<string> {
    return (await this.during(via.spaces!.moves.request(OPERATOR, this.space(via), { node_id: to.nodeId }))).kind;
  }

  /** Counts the copies of the space's own volumes on each server. */
  copies(): number[] {
    return this.hosts.map(({ engines: [engine] }) => engine.volumeContents.size / VOLUMES.length);
  }

  /** Ends all faults, and waits until the servers agree on a space that is neither moving, starting nor stopping. */
  async settle(): Promise<Space> {
    this.heal();
    await this.until(() => {
      const space = this.space();
      return this.hosts.every((host) => this.space(host)?.version === space.version) &&
        !isInProgress(moveStatusOf(space)) &&
        space.move?.id === space.move_state?.id && space.state?.request === space.wanted.request &&
        ["running", "stopped", "failed"].includes(space.state.phase) && this.isIdle;
    });
    await this.pass(15_000);
    return this.space();
  }

  /** Checks that the space runs at most once and has every edit so far, and makes the next edit. */
  protected override checkInvariants(): void {
    super.checkInvariants();
    const running = this.hosts.flatMap(({ engines: [engine] }) =>
      engine.runningSpecs().filter(({ labels }) => "knot.space" in labels).map(({ mounts }) => ({ engine, mounts }))
    );
    assert.ok(running.length <= 1, "The space runs on two servers");
    for (const { engine: { volumeContents }, mounts } of running) {
      for (const volume of VOLUMES) {
        const { source } = mounts.find(({ target }) => target.endsWith(volume))!;
        const isCurrent = this.#revision === 0 ||
          archiveOf(`${volume} ${this.#revision}`).equals(volumeContents.get(source) ?? new Uint8Array());
        assert.ok(isCurrent, `The space runs without the latest files of volume ${volume}`);
        volumeContents.set(source, archiveOf(`${volume} ${this.#revision + 1}`));
      }
      this.#revision++;
    }
  }
}
