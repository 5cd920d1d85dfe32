import { join } from "node:path";
import { KnotProcess, until } from "../../tests/support/mod.ts";
import { inNamespace, launcher, NetworkLab } from "../../tests/support/netns/mod.ts";

const SERF = "/usr/bin/serf";
const START_TIMEOUT_MS = 30_000;
/** Time allowed after an outage for all agents to see each other as alive. */
const REUNION_TIMEOUT_MS = 60_000;

/** Serf agents with their default profile, for local networks, each in a network namespace. */
export class SerfCluster implements AsyncDisposable {
  readonly lab: NetworkLab;
  readonly processes: KnotProcess[] = [];
  readonly #folder: string;

  private constructor(lab: NetworkLab, directory: string) {
    this.lab = lab;
    this.#folder = directory;
  }

  /** Starts `count` agents and waits until all see each other as alive. */
  static async start(count: number): Promise<SerfCluster> {
    const cluster = new SerfCluster(await NetworkLab.create(count), await Deno.makeTempDir({ prefix: "knot-serf-" }));
    try {
      for (const index of cluster.lab.hosts.keys()) await cluster.#spawn(index);
      await cluster.allAlive(START_TIMEOUT_MS);
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #spawn(index: number): Promise<void> {
    const { hosts } = this.lab;
    const { namespace, address } = hosts[index];
    const binary = await launcher(join(this.#folder, agentName(index)), namespace, SERF);
    const join_ = index === 0 ? [] : [`-retry-join=${hosts[0].address}`, "-retry-interval=1s"];
    this.processes.push(
      new KnotProcess(["agent", `-bind=${address}`, `-node=${agentName(index)}`, ...join_], { binary }),
    );
  }

  /** Checks whether a log line reports the agent at `index` as failed. */
  saysFailed(line: string, index: number): boolean {
    return line.includes(`EventMemberFailed: ${agentName(index)} `);
  }

  /** Rejoins the agent at `index` immediately, because its automatic retry can take 30 s. */
  async rejoin(index: number): Promise<void> {
    const other = this.lab.hosts[(index + 1) % this.lab.hosts.length];
    await this.#serf(index, ["join", other.address]);
    await this.allAlive(REUNION_TIMEOUT_MS);
  }

  async allAlive(withinMs: number): Promise<void> {
    await until("Every serf agent is alive everywhere", withinMs, async () => {
      for (const index of this.lab.hosts.keys()) {
        const { members } = JSON.parse(await this.#serf(index, ["members", "-status=alive", "-format=json"]));
        if (members.length < this.lab.hosts.length) throw new Error(`${agentName(index)} sees ${members.length}`);
      }
      return true;
    });
  }

  async #serf(index: number, args: readonly string[]): Promise<string> {
    const [command, ...rest] = inNamespace(this.lab.hosts[index].namespace, [SERF, ...args]);
    const { success, stdout, stderr } = await new Deno.Command(command, { args: rest }).output();
    const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
    if (!success) throw new Error(`serf ${args.join(" ")}: ${text(stderr) || text(stdout)}`);
    return text(stdout);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const process of this.processes) process.signal("SIGKILL");
    await Promise.all(this.processes.map((process) => process.finished));
    await this.lab[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }
}

function agentName(index: number): string {
  return `agent-${index + 1}`;
}
