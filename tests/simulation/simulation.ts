import { isUrlAddress, type Random, seededRandom } from "../../src/base/mod.ts";
import { defaultMembershipConfig, type MembershipConfig } from "../../src/cluster/core/mod.ts";
import {
  ANNOUNCED_CAPABILITIES,
  ClusterNode,
  EncryptedMessenger,
  type Messenger,
  type MessengerEvents,
  openServerIdentity,
} from "../../src/cluster/node/mod.ts";
import { RECORD_ID_ENTROPY_BYTES, recordId } from "../../src/cluster/records/mod.ts";
import { memoryStore } from "../fakes/memory_store.ts";
import { type Mutation } from "../../src/cluster/storage/mod.ts";
import { MemoryNetwork } from "../fakes/memory_network/network.ts";
import {
  deriveKeys,
  PACKET_PAYLOAD_BYTES_MAX,
  PROTOCOL_MAX,
  PROTOCOL_MIN,
  publicKeyText,
  ServerKeys,
} from "../../src/cluster/wire/mod.ts";
import { gatedTransport } from "./gated_transport.ts";
import { processClock, ProcessGate } from "./process_gate.ts";
import { type ServerOptions, type SimulatedServer } from "./simulated_server.ts";
import { SimulationLog, type TraceLevel } from "./simulation_log.ts";
import { slowStore } from "./slow_store.ts";
import { type MessageTrace, short, summaryOf, tracedMessenger } from "./traced_messenger.ts";
import { VirtualClock } from "./virtual_clock.ts";
import { HEALTHY_LINK, type LinkCondition, NetworkConditions } from "./network_conditions.ts";

/** Options of a {@link Simulation}. */
export interface SimulationOptions {
  readonly seed: number;
  /** One-way delay, in milliseconds. */
  readonly delayMs?: number;
  /** Share of packets lost, 0 to 1. */
  readonly loss?: number;
  /** The default link condition. Overrides `delayMs` and `loss`. */
  readonly baseline?: LinkCondition;
  readonly websocket?: boolean;
  /** Servers alternate between the transports, and switch when they move. Overrides `websocket`. */
  readonly mixed?: boolean;
  readonly config?: MembershipConfig;
  /** Minimum level of retained log lines. */
  readonly level?: TraceLevel;
  /** Also gets each line of the log as it is written. */
  readonly print?: (line: string) => void;
  /** Called for each commit that reaches a server's disk. */
  readonly committed?: (server: SimulatedServer, mutations: readonly Mutation[]) => void;
}

/** A callback for each message that a server sends or receives. */
export type MessageListener = (server: SimulatedServer, ...args: Parameters<MessageTrace>) => void;

const KEYS = deriveKeys("simulationsimulationsimulation00");

/** Default polling interval of {@link Simulation.until}, in virtual time. */
const POLL_MS = 5;

/**
 * A cluster of real nodes in one process, with virtual time and an in-memory network and disks. Deterministic per seed.
 */
export class Simulation {
  readonly clock = new VirtualClock();
  readonly random: Random;
  readonly network: MemoryNetwork;
  readonly conditions: NetworkConditions;
  readonly servers: SimulatedServer[] = [];
  readonly log: SimulationLog;
  readonly #options: SimulationOptions;
  readonly #messageListeners = new Set<MessageListener>();

  constructor(options: SimulationOptions) {
    this.#options = options;
    const { seed, delayMs = 10, loss = 0, baseline = { ...HEALTHY_LINK, delayMs, loss } } = options;
    const { clock } = this;
    this.random = seededRandom(seed);
    this.network = new MemoryNetwork({ clock, random: this.random });
    this.conditions = new NetworkConditions({ network: this.network, clock, random: this.random, baseline });
    this.log = new SimulationLog(clock, options);
  }

  /** Adds a server, not started yet. */
  add({ peers, isBehindNat = false }: ServerOptions): SimulatedServer {
    const index = this.servers.length;
    const secretKey = this.#bytes(32);
    const server: SimulatedServer = {
      index,
      name: `n${index}`,
      address: this.#addressOf(index, 0),
      nodeId: recordId(this.clock.wallMs(), this.#bytes(RECORD_ID_ENTROPY_BYTES)),
      keys: new ServerKeys({ secretKey, cluster: KEYS }),
      peers,
      isBehindNat,
      moves: 0,
      bootId: this.#bootId(),
      node: undefined,
      gate: new ProcessGate(this.clock),
      streams: new Set(),
      store: slowStore(this.clock),
      skewMs: 0,
      expelled: undefined,
      startedMs: 0,
    };
    this.servers.push(server);
    this.#insertDisk(server, [
      { key: ["meta", "node-id"], value: new TextEncoder().encode(server.nodeId) },
      { key: ["meta", "secret-key"], value: secretKey },
    ]);
    this.conditions.setAddress(index, server.address);
    return server;
  }

  /** Adds and starts `count` servers; all know the first. */
  async cluster(count: number): Promise<SimulatedServer[]> {
    const servers: SimulatedServer[] = [];
    for (let i = 0; i < count; i++) servers.push(this.add({ peers: i === 0 ? [] : [servers[0].address] }));
    for (const server of servers) await this.start(server);
    return servers;
  }

  /** Starts a server from its disk. */
  async start(server: SimulatedServer): Promise<void> {
    const { mixed, config = defaultMembershipConfig } = this.#options;
    const websocket = mixed ? isUrlAddress(server.address) : this.#options.websocket ?? false;
    const entropy = (length: number) => this.#bytes(length);
    const disk = memoryStore(server.store.rows());
    const identity = await openServerIdentity(disk, { entropy, wallMs: Math.floor(this.clock.wallMs()) });
    server.nodeId = identity.nodeId;
    server.keys = new ServerKeys({ secretKey: identity.secretKey, cluster: KEYS });
    const gate = server.gate = new ProcessGate(this.clock);
    this.#insertDisk(server, disk.rows());
    const clock = processClock(this.clock, gate, () => server.skewMs);
    const log = this.log.of(server.name);
    const { bootId } = server;
    server.expelled = undefined;
    server.bootId = this.#bootId();
    const inner = this.network.transport(server.address, { packetBytesMax: websocket ? 0 : 1_200, log, clock });
    const transport = gatedTransport(inner, gate, this.clock);
    server.streams = transport.streams;
    // Loading takes no virtual time, so that 1,000 servers can start simultaneously.
    const node = await ClusterNode.open({
      nodeId: server.nodeId,
      bootId,
      metadata: metadataOf(server),
      store: server.store,
      clock,
      random: seededRandom(this.random.uint32()),
      entropy,
      log,
      onExpelled: (reason) => server.expelled = reason,
      cluster: {
        peers: server.peers,
        packetBytesMax: PACKET_PAYLOAD_BYTES_MAX,
        hasDatagrams: !websocket,
        config,
        messenger: (events) =>
          this.#traced(server, events, (events) =>
            new EncryptedMessenger({
              nodeId: server.nodeId,
              bootId,
              transport,
              keys: server.keys,
              compression: true,
              streamsOnly: websocket,
              keepConnections: websocket,
              clock,
              entropy,
              log,
            }, events)),
      },
    });
    await node.start();
    server.node = node;
    server.startedMs = this.clock.monotonicMs();
  }

  /** Crashes a server. Only the first `synced` commits in flight reach its disk. */
  crash(server: SimulatedServer, what: "machine" | "process" = "process", { synced = 0 } = {}): void {
    server.store.crash({ synced });
    this.network.crash(server.address, what);
    server.node?.abandon();
    this.#down(server);
  }

  /** Stops a server as SIGTERM does. */
  async stop(server: SimulatedServer): Promise<void> {
    await this.finish(this.stopping(server));
  }

  /** Starts a graceful stop without advancing time. Resolves once the server is down. */
  async stopping(server: SimulatedServer): Promise<void> {
    const { node } = server;
    server.node = undefined;
    if (node === undefined) return;
    const settled = this.clock.settleAlways();
    try {
      await node.stop();
    } finally {
      settled();
    }
    // Closing the database waits for the commits in flight.
    server.store.crash({ synced: server.store.unsyncedCount });
    this.#down(server);
  }

  /** Restarts expelled servers, as an operator would. */
  async restartExpelled(): Promise<void> {
    for (const server of this.servers) {
      if (server.expelled === undefined || server.node === undefined || server.gate.isPaused) continue;
      await this.stop(server);
      await this.start(server);
    }
  }

  /** Replaces the disk of a stopped server. */
  replaceDisk(server: SimulatedServer, rows: ReturnType<SimulatedServer["store"]["rows"]>): void {
    this.#insertDisk(server, rows);
  }

  /** Changes a stopped server's address without notifying its peers. */
  move(server: SimulatedServer): void {
    server.moves++;
    server.address = this.#addressOf(server.index, server.moves);
    this.conditions.setAddress(server.index, server.address);
  }

  /** Subscribes to all messages. Returns a function that unsubscribes. */
  onMessage(listener: MessageListener): () => void {
    this.#messageListeners.add(listener);
    return () => void this.#messageListeners.delete(listener);
  }

  /** Waits in virtual time until `condition` holds. @throws after `timeoutMs`, with the log's tail */
  async until(
    what: string,
    condition: () => boolean,
    timeoutMs = 60_000,
    { lookMs = POLL_MS } = {},
  ): Promise<number> {
    const startedMs = this.clock.monotonicMs();
    while (!condition()) {
      if (this.clock.monotonicMs() - startedMs >= timeoutMs) {
        throw new Error(
          `Not within ${timeoutMs} ms of virtual time (seed ${this.#options.seed}): ${what}\n${this.log.tail()}`,
        );
      }
      await this.clock.run(lookMs);
    }
    return this.clock.monotonicMs() - startedMs;
  }

  /** The servers that run. */
  get running(): SimulatedServer[] {
    return this.servers.filter(({ node }) => node !== undefined);
  }

  /** Stops all servers. */
  async end(): Promise<void> {
    for (const server of this.servers) await this.stop(server);
  }

  /** Lets virtual time run until a promise of the code under test settles. */
  async finish<T>(promise: Promise<T>): Promise<T> {
    let settled = false;
    const mark = () => {
      settled = true;
    };
    promise.then(mark, mark);
    await this.clock.run(0);
    while (!settled) await this.clock.run(1);
    return await promise;
  }

  /** Generates a record ID, optionally backdated. */
  id({ ageMs = 0 } = {}): string {
    return recordId(this.clock.wallMs() - ageMs, this.#bytes(RECORD_ID_ENTROPY_BYTES));
  }

  #insertDisk(server: SimulatedServer, rows: ReturnType<SimulatedServer["store"]["rows"]>): void {
    const { gate } = server;
    server.store = slowStore(this.clock, {
      rows,
      committed: (mutations) => this.#options.committed?.(server, mutations),
      enter: (run) => gate.enter("input", run),
    });
  }

  #down(server: SimulatedServer): void {
    server.gate.close();
    server.node = undefined;
    server.streams = new Set();
  }

  #traced(
    server: SimulatedServer,
    events: MessengerEvents,
    make: (events: MessengerEvents) => Messenger,
  ): Messenger {
    const isTraced = this.log.takes("message");
    return tracedMessenger(events, make, (direction, message, details) => {
      for (const listener of this.#messageListeners) listener(server, direction, message, details);
      if (isTraced) this.#trace(server, direction, message, details);
    });
  }

  #trace(server: SimulatedServer, ...[way, message, { channel, peer }]: Parameters<MessageTrace>): void {
    const other = this.servers.find(({ address, nodeId }) => peer === address || peer === nodeId);
    const direction = way === "sent" ? "to" : "from";
    this.log.line(server.name, "message", `${way} ${summaryOf(message)}`, {
      [direction]: other?.name ?? short(peer),
      channel,
    });
  }

  #addressOf(index: number, moves: number): string {
    const scheme = this.#options.mixed && (index + moves) % 2 === 1 ? "wss://" : "";
    return `${scheme}10.${moves}.${index >> 8}.${index & 255}:3100`;
  }

  #bootId(): string {
    return Array.from(this.#bytes(8), (byte) => byte.toString(16).padStart(2, "0")).join("");
  }

  #bytes(length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    for (let i = 0; i < length; i++) bytes[i] = this.random.below(256);
    return bytes;
  }
}

/** Builds the metadata that does not depend on a server's current process. */
export function metadataOf({ name, address, keys, isBehindNat }: SimulatedServer) {
  return {
    address: isBehindNat ? address.replace("10.", "172.") : address,
    zone: name,
    hostname: name,
    version: "0.0.0",
    apiEndpoint: `http://${name}`,
    publicKey: publicKeyText(keys.own.publicKey),
    clusterKeyId: keys.cluster.idHex,
    protocolMin: PROTOCOL_MIN,
    protocolMax: PROTOCOL_MAX,
    capabilities: ANNOUNCED_CAPABILITIES,
  };
}
