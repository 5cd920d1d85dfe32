import { join } from "node:path";
import { ApiClient } from "./api_client.ts";
import type { Certificates } from "./certificates.ts";
import { type Check, FatalCheckError } from "./deadline.ts";
import { type KnotOptions, KnotProcess } from "./knot_process.ts";
import { ProgressWatch } from "./progress_watch.ts";

/** A start fails after this long without progress. */
const START_STALLED_MS = 20_000;

/** The documented time limit of a graceful stop. */
export const STOP_TIMEOUT_MS = 5_000;

/** Log lines included in the error for an exited server. */
const LAST_LINES = 20;

export type ClusterTransport = "udp" | "wss";

/** The settings of a server. Its ports stay the same across restarts. */
export interface ServerSettings {
  readonly zone: string;
  /** Default: this machine's name. */
  readonly hostname?: string;
  /** The directory for its knot.toml and data. */
  readonly directory: string;
  readonly port: number;
  /** Absent for a standalone server. */
  readonly cluster?: {
    readonly transport: ClusterTransport;
    /** For `udp`; with `wss` the cluster is on the server's own port. */
    readonly clusterPort: number;
    readonly key: string;
    readonly peers: readonly string[];
  };
  /** A container engine to write into knot.toml. */
  readonly engine?: { readonly name: string; readonly host: string };
  readonly certificates?: Certificates;
  readonly httpClient?: Deno.HttpClient;
  /** Shared by servers that wait for each other. Defaults to a private one. */
  readonly progress?: ProgressWatch;
  readonly binary?: string;
  readonly env?: Record<string, string>;
  readonly args?: readonly string[];
}

/** Returns a server's address for `server.cluster.advertise_addr` and `peers`. */
export function clusterAddress(port: number, clusterPort: number, transport: ClusterTransport): string {
  return transport === "udp" ? `127.0.0.1:${clusterPort}` : `wss://127.0.0.1:${port}/`;
}

/** A real server, whose directory persists across restarts. */
export class Server {
  readonly settings: ServerSettings;
  readonly url: string;
  /** Not signed in. */
  readonly api: ApiClient;
  /** The executable for the next start; `undefined` is the version under test. Change it to upgrade the server. */
  binary: string | undefined;
  readonly #progress: ProgressWatch;
  #process: KnotProcess | undefined;

  constructor(settings: ServerSettings, host = "127.0.0.1") {
    const { certificates, port, httpClient, progress = new ProgressWatch() } = settings;
    this.settings = settings;
    this.binary = settings.binary;
    this.url = `${certificates === undefined ? "http" : "https"}://${host}:${port}`;
    this.#progress = progress;
    this.api = new ApiClient(this.url, { httpClient, progress });
  }

  get wasStarted(): boolean {
    return this.#process !== undefined;
  }

  get process(): KnotProcess {
    if (this.#process === undefined) throw new Error(`Server ${this.settings.zone} was never started`);
    return this.#process;
  }

  /** The path of its knot.toml, which exists after the first start. */
  get configFile(): string {
    return join(this.settings.directory, "knot.toml");
  }

  get dataDir(): string {
    return join(this.settings.directory, "data");
  }

  /** Starts the process without waiting. `flags` apply to this start only. */
  async spawn(flags: readonly string[] = [], { entry }: Pick<KnotOptions, "entry"> = {}): Promise<void> {
    await Deno.mkdir(this.settings.directory, { recursive: true });
    await Deno.writeTextFile(this.configFile, this.toml(), { mode: 0o600 }); // The file contains the cluster key.
    const args = ["server", "--config", this.configFile, ...this.settings.args ?? [], ...flags];
    this.#process = new KnotProcess(args, { binary: this.binary, entry, env: this.settings.env });
    this.#progress.follow(this.#process);
  }

  /** Starts the process and waits for any HTTP response. */
  async start(): Promise<void> {
    await this.spawn();
    await this.untilResponding();
  }

  async untilResponding(): Promise<void> {
    await this.#until("responds", async () => (await this.api.request("GET", "/healthz")).status === 200);
  }

  /** Waits until the server is ready. */
  async ready(): Promise<void> {
    await this.#until("is ready", async () => {
      const { status, body } = await this.api.request("GET", "/readyz");
      if (status !== 200) throw new Error(`/readyz returned ${status}: ${JSON.stringify(body)}`);
      return true;
    });
  }

  /** Waits until the server offers setup, and returns the one-time token. */
  async setupToken(): Promise<string> {
    const file = join(this.dataDir, "setup-token");
    return await this.#until("offers setup", async () => (await Deno.readTextFile(file)).trim() || undefined);
  }

  /** Sends SIGTERM without waiting. */
  requestStop(): void {
    this.process.signal("SIGTERM");
  }

  /** Sends SIGTERM, and returns the exit code and the shutdown time. */
  async stop(): Promise<{ code: number; elapsedMs: number }> {
    const started = performance.now();
    this.requestStop();
    const awaited = { what: `server ${this.settings.zone} stops`, stalledAfterMs: 2 * STOP_TIMEOUT_MS };
    await this.#progress.during(awaited, () => this.process.finished);
    return { code: this.process.ended!.code, elapsedMs: Math.round(performance.now() - started) };
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(): Promise<void> {
    this.#process?.signal("SIGKILL");
    await this.#process?.finished;
  }

  toml(): string {
    const { zone, hostname = "", port, cluster, certificates, engine } = this.settings;
    const text = (value: string) => JSON.stringify(value);
    const lines = [
      "[server]",
      `listen = ${text(`127.0.0.1:${port}`)}`,
      `url = ${text(this.url)}`,
      `zone = ${text(zone)}`,
      `hostname = ${text(hostname)}`,
      `data_dir = ${text(this.dataDir)}`,
      // Never discover the user's engines. Tests that start their own pass --docker-host or --podman-host.
      ...["docker", "podman"].map((name) => `${name}.host = ${text(engine?.name === name ? engine.host : "")}`),
    ];
    if (cluster !== undefined) {
      const address = clusterAddress(port, cluster.clusterPort, cluster.transport);
      lines.push("[server.cluster]", `advertise_addr = ${text(address)}`, `key = ${text(cluster.key)}`);
      lines.push(`peers = [${cluster.peers.map(text).join(", ")}]`);
      if (cluster.transport === "udp") lines.push(`bind_addr = ${text(address)}`);
    }
    if (certificates !== undefined) {
      lines.push("[server.tls]", `cert_file = ${text(certificates.certFile)}`);
      lines.push(`key_file = ${text(certificates.keyFile)}`, `ca_file = ${text(certificates.caFile)}`);
    }
    return lines.join("\n") + "\n";
  }

  /** Waits for a condition, and fails early if the server exits. */
  async #until<T>(what: string, check: Check<T>): Promise<T> {
    const awaited = { what: `server ${this.settings.zone} at ${this.url} ${what}`, stalledAfterMs: START_STALLED_MS };
    return await this.#progress.until(awaited, () => {
      if (this.process.ended !== undefined) throw this.exitError();
      return check();
    });
  }

  /** Creates an error with the server's exit status and log tail. */
  exitError(): FatalCheckError {
    const { ended, lines } = this.process;
    const cause = ended?.signal ? `was ended by ${ended.signal}` : `ended with code ${ended?.code}`;
    const output = lines.length === 0 ? "It logged nothing." : lines.slice(-LAST_LINES).join("\n");
    return new FatalCheckError(`Server ${this.settings.zone} at ${this.url} ${cause}:\n${output}`);
  }
}
