import { CAPABILITIES_PROTOCOL, hasCapability } from "./capabilities.ts";

/** A server's UUIDv7, generated once per data directory. */
export type NodeId = string;

/** 16 hex digits, fresh for each process start. */
export type BootId = string;

/** SWIM's states, plus `leaving` for a graceful stop and `left` for permanent removal. */
export type MemberState = "alive" | "suspect" | "dead" | "leaving" | "left";

/** The route to a member. `relayed` means that only indirect probes succeed. */
export type Path = "packets" | "stream" | "relayed";

/** A member's self-description, gossiped in full whenever it changes. */
export interface NodeMetadata {
  /** The advertised address. */
  readonly address: string;
  readonly zone: string;
  readonly hostname: string;
  readonly version: string;
  /** The member's `server.url`. */
  readonly apiEndpoint: string;
  readonly bootId: BootId;
  /** Wall clock of the process start, milliseconds since the Unix epoch. */
  readonly startedAtMs: number;
  /** Base64url public key, fixed for the lifetime of the ID; "" if unknown. */
  readonly publicKey: string;
  /** ID of the cluster key with which the member admits new servers. */
  readonly clusterKeyId: string;
  /** Range of supported protocol versions. */
  readonly protocolMin: number;
  readonly protocolMax: number;
  /** ID of the member's cluster, or "" before it has joined one. */
  readonly clusterId: string;
  /** The incarnation at which this metadata was announced. The greater one wins, regardless of member state. */
  readonly saidAt: number;
  /** Set during the initial sync. The member receives pushes, but no server joins through it. */
  readonly isJoining?: true;
  /** Available container engines in order of preference. */
  readonly runtimes?: readonly string[];
  /** Absent on knot 0.2, and until the member has announced any. */
  readonly services?: MemberServices;
  /**
   * The `saidAt` that `services` belongs to. knot 0.2 strips both fields when it forwards or stores metadata, so they are
   * merged separately from the rest.
   */
  readonly servicesAt?: number;
  /** Read with `hasCapability()`. knot 0.3 strips it, together with the fields of `services` that it does not know. */
  readonly capabilities?: readonly string[];
  /** The URL at which a member that advertises `host:port` also accepts WebSockets. knot 0.3 strips it too. */
  readonly websocketAddress?: string;
  /** Absent on knot 0.4, and until the member has announced any. */
  readonly settings?: MemberSettings;
  /** The `saidAt` that `settings` belongs to. knot 0.4 strips both fields, so they are merged separately too. */
  readonly settingsAt?: number;
}

/**
 * What a member announces about the settings that must be equal on all servers. Each server reads them from its own
 * configuration file, so they are compared rather than replicated.
 */
export interface MemberSettings {
  /** `server.totp.enabled`. Like `ssoOnly`, it needs no digest, because the member's sign-in page reveals it. */
  readonly totp: boolean;
  /** `server.oidc.sso_only` */
  readonly ssoOnly: boolean;
  /** Digests of `server.encrypt` and then of each previous key. Empty until the member knows a cluster. */
  readonly keys: readonly string[];
  /** The number of stored secrets that the member cannot decrypt. */
  readonly unreadable: number;
  /** The member cannot decrypt most secrets, and therefore stores none. */
  readonly hasWrongKey: boolean;
  /** The member has completed `knot admin reseal`, and nothing that it stores needs a previous key. */
  readonly isResealed: boolean;
  /** A digest of the OIDC policy, keyed with the cluster's secret. Only digests with one `secretId` are comparable. */
  readonly oidc?: { readonly secretId: string; readonly digest: string };
}

/** The services that a member offers. Every change is gossiped and stored, so it holds only values that rarely change. */
export interface MemberServices {
  /** Names of all usable drivers, schedulers included. `runtimes` lists container engines only. */
  readonly drivers?: readonly string[];
  /** Advertised `host:port` of the SSH listener. */
  readonly sshAddress?: string;
  /** Domain under which the member serves web ports. */
  readonly wildcardDomain?: string;
  /** Expiry of the member's TLS certificate, in milliseconds since the epoch. */
  readonly certificateExpiresAtMs?: number;
  /** ID of the directory or bucket in which the member stores snapshots. */
  readonly snapshotStorage?: string;
  /** SSH to its spaces must end on a server: `server.ssh.resumable` is off. */
  readonly requiresServerSsh?: boolean;
  /** A directory of knot or its container engine whose disk is full, or "" once it has free space again. */
  readonly fullDisk?: string;
  /** Why the member cannot use its snapshot storage, or "" if it can. */
  readonly snapshotStorageError?: string;
}

/** Checks whether the latest metadata arrived without some of its `services`, through an older server. */
export function hasStaleServices(metadata: NodeMetadata): boolean {
  if (metadata.protocolMax >= CAPABILITIES_PROTOCOL && metadata.capabilities === undefined) return true;
  return hasCapability(metadata, "member_services") && metadata.servicesAt !== metadata.saidAt;
}

/** Checks whether an older server stripped anything from the latest metadata, which must then be fetched from its owner. */
export function isIncomplete(metadata: NodeMetadata): boolean {
  return hasStaleServices(metadata) ||
    (hasCapability(metadata, "compared_settings") && metadata.settingsAt !== metadata.saidAt);
}

/** Merges two versions of a member's metadata. Returns `known` itself if `received` adds nothing. */
export function mergeMetadata(
  known: NodeMetadata | undefined,
  received: NodeMetadata | undefined,
): NodeMetadata | undefined {
  if (known === undefined || received === undefined) return known ?? received;
  const merged = mergeWithoutSettings(known, received);
  // A restarting member announces its settings a moment after its first metadata. Until then the last ones apply.
  const { settings = known.settings, settingsAt } = (received.settingsAt ?? -1) > (known.settingsAt ?? -1)
    ? received
    : known;
  return merged.settingsAt === settingsAt && merged.settings === settings
    ? merged
    : { ...merged, settings, settingsAt };
}

function mergeWithoutSettings(known: NodeMetadata, received: NodeMetadata): NodeMetadata {
  if (received.saidAt > known.saidAt) {
    const { services, servicesAt } = known;
    return hasStaleServices(received) && services !== undefined ? { ...received, services, servicesAt } : received;
  }
  const restoresServices = received.saidAt === known.saidAt && hasStaleServices(known) && !hasStaleServices(received);
  const { services, capabilities, websocketAddress } = received;
  return restoresServices
    ? { ...known, services, capabilities, ...(websocketAddress && { websocketAddress }), servicesAt: known.saidAt }
    : known;
}

/** The metadata that can change while a server runs. */
export type MutableMetadata = Pick<NodeMetadata, "clusterKeyId" | "runtimes" | "services" | "settings">;

/** A gossiped update about one member. The greater incarnation wins, then the more severe state. */
export interface MemberUpdate {
  readonly id: NodeId;
  readonly incarnation: number;
  readonly state: MemberState;
  /** The originator, used to count independent confirmations of a suspicion. */
  readonly by?: NodeId;
  readonly metadata?: NodeMetadata;
}

/** A member as one server sees it. */
export interface Member {
  readonly id: NodeId;
  incarnation: number;
  state: MemberState;
  metadata: NodeMetadata | undefined;
  /** Monotonic time in milliseconds at which this server recorded `state`. */
  stateSinceMs: number;
}

/** Precedence within one incarnation (SWIM §4.2). `leaving` outranks `dead`, because the member itself announces it. */
const SEVERITY: Readonly<Record<MemberState, number>> = { alive: 0, suspect: 1, dead: 2, leaving: 3, left: 4 };

/**
 * Checks whether an update overrides the known state. An equal update does not, so duplicates are not gossiped again.
 */
export function supersedes(
  update: Pick<MemberUpdate, "incarnation" | "state">,
  known: Pick<Member, "incarnation" | "state">,
): boolean {
  if (known.state === "left") return false;
  if (update.state === "left") return true;
  if (update.incarnation !== known.incarnation) return update.incarnation > known.incarnation;
  return SEVERITY[update.state] > SEVERITY[known.state];
}

/** Converts a member's entry to an update. */
export function asUpdate({ id, incarnation, state, metadata }: Member): MemberUpdate {
  return { id, incarnation, state, ...(metadata === undefined ? {} : { metadata }) };
}

/** Checks whether a member in this state is probed and receives pushes. */
export function isLive(state: MemberState): boolean {
  return state === "alive" || state === "suspect";
}

/** Checks whether a member stopped gracefully or was removed. Such members are not redialed. */
export function hasLeft(state: MemberState): boolean {
  return state === "leaving" || state === "left";
}

/** Checks whether `member` is a live peer with known metadata. */
export function isOtherLive({ id, state, metadata }: Member, self: NodeId): boolean {
  return id !== self && metadata !== undefined && isLive(state);
}
