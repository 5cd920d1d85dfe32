import { HttpConnection, releaseBinary } from "../../tests/support/mod.ts";
import { LAST_RELEASE, REGRESSION_RATIO_MAX } from "../last_release.ts";
import { CLIENTS, writesOfKnot } from "../replication/throughput.ts";
import { measureWrites, type WriteLoad } from "../write_load.ts";
import type { Comparison } from "./comparison.ts";
import { EtcdCluster } from "./etcd_cluster.ts";

const SERVERS = 5;
const WATCH_MS = 20_000;

/** Sends the same writes to a cluster of knot, of its last release and of etcd in turn, each over its HTTP API. */
export async function* compareWrites(signal: AbortSignal): AsyncGenerator<Comparison> {
  const ours = await writesOfKnot({ servers: SERVERS, watchMs: WATCH_MS, signal });
  const binary = await releaseBinary(LAST_RELEASE);
  const previous = await writesOfKnot({ servers: SERVERS, watchMs: WATCH_MS, signal, binary });
  const theirs = await writesOfEtcd(signal);
  const what = `${CLIENTS} clients, ${SERVERS} servers`;
  yield { what: `writes a second, ${what}`, peer: "etcd", ours: ours.perSecond, theirs: theirs.perSecond, unit: "/s" };
  const cpu = { what: "processor time of each, all servers", ours: ours.cpuMs, unit: " ms" };
  yield { ...cpu, peer: "etcd", theirs: theirs.cpuMs };
  yield { ...cpu, peer: LAST_RELEASE, theirs: previous.cpuMs, ratioMax: REGRESSION_RATIO_MAX };
}

async function writesOfEtcd(signal: AbortSignal): Promise<WriteLoad> {
  await using cluster = await EtcdCluster.start(SERVERS);
  using connections = new DisposableStack();
  const clients: HttpConnection[] = [];
  for (let index = 0; index < CLIENTS; index++) {
    clients.push(connections.use(await HttpConnection.open({ url: cluster.urls[index % SERVERS] })));
  }
  const request = (number: number) =>
    ["POST", "/v3/kv/put", { key: btoa(`written_${number}`), value: btoa("x".repeat(100)) }] as const;
  return await measureWrites({ clients, processes: cluster.processes, request, watchMs: WATCH_MS, signal });
}
