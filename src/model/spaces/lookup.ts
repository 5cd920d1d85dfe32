/** Finds spaces and users by the names that clients use. */
import { Permission, type Principal } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { RecordView } from "../../cluster/records/mod.ts";
import { authorize } from "./authorize.ts";
import { type QuotaDeps, spacesOf } from "./quota.ts";
import type { ShareIndex } from "./share_index.ts";
import { type Space, spaceOf } from "./space.ts";

type LookupDeps = Pick<QuotaDeps, "node" | "owned"> & { readonly shareIndex: ShareIndex };

const DELETED_OWNER_PREFIX = "deleted_";

/** Lists the spaces that the caller may view, optionally those of one user. */
export function listVisible(deps: LookupDeps, principal: Principal, userId?: string): Space[] {
  return candidatesOf(deps, principal, userId)
    .filter((space) => isVisible(deps.node, principal, space))
    .sort((a, b) => a.name.localeCompare(b.name));
}

/** Only a manager's list of all users reads every space. */
function candidatesOf(deps: LookupDeps, principal: Principal, userId: string | undefined): Space[] {
  const { node, shareIndex } = deps;
  if (userId !== undefined && userId !== principal.userId) return spacesOf(deps, userId);
  if (userId === undefined && principal.can(Permission.ManageSpaces)) {
    return node.list("space").map((record) => spaceOf(node, record));
  }
  return [...spacesOf(deps, principal.userId), ...shareIndex.sharedWith(principal)];
}

/** Finds a space that the caller may view. */
export function findVisible(deps: LookupDeps, principal: Principal, idOrName: string): Space | undefined {
  const { node } = deps;
  const record = node.get("space", idOrName) ?? node.findByName("space", "name", idOrName, principal.userId);
  const space = record === undefined ? findShared(deps, principal, idOrName) : spaceOf(node, record);
  return space !== undefined && isVisible(node, principal, space) ? space : undefined;
}

/**
 * Returns the name by which other users address a space: `OWNER--NAME`. The username of a deleted owner can be reused,
 * so the end of their ID stands in for it, as in `deleted_5f3a9c01--web`. No username has an underscore.
 */
export function qualifiedName(node: Pick<Node, "get">, { user_id, name }: Pick<Space, "user_id" | "name">): string {
  return `${node.get("user", user_id)?.fields.username ?? DELETED_OWNER_PREFIX + user_id.slice(-8)}--${name}`;
}

/** Finds a deleted owner's space by its {@link qualifiedName}. No index has such names, so it searches `candidates`. */
export function findOwnerless(node: Node, name: string, candidates: () => readonly Space[]): Space | undefined {
  if (!name.startsWith(DELETED_OWNER_PREFIX)) return undefined;
  return candidates().find((space) => qualifiedName(node, space).toLowerCase() === name.toLowerCase());
}

/** Finds a user by ID, username or email. */
export function findUser(node: Node, name: string): RecordView | undefined {
  return node.get("user", name) ?? node.findByName("user", "username", name) ?? node.findByName("user", "email", name);
}

/** A stale record stays visible, so that actions on it fail as unavailable rather than as not found. */
function isVisible(node: Node, principal: Principal, space: Space): boolean {
  const records = { get: node.get.bind(node), isStale: () => false };
  return authorize(records, principal, space, "view").kind === "allowed";
}

/** Finds another user's space by `OWNER--NAME`, or by its name if only one such space is shared with the caller. */
function findShared(deps: LookupDeps, principal: Principal, name: string): Space | undefined {
  const { node } = deps;
  const [, ownerName, spaceName] = /^(.+)--(.+)$/.exec(name) ?? [];
  if (ownerName !== undefined) {
    const owner = node.findByName("user", "username", ownerName);
    if (owner === undefined) return findOwnerless(node, name, () => candidatesOf(deps, principal, undefined));
    const record = node.findByName("space", "name", spaceName, owner.id);
    return record && spaceOf(node, record);
  }
  const matches = listVisible(deps, principal, principal.userId)
    .filter((space) => space.name.toLowerCase() === name.toLowerCase());
  return matches.length === 1 ? matches[0] : undefined;
}
