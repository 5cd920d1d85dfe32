import type { Entropy, Logger } from "../../../base/mod.ts";
import type { Node, WriteOutcome } from "../../../cluster/node/mod.ts";
import { readFields, type RecordView } from "../../../cluster/records/mod.ts";
import { ClusterSecret } from "./cluster_secret.ts";
import type { Sealer } from "./sealer.ts";

/** Singleton record for the cluster key. Absent until the first rotation. */
export const CLUSTER_KEY_RECORD = { kind: "cluster", id: "key" } as const;

/** Dependencies of {@link ClusterKey}. */
export interface ClusterKeyDeps {
  readonly node: Node;
  readonly sealer: Sealer;
  readonly entropy: Entropy;
  readonly log: Logger;
  /** `server.cluster.key` */
  readonly configured: string;
  /** Called on each rotation with the IDs of the existing members, which need not prove the new key. */
  readonly use: (key: string, members: ReadonlySet<string> | undefined) => void;
}

/** The key that admits new servers. After the first rotation, the replicated key overrides the configured one. */
export class ClusterKey {
  readonly #deps: ClusterKeyDeps;
  #current: string;

  constructor(deps: ClusterKeyDeps) {
    this.#deps = deps;
    this.#current = deps.configured;
    this.#refresh();
    deps.node.onChange(({ kind, id }) => {
      if (kind === CLUSTER_KEY_RECORD.kind && id === CLUSTER_KEY_RECORD.id) this.#refresh();
    });
  }

  get present(): string {
    return this.#current;
  }

  /**
   * Rotates the key through normal record replication.
   *
   * @param isCompromised rejects the old key immediately instead of after the commit, and also rotates the cluster
   * secret, because a stolen disk exposes both
   */
  async change(key: string, { isCompromised = false } = {}): Promise<WriteOutcome> {
    const { node, sealer, entropy, use } = this.#deps;
    const before = this.#record;
    const fields = { key: sealer.seal(key) };
    const sets = { members: this.#trustedMembers(before) };
    if (isCompromised) use(key, new Set(sets.members));
    const outcome = await node.write([
      { op: before === undefined ? "create" : "update", ...CLUSTER_KEY_RECORD, fields, sets },
      ...(isCompromised ? [new ClusterSecret({ node, entropy }).renewal()] : []),
    ]);
    if (isCompromised && outcome.kind !== "committed") {
      use(this.#current, this.#record && new Set(this.#record.sets.members));
    }
    return outcome;
  }

  /** Returns the legitimate members, excluding any that only claim membership under an old key. */
  #trustedMembers(record: RecordView | undefined): string[] {
    const known = record && new Set(record.sets.members);
    return this.#deps.node.status().members
      .filter(({ id, lastContactMs }) => known === undefined || known.has(id) || lastContactMs !== undefined)
      .map(({ id }) => id);
  }

  #refresh(): void {
    const record = this.#record;
    if (record === undefined) return;
    const { sealer, log, configured, use } = this.#deps;
    const key = sealer.open(readFields(record, { key: "" }).key) ?? "";
    if (key === "") {
      return log.error(
        "Cannot decrypt the current cluster key: set server.encrypt to the same value as on the other servers",
        {},
      );
    }
    const hasChanged = key !== this.#current;
    this.#current = key;
    use(key, new Set(record.sets.members));
    if (!hasChanged || key === configured) return;
    log.warn("The cluster key was rotated and server.cluster.key is outdated; using the current key", {
      wayOut: 'set server.cluster.key to the output of "knot cluster key"',
    });
  }

  get #record(): RecordView | undefined {
    return this.#deps.node.get(CLUSTER_KEY_RECORD.kind, CLUSTER_KEY_RECORD.id);
  }
}
