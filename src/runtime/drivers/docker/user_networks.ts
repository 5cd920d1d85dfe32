import { Mutex } from "../../../base/mod.ts";
import { DriverError, type SpaceIdentity } from "../driver.ts";
import { isAtLeast } from "./client.ts";
import type { ContainerDetails, Engine } from "./engine.ts";
import { LABELS } from "./labels.ts";
import { freeSubnets } from "./subnets.ts";

const NAME_PREFIX = "knot-user-";
const DEFAULT_NETWORKS = ["bridge", "podman"];
/** The engine may know routes that this server does not, and another server may allocate concurrently. */
const SUBNET_ATTEMPTS_MAX = 8;
const SUBNET_TAKEN = /overlap|already used|conflicts with/i;

/** Where the subnets of private networks come from, and how restricted spaces are connected. */
export interface NetworkSettings {
  /** IPv4 CIDRs, in order of preference. An empty list disables private networks. */
  readonly ranges: readonly string[];
  /** Lists CIDRs that must stay reachable. */
  readonly hostRoutes: () => Promise<readonly string[]>;
  /** Further IPv4 CIDRs that restricted spaces treat as private. */
  readonly privateRanges?: readonly string[];
  /** Lists the CIDRs of the cluster's members, which restricted spaces treat as private too. */
  readonly memberRanges?: () => Promise<readonly string[]>;
  /** A prebuilt image for gateways. By default, each host builds one. */
  readonly gatewayImage?: string;
}

/** A user's network, which is not removed until the lease is disposed of. */
export interface NetworkLease extends Disposable {
  readonly id: string;
  readonly name: string;
}

/** One private bridge network per user, in which their spaces resolve each other by name. */
export class UserNetworks {
  readonly #engine: Engine;
  readonly #settings: NetworkSettings;
  readonly #leases = new Set<{ readonly userId: string }>();
  /** Serializes the creation and removal of networks. */
  readonly #mutex = new Mutex();

  constructor(engine: Engine, settings: NetworkSettings) {
    this.#engine = engine;
    this.#settings = settings;
  }

  /** Returns a user's network, creating it if necessary. */
  async acquire(userId: string): Promise<NetworkLease> {
    const lease = { userId }, name = userNetworkName(userId);
    const find = async () => (await this.#engine.networks()).find((network) => network.name === name);
    this.#leases.add(lease);
    try {
      await this.#mutex.run(() => Promise.resolve()); // Waits for a removal that has not seen the lease.
      const network = await find() ?? await this.#mutex.run(() => this.#create(name, userId)).then(find);
      if (network === undefined) throw new DriverError("transient", `The network "${name}" was removed while in use`);
      return { id: network.id, name, [Symbol.dispose]: () => void this.#leases.delete(lease) };
    } catch (error) {
      this.#leases.delete(lease);
      throw error;
    }
  }

  /**
   * Connects a stopped container to its owner's network under the space's current name, and disconnects it from the
   * default network. Returns undefined if its job names a network.
   */
  async attach(container: ContainerDetails, { userId, spaceName }: SpaceIdentity): Promise<NetworkLease | undefined> {
    if (!await this.#wantsPrivateNetwork(container)) return undefined;
    const lease = await this.acquire(userId);
    try {
      const alias = spaceName.toLowerCase();
      const current = container.networks.find(({ name }) => name === lease.name);
      // The ID differs after `docker network prune`. It is empty before the first start, and the name on Podman.
      if (!current?.aliases.includes(alias) || !["", lease.id, lease.name].includes(current.id)) {
        if (current !== undefined) await this.#engine.disconnectNetwork(container.id, lease.name);
        await this.#engine.connectNetwork(container.id, lease.name, [alias]);
      }
      for (const { name } of container.networks) {
        if (name !== lease.name && isImplicit(name)) await this.#engine.disconnectNetwork(container.id, name);
      }
      return lease;
    } catch (error) {
      lease[Symbol.dispose]();
      throw error;
    }
  }

  /** Removes the private networks of a removed container unless they are still in use. Never rejects. */
  async release({ networks, labels }: ContainerDetails): Promise<void> {
    // The gateway of a restricted container was in the owner's network in its place.
    const names = LABELS.restricted in labels
      ? [userNetworkName(labels[LABELS.user])]
      : networks.map(({ name }) => name);
    for (const name of names.filter(isUserNetwork)) {
      const userId = name.slice(NAME_PREFIX.length);
      await this.#mutex.run(async () => {
        if ([...this.#leases].some((lease) => lease.userId === userId)) return;
        if ((await this.#engine.containers({ [LABELS.user]: userId })).length === 0) {
          await this.#engine.removeNetwork(name);
        }
      }).catch(() => {}); // The engine refuses while an unlabeled container is connected.
    }
  }

  /** Containers of knot 0.2 lack the label, and qualify if they use the engine's default network. */
  async #wantsPrivateNetwork({ labels, networkMode, networks }: ContainerDetails): Promise<boolean> {
    if (labels[LABELS.network] !== undefined) return labels[LABELS.network] === "private";
    // Podman and Docker 26.1 or later report the default mode as "bridge".
    if (this.#engine.name === "docker" && !isAtLeast((await this.#engine.info()).version, "26.1")) {
      return ["", "default"].includes(networkMode);
    }
    return networkMode === "bridge" && networks.every(({ name }) => isImplicit(name));
  }

  async #create(name: string, userId: string): Promise<void> {
    const { ranges, hostRoutes } = this.#settings;
    const networks = await this.#engine.networks();
    if (networks.some((network) => network.name === name)) return;
    const taken = [...networks.flatMap(({ subnets }) => subnets), ...await hostRoutes()];
    for (const range of ranges) {
      for (const subnet of freeSubnets([range], taken).take(SUBNET_ATTEMPTS_MAX)) {
        try {
          return await this.#engine.createNetwork({ name, subnet, labels: { [LABELS.user]: userId } });
        } catch (error) {
          if (!(error instanceof DriverError && SUBNET_TAKEN.test(error.message))) throw error;
        }
      }
    }
    throw new DriverError(
      "rejected",
      `Cannot create the owner's private network: no subnet is free in ${ranges.join(", ")}. ` +
        "Add a range to server.local_containers.network_ranges",
    );
  }
}

/** Returns the name of a user's private network. */
export function userNetworkName(userId: string): string {
  return NAME_PREFIX + userId;
}

/** Checks whether a network is the private network of a user. */
export function isUserNetwork(name: string): boolean {
  return name.startsWith(NAME_PREFIX);
}

/** Checks whether a network was chosen by the engine or by knot, rather than by a job or an operator. */
function isImplicit(network: string): boolean {
  return DEFAULT_NETWORKS.includes(network) || isUserNetwork(network);
}
