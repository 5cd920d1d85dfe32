import type { MemberStatus, Node, NodeStatus } from "../../cluster/node/mod.ts";

export { serverName } from "../../cluster/node/mod.ts";

/** Member counts for the cluster summary. */
export interface ClusterSummary {
  readonly alive: number;
  readonly total: number;
  /** Alive members that are in sync, including this server. */
  readonly inSync: number;
}

/** Returns a member's replication state. The summary and the table both use it, so they always agree. */
export function syncStateOf({ self, state, inSync }: MemberStatus): "in_sync" | "catching_up" | "unknown" {
  if (state !== "alive") return "unknown";
  if (self || inSync === true) return "in_sync";
  return inSync === false ? "catching_up" : "unknown";
}

/** Counts members by state, excluding those that have left. */
export function clusterSummary(status: NodeStatus): ClusterSummary {
  const members = status.members.filter((member) => member.state !== "left");
  const alive = members.filter((member) => member.state === "alive");
  const inSync = members.filter((member) => syncStateOf(member) === "in_sync").length;
  return {
    alive: alive.length,
    total: members.length,
    inSync,
  };
}

/** Counts spaces by server ID. */
export function spacesByServer(node: Node): ReadonlyMap<unknown, number> {
  const spaces = Map.groupBy(node.list("space"), ({ fields }) => fields.node_id);
  return new Map([...spaces].map(([id, { length }]) => [id, length]));
}
