import type { Node } from "../../cluster/node/mod.ts";
import type { Template } from "../resources/mod.ts";
import { hostStateOf } from "./host_state.ts";
import { type Host, hostsFor, selectHost } from "./placement.ts";
import type { Space } from "./space.ts";

/**
 * Checks whether a space has no files, and a host that is no longer a member. After a restore, servers take spaces back
 * by their containers and volumes, so no server would ever take this one.
 */
export function isStranded(node: Pick<Node, "status">, space: Space): boolean {
  return !mayHaveFiles(space) && hostStateOf(node, space) === "removed";
}

/** Checks whether a space may have run, or has received volumes in another way. */
export function mayHaveFiles({ state, volume_data, move_state, restore }: Space): boolean {
  const mayHaveRun = state && (state.has_started || state.phase !== "failed"); // A backup may predate the outcome.
  return Boolean(mayHaveRun || move_state || restore) || Object.keys(volume_data).length > 0;
}

/** Chooses a new host for a stranded space, preferably in its zone. Returns undefined for any other space. */
export function replacementHost(
  node: Node,
  space: Space,
  template: Template | undefined,
): Pick<Host, "node_id" | "zone"> | undefined {
  if (template === undefined || !isStranded(node, space)) return undefined;
  const host = selectHost(hostsFor(node, template), { ownZone: space.zone });
  return host && { node_id: host.node_id, zone: host.zone };
}

/** Names the remedy for a space whose host is no longer a member. Returns undefined for any other space. */
export function removedHostAdvice(node: Pick<Node, "status">, space: Space): string | undefined {
  if (hostStateOf(node, space) !== "removed") return undefined;
  const remedy = isStranded(node, space)
    ? "The space has never run, so starting it selects another server, in another zone if necessary."
    : "Let it rejoin, recover the space from a snapshot, or choose another server to continue without the volumes.";
  return `The space's server is not in the cluster. ${remedy}`;
}
