import type { Cluster } from "../../../tools/local_cluster/cluster.ts";
import { HttpConnection } from "../http_connection.ts";
import { flood, type FloodReport } from "./flood.ts";
import { TARGETS } from "./hostile_requests.ts";

/** Interval between a reader's requests: frequent, but not a load of its own. */
const READ_INTERVAL_MS = 20;
const PASSWORD = "correct-horse";
/** Size of each template's job and volumes. */
const TEXT_BYTES = 256 * 1_024;

/** The duration, concurrency and data set of a flood test. */
export interface FloodTestPlan {
  readonly seconds: number;
  readonly connections: number;
  /** Number of maximum-size templates that each list request must process. */
  readonly templates: number;
  /** See `FloodPlan.only`. */
  readonly only?: string;
}

/** The effect of a flood on other users. */
export interface FloodTestResult {
  /** Another user's template list latencies per server, starting with the flooded one. */
  readonly waitsMs: ReadonlyArray<readonly number[]>;
  /** Log lines in which a server marked another one suspect or dead. */
  readonly suspicions: readonly string[];
  readonly responses: FloodReport;
}

/** Floods the first server as one user, while another lists the templates on every server. */
export async function runFloodTest(cluster: Cluster, plan: FloodTestPlan): Promise<FloodTestResult> {
  const [admin, ...others] = await cluster.signIn();
  await cluster.allAlive([admin, ...others]);
  await admin.create("/api/users", { username: TARGETS.user, email: "flooded@example.com", password: PASSWORD });
  await admin.create("/api/users", { username: "reader", email: "reader@example.com", password: PASSWORD });
  await admin.create("/api/templates", { name: TARGETS.template, platform: "docker" });
  await admin.create("/api/templatevars", { name: TARGETS.variable });
  for (let at = 0; at < plan.templates; at++) {
    const text = `# ${at}\n`.padEnd(TEXT_BYTES, "image: debian\n");
    await admin.create("/api/templates?wait=5s", { name: `long ${at}`, platform: "manual", job: text, volumes: text });
  }
  const { token } = await cluster.servers[0].api.signIn("reader@example.com", PASSWORD);
  const readers = await Promise.all(cluster.servers.map(({ url }) => HttpConnection.open({ url, token })));
  await Promise.all(readers.map(timeRead)); // Warm up, because the first request decodes every template.
  const linesBefore = cluster.servers.map(({ process }) => process.lineCount);
  const stop = new AbortController();
  const reading = readers.map((reader) => waitsOf(reader, stop.signal));
  try {
    const responses = await flood({ ...plan, url: admin.url, token: admin.token! });
    stop.abort();
    const waitsMs = await Promise.all(reading);
    const suspicions = cluster.servers.flatMap(({ process }, at) =>
      process.lines.slice(linesBefore[at] - process.lineCount).filter((line) => /\bstate=(suspect|dead)\b/.test(line))
    );
    return { waitsMs, suspicions, responses };
  } finally {
    stop.abort();
    await Promise.allSettled(reading);
    readers.forEach((reader) => reader[Symbol.dispose]());
  }
}

async function waitsOf(reader: HttpConnection, signal: AbortSignal): Promise<number[]> {
  const waitsMs: number[] = [];
  while (!signal.aborted) {
    waitsMs.push(await timeRead(reader));
    await new Promise((resolve) => setTimeout(resolve, READ_INTERVAL_MS));
  }
  return waitsMs;
}

async function timeRead(reader: HttpConnection): Promise<number> {
  const startedMs = performance.now();
  const { status, body } = await reader.request("GET", "/api/templates");
  if (status !== 200) throw new Error(`GET /api/templates returned ${status}: ${body}`);
  return performance.now() - startedMs;
}
