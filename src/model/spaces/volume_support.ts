/** Keeps a space's files away from servers whose release would not mount all of its volumes. */

import { type Node, outdatedMembers } from "../../cluster/node/mod.ts";
import { RUNNER_HOME } from "../templates/mod.ts";
import type { Host } from "./placement.ts";
import { isDevContainerSpace, type Space } from "./space.ts";

/**
 * Explains why a host cannot take a space's files by a move, fork or recovery, or returns undefined if it can.
 *
 * knot 0.4 mounts no volume at the home directory of a dev container's runner, so files such as `~/.ssh` would be missing
 * there.
 */
export function whyVolumesUnsupported(
  node: Pick<Node, "status">,
  space: Space,
  host: Pick<Host, "node_id" | "hostname">,
): string | undefined {
  if (!isDevContainerSpace(space) || !space.details?.directories.includes(RUNNER_HOME)) return undefined;
  const outdated = new Set(outdatedMembers(node.status(), "runner_home").map(({ id }) => id));
  // If the space's own host is outdated, that volume comes from the job, and every release mounts it.
  if (!outdated.has(host.node_id) || outdated.has(space.node_id)) return undefined;
  return `Server ${host.hostname} would not mount the volume at ${RUNNER_HOME} of space "${space.name}". ` +
    "Upgrade that server to knot 0.5 or later, or choose another one";
}

/** Removes the hosts that {@link whyVolumesUnsupported} rejects, and keeps the order of the others. */
export function hostsSupportingVolumes(node: Pick<Node, "status">, space: Space, hosts: readonly Host[]): Host[] {
  return hosts.filter((host) => whyVolumesUnsupported(node, space, host) === undefined);
}
