import { droppedPackets, type LinkRule, ruleset, TEST_CLIENT_INTERFACE, type Traffic } from "./link_rule.ts";
import { shell } from "./shell.ts";
import { namespaceName, newLabNumber, removeLeftovers, removeNamespace } from "./support.ts";

/** Number of /24 networks in 198.18.0.0/15, which RFC 2544 reserves for benchmarks. */
const NETWORKS = 512;
/** Far more than there are labs on one machine at one time. */
const NETWORK_ATTEMPTS_MAX = 50;

const ROUTER_HOST = 254;
const TEST_CLIENT_HOST = 253;
/** Above the servers. Each change of address takes the next number. */
const CLIENT_HOST = 201;

/** One server's namespace and address. */
export interface LabHost {
  readonly namespace: string;
  /** An IPv4 address, reachable from the other hosts and the test process. */
  readonly address: string;
}

/**
 * Network namespaces connected through a router namespace. The router drops packets without notifying the sender, as a
 * real network does. The only change to the host is one veth pair for the tests' own requests.
 */
export class NetworkLab implements AsyncDisposable {
  readonly hosts: readonly LabHost[];
  /** The namespace of the router. */
  readonly router: string;
  readonly #cable: string;
  #client: string | undefined;

  private constructor(deps: { router: string; cable: string; hosts: readonly LabHost[] }) {
    this.router = deps.router;
    this.#cable = deps.cable;
    this.hosts = deps.hosts;
  }

  /**
   * Creates a lab for 1 to 200 servers.
   *
   * @throws {Error} if namespaces are unavailable (see `namespacesUnavailableReason`) or no network is free
   */
  static async create(count: number): Promise<NetworkLab> {
    await removeLeftovers();
    const number = newLabNumber();
    const router = namespaceName(number, "router");
    const cable = `kn${Deno.pid}-${number}`; // Device names are limited to 15 characters.
    const names = Array.from({ length: count }, (_, index) => namespaceName(number, String(index + 1)));
    try {
      const network = await createRouter(router, cable);
      const hosts = names.map((namespace, index) => ({ namespace, address: `${network}.${index + 1}` }));
      for (const labHost of hosts) await connect(labHost, router, `${network}.${ROUTER_HOST}`);
      return new NetworkLab({ router, cable, hosts });
    } catch (error) {
      await remove([...names, router], cable);
      throw error;
    }
  }

  /** Adds the lab's one host that is not a server. */
  async addClient(): Promise<LabHost> {
    const addressOf = (host: number) => this.hosts[0].address.replace(/\d+$/, String(host));
    const client = { namespace: this.router.replace(/router$/, String(CLIENT_HOST)), address: addressOf(CLIENT_HOST) };
    this.#client = client.namespace;
    await connect(client, this.router, addressOf(ROUTER_HOST));
    return client;
  }

  /** Gives the client another address. Its open connections fall silent, as on a laptop that changes networks. */
  async changeAddress({ namespace, address: previous }: LabHost): Promise<LabHost> {
    const address = previous.replace(/\d+$/, (host) => String(Number(host) + 1));
    await shell([
      `ip -n ${this.router} route add ${address}/32 dev ${port(CLIENT_HOST)}`,
      `ip -n ${namespace} addr add ${address}/32 dev lab0`,
      `ip -n ${namespace} addr del ${previous}/32 dev lab0`,
    ]);
    return { namespace, address };
  }

  /** Replaces the router's drop rules. */
  async drop(rules: readonly LinkRule[]): Promise<void> {
    await shell([`ip netns exec ${this.router} nft -f - <<'END'`, ruleset(rules), "END"]);
  }

  /** Removes all drop rules. */
  async heal(): Promise<void> {
    await this.drop([]);
  }

  /** Returns each rule's packet count. A packet counts only up to the first rule that drops it. */
  async dropped(): Promise<number[]> {
    return droppedPackets(await shell([`ip netns exec ${this.router} nft list ruleset`]));
  }

  /** Returns each host's traffic, including packets that the router dropped. */
  async traffic(): Promise<Traffic[]> {
    const counters = this.hosts.map((_, index) => `/sys/class/net/${port(index + 1)}/statistics`);
    const files = counters.flatMap((directory) =>
      ["rx_bytes", "tx_bytes", "rx_packets"].map((name) => `${directory}/${name}`)
    );
    const output = await shell([`ip netns exec ${this.router} cat ${files.join(" ")}`]);
    const numbers = output.split("\n").map(Number);
    return this.hosts.map((_, index) => ({
      // What the router receives, the server has sent.
      sentBytes: numbers[3 * index],
      receivedBytes: numbers[3 * index + 1],
      sentPackets: numbers[3 * index + 2],
    }));
  }

  /** Limits a server's link in both directions, behind a queue of up to two seconds. */
  async throttle(index: number, { kilobitsPerSecond }: { kilobitsPerSecond: number }): Promise<void> {
    const shaper = `root tbf rate ${kilobitsPerSecond}kbit burst 16k latency 2s`;
    await shell([
      `tc -n ${this.router} qdisc replace dev ${port(index + 1)} ${shaper}`,
      `tc -n ${this.hosts[index].namespace} qdisc replace dev lab0 ${shaper}`,
    ]);
  }

  /** Sets the MTU of all links. */
  async setMtu(bytes: number): Promise<void> {
    await shell(this.hosts.flatMap(({ namespace }, index) => [
      `ip -n ${namespace} link set lab0 mtu ${bytes}`,
      `ip -n ${this.router} link set ${port(index + 1)} mtu ${bytes}`,
    ]));
  }

  /** Counts the packets that the hosts have fragmented. */
  async fragments(): Promise<number> {
    const counts = await Promise.all(this.hosts.map(async ({ namespace }) => {
      const output = await shell([`ip netns exec ${namespace} cat /proc/net/snmp`]);
      const [names, values] = output.split("\n").filter((line) => line.startsWith("Ip:")).map((line) =>
        line.split(" ")
      );
      return Number(values[names.indexOf("FragCreates")]);
    }));
    return counts.reduce((sum, count) => sum + count, 0);
  }

  /** Ends every process in the lab and removes it. */
  async [Symbol.asyncDispose](): Promise<void> {
    await remove(
      [...this.hosts.map(({ namespace }) => namespace), this.router].concat(this.#client ?? []),
      this.#cable,
    );
  }
}

/** Creates the router and its veth pair to the host. Returns the first three octets of the claimed network. */
async function createRouter(router: string, cable: string): Promise<string> {
  await shell([
    `ip netns add ${router}`,
    `ip -n ${router} link set lo up`,
    `ip netns exec ${router} sh -c 'echo 1 > /proc/sys/net/ipv4/ip_forward'`,
    `ip link add ${cable} type veth peer name ${TEST_CLIENT_INTERFACE} netns ${router}`,
    `ip -n ${router} link set ${TEST_CLIENT_INTERFACE} up`,
    `ip link set ${cable} up`,
  ]);
  const network = await claimNetwork(cable);
  await shell([
    `ip addr add ${network}.${TEST_CLIENT_HOST}/32 dev ${cable}`,
    `ip -n ${router} addr add ${network}.${ROUTER_HOST}/32 dev ${TEST_CLIENT_INTERFACE}`,
    `ip -n ${router} route add ${network}.${TEST_CLIENT_HOST}/32 dev ${TEST_CLIENT_INTERFACE}`,
  ]);
  return network;
}

/** Claims a free network by adding its route, which the kernel allows only once per machine. */
async function claimNetwork(cable: string): Promise<string> {
  let last: unknown;
  for (let attempt = 0; attempt < NETWORK_ATTEMPTS_MAX; attempt++) {
    const number = Math.floor(Math.random() * NETWORKS);
    const network = `198.${18 + (number >> 8)}.${number & 255}`;
    try {
      await shell([`ip route add ${network}.0/24 via ${network}.${ROUTER_HOST} dev ${cable} onlink`]);
      return network;
    } catch (error) {
      last = error;
    }
  }
  throw new Error("Cannot find a free network for the lab", { cause: last });
}

async function connect({ namespace, address }: LabHost, router: string, routerAddress: string): Promise<void> {
  const near = port(Number(address.split(".").at(-1)));
  await shell([
    `ip netns add ${namespace}`,
    `ip -n ${namespace} link set lo up`,
    `ip link add lab0 netns ${namespace} type veth peer name ${near} netns ${router}`,
    `ip -n ${router} addr add ${routerAddress}/32 dev ${near}`,
    `ip -n ${router} link set ${near} up`,
    `ip -n ${router} route add ${address}/32 dev ${near}`,
    `ip -n ${namespace} addr add ${address}/32 dev lab0`,
    `ip -n ${namespace} link set lab0 up`,
    `ip -n ${namespace} route add default via ${routerAddress} dev lab0 onlink`,
  ]);
}

/** Returns the name of the router's interface to a server. */
function port(number: number): string {
  return `server${number}`;
}

async function remove(namespaces: readonly string[], cable: string): Promise<void> {
  // Deleting the namespace would remove it asynchronously, but its name must be free immediately.
  await shell([`ip link del ${cable}`]).catch(() => undefined);
  for (const namespace of namespaces) await removeNamespace(namespace);
}
