import type { Driver, DriverInstance, DriverRegistry, SpaceVolume } from "../drivers/mod.ts";
import type { Node } from "../node/mod.ts";
import { findSpace, type Space, spaceOf } from "../spaces/mod.ts";
import type { StatusWriter } from "./status_writer.ts";
import type { VolumeLedger } from "./volumes/ledger.ts";

/** Dependencies of {@link Adoption}. */
export interface AdoptionDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly drivers: DriverRegistry;
  readonly ledger: VolumeLedger;
  readonly status: StatusWriter;
}

/**
 * Adopts spaces whose host is no longer a member but whose containers or volumes are in this server's engine: after the
 * server got a new identity, a restore from backup, or a migration from upstream knot.
 */
export class Adoption {
  readonly #deps: AdoptionDeps;

  constructor(deps: AdoptionDeps) {
    this.#deps = deps;
  }

  /** Adopts a space if a former member left one of these instances behind. Returns whether it did. */
  async byInstances(spaceId: string, instances: readonly DriverInstance[]): Promise<boolean> {
    const space = findSpace(this.#deps.node, spaceId);
    const instance = instances.find(({ serverId }) => this.#isFormerMember(serverId));
    if (space === undefined || instance === undefined || !this.#isFormerMember(space.node_id)) return false;
    await this.#adopt(space, instance.driver, await instance.driver.volumes.list());
    return true;
  }

  /** Adopts the spaces that only left volumes behind, and records the volumes of imported spaces. */
  async byVolumes(): Promise<void> {
    const { node, nodeId, drivers, ledger } = this.#deps;
    const members = new Set(node.status().members.map(({ id }) => id));
    const isCandidate = ({ space_id, node_id, volume_data }: Space) =>
      node_id === nodeId ? Object.keys(volume_data).length > 0 && !ledger.get(space_id) : !members.has(node_id);
    for (const driver of drivers.available.filter(({ capabilities }) => !capabilities.shared)) {
      const candidates = node.list("space").map((record) => spaceOf(node, record)).filter(isCandidate);
      if (candidates.length === 0) return;
      const volumes = await driver.volumes.list();
      for (const { space_id } of candidates) {
        const space = findSpace(node, space_id);
        if (space && isCandidate(space) && this.#isLeftBehind(space, volumes)) {
          await this.#adopt(space, driver, volumes);
        }
      }
    }
  }

  /** Volumes that this server created itself do not count: they are stale copies from before a move. */
  #isLeftBehind({ space_id, node_id, volume_data }: Space, volumes: readonly SpaceVolume[]): boolean {
    if (volumes.some(({ spaceId, serverId }) => spaceId === space_id && serverId === node_id)) return true;
    const named = Object.values(volume_data);
    return named.length > 0 &&
      named.every(({ id }) => volumes.some(({ name, serverId }) => name === id && serverId !== this.#deps.nodeId));
  }

  #isFormerMember(serverId: string | undefined): boolean {
    const { node, nodeId } = this.#deps;
    return serverId !== undefined && serverId !== nodeId && !node.status().members.some(({ id }) => id === serverId);
  }

  async #adopt(space: Space, driver: Driver, volumes: readonly SpaceVolume[]): Promise<void> {
    const { ledger, status, nodeId } = this.#deps;
    await ledger.adopt(
      space,
      driver.name,
      volumes.filter(({ spaceId }) => spaceId === space.space_id).map(({ name }) => name),
    );
    if (space.node_id !== nodeId) await status.reportHost(space);
  }
}
