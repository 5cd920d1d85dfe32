import { isUrlAddress } from "../../base/mod.ts";
import type { MemberStatus } from "../core/mod.ts";

type PathStatus = Pick<
  MemberStatus,
  "self" | "state" | "relayed" | "packetsBlocked" | "streamsBlocked" | "transport" | "metadata"
>;

/** Checks whether a member is dead, stopped or leaving. */
export function isGone({ state }: Pick<MemberStatus, "state">): boolean {
  return state !== "alive" && state !== "suspect";
}

/** Describes the route to a member. Returns undefined for this server and for members that are down. */
export function memberPath(
  { relayed, packetsBlocked, streamsBlocked, transport, metadata, ...member }: PathStatus,
): string | undefined {
  if (member.self || isGone(member)) return undefined;
  if (relayed) return "relayed";
  if (transport ? transport === "websocket" : isUrlAddress(metadata?.address)) return "websocket";
  if (streamsBlocked) return "UDP only";
  if (packetsBlocked) return "TCP only";
  return transport === "tcp" ? "TCP" : "direct";
}

/** Length of the public key prefix shown to operators. */
const FINGERPRINT_CHARACTERS = 8;

/** Returns the fingerprints of a member's public key and cluster key, if known. */
export function keyFingerprints(
  { metadata }: Pick<MemberStatus, "metadata">,
): { readonly own: string; readonly cluster: string } | undefined {
  if (!metadata?.publicKey) return undefined;
  return { own: metadata.publicKey.slice(0, FINGERPRINT_CHARACTERS), cluster: metadata.clusterKeyId };
}

/** Returns a server's hostname, or else its ID prefix. */
export function serverName({ id, metadata }: Pick<MemberStatus, "id" | "metadata">): string {
  return metadata?.hostname || id.slice(0, 8);
}
