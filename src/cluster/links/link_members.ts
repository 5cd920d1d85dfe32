/** The member list, as far as links need it. */

import { StreamError } from "../../channels/mod.ts";
import { hasCapability, type NodeId } from "../core/mod.ts";
import { isGone, type MemberStatus, type Node } from "../node/mod.ts";
import { publicKeyBytes } from "../wire/mod.ts";

/** Ranks a member without a measurement last. */
const UNKNOWN_ROUND_TRIP_MS = 10_000;

/** The other members of this cluster whose metadata is known. */
export class LinkMembers {
  readonly #node: Pick<Node, "status">;

  constructor(node: Pick<Node, "status">) {
    this.#node = node;
  }

  /** Returns a member in any state, unless it was removed. */
  find(id: NodeId): MemberStatus | undefined {
    return this.#all().find((member) => member.id === id);
  }

  /** Like {@link find}, but throws an `unreachable` error for an unknown ID. */
  require(id: NodeId): MemberStatus {
    const member = this.find(id);
    if (!member) throw new StreamError("unreachable", `Server ${id} is not a member of this cluster`);
    return member;
  }

  /**
   * Returns a member to which a new link may be established.
   *
   * @throws {StreamError} `outdated` if the member runs knot 0.2, otherwise `unreachable`.
   */
  requireLinkable(id: NodeId): MemberStatus {
    const member = this.require(id);
    const { label, metadata } = member;
    if (isGone(member)) {
      const name = metadata?.hostname ? `${metadata.hostname} (${label})` : label;
      throw new StreamError("unreachable", `Server ${name} is down`);
    }
    if (!hasCapability(metadata, "links")) {
      throw new StreamError("outdated", `Server ${label} runs knot ${metadata!.version}. Upgrade it to 0.3 or later`);
    }
    return member;
  }

  /** Lists possible relays to a member, nearest first. */
  relaysTo(target: NodeId): MemberStatus[] {
    return this.#all()
      .filter(({ id, state, metadata }) => id !== target && state === "alive" && hasCapability(metadata, "links"))
      .sort((a, b) => (a.roundTripMs ?? UNKNOWN_ROUND_TRIP_MS) - (b.roundTripMs ?? UNKNOWN_ROUND_TRIP_MS));
  }

  #all(): MemberStatus[] {
    return this.#node.status().members.filter((member) => !member.self && publicKeyOf(member));
  }
}

/** Decodes a member's public key. */
export function publicKeyOf(member: MemberStatus | undefined): Uint8Array | undefined {
  return publicKeyBytes(member?.metadata?.publicKey ?? "");
}
