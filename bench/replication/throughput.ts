import { Cluster, HttpConnection } from "../../tests/support/mod.ts";
import type { Row } from "../membership/row.ts";
import { measureWrites, type WriteLoad } from "../write_load.ts";
import type { Effort } from "./effort.ts";

const SERVERS = 5;
/** Concurrent clients, spread over the servers. */
export const CLIENTS = 8;
const PER_SECOND_MIN = 600;
const CPU_MS_MAX = 3;

/** Measures the write throughput and CPU cost of five real servers with eight clients. */
export async function* measureThroughput({ quick, signal }: Effort): AsyncGenerator<Row> {
  const watchMs = quick ? 5_000 : 30_000;
  const { perSecond, cpuMs, p50Ms } = await writesOfKnot({ servers: SERVERS, watchMs, signal });
  yield {
    what: `acknowledged writes, ${CLIENTS} clients, ${SERVERS} servers, real`,
    must: `≥ ${PER_SECOND_MIN}/s, ≤ ${CPU_MS_MAX} ms`,
    measured: `${Math.round(perSecond)}/s, ${cpuMs.toFixed(2)} ms`,
    passed: perSecond >= PER_SECOND_MIN && cpuMs <= CPU_MS_MAX,
    from: `new variables over ${watchMs / 1_000} s, each acknowledged after ${p50Ms.toFixed(1)} ms (p50); ` +
      `processor time of all servers together for each; ${navigator.hardwareConcurrency} processors`,
  };
}

/** Measures eight clients that create variables on a cluster of `servers` real servers. */
export async function writesOfKnot(
  { servers, watchMs, signal, binary }: { servers: number; watchMs: number; signal: AbortSignal; binary?: string },
): Promise<WriteLoad> {
  await using cluster = await Cluster.start({ servers, transport: "udp", signal, binary });
  const admins = await cluster.signIn();
  await cluster.allAlive(admins);
  using connections = new DisposableStack();
  const clients: HttpConnection[] = [];
  for (let index = 0; index < CLIENTS; index++) {
    const { url, token } = admins[index % servers];
    clients.push(connections.use(await HttpConnection.open({ url, token })));
  }
  const processes = cluster.servers.map(({ process }) => process);
  const request = (number: number) =>
    ["POST", "/api/templatevars", { name: `written_${number}`, value: "x".repeat(100) }] as const;
  return await measureWrites({ clients, processes, request, watchMs, signal });
}
