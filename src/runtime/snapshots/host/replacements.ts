import type { Entropy, Logger } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { findSpace, hasSwitched, newRequestId, type Space } from "../../../model/spaces/mod.ts";
import type { Driver } from "../../drivers/mod.ts";
import {
  driverHolding,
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
  readonly collector: Pick<VolumeCollector, "discard">;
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
    const { node, ledger, entropy } = this.#deps;
    const origin = { spaceId: space.space_id, moveId: newRequestId(entropy), sequence: 0 };
    const names = Object.fromEntries(bindings.map((binding) => [binding, movedVolumeName(binding, origin)]));
    await ledger.adopt(space, driver.name, []);
    await updateSpace(node, space.space_id, (current) => announceVolumes(current, Object.values(names)));
    let isFilled = false;
    try {
      await fill(names);
      isFilled = true;
      await this.rebind(space, names, signal);
    } catch (error) {
      // After any other failure of `rebind`, the space may have received the volumes.
      if (!isFilled || error === signal.reason) await this.#discard(space, () => Object.values(names));
      throw error;
    }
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
   * Removes the workers and the new volumes that a crash of this server has left behind.
   *
   * The record does not prove that the space never used those volumes: the database may come from a backup that was taken
   * during a restore that later succeeded. The runtime can prove it in two ways. A switch removes the space's container,
   * so there was none if that container still exists. There was none either if the worker that filled them is still there.
   */
  cleanUpAfterCrash(space: Space): Promise<void> {
    return this.#discard(space, async (driver) => {
      const { volumes = [], container_id } = space.restore_state?.filling ?? {};
      const purposes = ["restore", "snapshot", "measure"];
      const ofWorkers = await driver.volumes.removeLeftovers?.(space.space_id, { purposes }) ?? {};
      const hasSameContainer = (await driver.instances(space.space_id)).some(({ id }) => id === container_id);
      return volumes.filter((name) => !hasSwitched(space) && (hasSameContainer || ofWorkers.restore?.includes(name)));
    });
  }

  /** Never rejects. A volume that cannot be deleted is listed as unused. */
  async #discard(space: Space, select: (driver: Driver) => string[] | Promise<string[]>): Promise<void> {
    try {
      const driver = driverHolding(this.#deps, space);
      if (driver) await this.#deps.collector.discard(driver, await select(driver));
    } catch (error) {
      this.#deps.log.warn("Cannot clean up after a restore", { space: space.space_id, error: String(error) });
    }
  }
}
