import type { Clock, Logger } from "../../base/mod.ts";
import { archiveDatabase, openKvStore, type RecordStore, type RowKey } from "../storage/mod.ts";
import type { Node } from "./contract.ts";
import type { ForgetOutcome } from "./node.ts";
import { readStoredIdentity } from "./rows.ts";

/** Present once this server's cluster has been in contact with another one, which `--adopt` may then join. */
const MET_FOREIGN_CLUSTER: RowKey = ["meta", "met-foreign-cluster"];

/** The reason for starting with an empty database: to join another cluster, or to be reseeded. */
export type FreshStart = "adopt" | "reseed";

/** A rejected `--adopt` or `--reseed`. Nothing was changed. */
export class FreshStartError extends Error {
  override readonly name = "FreshStartError";
}

/** Result of {@link archiveLocalData}. */
export interface ArchivedDatabase {
  /** The new path of the database. */
  readonly path: string;
  /** Undefined where the database could not be read. */
  readonly formerNodeId: string | undefined;
}

/**
 * Renames the local database, so that the server starts empty under a new ID and syncs from the cluster.
 *
 * @param options `peers` are the configured peers, excluding this server
 * @throws {FreshStartError} if there are no peers, no data, or no other cluster to adopt
 * @throws {StoreError} if the directory is locked or the file cannot be moved
 */
export async function archiveLocalData({ how, dataDir, peers, clock, log }: {
  how: FreshStart;
  dataDir: string;
  peers: readonly string[];
  clock: Clock;
  log: Logger;
}): Promise<ArchivedDatabase> {
  const errorPrefix = `Cannot start with --${how}`;
  if (peers.length === 0) {
    throw new FreshStartError(
      `${errorPrefix}: no other server is configured to sync from; add one to server.cluster.peers`,
    );
  }
  const formerNodeId = how === "adopt"
    ? await checkAdoptable({ dataDir, errorPrefix, log })
    : await readNodeId({ dataDir, log });
  const path = await archiveDatabase({ dataDir, clock });
  if (path === undefined) {
    throw new FreshStartError(`${errorPrefix}: there is no database in "${dataDir}"; start without --${how}`);
  }
  log.warn("Moved the local database aside: the server starts empty with a new ID and syncs from the cluster", {
    path,
    formerNodeId,
    wayBack: `stop the server, move "${path}" (and its -wal) back to its old name, remove knot.lock, and start again`,
  });
  if (formerNodeId === undefined) {
    log.warn("Cannot read this server's former ID: remove it with knot cluster forget", { dataDir });
  }
  return { path, formerNodeId };
}

/** Removes this server's former ID from the cluster once it is reported down. Returns a function that cancels this. */
export function forgetFormerId(
  { node, formerNodeId, log }: {
    node: Pick<Node, "status" | "onStatus"> & { forget(id: string): ForgetOutcome };
    formerNodeId: string;
    log: Logger;
  },
): () => void {
  const forgetIfDown = () => {
    const former = node.status().members.find(({ id }) => id === formerNodeId);
    if (former === undefined || former.state === "alive" || former.state === "suspect") return;
    unsubscribe();
    if (node.forget(formerNodeId) === "forgotten") log.info("Removed the former ID of this server", { formerNodeId });
  };
  const unsubscribe = node.onStatus(forgetIfDown);
  return unsubscribe;
}

/**
 * Stores that another cluster was met, as soon as that is reported. Foreign members are not stored, so `--adopt` has no
 * other evidence that there is a cluster to adopt. Returns a function that cancels this.
 */
export function rememberForeignContact(
  { node, store, log }: { node: Pick<Node, "status" | "onStatus">; store: RecordStore; log: Logger },
): () => void {
  const unsubscribe = node.onStatus(() => {
    if (!node.status().problems.some(({ code }) => code === "foreign_cluster")) return;
    unsubscribe();
    store.commit([{ key: MET_FOREIGN_CLUSTER, value: new TextEncoder().encode("yes") }])
      .catch((error) => log.warn("Cannot store the contact with another cluster: --adopt may be rejected", { error }));
  });
  return unsubscribe;
}

/** Checks that the data belongs to another cluster, and returns the server's former ID. */
async function checkAdoptable(
  { dataDir, errorPrefix, log }: { dataDir: string; errorPrefix: string; log: Logger },
): Promise<string | undefined> {
  await using store = await openKvStore({ dataDir, readOnly: true, log });
  const { nodeId, clusterId, members } = await readStoredIdentity(store);
  if (clusterId === undefined) {
    throw new FreshStartError(
      `${errorPrefix}: this server belongs to no cluster yet and joins one automatically; start without --adopt`,
    );
  }
  const peerClusterIds = members.filter(({ id, state }) => id !== nodeId && state !== "left")
    .map(({ metadata }) => metadata?.clusterId ?? "").filter((known) => known !== "");
  const knowsOnlyOwnCluster = peerClusterIds.length > 0 && peerClusterIds.every((known) => known === clusterId);
  if (knowsOnlyOwnCluster && await store.get(MET_FOREIGN_CLUSTER) === undefined) {
    throw new FreshStartError(
      `${errorPrefix}: this server belongs to the cluster already, and has met no other; start without --adopt. ` +
        "To discard its data all the same and sync from its peers, use --reseed",
    );
  }
  return nodeId;
}

/** Reads the server's ID. Returns undefined if the database is too damaged. */
async function readNodeId({ dataDir, log }: { dataDir: string; log: Logger }): Promise<string | undefined> {
  try {
    await using store = await openKvStore({ dataDir, readOnly: true, log });
    return (await readStoredIdentity(store)).nodeId;
  } catch {
    return undefined;
  }
}
