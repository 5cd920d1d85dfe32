import {
  type Contact,
  currentRoundTripMs,
  isLive,
  type MemberState,
  type NodeId,
  type NodeMetadata,
} from "../membership/mod.ts";
import type { Finding } from "./problem_kinds.ts";

/** A configured peer and the result of the last attempt to reach it. */
export interface PeerAttempt {
  readonly address: string;
  readonly result: string;
}

/** Whether a server can serve requests yet. */
export type Readiness =
  /** The server has a cluster ID and serves requests. */
  | { readonly kind: "ready" }
  /** The server is empty and waits for a populated peer, or is still receiving its initial sync. */
  | {
    readonly kind: "joining";
    readonly tried: readonly PeerAttempt[];
    /** Progress of the initial sync, once it has started. */
    readonly progress?: { readonly received: number; readonly expected?: number };
  }
  /** The server is empty and so are its peers, if any. It offers the setup page. */
  | { readonly kind: "setup_needed"; readonly tried: readonly PeerAttempt[] };

/** One member as this server sees it. */
export interface MemberStatus {
  readonly id: NodeId;
  readonly self: boolean;
  readonly state: MemberState;
  readonly incarnation: number;
  readonly metadata: NodeMetadata | undefined;
  /** Unix time in milliseconds of the last message from the member, if any. */
  readonly lastContactMs: number | undefined;
  readonly roundTripMs: number | undefined;
  /** The member's number of records and tombstones. */
  readonly records: number | undefined;
  /** Available memory on the member's host. Unknown for members that are down, relayed or on knot 0.2. */
  readonly freeMemoryMib?: number;
  /** Whether its last reported digests matched this server's. */
  readonly inSync: boolean | undefined;
  /** A unique suffix of the ID, for display and as a command argument. */
  readonly shortId: string;
  /** Its zone, followed by the short ID if the zone has several members. */
  readonly label: string;
  /** The problems that the protocol has observed. Views show `NodeStatus.problems`, which includes them. */
  readonly findings?: readonly Finding[];
  /** The error of the last connection attempt, unless the member has responded since. */
  readonly lastFailure?: string;
  /** The details of its entries in `NodeStatus.problems`, joined for a table cell. */
  readonly problem?: string;
  /** It responds over the stream only, because UDP is blocked. */
  readonly packetsBlocked: boolean;
  /** It responds over UDP, but no stream can be opened. */
  readonly streamsBlocked: boolean;
  /** It is reachable only through other members. */
  readonly relayed: boolean;
  /** What carries its probes. Undefined while there is no direct path. */
  readonly transport?: "udp" | "tcp" | "websocket";
  /** The member's clock offset from this server, in milliseconds. */
  readonly clockOffsetMs: number | undefined;
}

/** The connectivity fields of a member's status. */
type Connectivity = Pick<
  MemberStatus,
  "lastContactMs" | "roundTripMs" | "packetsBlocked" | "streamsBlocked" | "relayed" | "transport" | "clockOffsetMs"
>;

/** Returns the connectivity fields for this server's own entry. */
export function ownConnectivity(wallMs: number): Connectivity {
  const unblocked = { packetsBlocked: false, streamsBlocked: false, relayed: false };
  return { lastContactMs: wallMs, roundTripMs: 0, ...unblocked, clockOffsetMs: 0 };
}

/** Returns a peer's connectivity fields. Only live members have a path and a round-trip time. */
export function peerConnectivity(
  contact: Contact,
  { state, hasDatagrams, isUnreachable }: { state: MemberState; hasDatagrams: boolean; isUnreachable: boolean },
): Connectivity {
  const { lastContactMs, path, clockOffsetMs, isWebsocket, hasStream } = contact;
  const live = isLive(state);
  const stream = isWebsocket ? "websocket" : "tcp";
  const transport = hasDatagrams && path !== "stream" ? "udp" : hasStream ? stream : undefined;
  return {
    lastContactMs,
    roundTripMs: currentRoundTripMs(contact, state),
    packetsBlocked: live && hasDatagrams && path === "stream",
    streamsBlocked: live && hasDatagrams && path === "packets" && isUnreachable,
    relayed: live && path === "relayed",
    ...(live && path !== "relayed" && { transport }),
    clockOffsetMs: live ? clockOffsetMs : undefined,
  };
}

/** Minimum length of a short ID. Shorter suffixes would soon collide. */
const SHORT_ID_LENGTH_MIN = 6;

/** Computes a unique suffix of at least {@link SHORT_ID_LENGTH_MIN} characters for each ID. */
export function shortIds(ids: readonly NodeId[]): Map<NodeId, string> {
  const short = new Map<NodeId, string>();
  const bySuffix = ids.toSorted((a, b) => compareSuffixes(a, b));
  bySuffix.forEach((id, at) => {
    const shared = Math.max(commonSuffixLength(id, bySuffix[at - 1]), commonSuffixLength(id, bySuffix[at + 1]));
    short.set(id, id.slice(-Math.max(SHORT_ID_LENGTH_MIN, shared + 1)));
  });
  return short;
}

function compareSuffixes(a: string, b: string): number {
  const shared = commonSuffixLength(a, b);
  const [left, right] = [a.at(-1 - shared) ?? "", b.at(-1 - shared) ?? ""];
  return left < right ? -1 : left > right ? 1 : 0;
}

function commonSuffixLength(a: string, b = ""): number {
  let shared = 0;
  while (shared < a.length && shared < b.length && a.at(-1 - shared) === b.at(-1 - shared)) shared++;
  return shared;
}

/** Computes a unique label for each member: its zone, plus the short ID if the zone is shared. */
export function labels(
  members: ReadonlyArray<Pick<MemberStatus, "id" | "metadata">>,
  short: ReadonlyMap<NodeId, string>,
): Map<NodeId, string> {
  const inZone = new Map<string, number>();
  for (const { metadata } of members) inZone.set(metadata?.zone ?? "", (inZone.get(metadata?.zone ?? "") ?? 0) + 1);
  return new Map(members.map(({ id, metadata }) => {
    const zone = metadata?.zone ?? "";
    return [id, zone !== "" && inZone.get(zone) === 1 ? zone : `${zone} ${short.get(id)}`.trimStart()];
  }));
}
