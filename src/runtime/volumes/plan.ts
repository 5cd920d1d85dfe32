/** Decides when a volume may be deleted. Pure. Every deletion, automatic or requested, follows {@link planVolume}. */

import { RETENTION_MS } from "../../model/spaces/mod.ts";

/**
 * What has become of a space. If it was deleted and then undeleted, this describes the undeleted space.
 *
 * - `here`: it exists, and can mount this server's volumes.
 * - `elsewhere`: it exists on another server.
 * - `deleted`: this server has its tombstone.
 * - `unknown`: this server has neither its record nor a tombstone, for example after its database was reset. The space
 *   may still exist, so its volumes are kept.
 */
export type SpaceLocation = "here" | "elsewhere" | "deleted" | "unknown";

/**
 * The reasons for which a volume never expires, even after its space is deleted.
 *
 * - `restored`: a restore replaced it, so it may have files that are in no snapshot.
 * - `recovered`: its space was recovered from a snapshot on another host, so it may have newer files than that space.
 * - `user_volume`: it belongs to a user rather than to the space that has left it behind.
 */
export const PROTECTIONS = ["restored", "recovered", "user_volume"] as const;

/** One of {@link PROTECTIONS}. */
export type Protection = (typeof PROTECTIONS)[number];

/** The facts about a holder: a space whose ledger entry lists the volume. A shared volume has several. */
export interface HolderFacts {
  readonly spaceId: string;
  readonly location: SpaceLocation;
  /** How long this server has been running since the space was deleted. */
  readonly deletedMs: number;
  /** The space's template or a restore has taken the volume out of use. */
  readonly isDropped: boolean;
  readonly protection?: Protection;
  /** The space is a prebuild, and the volume was created for it alone. Its files can be built again. */
  readonly isPrebuildVolume?: boolean;
}

/** The facts about a volume that a move has left on this server, as its source or as its target. */
export interface MoveFacts extends Pick<HolderFacts, "spaceId" | "location" | "deletedMs"> {
  /**
   * - `arriving`: at the target, the move is still in progress, or the space has not yet run on the volume.
   * - `aborted`: at the target, one of the two servers saw this very attempt fail, so the volume is partial.
   * - `unconfirmed`: at the target, the move seems to have failed, but no server saw that happen. The database may have
   *   been restored from a backup, and the volume may hold the space's newest files.
   * - `retained`: at the source, after the handover.
   */
  readonly stage: "arriving" | "aborted" | "unconfirmed" | "retained";
  /**
   * For a `retained` volume: how long the space has run elsewhere on a verified copy of it. Undefined unless a live
   * host confirms that it still does.
   */
  readonly usedMs?: number;
  /** For an `aborted` volume: a live host confirms that it has the original, or a verified copy of the original. */
  readonly hasOriginal?: boolean;
  /** The space was replaced by a recovery from a snapshot, whose files may be older than this volume's. */
  readonly isRecovered?: boolean;
}

/** The input of {@link planVolume}. */
export interface VolumeFacts {
  /**
   * The volume is not this server's to judge: knot did not create it, another server of the same scheduler holds it, or
   * its use is not recorded yet.
   */
  readonly isUnaccounted: boolean;
  readonly holders: readonly HolderFacts[];
  readonly move?: MoveFacts;
  /**
   * A restore or a local copy created the volume, and provably ended before a space received it. Either this process saw
   * it end, or the runtime still has the mark that is removed before a space receives a volume. A record in the database
   * is no proof, because the database may come from a backup that was taken during a restore that later succeeded.
   */
  readonly isDiscarded?: boolean;
  /** A restore or a local copy is filling or reading the volume, or is queued to do so. */
  readonly isBusy?: boolean;
  /** A container mounts the volume. That container may belong to a space that this server does not know of. */
  readonly isMounted: boolean;
  /** This server is cut off or cannot store records, so it may have missed an undelete. */
  readonly mayBeOutdated: boolean;
}

/** Why a volume has no expiry. */
export type KeepReason = Protection | "awaiting_host" | "move_incomplete" | "move_unconfirmed" | "not_mounted";

/** Why a volume expires. */
type ExpiryReason = "space_deleted" | "moved" | "move_incomplete";

/**
 * The planner's decision about a volume: it is in use, kept without a time limit, counting down to its deletion, or due
 * for deletion now. Those that are kept, counting down or due are listed as unused volumes, which users can delete
 * early. `dispose` is for a volume that holds nobody's work, and is deleted at the first opportunity.
 */
export type Verdict =
  | { readonly kind: "in_use" }
  | { readonly kind: "keep"; readonly reason: KeepReason }
  | { readonly kind: "expire"; readonly reason: ExpiryReason; readonly leftMs: number }
  | { readonly kind: "delete"; readonly reason: ExpiryReason | "move_aborted" }
  | { readonly kind: "dispose"; readonly reason: "discarded" | "prebuild_deleted" };

/** Decides what happens to a volume. It is only deleted on positive evidence; in doubt it is kept and listed. */
export function planVolume(facts: VolumeFacts): Verdict {
  const { holders, move } = facts, spaces = move ? [...holders, move] : holders;
  if (facts.isBusy) return { kind: "in_use" };
  if (facts.isDiscarded && spaces.length === 0 && !facts.isMounted) return { kind: "dispose", reason: "discarded" };
  const isBound = holders.some(({ location, isDropped }) => location === "here" && !isDropped);
  if (facts.isUnaccounted || isBound || move?.stage === "arriving") return { kind: "in_use" };
  const isPartial = move?.stage === "aborted" && holders.length === 0;
  if (isPartial && move.hasOriginal) return { kind: "delete", reason: "move_aborted" };
  if (spaces.some(({ location }) => location === "unknown")) return { kind: "in_use" };

  const protection = holders.find(({ protection }) => protection !== undefined)?.protection;
  if (protection !== undefined) return { kind: "keep", reason: protection };
  if (spaces.length === 1 && holders[0]?.isPrebuildVolume && holders[0].location === "deleted") {
    return facts.isMounted ? { kind: "in_use" } : { kind: "dispose", reason: "prebuild_deleted" };
  }
  // If the source of a move is lost, the files that reached the target can be newer than the snapshot from which the
  // space was then recovered. Such a volume is kept although its space is deleted.
  const mayBeNewest = move?.isRecovered && move.stage !== "retained";
  if (spaces.length > 0 && spaces.every(({ location }) => location === "deleted") && !mayBeNewest) {
    const deletedMs = Math.min(...spaces.map(({ deletedMs }) => deletedMs));
    return countDown(facts, isPartial ? "move_incomplete" : "space_deleted", deletedMs);
  }
  if (isPartial) return { kind: "keep", reason: "move_incomplete" };
  if (move === undefined || holders.some(({ spaceId }) => spaceId !== move.spaceId)) {
    return { kind: "keep", reason: "not_mounted" };
  }
  if (move.stage !== "retained") return { kind: "keep", reason: "move_unconfirmed" };
  return move.usedMs === undefined ? { kind: "keep", reason: "awaiting_host" } : countDown(facts, "moved", move.usedMs);
}

function countDown(facts: VolumeFacts, reason: ExpiryReason, elapsedMs: number): Verdict {
  const leftMs = Math.max(0, RETENTION_MS - elapsedMs);
  return leftMs > 0 || facts.isMounted || facts.mayBeOutdated
    ? { kind: "expire", reason, leftMs }
    : { kind: "delete", reason };
}
