/** The schema of a ledger entry, and the pure functions that read or change one. */

import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { DRIVER_NAMES, type Instance } from "../drivers/mod.ts";
import { RestorableFields, SnapshotFields, type Space, VolumeLoss, volumeLossOf } from "../../model/spaces/mod.ts";
import { bindingOf, holds, parseBinding } from "./bindings.ts";
import { PROTECTIONS } from "./plan.ts";

const Names = z.array(z.string()).catch(() => []);
const NameMap = z.record(z.string(), z.string()).catch(() => ({}));

/**
 * The placeholder in `seen` for a volume that a move or restore has just filled. The volume is known to exist, but the
 * runtime has not been asked for its identity yet.
 */
export const EXPECTED = "?";

/**
 * Maximum number of move attempts recorded per volume. A copy from an older attempt can no longer be matched to the
 * volume, so it never expires.
 */
const LINEAGE_LENGTH_MAX = 32;

/** The stored fields of a {@link LedgerEntry}. Fields that an earlier release did not write get a safe default. */
export const EntryFields = z.object({
  space: RestorableFields,
  engine: z.enum(DRIVER_NAMES).catch("docker"),
  /**
   * All volumes that the space has had on this server. Maps the rendered name, which the template produces, to the name
   * in the runtime. The two differ if the rendered name was taken, or if a move or restore created the volume.
   */
  volumes: NameMap,
  /** The volume that currently serves as each of the template's volumes. Maps a binding to a runtime name. */
  bindings: NameMap,
  /**
   * Whether every name in `volumes` has been matched with the template. It is false after volumes were found by name
   * only, such as those of an earlier release, until the next start assigns their bindings.
   */
  is_identified: z.boolean().catch(false),
  /**
   * The runtime names of the volumes that the current instance does not mount, such as one removed from the template.
   */
  dropped: Names,
  /** The runtime names of the volumes that knot manages although they lack its labels, such as imported ones. */
  adopted: Names,
  /** The owner and rendered job that each instance was created for, by request ID. The hash is "" if unknown. */
  origins: z.record(z.string(), z.object({ user_id: z.string(), job_hash: z.string() })).catch(() => ({})),
  /** How long this server has been running since the space was deleted. Downtime does not count towards retention. */
  deleted_ms: z.number().catch(0),
  /**
   * Whether the space has moved to another server. The volumes here are then outdated, and an undelete must not use
   * them.
   */
  has_departed: z.boolean().catch(false),
  /** Whether the space's outbound access was restricted, which an undelete needs to know if the template is gone. */
  was_restricted: z.boolean().optional().catch(true),
  /** The volumes that never expire, each with the reason, by runtime name. */
  protections: z.record(z.string(), z.enum(PROTECTIONS)).catch(() => ({})),
  /**
   * The volumes that are known to have existed, each with its identity in the runtime, by runtime name. A volume that
   * was removed and created again has the same name but another identity, which is how a loss is noticed. Null in
   * entries of earlier releases.
   */
  seen: z.record(z.string(), z.string()).nullable().catch(null),
  /**
   * The lineage of each volume, by runtime name: the IDs of the move attempts that read this volume or produced it, and
   * those of the volumes that it was copied from, the latest first. A volume with an attempt in its lineage has all the
   * files that the attempt copied, or newer versions of them.
   */
  lineage: z.record(z.string(), z.array(z.string())).catch(() => ({})),
  /**
   * The volumes that were already unused when the space was transferred, each with the ID of the owner at that time.
   * They hold that user's files, which the new owner must not download.
   */
  former_owners: NameMap,
  /** The ID of the last restore (`volume_replacement` in the space's record) that `bindings` reflects. */
  replacement_id: z.string().catch(""),
  /** A copy of the space's report of lost volumes, so that the report returns if the space is undeleted. */
  loss: VolumeLoss.nullable().catch(null),
  /** The `seed` of a fork or recovered space until it has its files, so that an undelete does not start it empty. */
  pending_seed: SnapshotFields.shape.seed.nullable().transform((seed) => seed ?? null),
  /** Whether this server created the space as a prebuild. It cannot be undeleted, so its own volumes are not retained. */
  is_prebuild: z.boolean().catch(false),
});

/** The fields in which a new entry differs from one of an earlier release. */
export const NEW_ENTRY = { is_identified: true, seen: {} };

/**
 * A server's record of the volumes that one space has, or once had, in its runtime. It is written before any volume is
 * created, it outlives the space, and it is never replicated. It is the only evidence of whose files a volume holds, so
 * every deletion is based on it.
 *
 * @example
 * // The space mounts one volume. A restore replaced the previous one, which is kept until a user deletes it.
 * const entry = {
 *   space_id: "0192…",
 *   space: { name: "web", user_id: "0191…" }, // Enough of the space's record to undelete it.
 *   engine: "docker",
 *   volumes: { "web-home": "web-home", "0192…-m0-5c1e…": "0192…-m0-5c1e…" },
 *   bindings: { "space::{space.name}-home": "0192…-m0-5c1e…" },
 *   dropped: ["web-home"],
 *   protections: { "web-home": "restored" },
 * };
 */
export interface LedgerEntry extends z.output<typeof EntryFields> {
  readonly space_id: string;
}

/** The part of a space that an entry is created from. */
export type LedgerSpace =
  & LedgerEntry["space"]
  & Pick<Space, "space_id" | "volume_data" | "seed" | "is_seeded">
  & Partial<Pick<Space, "details">>;

/** The origin of the volumes that a move or restore has produced for a space. */
export interface Provenance {
  /** The lineage of each volume, by binding. */
  readonly lineage?: Readonly<Record<string, readonly string[]>>;
  /**
   * The bindings of user volumes that a drain sent along with this space, although the space does not mount them. They
   * are kept for the owner's other spaces, and never expire.
   */
  readonly unmounted?: readonly string[];
  /**
   * Set if a restore produced the volumes: the ID of its `volume_replacement`, or "" if that is unknown. The volumes
   * that a restore replaces never expire.
   */
  readonly replacementId?: string;
}

/** Adds a move attempt to a volume's lineage. */
export function extendLineage(attemptId: string, earlier: readonly string[] = []): string[] {
  return [attemptId, ...earlier].slice(0, LINEAGE_LENGTH_MAX);
}

/** Returns the current volumes that belong to the space itself, rather than to its owner or to all users, by binding. */
export function ownVolumes({ bindings, dropped }: LedgerEntry): Record<string, string> {
  return Object.fromEntries(
    Object.entries(bindings)
      .filter(([binding, name]) => ["space", "image"].includes(parseBinding(binding).owner) && !dropped.includes(name)),
  );
}

/** Checks whether an entry is up to date with a space and its instances. It usually is, which saves a write. */
export function isTracked(entry: LedgerEntry | undefined, space: Space, instances: readonly Instance[]): boolean {
  if (entry === undefined) return instances.length === 0;
  if (entry.has_departed || entry.deleted_ms > 0) return false; // A move or a rollback has brought the space back.
  if (entry.loss?.id !== volumeLossOf(space)?.id || (entry.pending_seed && space.is_seeded)) return false;
  if (space.details?.needs_restriction !== entry.was_restricted) return false;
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
  // A member of knot 0.4 can transfer or move a prebuild, which makes it an ordinary space.
  if (entry.space.user_id !== space.user_id || entry.has_departed) entry.is_prebuild = false;
  entry.space = RestorableFields.parse(space);
  entry.has_departed = false;
  entry.was_restricted = space.details?.needs_restriction;
  if (space.is_seeded) entry.pending_seed = null;
}

/**
 * Adds a volume to an entry, and returns whether it is new. If another volume has the same rendered name, the new one
 * is listed under its runtime name.
 */
export function addVolume(entry: Pick<LedgerEntry, "volumes">, rendered: string, name: string): boolean {
  if (holds(entry, name)) return false;
  entry.volumes[Object.hasOwn(entry.volumes, rendered) ? name : rendered] = name;
  return true;
}

/**
 * Makes the volumes of a move or restore the space's current ones. `names` maps bindings to runtime names. The volumes
 * that they replace stay in the entry as unused.
 */
export function bindVolumes(
  entry: LedgerEntry,
  names: Readonly<Record<string, string>>,
  { lineage, unmounted, replacementId }: Provenance,
): void {
  entry.pending_seed = null;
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
