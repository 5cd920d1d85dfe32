import {
  type CancelTimer,
  type Clock,
  type Entropy,
  isUrlAddress,
  type Logger,
  rateLimited,
  type RateLimitedLogger,
} from "../../base/mod.ts";
import type { Channel, Destination, Message, NodeId } from "../core/mod.ts";
import { FormatError } from "../../codec/mod.ts";
import type { Stream, StreamHandlers, Transport } from "../transport/mod.ts";
import {
  type BulkClass,
  messageBytes,
  PACKET_PAYLOAD_BYTES_MAX,
  PacketEncryption,
  type Peer,
  readMessage,
  type ServerKeys,
  StreamEncryption,
} from "../wire/mod.ts";
import { Connection, type ConnectionEvents, type Rejection } from "./connection.ts";
import type { Messenger, MessengerEvents } from "./messenger.ts";

/** Idle time after which a connection is closed. Routine traffic uses datagrams. */
const IDLE_TIMEOUT_MS = 60_000;
/** Interval between checks for idle connections. */
const PRUNE_INTERVAL_MS = 15_000;
/** Connections that are established this far apart were not dialed simultaneously. A redial takes longer. */
const SIMULTANEOUS_MS = 4_000;
/** Minimum interval between identical warnings about one address. */
const WARNING_INTERVAL_MS = 30_000;
const WARNING_KEYS_MAX = 256;

/** Log messages by rejection reason. Other reasons are logged as unauthenticated traffic. */
const REJECTIONS: Readonly<Record<string, string>> = {
  other_key: "Rejected a server with a different cluster key",
  other_pair: "Two servers use one ID with different key pairs",
  other_protocol: "Rejected a server with an incompatible protocol: upgrade the older one",
  other_transport: "Rejected a connection that uses the wrong transport for its port",
};

/** Rejections that occur in normal operation: self-dials, duplicates, and packets for an earlier boot or server. */
const HARMLESS: ReadonlySet<string> = new Set(["own", "replayed", "lost", "not_us"]);

/** Messages that yield to probes and gossip. */
const BULK_CLASSES: Partial<Record<Message["kind"], BulkClass>> = {
  push: "push",
  compare: "sync",
  records: "sync",
  records_end: "sync",
};

/** Small messages that the receiver responds to. */
const REQUESTS: ReadonlySet<Message["kind"]> = new Set(["ping", "views_req", "link_request"]);

/** Options and dependencies of an {@link EncryptedMessenger}. */
export interface EncryptedMessengerOptions {
  readonly nodeId: NodeId;
  readonly bootId: string;
  readonly transport: Transport;
  readonly keys: ServerKeys;
  readonly compression: boolean;
  /** Never use datagrams (`server.cluster.tcp_only`). */
  readonly streamsOnly: boolean;
  /** Keep idle connections open, as the WebSocket transport requires. */
  readonly keepConnections: boolean;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
}

/**
 * A messenger that encrypts everything. Small unreliable messages use datagrams; all others use one stream per peer.
 */
export class EncryptedMessenger implements Messenger {
  readonly #options: EncryptedMessengerOptions;
  readonly #events: MessengerEvents;
  readonly #packets: PacketEncryption;
  readonly #warnings: RateLimitedLogger;
  readonly #all = new Map<number, Connection>();
  #lastNumber = 0;
  readonly #dialled = new Map<string, Connection>();
  readonly #byPeer = new Map<NodeId, Connection>();
  #cancelPrune: CancelTimer = () => {};
  #closing = false;

  constructor(options: EncryptedMessengerOptions, events: MessengerEvents) {
    this.#options = options;
    this.#events = events;
    const { clock, log } = options;
    this.#packets = new PacketEncryption({ ...this.#handshakeOptions, now: () => clock.monotonicMs() });
    this.#warnings = rateLimited(log, { perKeyMs: WARNING_INTERVAL_MS, clock, keysMax: WARNING_KEYS_MAX });
  }

  async start(): Promise<void> {
    await this.#options.transport.start({
      packet: (from, payload) => this.#packetArrived(from, payload),
      accepted: (stream) => this.#accepted(stream),
    });
    this.#prune();
  }

  send(to: Destination, channel: Channel, message: Message): void {
    if (this.#closing) return;
    const { transport, streamsOnly } = this.#options;
    const bytes = messageBytes(message);
    const isSmall = bytes.length <= PACKET_PAYLOAD_BYTES_MAX;
    const isUrl = isUrlAddress(to.address);
    // The source address of a stream does not receive datagrams.
    const hasDatagrams = !streamsOnly && transport.packetBytesMax > 0 && !isUrl && to.via === undefined;
    if (channel === "packet" && isSmall && to.id !== undefined && hasDatagrams) {
      const datagrams = this.#packets.seal(to.id, bytes);
      if (datagrams !== undefined) return this.#sendPackets(to.address, datagrams);
    }
    const connection = this.#openConnection(to.via) ?? this.#connectionTo(to);
    connection.lastUsedMs = this.#options.clock.monotonicMs();
    connection.isPersistent ||= isUrl;
    const isPaced = to.id !== undefined && this.#events.supportsPacing(to.id);
    connection.send(bytes, isPaced ? BULK_CLASSES[message.kind] : undefined);
    if (needsDelivery(message)) connection.expectResponse();
  }

  closeStreams(id: NodeId, silentMs: number): void {
    const streams = [...this.#all.values()].filter(({ peer }) => peer?.nodeId === id);
    for (const connection of streams) if (connection.silence.hasLasted(silentMs)) connection.abandon();
  }

  disconnect(id: NodeId): void {
    for (const connection of this.#all.values()) {
      if ((connection.peer?.nodeId ?? connection.expected) === id) connection.close();
    }
    this.#packets.forget(id);
  }

  disconnectOthers(members: ReadonlySet<NodeId>): void {
    for (const connection of this.#all.values()) {
      if (connection.peer === undefined || !members.has(connection.peer.nodeId)) connection.close();
    }
    for (const id of this.#packets.peerIds()) if (!members.has(id)) this.#packets.forget(id);
  }

  async close(): Promise<void> {
    this.#closing = true;
    this.#cancelPrune();
    for (const connection of this.#all.values()) connection.close();
    await this.#options.transport[Symbol.asyncDispose]();
  }

  /** Returns the connection with this number if it is still open. */
  #openConnection(number: number | undefined): Connection | undefined {
    const connection = number === undefined ? undefined : this.#all.get(number);
    return connection?.isClosed ? undefined : connection;
  }

  #connectionTo(to: Destination): Connection {
    const known = (to.id === undefined ? undefined : this.#byPeer.get(to.id)) ?? this.#dialled.get(to.address);
    if (known !== undefined && !known.isClosed) return known;
    const theirKey = to.id === undefined ? undefined : this.#events.publicKeyOf(to.id);
    const connection = this.#newConnection("initiator", theirKey);
    connection.expected = to.id;
    this.#dialled.set(to.address, connection);
    this.#options.transport.dial(this.#events.dialAddress(to.address), connection.handlers, theirKey).then(
      (stream) => connection.attach(stream),
      (error) => {
        const reason = error instanceof Error ? error.message : String(error);
        this.#options.log.debug("Cannot reach a server", { address: to.address, reason });
        connection.failed(reason);
        this.#events.unreachable(to, reason);
      },
    );
    return connection;
  }

  #accepted(stream: Stream): StreamHandlers {
    const connection = this.#newConnection("responder");
    connection.attach(stream);
    return connection.handlers;
  }

  #newConnection(role: "initiator" | "responder", theirKey?: Uint8Array): Connection {
    const { compression, clock } = this.#options;
    const now = () => clock.monotonicMs();
    const encryption = new StreamEncryption({ ...this.#handshakeOptions, role, theirKey, compression, now });
    const number = ++this.#lastNumber;
    const connection = new Connection(role, { number, encryption, clock, events: this.#connectionEvents });
    this.#all.set(number, connection);
    return connection;
  }

  get #handshakeOptions() {
    const { nodeId, bootId, keys, entropy } = this.#options;
    return { nodeId, bootId, keys, entropy, publicKeyOf: (id: NodeId) => this.#events.publicKeyOf(id) };
  }

  readonly #connectionEvents: ConnectionEvents = {
    message: (connection, bytes) => {
      const message = this.#received(bytes, connection.peer!, {
        address: this.#addressOf(connection),
        via: connection.number,
        isWebsocket: connection.isWebsocket,
        channel: "stream",
      });
      return message?.kind !== "ping"; // The peer also pings when only the direction towards it is blocked.
    },
    progress: (connection, direction, bulkClass) =>
      this.#events.progress(connection.peer!.nodeId, { direction, isPush: bulkClass === "push" }),
    silent: (connection, silentMs) => this.#events.silent(this.#streamOf(connection), silentMs),
    receiving: (connection) => this.#events.receiving(this.#streamOf(connection)),
    established: (connection) => this.#choose(connection, connection.peer!.nodeId),
    closed: (connection, reason, rejection) => this.#connectionClosed(connection, reason, rejection),
  };

  #streamOf(connection: Connection): Destination & { id: NodeId } {
    return { id: connection.peer!.nodeId, address: this.#addressOf(connection), via: connection.number };
  }

  #sendPackets(to: string, datagrams: readonly Uint8Array[]): void {
    for (const datagram of datagrams) this.#options.transport.sendPacket(to, datagram);
  }

  #packetArrived(from: string, datagram: Uint8Array): void {
    const opened = this.#packets.open(from, datagram);
    this.#sendPackets(from, opened.datagrams);
    if (opened.kind === "payload") this.#received(opened.payload, opened.peer, { address: from, channel: "packet" });
    if (opened.kind !== "rejected") return;
    const { reason, detail, nodeId } = opened;
    if (nodeId !== undefined) this.#events.impostor(nodeId, from);
    this.#warnRejected(from, reason, detail);
  }

  /**
   * Selects one connection per peer. After simultaneous dials, both sides keep the one opened by the lower ID. The
   * other may have messages in flight, so it is closed only once it is idle. A later dial always wins, because the
   * peer may have found the old connection dead.
   */
  #choose(connection: Connection, peer: NodeId): void {
    const other = this.#byPeer.get(peer);
    const isSimultaneous = other !== undefined && !other.isClosed && other.role !== connection.role &&
      other.peer!.bootId === connection.peer!.bootId &&
      connection.establishedMs - other.establishedMs < SIMULTANEOUS_MS;
    const prefersOutbound = this.#options.nodeId < peer;
    const isKept = isSimultaneous && (other.role === "initiator") === prefersOutbound;
    const superseded = isKept ? connection : other;
    if (!isKept) this.#byPeer.set(peer, connection);
    if (superseded !== undefined) superseded.isSuperseded = true;
  }

  /** Returns the dialed address, or the remote address of an inbound connection. */
  #addressOf(connection: Connection): string {
    for (const [address, dialled] of this.#dialled) if (dialled === connection) return address;
    return connection.remote ?? "unknown";
  }

  #received(
    bytes: Uint8Array,
    { nodeId, bootId }: Peer,
    { channel, ...source }: { address: string; via?: number; isWebsocket?: boolean; channel: Channel },
  ): Message | undefined {
    const message = this.#decode(bytes, source.address);
    if (message !== undefined) this.#events.received(nodeId, message, { id: nodeId, bootId, ...source }, channel);
    return message;
  }

  #decode(bytes: Uint8Array, address: string): Message | undefined {
    try {
      return readMessage(bytes);
    } catch (error) {
      if (!(error instanceof FormatError)) throw error;
      // Newer versions may send unknown message kinds.
      if (error.problem === "unknown_kind") {
        this.#warnings.debug("Ignored a message of a kind that this version does not know", { from: address });
      } else {
        this.#warnings.warn("Dropped a malformed message of an authenticated server", {
          from: address,
          reason: error.message,
        });
      }
    }
    return undefined;
  }

  #connectionClosed(connection: Connection, reason: string, rejection: Rejection | undefined): void {
    this.#all.delete(connection.number);
    const address = this.#addressOf(connection);
    for (const [key, dialled] of this.#dialled) if (dialled === connection) this.#dialled.delete(key);
    if (rejection?.reason === "own") this.#events.reachedSelf(address);
    else if (rejection !== undefined) this.#handleRejection(connection, address, rejection);
    const peer = connection.peer?.nodeId;
    this.#options.log.debug("Connection closed", { address, peer, reason });
    if (peer === undefined || this.#byPeer.get(peer) !== connection) return;
    this.#byPeer.delete(peer);
    for (const other of this.#all.values()) {
      if (other.peer?.nodeId !== peer || other.isClosed) continue;
      other.isSuperseded = false;
      this.#byPeer.set(peer, other);
    }
    if (!this.#byPeer.has(peer)) this.#events.disconnected(peer);
  }

  #handleRejection(connection: Connection, address: string, { reason, text, nodeId }: Rejection): void {
    this.#warnRejected(address, reason, text);
    if (nodeId !== undefined) this.#events.impostor(nodeId, address);
    if (connection.role === "initiator" && !connection.isEstablished) {
      this.#events.unreachable({ id: connection.expected, address }, text);
    }
  }

  #prune(): void {
    const { clock } = this.#options;
    this.#cancelPrune = clock.after(PRUNE_INTERVAL_MS, () => this.#prune());
    for (const connection of this.#all.values()) if (this.#shouldClose(connection)) connection.close();
    this.#packets.prune();
  }

  #shouldClose(connection: Connection): boolean {
    const idleMs = this.#options.clock.monotonicMs() - connection.lastUsedMs;
    if (connection.isSuperseded) return idleMs > PRUNE_INTERVAL_MS;
    return !this.#options.keepConnections && !connection.isPersistent && idleMs > IDLE_TIMEOUT_MS;
  }

  /** Logs a rejection, rate-limited per reason and host. */
  #warnRejected(from: string, reason: string, detail: string | undefined): void {
    if (HARMLESS.has(reason)) return this.#warnings.debug("Dropped traffic", { from, reason }, reason);
    const host = from.slice(0, from.lastIndexOf(":"));
    const message = REJECTIONS[reason] ?? "Dropped unauthenticated traffic on the cluster port";
    this.#warnings.warn(message, { from, reason, detail }, host);
  }
}

/**
 * Checks whether a stream's silence after this message matters. It does not after a response or after gossip.
 * Otherwise both ends would test an idle stream in turns forever.
 */
function needsDelivery(message: Message): boolean {
  return message.kind === "members" ? message.answer : message.kind in BULK_CLASSES || REQUESTS.has(message.kind);
}
