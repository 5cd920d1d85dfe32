import assert from "node:assert/strict";
import { type ApiClient, releaseBinary, timed, until } from "../support/mod.ts";
import { inNamespace, type LinkRule, NamespaceCluster } from "../support/netns/mod.ts";
import { shell } from "../support/netns/shell.ts";
import { recordTiming } from "../support/timings.ts";

/** Below the minute after which knot 0.4 gives up on a silent connection, so only a redial can meet it. */
const REDIAL_TIMEOUT_MS = 30_000;
const TIMEOUT_MS = 90_000;

let writes = 0;

/** Writes an incompressible variable, and returns a function that waits until `reader` has it. */
async function write(writer: ApiClient, reader: ApiClient, bytes: number) {
  const value = crypto.getRandomValues(new Uint8Array(bytes * 3 / 4)).toBase64();
  const { templatevar_id: id } = await writer.create("/api/templatevars", { name: `written_${writes++}`, value });
  return (withinMs: number) => until(`${bytes} bytes arrive`, withinMs, () => reader.get(`/api/templatevars/${id}`));
}

async function stallsSeenBy(admin: ApiClient): Promise<Array<{ code: string; message: string }>> {
  const { problems } = await admin.get("/api/cluster-info/problems");
  return problems.filter(({ code }: { code: string }) => code === "replication_stalled");
}

/** Returns rules that drop the open connections between the servers, as a NAT does once it has lost them. */
async function openConnections({ lab: { hosts: [first, second] } }: NamespaceCluster): Promise<LinkRule[]> {
  const list = inNamespace(first.namespace, ["ss", "-tnH", "state", "established", "dst", second.address]);
  const pairs = [...(await shell([list.join(" ")])).matchAll(/:(\d+) +\S+:(\d+)/g)];
  assert.notEqual(pairs.length, 0);
  return pairs.flatMap(([, a, b]) =>
    [[a, b], [b, a]].map(([from, to]) => ({ protocol: "tcp" as const, sourcePort: Number(from), port: Number(to) }))
  );
}

async function replacesDeadConnections(cluster: NamespaceCluster): Promise<void> {
  const [current, peer] = cluster.admins;
  await (await write(current, peer, 8_000))(TIMEOUT_MS);
  await cluster.lab.drop(await openConnections(cluster));
  const arrival = await write(current, peer, 8_000);
  recordTiming("replace a silent connection", (await timed(() => arrival(REDIAL_TIMEOUT_MS))).elapsedMs);
  assert.notEqual(Math.max(...await cluster.lab.dropped()), 0);
}

async function reportsDroppedLargePackets(cluster: NamespaceCluster): Promise<void> {
  const [current, peer] = cluster.admins;
  await cluster.lab.drop([{ longerThan: 1_400 }]);
  const arrival = await write(current, peer, 8_000);
  const stall = await until("The stall is reported", TIMEOUT_MS, async () => (await stallsSeenBy(current))[0]);
  assert.match(stall.message, /^knot2 is not replicating.*drops large packets/);
  await cluster.lab.heal();
  await arrival(TIMEOUT_MS);
  await until("The report ends", TIMEOUT_MS, async () => (await stallsSeenBy(current)).length === 0);
}

/** Each write takes longer than the silence after which a connection is replaced. */
async function keepsSlowConnection(cluster: NamespaceCluster): Promise<void> {
  const [current, peer] = cluster.admins;
  await (await write(current, peer, 8_000))(TIMEOUT_MS);
  await cluster.lab.throttle(1, { kilobitsPerSecond: 128 });
  const arrivals = [];
  while (arrivals.length < 4) arrivals.push(await write(current, peer, 60_000));
  for (const arrival of arrivals) await arrival(TIMEOUT_MS);
  assert.deepEqual(
    cluster.servers.flatMap(({ process }) => process.lines.filter((line) => /is silent/.test(line))),
    [],
  );
}

Deno.test("real servers replace dead connections, report a path that drops large packets, and keep a slow one", async () => {
  const older = await releaseBinary("0.4");
  const cases = [
    { transport: "udp", scenarios: [replacesDeadConnections, reportsDroppedLargePackets] },
    { transport: "udp", peer: older, scenarios: [keepsSlowConnection, replacesDeadConnections] },
    { transport: "wss", scenarios: [replacesDeadConnections, reportsDroppedLargePackets] },
  ] as const;
  await using stack = new AsyncDisposableStack();
  const running: Promise<unknown>[] = [];
  for (const { transport, scenarios, ...rest } of cases) {
    const binaries = [undefined, "peer" in rest ? rest.peer : undefined];
    const cluster = stack.use(await NamespaceCluster.start({ servers: 2, transport, binaries }));
    const play = async () => {
      for (const scenario of scenarios) await scenario(cluster);
    };
    running.push(play().catch((error) => (cluster.report(), error)));
  }
  for (const error of await Promise.all(running)) if (error !== undefined) throw error;
});
