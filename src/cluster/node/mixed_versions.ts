import { type Capability, firstReleaseWith, hasCapability, type MemberStatus } from "../core/mod.ts";
import type { NodeStatus } from "./contract.ts";

/** Lists the members that lack a capability. A member that is down counts until it is forgotten, because it may return. */
export function outdatedMembers({ members }: Pick<NodeStatus, "members">, capability: Capability): MemberStatus[] {
  return members.filter(({ self, metadata }) =>
    !self && metadata !== undefined && !hasCapability(metadata, capability)
  );
}

/**
 * Returns the message that rejects `feature` while any member lacks `capability`, or undefined if none does.
 *
 * @param feature the subject of the sentence, such as "Moving a space"
 */
export function mixedVersionError(
  status: Pick<NodeStatus, "members">,
  capability: Capability,
  feature: string,
): string | undefined {
  const outdated = outdatedMembers(status, capability);
  if (outdated.length === 0) return undefined;
  const names = outdated.map(({ label, metadata }) => `${label} (${metadata!.hostname}, knot ${metadata!.version})`);
  const isAnyDown = outdated.some(({ state }) => state === "dead" || state === "leaving");
  return `${feature} requires knot ${firstReleaseWith(capability)} or later on every server. Upgrade ${
    names.join(", ")
  }` +
    (isAnyDown ? `, or remove a retired server with "knot cluster forget"` : "");
}
