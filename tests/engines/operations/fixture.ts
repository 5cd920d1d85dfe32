import assert from "node:assert/strict";
import type { OperationReport } from "../../../src/model/spaces/mod.ts";
import { openEngine } from "../../../src/runtime/drivers/mod.ts";
import { Cluster, knot, releaseBinary, until } from "../../support/mod.ts";
import { startEngine } from "../../support/engines/real_engine.ts";
import { snapshotFlags, takeSnapshot } from "../../support/engines/snapshots.ts";
import { DEADLINE_MS } from "../../support/engines/ssh_client.ts";
import { Gate } from "./gate.ts";
import { createMovableSpace, manifest, shell, untilRunning } from "../move/space.ts";

/** Gives the space a file that is large enough for the gate to stall. */
export const REWRITE_LARGE_FILE = "head -c 3000000 /dev/urandom >/work/random";

/**
 * Starts two hosts behind a {@link Gate}: `knot1` in zone `au`, and `knot2` in zone `gb`, optionally with knot 0.4. Clients
 * use `knot3`, which stores the snapshots and hosts nothing. The space `shop` runs on `knot1`, and has a snapshot.
 */
export async function startOperationsFixture({ withOldHost = false } = {}) {
  await using stack = new AsyncDisposableStack();
  const directory = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const engines = [stack.use(await startEngine("docker")), stack.use(await startEngine("docker"))];
  const gate = stack.use(new Gate()), oldBinary = await releaseBinary("0.4");
  const hosts = await Array.fromAsync(engines, ({ host }, index) => gate.relay(host, `${directory}/${index}.sock`));
  const serverArgs = (index: number) =>
    index < 2 ? [...snapshotFlags(), "--docker-host", hosts[index]] : snapshotFlags(`${directory}/snapshots`);
  const cluster = stack.use(await Cluster.prepare({ servers: 3, transport: "udp", serverArgs }));
  if (withOldHost) cluster.servers[1].binary = oldBinary;
  await Promise.all(cluster.servers.map((server) => server.start()));
  await cluster.setUp();
  await Promise.all(cluster.servers.map((server) => server.ready()));
  const api = (await cluster.signIn())[2];
  await createMovableSpace(api, { files: 1, withUserVolume: false });
  await shell(api, REWRITE_LARGE_FILE);
  const snapshot_id = await takeSnapshot(api, "shop"), saved = await manifest(api), resources = stack.move();

  const operationOf = async (space: string, kind: string): Promise<OperationReport> => {
    const { operations } = await api.get(`/api/spaces/${space}/operations`);
    return operations.find((operation: OperationReport) => operation.kind === kind);
  };
  const untilPhase = (space: string, kind: string, phase: string): Promise<OperationReport> =>
    until(`The ${kind} is ${phase}`, DEADLINE_MS, async () => {
      const operation = await operationOf(space, kind);
      assert.equal(operation.phase, phase, operation.message);
      return operation;
    });
  /** Lists what the engines hold: the temporary containers, and the volumes other than knot's own. */
  const contents = async () => {
    const found = { workers: [] as string[], volumes: [] as string[] };
    for (const [index, real] of engines.entries()) {
      using engine = openEngine(real);
      const workers = (await engine.containers({})).filter(({ labels }) => !labels["knot.space"]);
      const volumes = (await engine.volumes({})).filter(({ labels }) => labels["knot.space"]);
      found.workers.push(...workers.map(({ name }) => name));
      found.volumes.push(...volumes.map(({ name }) => `knot${index + 1} ${name}`).sort());
    }
    return found;
  };
  return {
    cluster,
    snapshot_id,
    /** The manifest of the files in that snapshot. */
    saved,
    api,
    gate,
    directory,
    oldBinary,
    operationOf,
    untilPhase,
    contents,
    /** Runs a command line without quoted words. */
    cli: (line: string, { binary, url = api.url }: { binary?: string; url?: string } = {}) =>
      knot(line.split(" "), { binary, cwd: binary && directory, env: { KNOT_SERVER: url, KNOT_TOKEN: api.token! } }),
    /** Sends a request that must succeed. */
    async send(method: "POST" | "DELETE", path: string, input?: object) {
      const { status, body } = await api.request(method, path, input);
      assert.ok(status < 300, `${method} ${path}: ${body?.error}`);
      return body;
    },
    /** Waits until the space runs in a zone, and compares the manifest of its files. */
    async assertFiles(expected: string, zone: string) {
      await until(`The space runs in zone ${zone}`, DEADLINE_MS, async () => await untilRunning(api) === zone);
      assert.equal(await until("The space responds", DEADLINE_MS, () => manifest(api)), expected);
    },
    /** Kills a server with SIGKILL, and starts it again. */
    async crash(index: number) {
      await cluster.servers[index].kill();
      gate.release();
      await cluster.servers[index].start();
      await cluster.servers[index].ready();
    },
    /** Waits until no temporary container is left, and the engines have these volumes and `added` more. */
    async untilClean(volumes: readonly string[], { added = 0 } = {}) {
      await until("Nothing is left behind", DEADLINE_MS, async () => {
        const found = await contents();
        assert.deepEqual(found.workers, []);
        assert.deepEqual(found.volumes.filter((name) => volumes.includes(name)), volumes);
        assert.equal(found.volumes.length, volumes.length + added, found.volumes.join());
        return true;
      });
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}
