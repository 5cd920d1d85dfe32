/** The schema of a ledger entry, and the pure functions that read or change one. */

import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { DRIVER_NAMES, type Instance } from "../drivers/mod.ts";
import { RestorableFields, type Space, VolumeLoss, volumeLossOf } from "../../model/spaces/mod.ts";
import { bindingOf, holds } from "./bindings.ts";
import { PROTECTIONS } from "./plan.ts";

const Names = z.array(z.string()).catch(() => []);
const NameMap = z.record(z.string(), z.string()).catch(() => ({}));

/** The identity of a volume that a move or restore has filled, until the runtime has been asked for its real one. */
export const EXPECTED = "?";

/** The copies of transfers further back than this are kept. */
const LINEAGE_LENGTH_MAX = 32;

/** The schema of a stored entry. */
export const EntryFields = z.object({
  space: RestorableFields,
  engine: z.enum(DRIVER_NAMES).catch("docker"),
  /** Runtime names of all volumes that the space has had, by rendered name. */
  volumes: NameMap,
  /** Runtime names by binding; see `bindings.ts`. */
  bindings: NameMap,
  /** False while `volumes` has names that still have to be matched with the template. */
  is_identified: z.boolean().catch(false),
  /** Volumes that the current instance does not mount. */
  dropped: Names,
  /** Volumes that knot manages although they lack its labels. */
  adopted: Names,
  /** The owner and rendered job that each instance was created for, by request ID. The hash is "" if unknown. */
  origins: z.record(z.string(), z.object({ user_id: z.string(), job_hash: z.string() })).catch(() => ({})),
  /** Running time of this server since the space was deleted. */
  deleted_ms: z.number().catch(0),
  /** The space has moved to another server, so the volumes here are outdated and cannot undelete it. */
  has_departed: z.boolean().catch(false),
  /** Why volumes never expire, by name. */
  protections: z.record(z.string(), z.enum(PROTECTIONS)).catch(() => ({})),
  /** The identities of the volumes that are known to have existed, by name. Null in entries of earlier releases. */
  seen: z.record(z.string(), z.string()).nullable().catch(null),
  /** The transfers that each volume descends from, by name, the latest first: it was their original, or a verified copy. */
  lineage: z.record(z.string(), z.array(z.string())).catch(() => ({})),
  /** The users whose files are in volumes that were out of use when the space was transferred, by name. */
  former_owners: NameMap,
  /** The last `volume_replacement` that the bindings reflect. */
  replacement_id: z.string().catch(""),
  /** The space's report of lost volumes, for an undelete. */
  loss: VolumeLoss.nullable().catch(null),
});

/** The fields in which a new entry differs from one of an earlier release. */
export const NEW_ENTRY = { is_identified: true, seen: {} };

/** The host's record of a space's volumes. Outlives the space and is never replicated. */
export interface LedgerEntry extends z.output<typeof EntryFields> {
  readonly space_id: string;
}

/** The part of a space that an entry is created from. */
export type LedgerSpace = LedgerEntry["space"] & Pick<Space, "space_id" | "volume_data">;

/** Where the volumes that a space is bound to come from. */
export interface Provenance {
  /** The transfers that they descend from, by binding. */
  readonly lineage?: Readonly<Record<string, readonly string[]>>;
  /** The bindings of the owner's volumes that the space only holds for other spaces. They never expire. */
  readonly unmounted?: readonly string[];
  /** The ID of the restore's `volume_replacement`, or "" if it is unknown. The volumes that it replaces never expire. */
  readonly replacementId?: string;
}

/** Adds a transfer to a volume's lineage. */
export function extendLineage(transferId: string, earlier: readonly string[] = []): string[] {
  return [transferId, ...earlier].slice(0, LINEAGE_LENGTH_MAX);
}

/** Checks whether an entry already reflects a space and its instances, as it does before most steps. */
export function isTracked(entry: LedgerEntry | undefined, space: Space, instances: readonly Instance[]): boolean {
  if (entry === undefined) return instances.length === 0;
  if (entry.has_departed || entry.deleted_ms > 0) return false; // A move or a rollback has brought the space back.
  if (entry.loss?.id !== volumeLossOf(space)?.id) return false;
  return Object.entries(entry.space).every(([name, value]) => isDeepStrictEqual(value, space[name as keyof Space])) &&
    instances.every(({ requestId, volumes = [] }) =>
      requestId in entry.origins &&
      volumes.every(({ name, target, fromImage }) =>
        holds(entry, name) && (!fromImage || bindingOf({ owner: "image", key: target }) in entry.bindings)
      )
    );
}

/** Updates an entry from the record of a space that this server hosts. */
export function setSpace(entry: LedgerEntry, space: LedgerSpace): void {
  if (entry.space.user_id !== space.user_id) {
    const outdated = entry.has_departed ? Object.values(entry.volumes) : entry.dropped;
    for (const name of outdated) entry.former_owners[name] ??= entry.space.user_id;
  }
  entry.space = RestorableFields.parse(space);
  entry.has_departed = false;
}

/** Adds a volume without displacing another one, and returns whether it is new. */
export function addVolume(entry: Pick<LedgerEntry, "volumes">, rendered: string, name: string): boolean {
  if (holds(entry, name)) return false;
  entry.volumes[Object.hasOwn(entry.volumes, rendered) ? name : rendered] = name;
  return true;
}

/** Binds an entry to the volumes of a move or restore, by binding. Those that they replace become unused. */
export function bindVolumes(
  entry: LedgerEntry,
  names: Readonly<Record<string, string>>,
  { lineage, unmounted, replacementId }: Provenance,
): void {
  entry.replacement_id = replacementId || entry.replacement_id;
  for (const [binding, name] of Object.entries(names)) {
    const replaced = entry.bindings[binding] ?? name;
    if (replaced === name && holds(entry, name)) continue;
    if (replaced !== name) entry.dropped.push(replaced);
    if (replaced !== name && replacementId !== undefined) entry.protections[replaced] = "restored";
    if (lineage?.[binding]) entry.lineage[name] = [...lineage[binding]];
    entry.bindings[binding] = name;
    entry.dropped = entry.dropped.filter((other) => other !== name);
    delete entry.protections[name];
    addVolume(entry, name, name);
    if (entry.seen) entry.seen[name] ??= EXPECTED;
    if (!unmounted?.includes(binding)) continue;
    entry.dropped.push(name);
    entry.protections[name] = "user_volume";
  }
}

/** Removes every mention of a volume from an entry. */
export function removeVolume(entry: LedgerEntry, name: string): void {
  const without = (map: Record<string, string>) =>
    Object.fromEntries(Object.entries(map).filter(([, other]) => other !== name));
  entry.volumes = without(entry.volumes);
  entry.bindings = without(entry.bindings);
  entry.adopted = entry.adopted.filter((other) => other !== name);
  entry.dropped = entry.dropped.filter((other) => other !== name);
  for (const map of [entry.protections, entry.seen, entry.lineage, entry.former_owners]) delete map?.[name];
}
