import { join } from "node:path";
import type { ApiClient } from "./api_client.ts";
import { makeCertificates } from "./certificates.ts";
import type { Check } from "./deadline.ts";
import { freePorts } from "./free_ports.ts";
import { KnotProcess } from "./knot_process.ts";
import { ProgressWatch } from "./progress_watch.ts";
import { clusterAddress, type ClusterTransport, Server, type ServerSettings } from "./server.ts";

/** Zone names by server index. */
export const ZONES = ["au", "gb", "us", "de", "jp", "br", "za", "in", "ca"] as const;

/** The first user, with every permission. */
export interface Admin {
  readonly username: string;
  readonly email: string;
  readonly password: string;
}

/** The default admin of test clusters. */
export const ADMIN: Admin = { username: "admin", email: "admin@example.com", password: "correct-horse-battery" };

/** Waiting for convergence fails after this long without progress. */
const AGREEMENT_STALLED_MS = 20_000;

/** Another program may take a chosen port before the server binds it. */
const START_ATTEMPTS_MAX = 3;

/** Time to wait after a failed request for the server's exit, which gives a better error. */
const EXIT_WAIT_MS = 500;

export interface ClusterOptions {
  /** How many servers, 1 to 9. */
  readonly servers: number;
  readonly transport: ClusterTransport;
  /** Serves HTTPS even with the UDP transport. */
  readonly tls?: boolean;
  /** The executable. Defaults to KNOT_BINARY, or else the source. */
  readonly binary?: string;
  /** A container engine that all servers share. */
  readonly engine?: ServerSettings["engine"];
  /** Returns additional flags for a server, given its position and HTTP port. */
  readonly serverArgs?: (index: number, port: number) => readonly string[];
  /** The first admin. Defaults to {@link ADMIN}. */
  readonly admin?: Admin;
  /** Aborting it during startup kills the servers. */
  readonly signal?: AbortSignal;
  /** Overrides how long to wait for servers. */
  readonly progress?: ProgressWatch;
  /** Receives a short description of each startup step. */
  readonly onStep?: (step: string) => void;
  /** Called after a failed start, while the logs still exist. Defaults to {@link Cluster.report}. */
  readonly onFailure?: (cluster: Cluster, error: unknown) => void;
  /** Chooses ports of 127.0.0.1; default: any that are free. */
  readonly choosePorts?: (count: number) => readonly number[];
}

/** The resources of a prepared cluster. */
interface ClusterDeps {
  readonly servers: readonly Server[];
  readonly key: string;
  readonly directory: string;
  readonly admin: Admin;
  readonly httpClient?: Deno.HttpClient;
  readonly progress: ProgressWatch;
}

/** Real server processes on loopback, in a directory that is removed with them. */
export class Cluster implements AsyncDisposable {
  readonly servers: readonly Server[];
  readonly key: string;
  readonly directory: string;
  readonly admin: Admin;
  readonly #httpClient: Deno.HttpClient | undefined;
  readonly #progress: ProgressWatch;

  private constructor(deps: ClusterDeps) {
    this.servers = deps.servers;
    this.key = deps.key;
    this.directory = deps.directory;
    this.admin = deps.admin;
    this.#httpClient = deps.httpClient;
    this.#progress = deps.progress;
  }

  /** Prepares servers that all name each other as peers; none is started. */
  static async prepare(options: ClusterOptions): Promise<Cluster> {
    const directory = await Deno.makeTempDir({ prefix: "knot-cluster-" });
    try {
      return await Cluster.#prepareIn(directory, options);
    } catch (error) {
      await Deno.remove(directory, { recursive: true });
      throw error;
    }
  }

  static async #prepareIn(directory: string, options: ClusterOptions): Promise<Cluster> {
    const { servers: count, transport, binary, admin = ADMIN, progress = new ProgressWatch() } = options;
    options.onStep?.(transport === "wss" ? "preparing a key and certificates" : "preparing a key");
    const key = await clusterKey(options);
    const certificates = transport === "wss" || options.tls ? await makeCertificates(directory) : undefined;
    const httpClient = certificates === undefined
      ? undefined
      : Deno.createHttpClient({ caCerts: [await Deno.readTextFile(certificates.caFile)] });
    const ports = (options.choosePorts ?? freePorts)(2 * count);
    const at = (index: number) => ({ port: ports[2 * index], clusterPort: ports[2 * index + 1] });
    const zones = Array.from({ length: count }, (_, index) => ZONES[index % ZONES.length]);
    const peers = zones.map((_, index) => clusterAddress(at(index).port, at(index).clusterPort, transport));
    const servers = zones.map((zone, index) =>
      new Server({
        zone,
        hostname: `knot${index + 1}`,
        directory: join(directory, `${zone}-${index + 1}`),
        port: at(index).port,
        cluster: { transport, clusterPort: at(index).clusterPort, key, peers },
        certificates,
        httpClient,
        progress,
        binary,
        engine: options.engine,
        args: options.serverArgs?.(index, at(index).port),
      })
    );
    return new Cluster({ servers, key, directory, admin, httpClient, progress });
  }

  /** Starts all servers, sets the first one up, and waits until all serve and know each other. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    for (let attempt = 1;; attempt++) {
      const cluster = await Cluster.prepare(options);
      try {
        await cluster.#launch(options);
        return cluster;
      } catch (error) {
        const tryAgain = cluster.#lacksPort() && attempt < START_ATTEMPTS_MAX && !options.signal?.aborted;
        if (tryAgain) options.onStep?.("another program took one of the ports: trying others");
        else if (options.onFailure !== undefined) options.onFailure(cluster, error);
        else if (!options.signal?.aborted) cluster.report();
        await cluster[Symbol.asyncDispose]();
        if (!tryAgain) throw error;
      }
    }
  }

  async #launch({ signal, onStep = () => {} }: ClusterOptions): Promise<void> {
    signal?.throwIfAborted();
    onStep(`starting ${this.servers.length} ${this.servers.length === 1 ? "server" : "servers"}`);
    await Promise.all(this.servers.map((server) => server.spawn()));
    await this.withAllRunning(async () => {
      await this.each((server) => server.untilResponding(), { done: "responds", onStep });
      await this.setUp();
      onStep(`${this.servers[0].settings.zone} has the first admin`);
      await this.each((server) => server.ready(), { done: "has joined", onStep });
    }, signal);
  }

  /** Runs `task` on all servers concurrently, and reports each completion to `onStep`. */
  async each(
    task: (server: Server, index: number) => Promise<unknown>,
    { done, onStep }: { done: string; onStep: (step: string) => void },
  ): Promise<void> {
    let count = 0;
    await Promise.all(this.servers.map(async (server, index) => {
      await task(server, index);
      onStep(`${server.settings.zone} ${done} (${++count} of ${this.servers.length})`);
    }));
  }

  /**
   * Runs a task that needs all servers.
   *
   * @throws {FatalCheckError} with its log tail as soon as a server exits
   * @throws the reason of `signal` if it aborts
   */
  async withAllRunning<T>(task: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const { promise: broken, reject } = Promise.withResolvers<never>();
    const abort = () => reject(signal?.reason);
    signal?.addEventListener("abort", abort);
    if (signal?.aborted) abort();
    for (const server of this.servers) void server.process.finished.then(() => reject(server.exitError()));
    try {
      return await Promise.race([broken, task()]);
    } catch (error) {
      await Promise.race([broken, new Promise((resolve) => setTimeout(resolve, EXIT_WAIT_MS))]);
      throw error;
    } finally {
      signal?.removeEventListener("abort", abort);
    }
  }

  /** Checks whether a server exited with the port conflict error of `src/server/http` or `src/cluster/transport`. */
  #lacksPort(): boolean {
    const started = this.servers.filter((server) => server.wasStarted).map(({ process }) => process);
    return started.some(({ ended, lines }) =>
      ended !== undefined && lines.some((line) => line.includes("the port is already in use"))
    );
  }

  /** Creates the first admin with the setup token of `server`. */
  async setUp(server: Server = this.servers[0]): Promise<void> {
    const token = await server.setupToken();
    await server.api.create("/api/setup", { token, ...this.admin });
  }

  /** Signs the admin in and waits for the session to replicate. Returns one client per server. */
  async signIn(server: Server = this.servers[0]): Promise<ApiClient[]> {
    const { token } = await server.api.signIn(this.admin.email, this.admin.password);
    const admins = this.servers.map(({ api }) => api.withToken(token!));
    await Promise.all(admins.map((admin) =>
      this.until(`${admin.url} knows the session`, async () => {
        await admin.get("/api/users/whoami");
        return true;
      })
    ));
    return admins;
  }

  /** Waits until the server of each client sees all members as alive. */
  async allAlive(admins: readonly ApiClient[]): Promise<void> {
    await Promise.all(
      admins.map((admin) =>
        this.until(`${admin.url} sees ${this.servers.length} servers alive`, async () => {
          const members: Array<{ state: string; address: string }> = await admin.get("/api/cluster-info");
          const states = members.map(({ state, address }) => `${address} ${state}`).join(", ");
          if (members.filter(({ state }) => state === "Alive").length < this.servers.length) throw new Error(states);
          return true;
        })
      ),
    );
  }

  /** Waits for a condition for as long as any server makes progress. */
  async until<T>(what: string, check: Check<T>): Promise<T> {
    return await this.#progress.until({ what, stalledAfterMs: AGREEMENT_STALLED_MS }, check);
  }

  /** Prints the tail of every server's log. */
  report(): void {
    for (const { settings, process } of this.servers.filter((server) => server.wasStarted)) {
      const ended = process.ended === undefined ? "running" : `ended with code ${process.ended.code}`;
      console.log(`--- server ${settings.zone}, ${ended}, logged ${process.lineCount} lines:`);
      console.log(process.lines.slice(-40).join("\n"));
    }
  }

  /** Kills the servers and removes their files. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.servers.map((server) => server.kill()));
    this.#httpClient?.close();
    await Deno.remove(this.directory, { recursive: true });
  }
}

/** The output format of `knot genkey`. */
const KEY = /^\S{32,}$/;

/** @throws {Error} when `knot` cannot be run, or is another program */
async function clusterKey({ binary, signal, progress = new ProgressWatch() }: ClusterOptions): Promise<string> {
  signal?.throwIfAborted();
  const genkey = new KnotProcess(["genkey"], { binary, signal });
  progress.follow(genkey);
  const awaited = { what: "knot genkey prints a key", stalledAfterMs: AGREEMENT_STALLED_MS };
  try {
    const { code } = await progress.during(awaited, () => genkey.finished);
    signal?.throwIfAborted();
    const key = genkey.lines.find((line) => KEY.test(line)); // The output may also contain runtime warnings.
    if (code === 0 && key !== undefined) return key;
    const output = genkey.lines.join("\n");
    throw new Error(
      `Cannot generate a key: "${binary ?? "knot"} genkey" ended with code ${code} and printed "${output}"`,
    );
  } finally {
    genkey.signal("SIGKILL");
  }
}
