import type { Entropy, Logger } from "../../../base/mod.ts";
import type { Node, WriteOutcome } from "../../../cluster/node/mod.ts";
import { readFields, type RecordView } from "../../../cluster/records/mod.ts";
import { newSecret } from "../credentials/secret.ts";
import { ClusterSecret } from "./cluster_secret.ts";
import { rejectOnSecretError, SecretError } from "./secret_error.ts";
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
  /** Undefined while this server cannot decrypt the replicated key. */
  #current: string | undefined;

  constructor(deps: ClusterKeyDeps) {
    this.#deps = deps;
    this.#current = deps.configured;
    this.#refresh();
    deps.node.onChange(({ kind, id }) => {
      if (kind === CLUSTER_KEY_RECORD.kind && id === CLUSTER_KEY_RECORD.id) this.#refresh();
    });
  }

  /** The current key. @throws {SecretError} if this server cannot decrypt it */
  get present(): string {
    if (this.#current === undefined) throw SecretError.unreadable("the current cluster key");
    return this.#current;
  }

  /**
   * Rotates the key through normal record replication.
   *
   * @param isCompromised rejects the old key immediately instead of after the commit, and also rotates the cluster
   * secret, because a stolen disk exposes both
   */
  async change(key: string, { isCompromised = false } = {}): Promise<WriteOutcome> {
    return await rejectOnSecretError(() => this.#change(key, { isCompromised }));
  }

  async #change(key: string, { isCompromised }: { isCompromised: boolean }): Promise<WriteOutcome> {
    const { node, sealer, entropy, use } = this.#deps;
    const before = this.#record;
    const fields = { key: sealer.seal(key) };
    const sets = { members: this.#trustedMembers(before) };
    if (isCompromised) use(key, new Set(sets.members));
    const outcome = await node.write([
      { op: before === undefined ? "create" : "update", ...CLUSTER_KEY_RECORD, fields, sets },
      ...(isCompromised ? [new ClusterSecret({ node, entropy }).renewal()] : []),
    ]);
    if (isCompromised && outcome.kind !== "committed") this.#apply();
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
    const { node, sealer, log, configured } = this.#deps;
    const key = sealer.open(readFields(record, { key: "" }).key) || undefined;
    const hasChanged = key !== this.#current;
    // A server that the last rotation does not list has joined since, which took the current key in its file.
    this.#current = key ?? (record.sets.members.includes(node.status().nodeId) ? undefined : configured);
    this.#apply();
    if (key === undefined) {
      return log.error(
        "Cannot decrypt the current cluster key: set server.encrypt to the same value as on the other servers",
        { admitsNewServers: this.#current !== undefined },
      );
    }
    if (!hasChanged || key === configured) return;
    log.warn("The cluster key was rotated and server.cluster.key is outdated; using the current key", {
      wayOut: 'set server.cluster.key to the output of "knot cluster key"',
    });
  }

  /** Activates the current key. Without one, a random key admits nobody, whereas the configured key may be retired. */
  #apply(): void {
    const { entropy, use } = this.#deps, record = this.#record;
    use(this.#current ?? newSecret(entropy), record && new Set(record.sets.members));
  }

  get #record(): RecordView | undefined {
    return this.#deps.node.get(CLUSTER_KEY_RECORD.kind, CLUSTER_KEY_RECORD.id);
  }
}
