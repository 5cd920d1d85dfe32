import { newClusterSecrets } from "../../model/accounts/mod.ts";
import { assert } from "../../base/mod.ts";
import { CLUSTER_ID_KEY, commitRows, withSchedulerScope } from "../../cluster/node/mod.ts";
import {
  applyWrite,
  packRecord,
  RECORD_ID_ENTROPY_BYTES,
  recordId,
  type RecordState,
} from "../../cluster/records/mod.ts";
import { NODE_ID_KEY, RESTRICTION_KEY, type Row } from "../../cluster/storage/mod.ts";
import type { RestoreTarget } from "./restore_plan.ts";

/**
 * Returns the rows that make a database the first server of a new cluster: cluster ID, secret, node ID and `records`.
 * The server generates its key pair at its first start.
 *
 * @param options `clusterKey` overrides the configured cluster key, and `predecessorId` names the cluster whose
 * scheduler workloads the new one takes over
 */
export function newClusterRows(
  { entropy, nowMs, sealer }: RestoreTarget,
  options: { nodeId?: string; clusterKey?: string; predecessorId?: string; records?: readonly RecordState[] },
): Row[] {
  const newId = () => recordId(nowMs, entropy(RECORD_ID_ENTROPY_BYTES));
  const { nodeId = newId(), clusterKey, predecessorId, records = [] } = options;
  const clusterId = predecessorId ? withSchedulerScope(newId(), { of: predecessorId }) : newId();
  const secrets = newClusterSecrets({ entropy, sealer, nodeId, clusterKey }).map((write) => {
    const result = applyWrite(undefined, write, { nodeId, wallMs: nowMs });
    assert(result.kind === "applied", "Cannot create the cluster's secrets");
    return result.state;
  });
  const mutations = commitRows([
    { table: "cluster", clusterId, isJoining: false },
    ...[...secrets, ...records].map((state) =>
      ({ table: "record", kind: state.kind, id: state.id, packed: packRecord(state) }) as const
    ),
  ]);
  return [
    { key: NODE_ID_KEY, value: new TextEncoder().encode(nodeId) },
    ...mutations.filter((mutation): mutation is Row => mutation.value !== undefined),
  ];
}

/** Reports whether a row ties a database to its former cluster: identity, members, keys and sessions. */
export function belongsToFormerCluster({ key: [table, kind] }: Row): boolean {
  if (table === RESTRICTION_KEY[0] && kind === RESTRICTION_KEY[1]) return false; // The restricted records stay too.
  return table === "meta" || table === "member" || (table === "record" && (kind === "session" || kind === "cluster"));
}

/** Returns the cluster ID in a database's rows. */
export function clusterIdOf(rows: readonly Row[]): string | undefined {
  const row = rows.find(({ key }) => key.join() === CLUSTER_ID_KEY.join());
  return row && new TextDecoder().decode(row.value);
}
