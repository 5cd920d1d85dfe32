import { type ApiClient, Cluster, until } from "../../support/mod.ts";
import { OLD_KEY } from "../../support/encryption_keys.ts";
import { type EngineVariant, type RealEngine, startEngine } from "../../support/engines/real_engine.ts";
import { snapshotFlags } from "../../support/engines/snapshots.ts";
import { DEADLINE_MS, Workstation } from "../../support/engines/ssh_client.ts";

/** The `server.encrypt` of all servers. */
export const ENCRYPT_KEY = OLD_KEY;

/** A server's roles. */
export interface Role {
  readonly engine?: EngineVariant;
  /** Makes it a snapshot server, with these further flags. */
  readonly stores?: readonly string[];
}

/** Real servers in the zones `au`, `gb` and `us`, each with its own engine. Clients use the last server. */
export interface SnapshotFixture extends AsyncDisposable {
  readonly cluster: Cluster;
  readonly api: ApiClient;
  readonly machine: Workstation;
  /** Holds the `server.snapshots.dir` of each server, named by its index. */
  readonly directory: string;
  /** Reads a series from the last server's metrics. */
  metric(series: string): Promise<number>;
  /** Kills a server, and waits until the last one has noticed. */
  kill(index: number): Promise<void>;
  /** The same, and deletes its engine and data. */
  destroy(index: number): Promise<void>;
}

/** Starts a {@link SnapshotFixture}, optionally with the executable of an earlier release. */
export async function startSnapshotFixture(roles: readonly Role[], binary?: string): Promise<SnapshotFixture> {
  await using stack = new AsyncDisposableStack();
  const directory = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const machines = roles.map(() => stack.use(new AsyncDisposableStack()));
  const hostFlag = ({ name, host }: RealEngine) => [`--${name}-host`, host];
  const flags = await Array.fromAsync(roles, async ({ engine, stores }, index) => [
    ...engine ? hostFlag(machines[index].use(await startEngine(engine))) : [],
    ...snapshotFlags(stores && `${directory}/${index}`),
    ...stores ?? [],
    `--encrypt=${ENCRYPT_KEY}`,
  ]);
  const cluster = stack.use(
    await Cluster.start({ servers: roles.length, transport: "udp", binary, serverArgs: (index) => flags[index] }),
  );
  const api = (await cluster.signIn()).at(-1)!;
  const machine = stack.use(await Workstation.create(api));
  const metric = async (series: string) => {
    const response = await fetch(`${api.url}/metrics`, { headers: { Authorization: `Bearer ${api.token}` } });
    return parseFloat((await response.text()).split(`\n${series} `)[1]);
  };
  const kill = async (index: number) => {
    await cluster.servers[index].kill();
    const path = `/api/recoverable-spaces?node_id=knot${index + 1}`;
    await until("The host is lost", DEADLINE_MS, async () => (await api.get(path)).spaces.length > 0);
  };
  const destroy = async (index: number) => {
    await Promise.all([kill(index), machines[index].disposeAsync()]);
    await machine.run(`rm -rf ${cluster.servers[index].dataDir} ${directory}/${index}`);
  };
  const resources = stack.move();
  return {
    cluster,
    api,
    machine,
    directory,
    metric,
    kill,
    destroy,
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}
