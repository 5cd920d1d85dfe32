import { z } from "zod";
import type { Principal } from "../accounts/mod.ts";
import { PORT_VISIBILITIES, type RecordView } from "../../cluster/records/mod.ts";

/** A user or group that a space is shared with. */
export interface Share {
  readonly kind: "user" | "group";
  readonly id: string;
}

export { PORT_VISIBILITIES };

/** One of {@link PORT_VISIBILITIES}. */
export type PortVisibility = (typeof PORT_VISIBILITIES)[number];

/** Schema of a space's `port_visibility` register. Unknown values are private. */
export const PortVisibilities = z.record(z.string(), z.enum(PORT_VISIBILITIES).catch("private")).catch({});

/**
 * Encodes a share as an element of a space's `shares` set. The element names the owner who granted it, so a transfer
 * also ends shares that were added concurrently on another server.
 */
export function shareElement(ownerId: string, { kind, id }: Share): string {
  return `${ownerId}/${kind}/${id}`;
}

/** Reads the shares that a space's current owner granted. */
export function readShares({ fields, sets }: RecordView): Share[] {
  return (sets.shares ?? []).flatMap((element) => {
    const [ownerId, kind, id] = element.split("/");
    return ownerId === fields.user_id && (kind === "user" || kind === "group") && id ? [{ kind, id }] : [];
  });
}

/** Checks whether a space is shared with a user, directly or through a group. */
export function isSharedWith(
  { shares }: { readonly shares: readonly Share[] },
  { userId, groups }: Pick<Principal, "userId" | "groups">,
): boolean {
  return shares.some(({ kind, id }) => kind === "user" ? id === userId : groups.includes(id));
}
