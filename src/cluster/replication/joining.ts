import { isLive, type Member, type Membership, type NodeId, type NodeMetadata } from "../membership/mod.ts";
import type { Commits, Job } from "./commits.ts";
import type { ReplicationEnv } from "./effect.ts";
import type { Peers } from "./peers.ts";

/** Interval at which a joining server checks for a fully synced peer. */
const CHECK_INTERVAL_MS = 5_000;
/** Consecutive checks without such a peer (one minute) after which the server serves incomplete data. */
const FAILED_CHECKS_MAX = 12;

/** Explains why an empty server must not join the cluster of these live members, or returns undefined if it may. */
export type JoinCheck = (members: readonly NodeMetadata[]) => string | undefined;

/**
 * Tracks the cluster that this server belongs to. Its ID is loaded from disk, created by setup, or adopted from the
 * first populated peer. Servers of different clusters never exchange records.
 */
export class Joining {
  /** The peer whose cluster this empty server has declined to join, and the reason. */
  obstacle: { readonly address: string; readonly result: string } | undefined;
  /** The adopted cluster ID is being committed. */
  #isAdopting = false;
  #isJoining: boolean;
  #failedChecks = 0;

  constructor(
    private readonly env: ReplicationEnv,
    private readonly membership: Membership,
    private readonly peers: Peers,
    private readonly commits: Commits,
    stored: { readonly clusterId: string | undefined; readonly isJoining: boolean },
    private readonly checkJoin: JoinCheck = () => undefined,
  ) {
    peers.clusterId = stored.clusterId;
    this.#isJoining = stored.isJoining;
  }

  /** True until the initial sync has completed. */
  get isJoining(): boolean {
    return this.#isAdopting || this.#isJoining;
  }

  /** The join state as announced in this server's metadata. */
  get metadata(): Pick<NodeMetadata, "clusterId" | "isJoining"> {
    return { clusterId: this.peers.clusterId ?? "", isJoining: this.#isJoining ? true : undefined };
  }

  start(): void {
    if (this.#isJoining) this.env.after(CHECK_INTERVAL_MS, "join");
  }

  /** Starts a new cluster after first-run setup. */
  setUp(clusterId: string): void {
    this.peers.clusterId = clusterId;
    this.#announce();
  }

  /** Handles a member's metadata. An empty server joins its cluster. */
  observeMember({ state, metadata }: Member): void {
    if (this.peers.clusterId !== undefined || this.#isAdopting || !isLive(state) || !metadata?.clusterId) return;
    if (!metadata.isJoining && this.#mayJoin(metadata)) this.#adopt(metadata.clusterId);
  }

  /** Handles a completed sync with `partner`. */
  syncCompleted(partner: NodeId): void {
    if (this.#isJoining && !this.peers.isJoining(partner)) this.#end("Received the cluster's records");
  }

  /** Handles the timer `join`. */
  checkPeers(): void {
    if (!this.#isJoining) return;
    const hasSyncedPeer = this.peers.live.some((id) => !this.peers.isJoining(id));
    this.#failedChecks = hasSyncedPeer ? 0 : this.#failedChecks + 1;
    if (this.#failedChecks < FAILED_CHECKS_MAX) return this.env.after(CHECK_INTERVAL_MS, "join");
    this.#end("No fully synced member is reachable: serving incomplete data");
  }

  #mayJoin({ clusterId, address }: NodeMetadata): boolean {
    const members = [...this.membership.members.all()]
      .flatMap(({ state, metadata }) => isLive(state) && metadata?.clusterId === clusterId ? [metadata] : []);
    const result = this.checkJoin(members);
    if (result === this.obstacle?.result) return result === undefined;
    this.obstacle = result === undefined ? undefined : { address, result };
    if (result !== undefined) this.env.log("warn", "Not joining the cluster", { reason: `${address} ${result}` });
    this.env.emit({ kind: "status" });
    return result === undefined;
  }

  #adopt(clusterId: string): void {
    this.#isAdopting = true;
    this.commits.queueRow("cluster", { table: "cluster", clusterId, isJoining: true });
    const job: Job = {
      apply: () => {},
      stored: () => {
        this.#isAdopting = false;
        this.#isJoining = true;
        this.peers.clusterId = clusterId;
        this.env.log("info", "Joining a cluster", { clusterId });
        this.#announce();
        this.env.after(CHECK_INTERVAL_MS, "join");
        // Peers ignore comparisons until they know this server's cluster ID.
        for (const id of this.peers.live) this.membership.introduce(this.membership.members.get(id)!, "stream");
      },
      failed: (reason) => {
        this.#isAdopting = false; // The next status from a member triggers a retry.
        this.env.log("warn", "Cannot store the cluster ID: retrying", { reason });
      },
    };
    if (!this.commits.add(job)) this.#isAdopting = false;
  }

  #end(message: string): void {
    this.#isJoining = false;
    this.env.log("info", message);
    this.commits.queueRow("cluster", { table: "cluster", clusterId: this.peers.clusterId!, isJoining: false });
    this.#announce();
  }

  #announce(): void {
    this.membership.updateMetadata(this.metadata);
    this.env.emit({ kind: "status" });
  }
}
