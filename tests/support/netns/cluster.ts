import { join } from "node:path";
import type { ApiClient } from "../../../tools/local_cluster/api_client.ts";
import { ADMIN, ZONES } from "../../../tools/local_cluster/cluster.ts";
import { until } from "../../../tools/local_cluster/deadline.ts";
import { knot } from "../../../tools/local_cluster/knot_process.ts";
import type { ClusterTransport, ServerSettings } from "../../../tools/local_cluster/server.ts";
import { makeCertificate } from "./certificate.ts";
import { NetworkLab } from "./lab.ts";
import type { LinkRule } from "./link_rule.ts";
import { type MemberChange, memberChanges } from "./member_changes.ts";
import { launcher, NamespaceServer } from "./server.ts";

/** Fixed ports are safe, because each server has its own namespace. */
const PORT = 3000;
const CLUSTER_PORT = 3100;

/** Time limit for all servers to see each other as alive. */
const MEMBERS_TIMEOUT_MS = 30_000;

/** Time limit for a new session to reach all servers. */
const SESSION_TIMEOUT_MS = 10_000;

/** One entry of `/api/cluster-info`. */
export interface ObservedMember {
  readonly state: string;
  readonly metadata: Readonly<Record<string, string>>;
}

interface NamespaceClusterOptions {
  readonly servers: number;
  readonly transport: ClusterTransport;
  readonly binary?: string;
  /** Overrides `binary` for single servers, by index. */
  readonly binaries?: readonly (string | undefined)[];
  /** Serves HTTPS even with the UDP transport. */
  readonly tls?: boolean;
  /** Returns additional flags for a server, given all servers' `wss://` addresses. */
  readonly serverArgs?: (index: number, urls: readonly string[]) => readonly string[];
  /** Returns the rules that apply from the start, given the servers' IP addresses. */
  readonly firewall?: (addresses: readonly string[]) => LinkRule[];
  /** The container engine of each server, by index. */
  readonly engines?: readonly ServerSettings["engine"][];
}

interface NamespaceClusterDeps {
  readonly lab: NetworkLab;
  readonly servers: readonly NamespaceServer[];
  readonly directory: string;
  readonly httpClient?: Deno.HttpClient;
}

/** A cluster of real servers, each in a network namespace. Disposal stops them and removes all resources. */
export class NamespaceCluster implements AsyncDisposable {
  readonly lab: NetworkLab;
  readonly servers: readonly NamespaceServer[];
  /** Signed in, in the servers' order. */
  admins: readonly ApiClient[] = [];
  readonly #directory: string;
  readonly #httpClient: Deno.HttpClient | undefined;

  private constructor(deps: NamespaceClusterDeps) {
    this.lab = deps.lab;
    this.servers = deps.servers;
    this.#directory = deps.directory;
    this.#httpClient = deps.httpClient;
  }

  /** Starts 1 to 9 servers, sets up the first, and waits until all see each other as alive. */
  static async start(
    options: NamespaceClusterOptions,
  ): Promise<NamespaceCluster> {
    const cluster = new NamespaceCluster(await prepare(options));
    try {
      await Promise.all(cluster.servers.map((server) => server.start()));
      const token = await cluster.servers[0].setupToken();
      await cluster.servers[0].api.create("/api/setup", { token, ...ADMIN });
      await Promise.all(cluster.servers.map((server) => server.ready()));
      cluster.admins = await signIn(cluster.servers);
      await cluster.allAlive();
      return cluster;
    } catch (error) {
      cluster.report();
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Returns one server's view of the members, by zone. */
  async membersSeenBy(index: number): Promise<Map<string, ObservedMember>> {
    const members: ObservedMember[] = await this.admins[index].get("/api/cluster-info");
    return new Map(members.map((member) => [member.metadata.zone, member]));
  }

  /** @throws {Error} if any server sees a member that is not alive */
  async assertAllAlive(): Promise<void> {
    for (const [index, { settings }] of this.servers.entries()) {
      const members = [...await this.membersSeenBy(index)];
      const alive = members.filter(([, { state }]) => state === "Alive");
      if (members.length === this.servers.length && alive.length === members.length) continue;
      const states = members.map(([zone, { state }]) => `${zone} ${state}`).join(", ");
      throw new Error(`${settings.zone} shows ${states}`);
    }
  }

  /** Waits until all servers see each other as alive. */
  async allAlive(withinMs = MEMBERS_TIMEOUT_MS): Promise<void> {
    await until("Every server is alive everywhere", withinMs, async () => {
      await this.assertAllAlive();
      return true;
    });
  }

  /** Returns each server's log position, for {@link changesSince}. */
  logPositions(): number[] {
    return this.servers.map(({ process }) => process.lineCount);
  }

  /** Lists the member state changes since `logPositions`, each with the observer's zone. */
  changesSince(logPositions: readonly number[]): Array<MemberChange & { by: string }> {
    return this.servers.flatMap(({ settings, process }, index) =>
      memberChanges(process, logPositions[index]).map((change) => ({ by: settings.zone, ...change }))
    );
  }

  /** Prints the tail of every server's log. */
  report(): void {
    for (const { settings, process, labHost } of this.servers.filter((server) => server.wasStarted)) {
      console.log(`--- server ${settings.zone} at ${labHost.address}, logged ${process.lineCount} lines:`);
      console.log(process.lines.slice(-40).join("\n"));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.servers.map((server) => server.kill()));
    this.#httpClient?.close();
    await this.lab[Symbol.asyncDispose]();
    await Deno.remove(this.#directory, { recursive: true });
  }
}

async function prepare(
  { servers: count, transport, binary, binaries, engines, tls, serverArgs, firewall }: NamespaceClusterOptions,
): Promise<NamespaceClusterDeps> {
  const lab = await NetworkLab.create(count);
  const directory = await Deno.makeTempDir({ prefix: "knot-netns-" });
  try {
    const key = (await knot(["genkey"], { binary })).stdout.trim();
    const addresses = lab.hosts.map(({ address }) => address);
    if (firewall) await lab.drop(firewall(addresses));
    const certificates = transport === "wss" || tls ? await makeCertificate(directory, addresses) : undefined;
    const httpClient = certificates &&
      Deno.createHttpClient({ caCerts: [await Deno.readTextFile(certificates.caFile)] });
    const urls = addresses.map((address) => `wss://${address}:${PORT}/`);
    const peers = transport === "udp" ? addresses.map((address) => `${address}:${CLUSTER_PORT}`) : urls;
    const servers = await Promise.all(lab.hosts.map(async (labHost, index) => {
      const settings = {
        zone: ZONES[index],
        hostname: `knot${index + 1}`,
        directory: join(directory, ZONES[index]),
        port: PORT,
        engine: engines?.[index],
        cluster: { transport, clusterPort: CLUSTER_PORT, key, peers },
        args: serverArgs?.(index, urls),
        certificates,
        httpClient,
        binary: await launcher(join(directory, `knot-${ZONES[index]}`), labHost.namespace, binaries?.[index] ?? binary),
      };
      return new NamespaceServer(settings, labHost);
    }));
    return { lab, servers, directory, httpClient };
  } catch (error) {
    await lab[Symbol.asyncDispose]();
    await Deno.remove(directory, { recursive: true });
    throw error;
  }
}

async function signIn(servers: readonly NamespaceServer[]): Promise<ApiClient[]> {
  const { token } = await servers[0].api.signIn(ADMIN.email, ADMIN.password);
  const admins = servers.map(({ api }) => api.withToken(token!));
  await Promise.all(admins.map((admin) =>
    until(`${admin.url} knows the session`, SESSION_TIMEOUT_MS, async () => {
      await admin.get("/api/users/whoami");
      return true;
    })
  ));
  return admins;
}
