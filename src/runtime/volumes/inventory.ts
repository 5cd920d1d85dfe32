/** Decides which of a space's volumes move with it. */

import type { Driver, DriverRegistry } from "../drivers/mod.ts";
import type { VolumeLedger } from "./ledger.ts";
import { ownVolumes } from "./ledger_entry.ts";
import type { Space } from "../../model/spaces/mod.ts";
import { isCacheVolume } from "../../model/templates/mod.ts";

/** A volume on the space's host. */
export interface InventoryVolume {
  readonly name: string;
  /** Its mount point, if the space has an instance. */
  readonly directory?: string;
}

/** The data that a move takes along and leaves behind. */
export interface MoveInventory {
  readonly moving: readonly (InventoryVolume & { readonly binding: string })[];
  /** Volumes that other spaces can use, or that the template no longer names. */
  readonly staying: readonly InventoryVolume[];
}

/** The dependencies of {@link takeInventory}. */
export interface InventoryDeps {
  readonly ledger: VolumeLedger;
  readonly drivers: DriverRegistry;
}

/** Returns the driver that holds a space's volumes, or undefined if it never started here. Throws if it is unavailable. */
export function driverHolding({ ledger, drivers }: InventoryDeps, space: Space): Driver | undefined {
  const entry = ledger.get(space.space_id);
  return entry && drivers.require(entry.engine);
}

/** Lists the volumes of a space that this server hosts. Throws rather than overlook one. */
export async function takeInventory(deps: InventoryDeps, space: Space): Promise<MoveInventory> {
  const driver = driverHolding(deps, space);
  const [volumes = [], instances = []] = await Promise.all([driver?.volumes.list(), driver?.instances(space.space_id)]);
  const entry = deps.ledger.get(space.space_id);
  const hasFiles = (space.state?.has_started && space.state.server === space.node_id) ||
    Object.keys(space.volume_data).length > 0;
  if (entry ? !entry.is_identified || !driver : hasFiles) {
    throw new Error(
      "The host has not matched the space's volumes with its template yet. Start the space once, then retry",
    );
  }
  if (!entry) return { moving: [], staying: [] };
  const mounts = instances.flatMap(({ volumes = [] }) => volumes);
  const describe = (name: string): InventoryVolume => ({
    name,
    directory: mounts.find((mount) => mount.name === name)?.target,
  });
  const existing = Object.values(entry.volumes).filter((name) =>
    !isCacheVolume(name) && volumes.some((volume) => volume.name === name)
  );
  const moving = Object.entries(ownVolumes(entry)).filter(([, name]) => existing.includes(name))
    .map(([binding, name]) => ({ ...describe(name), binding }));
  const staying = existing.filter((name) => !moving.some((volume) => volume.name === name)).map(describe);
  return { moving, staying };
}
