import {
  boolean,
  encodeCbor,
  type Field,
  id,
  list,
  message,
  type MessagesOf,
  named,
  number,
  object,
  oneOf,
  optional,
  text,
  uint,
} from "../../codec/mod.ts";
import { SHARED_KINDS } from "../records/mod.ts";
import type { MemberUpdate, NodeId, NodeMetadata, Path } from "./member.ts";

/** The sender's status, attached to every probe and ack. */
export interface Status {
  readonly incarnation: number;
  /** Hash of all members' ID, incarnation and state, as 16 hex digits. */
  readonly membersDigest: string;
  /** A digest of the records of each non-empty kind, sorted by kind. */
  readonly digests: ReadonlyArray<{ readonly recordKind: string; readonly digest: string }>;
  /** Records and tombstones held, for display. */
  readonly recordCount: number;
  /** The sender's wall clock, milliseconds since the Unix epoch. */
  readonly wallMs: number;
  /** The day, counted from the Unix epoch, at which the sender's session digest starts. Older sessions are purged. */
  readonly sessionsFrom: number;
  /** Set while the sender's disk fails or hangs. */
  readonly diskRefuses?: true;
  /** Available memory on the sender's host. Added in protocol 3. */
  readonly freeMemoryMib?: number;
  /** The address of a server of another cluster that the sender is in contact with. Added in protocol 5. */
  readonly foreignAddress?: string;
}

/** One server's view of one member. */
export interface PeerView {
  readonly id: NodeId;
  readonly state: MemberUpdate["state"];
  /** The observer's route to the member, if known. */
  readonly path?: Path;
  /** Smoothed round-trip time, milliseconds; undefined when not known. */
  readonly roundTripMs?: number;
  /** Milliseconds since the member's last message, if there was one. */
  readonly silentMs?: number;
}

/** Maximum length of a member list. Clusters are designed for 1,000 members. */
const MEMBERS_MAX = 8_192;
/** Maximum updates per message. A packet holds about ten. */
const UPDATES_MAX = 512;
/** Maximum container engines or drivers per server. */
const RUNTIMES_MAX = 16;
/** Leaves room for the capabilities of future releases. */
const CAPABILITIES_MAX = 128;
/** Leaves room for a longer `server.encrypt_previous` in future releases. */
const ENCRYPTION_KEYS_MAX = 32;
/** Maximum number of kinds in a status, with room for future versions. */
export const DIGESTS_MAX = 64;

/** Number of kinds that every supported version knows by number. An unknown number invalidates the whole message. */
const NUMBERED = 9;

/** A record kind on the wire: the kinds of the first release by number, all later ones by name. */
export const recordKind = named(SHARED_KINDS.slice(0, NUMBERED));

const state = oneOf(["alive", "suspect", "dead", "leaving", "left"]);
const path = oneOf(["packets", "stream", "relayed"]);
const flag: Field<true | undefined> = {
  encode: (value) => value ?? null,
  decode: (plain) => plain === true ? true : undefined,
};

const metadata: Field<NodeMetadata> = object({
  address: text,
  zone: text,
  hostname: text,
  version: text,
  apiEndpoint: text,
  bootId: id,
  startedAtMs: uint,
  protocolMin: uint,
  protocolMax: uint,
  clusterId: id,
  saidAt: uint,
  isJoining: flag,
  publicKey: text,
  clusterKeyId: text,
  runtimes: optional(list(text, RUNTIMES_MAX)),
  servicesAt: optional(uint),
  // Positional: append new fields, and make them optional.
  services: optional(object({
    drivers: optional(list(text, RUNTIMES_MAX)),
    sshAddress: optional(text),
    wildcardDomain: optional(text),
    certificateExpiresAtMs: optional(uint),
    snapshotStorage: optional(text),
    requiresServerSsh: optional(boolean),
    fullDisk: optional(text),
    snapshotStorageError: optional(text),
  })),
  capabilities: optional(list(text, CAPABILITIES_MAX)),
  websocketAddress: optional(text),
  settingsAt: optional(uint),
  settings: optional(object({
    totp: boolean,
    ssoOnly: boolean,
    keys: list(text, ENCRYPTION_KEYS_MAX),
    unreadable: uint,
    hasWrongKey: boolean,
    isResealed: boolean,
    oidc: optional(object({ secretId: text, digest: text })),
  })),
});

const update: Field<MemberUpdate> = object({
  id,
  incarnation: uint,
  state,
  by: optional(id),
  metadata: optional(metadata),
});

const status: Field<Status> = object({
  incarnation: uint,
  membersDigest: id,
  digests: list(object({ recordKind, digest: id }), DIGESTS_MAX),
  recordCount: uint,
  wallMs: uint,
  sessionsFrom: uint,
  diskRefuses: flag,
  freeMemoryMib: optional(uint),
  foreignAddress: optional(text),
});

const peerView: Field<PeerView> = object({
  id,
  state,
  path: optional(path),
  roundTripMs: optional(number),
  silentMs: optional(number),
});

/** The membership messages. Tags are shared with all other cluster messages; unassigned tags below 30 are retired. */
export const MEMBERSHIP_MESSAGES = {
  ping: message(1, { sequence: uint, target: id, status, updates: list(update, UPDATES_MAX) }),
  ack: message(2, { sequence: uint, status, updates: list(update, UPDATES_MAX) }),
  /** Asks the receiver to ping `target` on the sender's behalf (SWIM §3.1). */
  ping_req: message(3, { sequence: uint, target: id, address: text, updates: list(update, UPDATES_MAX) }),
  /** The helper received no ack from the target either (Lifeguard). */
  nack: message(4, { sequence: uint, target: id }),
  /** The target of a `ping_req` responded to the helper. */
  relayed_ack: message(5, { sequence: uint, target: id }),
  gossip: message(6, { updates: list(update, UPDATES_MAX) }),
  /** The full member list, starting with the sender's entry. `answer` requests the receiver's list in response. */
  members: message(7, { members: list(update, MEMBERS_MAX), status, answer: boolean }),
  /** Requests the receiver's peer views, or has it relay the request to `target`. */
  views_req: message(13, { request: uint, target: optional(id) }),
  /** The sender's peer views, or the relayed views of `of`. */
  views: message(14, { request: uint, of: optional(id), views: list(peerView, MEMBERS_MAX) }),
};

/** Any of {@link MEMBERSHIP_MESSAGES}. */
export type MembershipMessage = MessagesOf<typeof MEMBERSHIP_MESSAGES>;

/** Returns the encoded size of an update in bytes. */
export function measureUpdate(memberUpdate: MemberUpdate): number {
  return encodeCbor(update.encode(memberUpdate)).length;
}
