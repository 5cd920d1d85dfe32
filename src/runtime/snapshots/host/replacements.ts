import type { Entropy, Logger } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { findSpace, hasSwitched, newRequestId, type Space } from "../../../model/spaces/mod.ts";
import type { Driver } from "../../drivers/mod.ts";
import {
  driverHolding,
  fillNewVolumes,
  type InventoryDeps,
  movedVolumeName,
  updateSpace,
  type VolumeCollector,
} from "../../volumes/mod.ts";
import { announceVolumes } from "./restore_transitions.ts";

type Names = Readonly<Record<string, string>>;

/** Dependencies of {@link VolumeReplacements}. */
export interface ReplacementDeps extends InventoryDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly collector: Pick<VolumeCollector, "discard" | "reserve">;
  readonly entropy: Entropy;
  readonly log: Logger;
}

/**
 * Gives a stopped space other volumes. The superseded ones become unused, so that the restore can be undone. New volumes
 * that the space never received are deleted, because they hold nothing but files from a snapshot.
 */
export class VolumeReplacements {
  readonly #deps: ReplacementDeps;

  constructor(deps: ReplacementDeps) {
    this.#deps = deps;
  }

  /** Binds a space to the new volumes that `fill` creates, unless `signal` aborts first. */
  async replace(
    space: Space,
    { driver, bindings, signal }: { driver: Driver; bindings: readonly string[]; signal: AbortSignal },
    fill: (names: Names) => Promise<void>,
  ): Promise<void> {
    const { node, ledger, collector, entropy } = this.#deps;
    const origin = { spaceId: space.space_id, moveId: newRequestId(entropy), sequence: 0 };
    const names = Object.fromEntries(bindings.map((binding) => [binding, movedVolumeName(binding, origin)]));
    await ledger.adopt(space, driver.name, []);
    await updateSpace(node, space.space_id, (current) => announceVolumes(current, Object.values(names)));
    await fillNewVolumes(collector, { driver, spaceId: space.space_id, names: Object.values(names), signal }, {
      fill: () => fill(names),
      commit: () => this.rebind(space, names, signal),
    });
  }

  /** Binds a space to existing volumes, unless `signal` aborts first. This is the commit point of a whole restore. */
  async rebind(space: Space, volumes: Names, signal: AbortSignal): Promise<void> {
    const { node, nodeId: server, entropy } = this.#deps;
    const existing = await driverHolding(this.#deps, space)?.volumes.list() ?? [];
    const missing = Object.values(volumes).find((name) => !existing.some((volume) => volume.name === name));
    if (missing) throw new Error(`Volume "${missing}" no longer exists`);
    await updateSpace(node, space.space_id, ({ move_state }) => {
      signal.throwIfAborted();
      return {
        volume_replacement: { id: newRequestId(entropy), server, volumes, after_move: move_state?.sequence ?? 0 },
      };
    });
    await this.apply(space.space_id);
  }

  /** Applies the replacement that the restore in progress has committed. Idempotent. */
  async apply(spaceId: string): Promise<void> {
    const space = findSpace(this.#deps.node, spaceId);
    if (!space || !hasSwitched(space)) return;
    const driver = driverHolding(this.#deps, space)!;
    for (const instance of await driver.instances(spaceId)) await driver.remove(instance);
    const { id: replacementId, volumes } = space.volume_replacement!;
    await this.#deps.ledger.rebind(space, driver.name, volumes, { replacementId });
  }

  /**
   * Removes the workers and the new volumes that a crash of this server has left behind. Never rejects.
   *
   * The record does not prove that the space never used those volumes: the database may come from a backup that was taken
   * during a restore that later succeeded. Only the runtime can prove it. Docker and Podman keep a mark on each partial
   * volume, which the collector finds. Volumes on a scheduler or of knot 0.4 have no mark, which leaves two proofs. A
   * switch removes the space's container, so there was none if that container still exists. There was none either if
   * the worker that filled the volumes is still there.
   */
  async cleanUpAfterCrash(space: Space): Promise<void> {
    const { volumes = [], container_id } = space.restore_state?.filling ?? {};
    try {
      const driver = driverHolding(this.#deps, space);
      if (driver === undefined) return;
      const purposes = ["restore", "snapshot", "measure", "copy"];
      const ofWorkers = await driver.volumes.removeLeftovers?.(space.space_id, { purposes }) ?? {};
      const hasSameContainer = (await driver.instances(space.space_id)).some(({ id }) => id === container_id);
      const isUnused = (name: string) => !hasSwitched(space) && (hasSameContainer || ofWorkers.restore?.includes(name));
      await this.#deps.collector.discard(driver, volumes.filter(isUnused));
    } catch (error) {
      this.#deps.log.warn("Cannot clean up after a restore", { space: space.space_id, error: String(error) });
    }
  }
}
