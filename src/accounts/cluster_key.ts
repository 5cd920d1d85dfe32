import type { Entropy, Logger } from "../base/mod.ts";
import type { Node, WriteOutcome } from "../node/mod.ts";
import { readFields, type RecordView } from "../records/mod.ts";
import { ClusterSecret } from "./cluster_secret.ts";
import type { Sealer } from "./sealer.ts";

/** The one record of its kind; absent until the key is changed for the first time. */
export const CLUSTER_KEY_RECORD = { kind: "cluster", id: "key" } as const;

/** What {@link ClusterKey} is made of. */
export interface ClusterKeyParts {
  readonly node: Node;
  readonly sealer: Sealer;
  readonly entropy: Entropy;
  readonly log: Logger;
  /** `server.cluster.key` */
  readonly configured: string;
  /** Hears of each change, with the ids of the servers that were in at that moment: they need not prove the new key. */
  readonly use: (key: string, members: ReadonlySet<string>) => void;
}

/**
 * The key that lets new servers in. The configured one counts until somebody changes it; from then on the replicated one does, whatever
 * configuration files say.
 */
export class ClusterKey {
  readonly #parts: ClusterKeyParts;
  #present: string;

  constructor(parts: ClusterKeyParts) {
    this.#parts = parts;
    this.#present = parts.configured;
    this.#look();
    parts.node.onChange(({ kind, id }) => {
      if (kind === CLUSTER_KEY_RECORD.kind && id === CLUSTER_KEY_RECORD.id) this.#look();
    });
  }

  get present(): string {
    return this.#present;
  }

  /**
   * Changes it on every server, as fast as any record travels.
   *
   * @param newSecret changes the cluster's secret as well, in the same write: both are on the disk of a stolen server
   */
  change(key: string, { newSecret = false } = {}): Promise<WriteOutcome> {
    const { node, sealer, entropy } = this.#parts;
    const before = this.#record;
    const fields = { key: sealer.seal(key) };
    const sets = { members: this.#insiders(before) };
    return node.write([
      { op: before === undefined ? "create" : "update", ...CLUSTER_KEY_RECORD, fields, sets },
      ...(newSecret ? [new ClusterSecret({ node, entropy }).renewal()] : []),
    ]);
  }

  /** Members that belong here: the list may also have some that only say so, under an old key. */
  #insiders(record: RecordView | undefined): string[] {
    const known = record && new Set(record.sets.members);
    return this.#parts.node.status().members
      .filter(({ id, lastContactMs }) => known === undefined || known.has(id) || lastContactMs !== undefined)
      .map(({ id }) => id);
  }

  #look(): void {
    const record = this.#record;
    if (record === undefined) return;
    const { sealer, log, configured, use } = this.#parts;
    const key = sealer.open(readFields(record, { key: "" }).key) ?? "";
    if (key === "") {
      return log.error(
        "Cannot decrypt the current cluster key: set server.encrypt to the same value as on the other servers",
        {},
      );
    }
    const isNews = key !== this.#present;
    this.#present = key;
    use(key, new Set(record.sets.members));
    if (!isNews || key === configured) return;
    log.warn("The cluster key was rotated and server.cluster.key is outdated; using the current key", {
      wayOut: 'set server.cluster.key to the output of "knot cluster key"',
    });
  }

  get #record(): RecordView | undefined {
    return this.#parts.node.get(CLUSTER_KEY_RECORD.kind, CLUSTER_KEY_RECORD.id);
  }
}
