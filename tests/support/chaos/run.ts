import { join } from "node:path";
import { type Random, seededRandom } from "../../../src/base/mod.ts";
import { timed, until } from "../../../tools/local_cluster/deadline.ts";
import { NamespaceCluster } from "../netns/mod.ts";
import { shell } from "../netns/shell.ts";
import { WriteHistory } from "./write_history.ts";
import { AtMostOnceConnection } from "./at_most_once_connection.ts";
import { runClient } from "./client.ts";
import { describeFault, type Fault, FAULT_KINDS, randomFaults, rulesOf } from "./fault.ts";
import { Links } from "./links.ts";
import { differences, findings, type ObservedServer } from "./verdict.ts";

const SERVERS = 5;
const CLIENTS = 4;
/** Request timeout, so that a paused server does not block a client. */
const CLIENT_TIMEOUT_MS = 1_000;
/** Maximum delay of a fault within its round, and its duration. */
const START_DELAY_MS_MAX = 500;
const FAULT_MS = { least: 500, more: 3_500 };
/** Time limit for convergence after the last fault. Dead members are redialed every 5 s, and starts take seconds. */
const AGREEMENT_MS_MAX = 60_000;
/** Time for which convergence must hold, because a deleted record may reappear late. */
const QUIET_MS = 5_000;
/** Rounds between rollbacks of one server's data. A shorter run has one rollback too. */
const ROLLBACK_ROUNDS = 25;

/** Options of {@link runChaos}. */
export interface ChaosOptions {
  readonly rounds: number;
  /** Determines the fault schedule. The behavior of servers and network is not reproducible. */
  readonly seed: number;
  /** Receives progress messages. */
  readonly onProgress?: (line: string) => void;
  readonly signal?: AbortSignal;
}

/** The result of a chaos run. */
export interface ChaosReport {
  readonly writes: WriteHistory;
  /** Faults by kind, and `rollback`. */
  readonly faults: ReadonlyMap<string, number>;
  /** Time from the end of the last fault until convergence. */
  readonly agreedAfterMs: number;
  /** Groups that every server shows at the end. */
  readonly groups: number;
  /** The violations found. Empty if the run passed. */
  readonly findings: readonly string[];
}

/**
 * Runs five servers in network namespaces with four writing clients. Each round injects one to three concurrent faults:
 * kills, pauses, partitions or packet loss. Occasionally a server's data is rolled back. Finally it ends all faults and
 * checks the servers against the clients' history.
 *
 * @throws if the cluster cannot start, a server exits unexpectedly, or `signal` aborts
 */
export async function runChaos(options: ChaosOptions): Promise<ChaosReport> {
  await using cluster = await NamespaceCluster.start({ servers: SERVERS, transport: "udp" });
  try {
    return await new ChaosRun(cluster, options).run();
  } catch (error) {
    if (!options.signal?.aborted) cluster.report();
    throw error;
  }
}

class ChaosRun {
  readonly #cluster: NamespaceCluster;
  readonly #options: ChaosOptions;
  readonly #random: Random;
  readonly #links: Links;
  readonly #writes = new WriteHistory();
  readonly #faults = new Map<string, number>([...FAULT_KINDS, "rollback"].map((kind) => [kind, 0]));
  readonly #names: readonly string[];
  #copy: { readonly server: number; readonly directory: string } | undefined;
  /** Resolved while clients may write. */
  #mayWrite = Promise.withResolvers<void>();

  constructor(cluster: NamespaceCluster, options: ChaosOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#random = seededRandom(options.seed);
    this.#links = new Links(cluster.lab);
    this.#names = cluster.servers.map(({ settings }) => settings.zone);
  }

  async run(): Promise<ChaosReport> {
    const stop = new AbortController();
    this.#mayWrite.resolve();
    const clients = Array.from({ length: CLIENTS }, (_, index) => this.#client(index, stop.signal));
    try {
      for (let round = 0; round < this.#options.rounds; round++) {
        this.#options.signal?.throwIfAborted();
        await this.#round(round);
      }
    } finally {
      stop.abort();
      this.#mayWrite.resolve(); // Clients may be blocked on the step that just failed.
      await Promise.allSettled(clients);
    }
    await Promise.all(clients); // Propagates client errors.
    return await this.#end();
  }

  async #client(index: number, signal: AbortSignal): Promise<void> {
    const servers = this.#cluster.admins.map((to) => new AtMostOnceConnection(to, { timeoutMs: CLIENT_TIMEOUT_MS }));
    const random = seededRandom(this.#options.seed + 1 + index);
    const deps = { servers, writes: this.#writes, random, mayWrite: () => this.#mayWrite.promise };
    try {
      await runClient(`client_${index}`, deps, signal);
    } finally {
      for (const server of servers) server[Symbol.dispose]();
    }
  }

  async #round(round: number): Promise<void> {
    const period = Math.min(this.#options.rounds, ROLLBACK_ROUNDS);
    const faults = randomFaults(SERVERS, this.#random);
    const texts = faults.map((fault) => describeFault(fault, this.#names)).join(", ");
    if (round % period === Math.floor(period / 3)) await this.#keepCopy();
    if (round % period === Math.floor(2 * period / 3)) await this.#rollBack();
    this.#report(`round ${round + 1} of ${this.#options.rounds}: ${texts}; ${this.#counts()} so far`);
    await Promise.all(faults.map((fault) => this.#injectFault(fault)));
    const gone = this.#cluster.servers.find(({ process }) => process.ended !== undefined);
    if (gone !== undefined) throw new Error(`Server ${gone.settings.zone} exited unexpectedly`);
  }

  async #injectFault(fault: Fault): Promise<void> {
    this.#count(fault.kind);
    const [beginMs, durationMs] = [
      this.#random.below(START_DELAY_MS_MAX),
      FAULT_MS.least + this.#random.below(FAULT_MS.more),
    ];
    await pause(beginMs);
    const endFault = await this.#begin(fault);
    await pause(durationMs);
    await endFault();
  }

  /** Starts a fault and returns the function that ends it. */
  async #begin(fault: Fault): Promise<() => Promise<void> | void> {
    switch (fault.kind) {
      case "kill": {
        const server = this.#cluster.servers[fault.server];
        await server.kill();
        return () => server.start();
      }
      case "power_cut": {
        const { servers } = this.#cluster;
        await Promise.all(servers.map((server) => server.kill()));
        return async () => {
          await Promise.all(servers.map((server) => server.start()));
        };
      }
      case "pause": {
        const { process } = this.#cluster.servers[fault.server];
        process.signal("SIGSTOP");
        return () => process.signal("SIGCONT");
      }
      default:
        return await this.#links.break(rulesOf(fault, this.#cluster.lab.hosts.map(({ address }) => address)));
    }
  }

  /** Kills a server and copies its data directory, as a nightly backup would. */
  async #keepCopy(): Promise<void> {
    const number = this.#random.below(SERVERS);
    const server = this.#cluster.servers[number];
    const directory = join(server.settings.directory, "copy");
    await server.kill();
    await shell([`rm -rf ${directory}`, `cp -a ${server.dataDir} ${directory}`]);
    await server.start();
    this.#copy = { server: number, directory };
    this.#report(`the data of ${this.#names[number]} is copied`);
  }

  /** Restores the copy, after waiting until the server's writes have replicated. */
  async #rollBack(): Promise<void> {
    const { server: number, directory } = this.#copy!;
    const server = this.#cluster.servers[number];
    this.#mayWrite = Promise.withResolvers();
    await pause(2 * CLIENT_TIMEOUT_MS); // Let the requests in flight finish.
    const agreedAfterMs = await this.#agree();
    await server.kill();
    this.#mayWrite.resolve();
    await shell([`rm -rf ${server.dataDir}`, `mv ${directory} ${server.dataDir}`]);
    await server.start();
    this.#count("rollback");
    this.#report(`${this.#names[number]} runs on the copy of its data (all agreed after ${agreedAfterMs} ms)`);
  }

  async #end(): Promise<ChaosReport> {
    this.#report("all faults have ended");
    let agreedAfterMs = NaN;
    const found: string[] = [];
    try {
      agreedAfterMs = await this.#agree();
      await pause(QUIET_MS);
    } catch (error) {
      found.push(error instanceof Error ? error.message : String(error));
    }
    const seen = await this.#snapshot();
    found.push(...findings(this.#writes, seen));
    if (found.length > 0) this.#cluster.report();
    return {
      writes: this.#writes,
      faults: this.#faults,
      agreedAfterMs,
      groups: seen[0].groups.length,
      findings: found,
    };
  }

  /** Waits for convergence and returns the elapsed milliseconds. */
  async #agree(): Promise<number> {
    const agreed = () =>
      until("All servers converge", AGREEMENT_MS_MAX, async () => {
        const [difference] = differences(await this.#snapshot());
        if (difference !== undefined) throw new Error(difference);
        return true;
      });
    return (await timed(agreed)).elapsedMs;
  }

  async #snapshot(): Promise<ObservedServer[]> {
    return await Promise.all(this.#cluster.admins.map(async (admin, index) => ({
      server: this.#names[index],
      groups: (await admin.get("/api/groups")).groups,
    })));
  }

  #count(what: string): void {
    this.#faults.set(what, this.#faults.get(what)! + 1);
  }

  #counts(): string {
    const [acknowledged, rejected, unknown] = (["acknowledged", "rejected", "unknown"] as const)
      .map((result) => this.#writes.count(result));
    return `${acknowledged} acknowledged, ${rejected} rejected, ${unknown} unknown`;
  }

  #report(line: string): void {
    this.#options.onProgress?.(line);
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
