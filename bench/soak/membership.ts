/**
 * Runs real servers in network namespaces with packet loss on every link, and fails on any false death. Prints
 * suspicions and traffic per server.
 */
import { parseArgs } from "node:util";
import { type ClusterTransport } from "../../tests/support/mod.ts";
import {
  type MemberChange,
  NamespaceCluster,
  namespacesUnavailableReason,
  type Traffic,
} from "../../tests/support/netns/mod.ts";
import { stopRequest } from "../stop_request.ts";

const LOOK_INTERVAL_MS = 1_000;
const REPORT_INTERVAL_MS = 60_000;
/** Limited by the number of zone names. */
const SERVERS_MAX = 9;
/** After the last packet was lost. */
const HEAL_TIMEOUT_MS = 30_000;

interface SoakOptions {
  readonly minutes: number;
  readonly lossPercent: number;
  readonly servers: number;
  readonly transport: ClusterTransport;
}

/** Returns 0 without false deaths, otherwise 1, or undefined for invalid arguments. */
export async function soakMembership(args: readonly string[]): Promise<number | undefined> {
  const options = readOptions(args);
  if (options === undefined) return undefined;
  const skipReason = await namespacesUnavailableReason();
  if (skipReason !== undefined) {
    console.error(`Cannot soak membership: it ${skipReason}`);
    return 1;
  }
  using stop = stopRequest();
  await using cluster = await NamespaceCluster.start(options);
  try {
    const soak = new Soak(cluster, options);
    await soak.run(stop.signal);
    return soak.verdict();
  } catch (error) {
    if (stop.signal.aborted) {
      console.error("Stopped on request, without a verdict");
      return 1;
    }
    cluster.report();
    console.error(`failed: ${error instanceof Error ? error.message : error}`);
    return 1;
  }
}

function readOptions(args: readonly string[]): SoakOptions | undefined {
  try {
    const { values } = parseArgs({
      args: [...args],
      options: {
        minutes: { type: "string", default: "10" },
        loss: { type: "string", default: "20" },
        servers: { type: "string", default: "5" },
        transport: { type: "string", default: "udp" },
      },
    });
    const [minutes, lossPercent, servers] = [values.minutes, values.loss, values.servers].map(Number);
    const { transport } = values;
    if (!(minutes > 0) || !Number.isInteger(lossPercent) || lossPercent < 0 || lossPercent > 100) return undefined;
    if (!Number.isInteger(servers) || servers < 2 || servers > SERVERS_MAX) return undefined;
    if (transport !== "udp" && transport !== "wss") return undefined;
    return { minutes, lossPercent, servers, transport };
  } catch {
    return undefined; // An option that does not exist.
  }
}

/** The state of one run. */
class Soak {
  readonly #cluster: NamespaceCluster;
  readonly #options: SoakOptions;
  readonly #changes: Array<MemberChange & { by: string }> = [];
  #logPositions: number[];
  #elapsedMs = 0;
  #sent: readonly number[] = [];
  #received: readonly number[] = [];
  #dropped = 0;

  constructor(cluster: NamespaceCluster, options: SoakOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#logPositions = cluster.logPositions();
  }

  /** @throws if a server exits, the cluster does not recover, or the run is aborted */
  async run(signal: AbortSignal): Promise<void> {
    const { lab, servers } = this.#cluster;
    const { lossPercent, minutes, transport } = this.#options;
    console.log(`${servers.length} servers over ${transport}, ${lossPercent} % loss on all links, ${minutes} minutes`);
    await lab.drop([{ lossPercent }]);
    const before = await lab.traffic();
    const started = performance.now();
    // Avoid the API, whose responses would count as traffic. The logs record every change.
    for (let reported = 0; this.#elapsedMs < minutes * 60_000;) {
      await new Promise((resolve) => setTimeout(resolve, LOOK_INTERVAL_MS));
      signal.throwIfAborted();
      this.#look();
      this.#elapsedMs = performance.now() - started;
      if (this.#elapsedMs - reported < REPORT_INTERVAL_MS) continue;
      reported = this.#elapsedMs;
      console.log(`  after ${Math.round(reported / 60_000)} min: ${this.#counts()}`);
    }
    const after = await lab.traffic();
    const rates = (bytes: (traffic: Traffic) => number) =>
      after.map((traffic, index) => (bytes(traffic) - bytes(before[index])) / this.#elapsedMs * 1_000);
    this.#sent = rates(({ sentBytes }) => sentBytes);
    this.#received = rates(({ receivedBytes }) => receivedBytes);
    [this.#dropped] = await lab.dropped();
    await lab.heal();
    await this.#cluster.allAlive(HEAL_TIMEOUT_MS);
    this.#look();
  }

  #look(): void {
    this.#changes.push(...this.#cluster.changesSince(this.#logPositions));
    this.#logPositions = this.#cluster.logPositions();
    const gone = this.#cluster.servers.find(({ process }) => process.ended !== undefined);
    if (gone !== undefined) throw new Error(`Server ${gone.settings.zone} exited unexpectedly`);
  }

  #count(state: string, where: (change: MemberChange & { by: string }) => boolean = () => true): number {
    return this.#changes.filter((change) => change.state === state && where(change)).length;
  }

  #counts(): string {
    return `${this.#count("suspect")} suspicions, ${this.#count("dead")} deaths`;
  }

  /** Prints the results and returns the exit code. */
  verdict(): number {
    console.log("  server   suspected others   was suspected   called dead   sent B/s   received B/s");
    for (const [index, { settings: { zone } }] of this.#cluster.servers.entries()) {
      const cells = [
        this.#count("suspect", ({ by }) => by === zone).toString().padStart(16),
        this.#count("suspect", (change) => change.zone === zone).toString().padStart(13),
        this.#count("dead", (change) => change.zone === zone).toString().padStart(11),
        this.#sent[index].toFixed(0).padStart(8),
        this.#received[index].toFixed(0).padStart(12),
      ];
      console.log(`  ${zone.padEnd(6)}   ${cells.join("   ")}`);
    }
    const failed = this.#count("dead") > 0;
    const what = `${this.#counts()} of ${this.#cluster.servers.length} living servers, ${this.#dropped} packets lost`;
    console.log(`${failed ? "failed" : "passed"}: ${what} in ${(this.#elapsedMs / 60_000).toFixed(1)} minutes`);
    return failed ? 1 : 0;
  }
}
