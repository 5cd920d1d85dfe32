import { isGone, type MemberStatus, type Node } from "../../cluster/node/mod.ts";

/** `unreachable`: the host is dead or stopped, and may return. `removed`: it is no longer a member of the cluster. */
export const HOST_STATES = ["reachable", "unreachable", "removed"] as const;

/** One of {@link HOST_STATES}. */
export type HostState = (typeof HOST_STATES)[number];

/** Returns the state of a space's host as this server sees it. Unless it is reachable, the space's status is stale. */
export function hostStateOf(node: Pick<Node, "status">, { node_id }: { readonly node_id: string }): HostState {
  const { nodeId, members } = node.status();
  if (node_id === nodeId) return "reachable";
  if (node_id === "") return "unreachable"; // An imported space that no server has adopted yet.
  const host = members.find(({ id }) => id === node_id);
  if (host === undefined || host.state === "left") return "removed";
  return isGone(host) ? "unreachable" : "reachable";
}

/** Returns a warning and remedy for users if a live host's disk is full, and otherwise "". */
export function fullDiskWarning(host: MemberStatus | undefined): string {
  const path = host?.metadata?.services?.fullDisk;
  if (!path || isGone(host)) return "";
  return `The disk that holds ${path} on ${host.metadata!.hostname} is full. ` +
    "Delete files or unused volumes, or move the space to another server.";
}
