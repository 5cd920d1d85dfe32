import { isUrlAddress, logger, systemClock as clock, systemEntropy as entropy } from "../base/mod.ts";
import { dialJoiner, Invitations, Issuer } from "../cluster/links/mod.ts";
import { dialAddress } from "../cluster/core/mod.ts";
import type { Node } from "../cluster/node/mod.ts";
import type { RecordStore } from "../cluster/storage/mod.ts";
import { type KnotConfig, sharedSettings } from "../config/mod.ts";
import { type Accounts, type ClusterKey, OPERATOR } from "../model/accounts/mod.ts";
import type { ClusterComponents } from "./cluster.ts";

/** Peers are only seeds, so a joiner's file names a few members. */
const PEERS_MAX = 3;

/** Loads this server's invitations, and starts serving the machines that redeem them. */
export async function serveInvitations(
  currentConfig: () => KnotConfig,
  { node, store, audit, clusterKey, cluster: { keys, transport, linkEndpoint } }: {
    node: Node;
    store: RecordStore;
    audit: Accounts["audit"];
    clusterKey: ClusterKey;
    cluster: ClusterComponents;
  },
): Promise<Invitations> {
  const log = logger("cluster");
  const invitations = await Invitations.open({ store, keys, clock, entropy, log });
  const issuer = new Issuer({
    invitations,
    keys,
    settingsFor: (address) => ({
      ...sharedSettings(currentConfig()),
      "server.cluster.key": clusterKey.present,
      "server.cluster.peers": otherLiveAddresses(node, address).slice(0, PEERS_MAX - 1),
    }),
    isAddressTaken: (address) => isAddressTaken(node, address),
    dialBack: (address) => dialJoiner(address, { transport, clock }),
    audit: (event, details, properties) =>
      audit.record({ actor: OPERATOR.username, actorType: "System", event, details, properties }),
    clock,
    entropy,
    log,
  });
  linkEndpoint.onJoiner = (connection) => void issuer.serve(connection);
  return invitations;
}

/** Lists the addresses at which a joiner would dial the other live members. The joiner adds this server itself. */
function otherLiveAddresses(node: Node, joinerAddress: string): string[] {
  return node.status().members.flatMap(({ self, state, metadata }) =>
    self || state !== "alive" || metadata === undefined ? [] : [dialAddress(joinerAddress, metadata)]
  );
}

/**
 * Checks whether a live member has this cluster address or, for a WebSocket address, this URL. The address of a member
 * that is down is free, so that a new machine can replace it.
 */
function isAddressTaken(node: Node, address: string): boolean {
  const normalize = (text: string) =>
    (isUrlAddress(text) && URL.parse(text.replace(/^ws/i, "http"))?.href) || text.toLowerCase();
  return node.status().members.some(({ state, metadata }) =>
    state === "alive" &&
    [metadata?.address, metadata?.websocketAddress, metadata?.apiEndpoint?.replace(/^http/, "ws")]
      .some((taken) => taken && normalize(taken) === normalize(address))
  );
}
