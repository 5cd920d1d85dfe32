import type { Node } from "../../cluster/node/mod.ts";
import { type ConnectAction, type Space, spaceOf } from "../../model/spaces/mod.ts";
import type { PortHost, SpaceNames } from "./hosts.ts";
import type { Audience } from "./port_cookies.ts";

/** A host name, resolved against the current records. */
export interface Target extends Audience {
  readonly space: Space;
  /** The action that requests to this host need. */
  readonly action: ConnectAction;
}

/** Returns the names by which host names can refer to a space. */
export function namesOf(node: Node, space: Space): SpaceNames {
  const owner = node.get("user", space.user_id)?.fields.username;
  const isUnique = typeof owner === "string" && !space.in_conflict && !node.inConflict("user", space.user_id);
  return { id: space.space_id, unique: isUnique ? { owner, name: space.name } : undefined };
}

/** Finds the space that a parsed host name refers to. */
export function resolveTarget(
  node: Node,
  hostname: string,
  host: PortHost | "unknown" | undefined,
): Target | undefined {
  if (typeof host !== "object") return undefined;
  const { space: named, endpoint, domain } = host;
  const owner = "id" in named ? undefined : node.findByName("user", "username", named.owner);
  const record = "id" in named
    ? node.get("space", named.id)
    : owner && node.findByName("space", "name", named.name, owner.id);
  if (record === undefined) return undefined;
  const action = endpoint === "editor" ? endpoint : { webPort: endpoint };
  return { hostname, domain, endpoint, action, spaceId: record.id, space: spaceOf(node, record) };
}
