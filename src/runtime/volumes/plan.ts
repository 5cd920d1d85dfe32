/** Decides when a volume may be deleted. Pure. Every deletion, automatic or requested, follows {@link planVolume}. */

import { RETENTION_MS } from "../../model/spaces/mod.ts";

/**
 * What has become of a space, following undeletes. `here`: it can mount this server's volumes. `unknown`: there is
 * neither a record nor a tombstone, which proves nothing.
 */
export type SpaceLocation = "here" | "elsewhere" | "deleted" | "unknown";

/** Why a volume never expires, even after its space's deletion. */
export const PROTECTIONS = ["restored", "recovered", "user_volume"] as const;

/** One of {@link PROTECTIONS}. */
export type Protection = (typeof PROTECTIONS)[number];

/** A space that has, or once had, a volume. */
export interface HolderFacts {
  readonly spaceId: string;
  readonly location: SpaceLocation;
  /** Running time of this server since the space's deletion. */
  readonly deletedMs: number;
  /** The space's template or a restore has taken the volume out of use. */
  readonly isDropped: boolean;
  readonly protection?: Protection;
}

/** The part that a volume plays in a move. */
export interface MoveFacts extends Pick<HolderFacts, "spaceId" | "location" | "deletedMs"> {
  /**
   * At the target, a copy is `arriving`, or `aborted` if a server saw the transfer fail, or else `unconfirmed`: its
   * move seems to have failed, but the database may be older than the volume. The source's copy is `retained`.
   */
  readonly stage: "arriving" | "aborted" | "unconfirmed" | "retained";
  /** How long live hosts have used a verified copy of the volume. Undefined unless one confirms that it still does. */
  readonly usedMs?: number;
  /** A live host confirms that it has the volume from which an `aborted` copy was taken, or a verified copy of that. */
  readonly hasOriginal?: boolean;
  /** A recovery has replaced the space with one that has older files. */
  readonly isRecovered?: boolean;
}

/** The input of {@link planVolume}. */
export interface VolumeFacts {
  /** knot did not create the volume, another server is in charge of it, or its use is not recorded yet. */
  readonly isUnaccounted: boolean;
  readonly holders: readonly HolderFacts[];
  readonly move?: MoveFacts;
  /** A container mounts it, which may belong to a space that this server does not know of. */
  readonly isMounted: boolean;
  /** This server is cut off or cannot store records, so it may have missed an undelete. */
  readonly mayBeOutdated: boolean;
}

/** Why a volume has no expiry. */
export type KeepReason = Protection | "awaiting_host" | "move_incomplete" | "move_unconfirmed" | "not_mounted";

/** Why a volume expires. */
type ExpiryReason = "space_deleted" | "moved" | "move_incomplete";

/** The planner's decision about a volume. Users see all but those `in_use`, and can delete them. */
export type Verdict =
  | { readonly kind: "in_use" }
  | { readonly kind: "keep"; readonly reason: KeepReason }
  | { readonly kind: "expire"; readonly reason: ExpiryReason; readonly leftMs: number }
  | { readonly kind: "delete"; readonly reason: ExpiryReason | "move_aborted" };

/** Decides what happens to a volume. It is only deleted on positive evidence; in doubt it is kept and listed. */
export function planVolume(facts: VolumeFacts): Verdict {
  const { holders, move } = facts, spaces = move ? [...holders, move] : holders;
  const isBound = holders.some(({ location, isDropped }) => location === "here" && !isDropped);
  if (facts.isUnaccounted || isBound || move?.stage === "arriving") return { kind: "in_use" };
  const isPartial = move?.stage === "aborted" && holders.length === 0;
  if (isPartial && move.hasOriginal) return { kind: "delete", reason: "move_aborted" };
  if (spaces.some(({ location }) => location === "unknown")) return { kind: "in_use" };

  const protection = holders.find(({ protection }) => protection !== undefined)?.protection;
  if (protection !== undefined) return { kind: "keep", reason: protection };
  // What a target received from a lost host can be newer than the snapshot that the space was recovered from.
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
