import assert from "node:assert/strict";
import { until } from "../../tests/support/mod.ts";
import type { NamespaceCluster } from "../../tests/support/netns/mod.ts";
import { EtcdCluster } from "../peers/etcd_cluster.ts";

/** The value of every write. */
export const VALUE = "x".repeat(100);
/** The region in the middle, from which a leader reaches a quorum fastest on average. */
const LEADER_REGION = 1;
const LEADER_TIMEOUT_MS = 60_000;

let writes = 0;

/** Returns a name that no write has used yet. */
export function newName(): string {
  return `written_${writes++}`;
}

/** Writes one value through the server of a region. Rejects unless the write was acknowledged with its guarantee. */
export type Writer = (region: number, signal: AbortSignal) => Promise<unknown>;

/** Returns a writer that waits until `copies` servers have the write on disk. */
export function knotWriter({ admins }: NamespaceCluster, copies: number): Writer {
  const query = copies === 1 ? "" : `?wait=5s&copies=${copies}`;
  return async (region, signal) => {
    const { url, token } = admins[region];
    const { headers } = await post(`${url}/api/templatevars${query}`, { name: newName(), value: VALUE }, {
      signal,
      token,
    });
    if (copies > 1) assert.ok(parseInt(headers.get("knot-copies")!) >= copies, "The write has too few copies");
  };
}

/** Starts an etcd server beside each of the cluster's servers, with the leader in its best region. */
export async function startEtcd(stack: AsyncDisposableStack, { lab }: NamespaceCluster): Promise<Writer> {
  // etcd's tuning guide asks for a heartbeat of one round trip, and an election timeout of ten.
  const flags = ["--heartbeat-interval=250", "--election-timeout=2500", "--pre-vote"];
  const { urls } = stack.use(await EtcdCluster.start(lab.hosts, flags));
  await until("etcd's leader is in the middle", LEADER_TIMEOUT_MS, async () => {
    const { header, leader } = (await post(`${urls[LEADER_REGION]}/v3/maintenance/status`, {})).body;
    if (leader === header.member_id) return true;
    // Only the leader accepts this.
    const target = { targetID: header.member_id };
    await Promise.allSettled(urls.map((url) => post(`${url}/v3/maintenance/transfer-leadership`, target)));
  });
  return (region, signal) =>
    post(`${urls[region]}/v3/kv/put`, { key: btoa(newName()), value: btoa(VALUE) }, { signal });
}

async function post(url: string, json: unknown, { signal, token }: { signal?: AbortSignal; token?: string } = {}) {
  const headers = { "content-type": "application/json", ...token && { authorization: `Bearer ${token}` } };
  const response = await fetch(url, { method: "POST", headers, body: JSON.stringify(json), signal });
  const body = await response.json();
  assert.ok(response.ok, `POST ${url} returned ${response.status}: ${JSON.stringify(body)}`);
  return { body, headers: response.headers };
}
