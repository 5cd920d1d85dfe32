/**
 * Repairs the ledger after this server's database was restored from an older backup. The ledger then lacks the moves,
 * restores and undeletes since that backup, and a space would start with outdated or empty volumes. The space's
 * replicated record, its containers and the names of the volumes still show what happened.
 */

import type { Node } from "../../cluster/node/mod.ts";
import type { Driver, Instance } from "../drivers/mod.ts";
import { holds, latestMovedCopy, moveSequenceOf } from "./bindings.ts";
import { isRestoring, type Space } from "../../model/spaces/mod.ts";
import type { InventoryDeps } from "./inventory.ts";
import { commit } from "./records.ts";

type Deps = InventoryDeps & { readonly node: Node; readonly nodeId: string };

interface Evidence {
  readonly instances: readonly Instance[];
  /** Checks whether a volume is the copy of an aborted move. */
  readonly isAborted: (name: string) => boolean;
}

/** Brings the ledger entry of a hosted space up to date with the undeletes, moves and restores in its record. */
export async function recoverVolumes(deps: Deps, space: Space, evidence: Evidence): Promise<void> {
  if (deps.ledger.get(space.space_id) === undefined) await recoverUndelete(deps, space);
  await recoverMove(deps, space, evidence);
  await recoverRestore(deps, space);
  await recoverMounted(deps, space, evidence.instances);
}

async function recoverUndelete({ node, ledger }: Deps, { space_id, former_ids }: Space): Promise<void> {
  const formerId = former_ids.find((id) => ledger.get(id)?.has_departed === false);
  if (formerId === undefined || node.isKnown("kept_volume", space_id)) return;
  await commit(node, ledger.handOver(formerId, space_id).writes);
}

/** Binds the volumes of the last restore, if the entry does not reflect it and the space has not moved since. */
async function recoverRestore({ ledger, drivers, nodeId }: Deps, space: Space): Promise<void> {
  const { space_id, volume_replacement: replacement, move_state: move } = space, entry = ledger.get(space_id);
  if (!entry || replacement?.server !== nodeId || isRestoring(space)) return;
  const lastMove = Math.max(move?.phase === "done" ? move.sequence : 0, space.move_proven ?? 0);
  if ((replacement.after_move ?? 0) < lastMove || replacement.id === entry.replacement_id) return;
  const existing = (await drivers.require(entry.engine).volumes.list()).map(({ name }) => name);
  const found = Object.entries(replacement.volumes).filter(([, name]) => existing.includes(name));
  await ledger.rebind(space, entry.engine, Object.fromEntries(found), { replacementId: replacement.id });
}

/** Binds the volumes of a restore that no record remembers, if the space's instance mounts them. */
async function recoverMounted({ ledger }: Deps, space: Space, instances: readonly Instance[]): Promise<void> {
  const entry = ledger.get(space.space_id);
  if (entry === undefined) return;
  const unknown = instances.flatMap(({ volumes = [] }) => volumes.map(({ name }) => name))
    .filter((name) => !holds(entry, name));
  if (unknown.length === 0) return;
  const holder = { volumes: Object.fromEntries(unknown.entries()), dropped: [] };
  const found = Object.keys(entry.bindings).map((binding) => [binding, latestMovedCopy(holder, binding)])
    .filter(([, name]) => name !== undefined);
  if (found.length > 0) await ledger.rebind(space, entry.engine, Object.fromEntries(found), { replacementId: "" });
}

/**
 * Binds the volumes of a later move than the entry reflects. A copy replaces a bound volume only if it is known to be
 * complete: the space's record confirms that move, or an instance mounts it.
 */
async function recoverMove({ ledger, drivers }: Deps, space: Space, { instances, isAborted }: Evidence): Promise<void> {
  const { space_id: spaceId, move_state: move, move_proven = 0, state } = space;
  const sequenceOf = (name: string): number => moveSequenceOf(spaceId, name);
  const mounted = instances.flatMap(({ volumes = [] }) => volumes.map(({ name }) => name));
  const confirmed = Math.max(move?.phase === "done" ? move.sequence : move_proven, ...mounted.map(sequenceOf));
  const entry = ledger.get(spaceId), bindings = entry?.bindings ?? {};
  // The volumes that a restore has replaced count as reflected, or they would be bound again and undo the restore.
  const reflected = Math.max(
    0,
    ...[...Object.values(bindings), ...Object.keys(entry?.protections ?? {})].map(sequenceOf),
  );
  if (entry ? confirmed <= reflected : !state?.has_started) return;

  const mayHold = ({ name, capabilities }: Driver): boolean =>
    entry ? name === entry.engine : name === state?.engine || !capabilities.shared;
  for (const driver of drivers.available.filter(mayHold)) {
    const moved = (await driver.volumes.list()).map(({ name }) => name).filter((name) => sequenceOf(name) > 0);
    const complete = moved.filter((name) => sequenceOf(name) === confirmed);
    // The backup may predate the move, so the record may not confirm it. If the ledger has no entry for this space
    // either, accept any copy that was not aborted. Otherwise the space would start with an empty volume.
    const found = entry || complete.length > 0 ? complete : moved.filter((name) => !isAborted(name));
    if (found.length === 0) continue;
    await ledger.adopt(space, driver.name, found);
    const holder = { volumes: Object.fromEntries(found.entries()), dropped: [] };
    const names = Object.entries(bindings).map((
      [binding, name],
    ) => [binding, latestMovedCopy(holder, binding) ?? name]);
    return await ledger.rebind(space, driver.name, Object.fromEntries(names));
  }
}
