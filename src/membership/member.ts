/** UUIDv7 of a server, made once for its data folder, in text form. */
export type NodeId = string;

/** 16 hex digits, fresh for each process start. */
export type BootId = string;

/** SWIM's states and the two that leaving adds. `left` is final: only a new node id comes back. */
export type MemberState = "alive" | "suspect" | "dead" | "leaving" | "left";

/** How a member is reached. `relayed`: neither by datagram nor over a stream of our own, others vouch for it. */
export type Path = "packets" | "stream" | "relayed";

/** What a member says of itself; travels whole when it changed. */
export interface NodeMetadata {
  /** The advertised address. */
  readonly address: string;
  readonly zone: string;
  readonly hostname: string;
  readonly version: string;
  /** `server.url`: where people and API clients reach it. */
  readonly apiEndpoint: string;
  readonly bootId: BootId;
  /** Wall clock of the process start, milliseconds since the Unix epoch. */
  readonly startedAtMs: number;
  /** Of its own key pair, base64url. Never changes for one id; "" where it is not known yet. */
  readonly publicKey: string;
  /** Of the cluster key that it lets new servers in with. */
  readonly clusterKeyId: string;
  /** Least and greatest wire protocol spoken. */
  readonly protocolMin: number;
  readonly protocolMax: number;
  /** Of the cluster whose records it holds, or "" while it has none. */
  readonly clusterId: string;
  /** The member's incarnation when it said so: of two versions of its metadata the later one counts, whatever else is believed. */
  readonly saidAt: number;
  /** Set while it receives the cluster's records for the first time: writes are sent to it, nobody joins through it. */
  readonly isJoining?: true;
  /** Container engines that run spaces there, the preferred one first; left out for none. */
  readonly runtimes?: readonly string[];
  /** Absent on knot 0.2, and until the member has announced any. */
  readonly services?: MemberServices;
  /**
   * The `saidAt` that `services` belongs to. knot 0.2 strips both fields when it forwards or stores metadata, so they are
   * merged separately from the rest.
   */
  readonly servicesAt?: number;
}

/** Metadata added in protocol 3. Every change is gossiped and stored, so it holds only values that rarely change. */
export interface MemberServices {
  /** Names of all usable drivers, schedulers included. `runtimes` lists container engines only. */
  readonly drivers?: readonly string[];
  /** Advertised `host:port` of the SSH listener. */
  readonly sshAddress?: string;
  /** Domain under which the member serves web ports. */
  readonly wildcardDomain?: string;
  /** Expiry of the member's TLS certificate, in milliseconds since the epoch. */
  readonly certificateExpiresAtMs?: number;
}

/** Checks whether the member supports protocol 3, that is, runs knot 0.3 or later. */
export function supportsProtocol3({ protocolMax }: Pick<NodeMetadata, "protocolMax">): boolean {
  return protocolMax >= 3;
}

/** Checks whether the latest metadata arrived without its `services`, through a 0.2 server. */
export function hasStaleServices(metadata: NodeMetadata): boolean {
  return supportsProtocol3(metadata) && metadata.servicesAt !== metadata.saidAt;
}

/** Merges two versions of a member's metadata. Returns `known` itself if `received` adds nothing. */
export function mergeMetadata(
  known: NodeMetadata | undefined,
  received: NodeMetadata | undefined,
): NodeMetadata | undefined {
  if (known === undefined || received === undefined) return known ?? received;
  if (received.saidAt > known.saidAt) {
    const { services, servicesAt } = known;
    return hasStaleServices(received) && services !== undefined ? { ...received, services, servicesAt } : received;
  }
  const restoresServices = received.saidAt === known.saidAt && hasStaleServices(known) && !hasStaleServices(received);
  return restoresServices ? { ...known, services: received.services, servicesAt: known.saidAt } : known;
}

/** What a running server may say anew. */
export type ChangingMetadata = Pick<NodeMetadata, "clusterKeyId" | "runtimes" | "services">;

/** One statement about one member; greater incarnations win, within one the graver state. */
export interface MemberUpdate {
  readonly id: NodeId;
  readonly incarnation: number;
  readonly state: MemberState;
  /** Who says so, where that counts (suspect: for confirmations). */
  readonly by?: NodeId;
  readonly metadata?: NodeMetadata;
}

/** A member as one server sees it. */
export interface Member {
  readonly id: NodeId;
  incarnation: number;
  state: MemberState;
  metadata: NodeMetadata | undefined;
  /** Monotonic milliseconds at which `state` began here. */
  stateSinceMs: number;
}

/** Within one incarnation the graver statement wins (SWIM §4.2, with leaving on top: only the member itself says it). */
const GRAVITY: Readonly<Record<MemberState, number>> = { alive: 0, suspect: 1, dead: 2, leaving: 3, left: 4 };

/** Whether a statement replaces what is believed. Equal statements do not: repeating news must not spread it again. */
export function supersedes(
  update: Pick<MemberUpdate, "incarnation" | "state">,
  known: Pick<Member, "incarnation" | "state">,
): boolean {
  if (known.state === "left") return false;
  if (update.state === "left") return true;
  if (update.incarnation !== known.incarnation) return update.incarnation > known.incarnation;
  return GRAVITY[update.state] > GRAVITY[known.state];
}

/** A member's entry as a statement. */
export function asUpdate({ id, incarnation, state, metadata }: Member): MemberUpdate {
  return { id, incarnation, state, ...(metadata === undefined ? {} : { metadata }) };
}

/** Whether the member is expected to answer: it is probed, counted in majorities and sent writes. */
export function isLive(state: MemberState): boolean {
  return state === "alive" || state === "suspect";
}

/** Whether the member has said goodbye, for now or for good: nobody calls for it. */
export function hasLeft(state: MemberState): boolean {
  return state === "leaving" || state === "left";
}

/** Whether `member` is live, known by more than its name, and not `self`. */
export function isOtherLive({ id, state, metadata }: Member, self: NodeId): boolean {
  return id !== self && metadata !== undefined && isLive(state);
}
