/** Decides which user and space an SSH key stands for. A key alone identifies nobody: two accounts may hold it. */
import type { Accounts, Principal } from "../../model/accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import {
  authorize,
  findOwnerless,
  isSharedWith,
  type ShareIndex,
  type Space,
  spaceOf,
} from "../../model/spaces/mod.ts";

/** A user and the space that they connect to. */
export interface Login {
  readonly principal: Principal;
  readonly space: Space;
}

/** The records that logins are resolved from. */
export interface LoginDeps {
  readonly node: Node;
  readonly accounts: Pick<Accounts, "authenticator" | "sshKeys">;
  readonly shareIndex: ShareIndex;
}

/** Lists the logins that a key has under the SSH user name `SPACE`, `OWNER--SPACE` or a space ID: one per space. */
export function findLogins(deps: LoginDeps, username: string, fingerprint: string): Login[] {
  const { node, accounts: { sshKeys } } = deps;
  // Starts from the key, because thousands of users may have a space of the same name.
  const principals = sshKeys.holdersOf(fingerprint).flatMap((id) => sshKeys.identify(id, fingerprint) ?? []);
  return spacesNamed(deps, username, principals).flatMap((space) => {
    const holders = [
      ...principals.filter(({ userId }) => userId === space.user_id),
      ...principals.filter((principal) => isSharedWith(space, principal)),
    ];
    // If none is allowed, the first one learns why.
    const principal = holders.find((holder) => authorize(node, holder, space, "ssh").kind === "allowed") ??
      holders.at(0);
    return principal ? [{ principal, space }] : [];
  });
}

/** Finds the space named by an ID or `OWNER--SPACE`, regardless of who may access it. */
function qualifiedSpace(node: Node, name: string): Space | undefined {
  const [, ownerName, spaceName] = /^(.+)--(.+)$/.exec(name) ?? [];
  const owner = ownerName === undefined ? undefined : node.findByName("user", "username", ownerName);
  const record = owner ? node.findByName("space", "name", spaceName, owner.id) : node.get("space", name);
  return record && spaceOf(node, record);
}

/** Finds a qualified name, or the spaces of this name that the users own or have a share of. */
function spacesNamed({ node, shareIndex }: LoginDeps, name: string, users: readonly Principal[]): Space[] {
  const qualified = qualifiedSpace(node, name) ??
    findOwnerless(node, name, () => users.flatMap((user) => shareIndex.sharedWith(user)));
  if (qualified) return [qualified];
  const ownerIds = new Set(
    users.flatMap((user) => [user.userId, ...shareIndex.sharedWith(user).map(({ user_id }) => user_id)]),
  );
  return [...ownerIds].flatMap((userId) => node.findByName("space", "name", name, userId) ?? [])
    .map((record) => spaceOf(node, record));
}
