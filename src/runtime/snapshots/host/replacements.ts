import type { Entropy } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { findSpace, hasSwitched, newRequestId, type Space } from "../../../model/spaces/mod.ts";
import type { Driver } from "../../drivers/mod.ts";
import { driverHolding, type InventoryDeps, movedVolumeName, updateSpace } from "../../volumes/mod.ts";

type Names = Readonly<Record<string, string>>;
type Deps = InventoryDeps & { readonly node: Node; readonly nodeId: string; readonly entropy: Entropy };

/** Gives a stopped space other volumes. It deletes none: superseded and partly filled ones become unused. */
export class VolumeReplacements {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Binds a space to the new volumes that `fill` creates. */
  async replace(
    space: Space,
    { driver, bindings }: { driver: Driver; bindings: readonly string[] },
    fill: (names: Names) => Promise<void>,
  ): Promise<void> {
    const origin = { spaceId: space.space_id, moveId: newRequestId(this.#deps.entropy), sequence: 0 };
    const names = Object.fromEntries(bindings.map((binding) => [binding, movedVolumeName(binding, origin)]));
    await this.#deps.ledger.adopt(space, driver.name, []);
    await fill(names);
    await this.rebind(space, names);
  }

  /** Binds a space to existing volumes. */
  async rebind(space: Space, volumes: Names): Promise<void> {
    const { node, nodeId: server, entropy } = this.#deps;
    const existing = await driverHolding(this.#deps, space)?.volumes.list() ?? [];
    const missing = Object.values(volumes).find((name) => !existing.some((volume) => volume.name === name));
    if (missing) throw new Error(`Volume "${missing}" no longer exists`);
    await updateSpace(
      node,
      space.space_id,
      ({ move_state }) => ({
        volume_replacement: { id: newRequestId(entropy), server, volumes, after_move: move_state?.sequence ?? 0 },
      }),
    );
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
}
