import { Buffer } from "node:buffer";
import product from "../../deno.json" with { type: "json" };
import { ClusterKey, ClusterSealer, joinObstacle, Keyring } from "../model/accounts/mod.ts";
import { logger, seededRandom, systemClock as clock, systemEntropy as entropy } from "../base/mod.ts";
import { clusterMode, type KnotConfig } from "../config/mod.ts";
import { LinkEndpoint } from "../cluster/links/mod.ts";
import { ANNOUNCED_CAPABILITIES, ClusterNode, EncryptedMessenger, type NodeOptions } from "../cluster/node/mod.ts";
import type { Identity, RecordStore } from "../cluster/storage/mod.ts";
import { type MixedTransport, mixedTransport } from "../cluster/transport/mod.ts";
import {
  ClusterAdmission,
  deriveKeys,
  PACKET_PAYLOAD_BYTES_MAX,
  PROTOCOL_MAX,
  PROTOCOL_MIN,
  publicKeyText,
  ServerKeys,
} from "../cluster/wire/mod.ts";
import { readCaCerts } from "./tls.ts";

const BOOT_ID_BYTES = 8;

/** Components that exist only in cluster mode. */
export interface ClusterComponents {
  readonly keys: ServerKeys;
  readonly transport: MixedTransport;
  readonly linkEndpoint: LinkEndpoint;
}

/** Creates the keys and transport, or returns undefined outside cluster mode. */
export function openCluster(config: KnotConfig, { secretKey }: Identity): ClusterComponents | undefined {
  if (clusterMode(config) === "off") return undefined;
  const keys = new ServerKeys({ secretKey, cluster: deriveKeys(config.server.cluster.key) });
  const transport = clusterTransport(config, keys);
  return { keys, transport, linkEndpoint: new LinkEndpoint({ transport, keys, clock }) };
}

/** Loads the node from the store, without starting it. */
export async function openNode(
  { server }: KnotConfig,
  { store, identity: { nodeId }, cluster, url, onExpelled }: {
    store: RecordStore;
    identity: Identity;
    cluster: ClusterComponents | undefined;
    url: string;
    onExpelled?: (reason: string) => void;
  },
): Promise<ClusterNode> {
  const bootId = Buffer.from(entropy(BOOT_ID_BYTES)).toString("hex");
  return await ClusterNode.open({
    nodeId,
    bootId,
    metadata: {
      address: server.cluster.advertiseAddr,
      websocketAddress: server.cluster.websocketAddr || undefined,
      zone: server.zone,
      hostname: server.hostname,
      version: product.version,
      apiEndpoint: url,
      publicKey: cluster === undefined ? "" : publicKeyText(cluster.keys.own.publicKey),
      clusterKeyId: cluster?.keys.cluster.idHex ?? "",
      protocolMin: PROTOCOL_MIN,
      protocolMax: PROTOCOL_MAX,
      capabilities: ANNOUNCED_CAPABILITIES,
    },
    store,
    clock,
    random: seededRandom(new DataView(entropy(4).buffer).getUint32(0)),
    entropy,
    log: logger("cluster"),
    probeIdleStore: true,
    freeMemoryBytes: () => Deno.systemMemoryInfo().available,
    onExpelled,
    checkJoin: (members) => joinObstacle(new Keyring(server, entropy), members),
    wasInvited: server.cluster.id !== "" && server.cluster.advertiseAddr !== "",
    cluster: cluster && clusterOptions(server.cluster, { nodeId, bootId, ...cluster }),
  });
}

/** Replaces the configured cluster key with the replicated one, now and after each rotation. */
export function followClusterKey(
  { server }: KnotConfig,
  { node, keys }: { node: ClusterNode; keys: ServerKeys },
): ClusterKey {
  return new ClusterKey({
    node,
    sealer: new ClusterSealer({ node, keyring: new Keyring(server, entropy) }),
    entropy,
    configured: server.cluster.key,
    log: logger("cluster"),
    use(key, members) {
      keys.cluster = deriveKeys(key);
      keys.members = members;
      node.announceKey(keys.cluster.idHex, members);
    },
  });
}

function clusterOptions(
  cluster: KnotConfig["server"]["cluster"],
  { nodeId, bootId, transport, keys, linkEndpoint }: ClusterComponents & { nodeId: string; bootId: string },
): NodeOptions["cluster"] {
  return {
    peers: cluster.peers,
    packetBytesMax: PACKET_PAYLOAD_BYTES_MAX,
    hasDatagrams: transport.packetBytesMax > 0 && !cluster.tcpOnly,
    messenger: (events) =>
      linkEndpoint.wrapMessenger(events, (transport, events) =>
        new EncryptedMessenger({
          nodeId,
          bootId,
          transport,
          keys,
          compression: cluster.compression,
          streamsOnly: cluster.tcpOnly,
          keepConnections: transport.packetBytesMax === 0,
          clock,
          entropy,
          log: logger("cluster"),
        }, events)),
  };
}

function clusterTransport(config: KnotConfig, keys: ServerKeys): MixedTransport {
  const { cluster, tls } = config.server;
  return mixedTransport({
    advertiseAddr: cluster.advertiseAddr,
    bindAddr: cluster.bindAddr,
    acceptWebsockets: cluster.websocketAddr !== "",
    admission: new ClusterAdmission({ keys, entropy, now: () => clock.monotonicMs() }),
    caCerts: readCaCerts(config),
    skipVerify: tls.skipVerify,
    useProxy: cluster.useProxy,
    clock,
    log: logger("transport"),
  });
}
