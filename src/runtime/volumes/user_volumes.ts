/** Users' volumes, which all of a user's spaces in one runtime share. Only a drain copies them to another server. */

import type { Node } from "../../cluster/node/mod.ts";
import { findSpace, type Space } from "../../model/spaces/mod.ts";
import { isCacheVolume } from "../../model/templates/mod.ts";
import type { Driver, DriverName, DriverRegistry } from "../drivers/mod.ts";
import { parseBinding } from "./bindings.ts";
import type { PeerClaims, VolumeLedger } from "./ledger.ts";

/**
 * Marks the binding of a superseded volume, which is a user's volume that a drain has copied to another server. No
 * template can produce a key that contains it.
 */
const SUPERSEDED = "\nsuperseded:";

/** Dependencies of this file's functions. */
export interface UserVolumeDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly ledger: VolumeLedger;
  readonly drivers: DriverRegistry;
  readonly claims: PeerClaims;
}

/** A user's volume on this server. */
export interface UserVolume {
  readonly name: string;
  readonly engine: DriverName;
  readonly binding: string;
  readonly userId: string;
  /** The spaces of this server that mount it. */
  readonly users: readonly Space[];
}

/**
 * Lists the users' volumes of this server, except caches, superseded ones, and those that another server of the same
 * scheduler also holds.
 *
 * @throws {DriverError} if a runtime that has any is unavailable
 */
export async function listUserVolumes(deps: UserVolumeDeps): Promise<UserVolume[]> {
  const { node, nodeId, ledger, drivers, claims } = deps;
  const held = ledger.list().flatMap((entry) =>
    Object.entries(entry.bindings)
      .filter(([binding, name]) =>
        parseBinding(binding).owner === "user" && !binding.includes(SUPERSEDED) && !isCacheVolume(name)
      )
      .map(([binding, name]) => ({ entry, binding, name }))
  );
  const found: UserVolume[] = [];
  for (const [engine, holdings] of Map.groupBy(held, ({ entry }) => entry.engine)) {
    const driver = drivers.require(engine), existing = await driver.volumes.list();
    await claims.refresh(driver);
    const ofPeers = new Set(ledger.peerEntries(engine).flatMap(({ bindings }) => Object.values(bindings)));
    for (const [name, holders] of Map.groupBy(holdings, ({ name }) => name)) {
      if (ofPeers.has(name) || !existing.some((volume) => volume.name === name)) continue;
      const [{ binding }] = holders;
      const users = holders.filter(({ entry }) => !entry.dropped.includes(name))
        .flatMap(({ entry }) => findSpace(node, entry.space_id) ?? []).filter(({ node_id }) => node_id === nodeId);
      found.push({ name, engine, binding, userId: parseBinding(binding).userId, users });
    }
  }
  return found;
}

/** Selects the bindings of users' volumes that already have a volume in a runtime. A copy must never replace one. */
export async function existingUserVolumes(
  { ledger, claims }: Pick<UserVolumeDeps, "ledger" | "claims">,
  driver: Driver,
  bindings: readonly string[],
): Promise<string[]> {
  const ofUsers = bindings.filter((binding) => parseBinding(binding).owner === "user");
  if (ofUsers.length === 0) return [];
  await claims.refresh(driver);
  const entries = [...ledger.list().filter(({ engine }) => engine === driver.name), ...ledger.peerEntries(driver.name)];
  return ofUsers.filter((binding) => entries.some((entry) => binding in entry.bindings));
}

/** Throws if a space other than `spaceId` runs with one of the volumes, whose copy would then be incomplete. */
export async function assertNoOtherWriter(
  ledger: VolumeLedger,
  driver: Driver,
  { spaceId, names }: { readonly spaceId: string; readonly names: readonly string[] },
): Promise<void> {
  for (const { space_id, space, engine, bindings, dropped } of ledger.list()) {
    const name = Object.values(bindings).find((name) => names.includes(name) && !dropped.includes(name));
    if (name === undefined || space_id === spaceId || engine !== driver.name) continue;
    if ((await driver.instances(space_id)).some(({ state }) => state !== "stopped" && state !== "created")) {
      throw new Error(`Space "${space.name}" was started, and also mounts volume "${name}". Try again`);
    }
  }
}

/**
 * Releases the binding of a user's volume that a drain has copied to another server. A later drain can then bring the
 * newer files back without replacing this volume. It remains its user's, is listed as unused, and never expires.
 */
export async function supersedeUserVolume(ledger: VolumeLedger, { name, engine, binding }: UserVolume): Promise<void> {
  for (
    const { space_id } of ledger.list().filter((entry) => entry.engine === engine && entry.bindings[binding] === name)
  ) {
    await ledger.update(space_id, (entry) => {
      delete entry.bindings[binding];
      entry.bindings[binding + SUPERSEDED + name] = name;
      entry.protections[name] = "user_volume";
      if (!entry.dropped.includes(name)) entry.dropped.push(name);
    });
  }
}
