import { BoundedMap } from "../../base/mod.ts";
import { type Capability, hasCapability } from "./capabilities.ts";
import type { MemberUpdate, NodeId, NodeMetadata } from "./member.ts";
import { MEMBERS_MAX } from "./member_table.ts";

/**
 * Recognizes the members of other clusters, which must stay out of the member list. Two clusters meet when they share
 * a cluster key, for example when staging was configured from production's file. If they stored each other's members,
 * they would keep probing and redialing them, and could never part.
 *
 * Most updates carry no metadata and thus no cluster ID. The IDs of foreign members are therefore remembered, but only
 * in memory.
 *
 * A server that lacks a capability which the records depend on is kept out in the same way, until it is upgraded.
 */
export class ForeignMembers {
  /** This server's cluster ID, or "" while it has none. Until then, no member is foreign. */
  clusterId = "";
  /** The capability without which a server would bypass a restriction in the records, if any. */
  required: Capability | undefined;
  readonly #known = new BoundedMap<NodeId, NodeMetadata>(MEMBERS_MAX);

  /** Checks whether metadata names another cluster. An empty server belongs to none. */
  isForeign(metadata: NodeMetadata | undefined): boolean {
    return metadata !== undefined && ![metadata.clusterId, this.clusterId].includes("") &&
      metadata.clusterId !== this.clusterId;
  }

  /** Checks whether an update describes a server that must not be a member. An outdated server's removal is kept. */
  excludes({ metadata, state }: Pick<MemberUpdate, "metadata" | "state">): boolean {
    const isOutdated = metadata !== undefined && this.required !== undefined && !hasCapability(metadata, this.required);
    return this.isForeign(metadata) || (isOutdated && state !== "left");
  }

  /** Returns the last metadata of a server that is known to be foreign. */
  get(id: NodeId): NodeMetadata | undefined {
    return this.#known.get(id);
  }

  add(id: NodeId, metadata: NodeMetadata): void {
    this.#known.set(id, metadata);
  }

  /** Checks whether an update is about a known foreign server. One that shows it to have joined this cluster is not. */
  covers({ id, metadata, state }: MemberUpdate, from: NodeId): boolean {
    const known = this.#known.get(id);
    if (known === undefined) return false;
    const hasJoined = metadata?.clusterId === this.clusterId && (from === id || metadata.saidAt > known.saidAt);
    const isOurs = hasJoined || (!this.isForeign(known) && (state === "left" || this.required === undefined));
    if (isOurs) this.#known.delete(id);
    return !isOurs;
  }
}
