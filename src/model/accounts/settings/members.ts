import { hasCapability, type MemberStatus, type NodeMetadata, type NodeStatus } from "../../../cluster/node/mod.ts";
import type { Keyring } from "../secrets/sealer.ts";

/** Lists the other members of this server's cluster, including those that are down. */
export function otherMembers({ members }: Pick<NodeStatus, "members">): MemberStatus[] {
  return members.filter(({ self }) => !self);
}

/**
 * Explains why an empty server must not join the cluster of `members`, which are the live ones with data. Returns
 * undefined if it shares a key with one of them, or if all run knot 0.4 and cannot be compared.
 */
export function joinObstacle(keyring: Keyring, members: readonly NodeMetadata[]): string | undefined {
  const comparable = members.filter((metadata) => hasCapability(metadata, "compared_settings"));
  const sharesKey = ({ clusterId, settings }: NodeMetadata) =>
    keyring.digests(clusterId).some((digest) => settings?.keys.includes(digest));
  if (comparable.length === 0 || comparable.some(sharesKey)) return undefined;
  return comparable.some(({ settings }) => settings?.keys.length)
    ? "has a different server.encrypt: set this server's server.encrypt to the cluster's key, and restart it"
    : "has not announced its settings yet";
}
