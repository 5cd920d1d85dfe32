import { z } from "zod";
import type { Clock } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { type Sealer, SecretError } from "../../../model/accounts/mod.ts";
import { damagedError, type RepositoryKey, type RepositoryStore } from "../backend.ts";
import { CatalogEntry } from "../protocol.ts";
import { type Repository, REPOSITORY_KIND, repositoryOf } from "../repository.ts";
import { RepositoryLock } from "./repository_lock.ts";

const Catalog = z.looseObject({
  /** In order of admission. */
  entries: z.array(CatalogEntry.loose()),
  /** The restic IDs of snapshots that an unfinished prune has yet to delete. */
  expired_ids: z.array(z.string()),
  /** The snapshots that users have deleted: those whose data is not yet erased, and the IDs of the others. */
  deleting: z.array(CatalogEntry.loose()).optional(),
  deleted_ids: z.array(z.string()).optional(),
  pruned_at_ms: z.number(),
  checked_at_ms: z.number(),
  /** Running time of the server since the repository's space or user was deleted. */
  orphaned_ms: z.number(),
});

/**
 * The list of a repository's admitted snapshots, with the state of its maintenance. It is a file in the repository, so
 * that it survives the loss of the server's database. knot shows only the snapshots in the catalog, and takes their
 * times from it, because an untrusted worker wrote the times inside restic's own snapshots.
 */
export type Catalog = Readonly<z.output<typeof Catalog>>;

/** Dependencies of {@link StoredRepository}. */
export interface StoredRepositoryDeps {
  readonly node: Node;
  readonly store: RepositoryStore;
  readonly sealer: Sealer;
  readonly clock: Clock;
}

/** A repository in this server's storage: its record, its catalog and its lock. */
export class StoredRepository {
  readonly id: string;
  readonly lock: RepositoryLock;
  /** The catalog as this process last read or wrote it. */
  lastCatalog: Catalog | undefined;
  /** When a check by this process last found damage, by the cluster's clock. */
  damageFoundAtMs = 0;
  readonly #deps: StoredRepositoryDeps;

  constructor(deps: StoredRepositoryDeps, id: string) {
    this.#deps = deps;
    this.id = id;
    this.lock = new RepositoryLock(deps.clock);
  }

  get record(): Repository {
    const record = this.#deps.node.get(REPOSITORY_KIND, this.id);
    if (record === undefined) throw new Error(`The snapshot repository ${this.id} was deleted`);
    return repositoryOf(record);
  }

  get key(): RepositoryKey {
    const password = this.#deps.sealer.open(this.record.password);
    if (password) return { id: this.id, password };
    throw SecretError.unreadableOn(this.#deps.node, `the password of snapshot repository ${this.id}`);
  }

  async update(fields: Partial<Omit<Repository, "id">>): Promise<void> {
    const { kind } = await this.#deps.node.write([{ op: "update", kind: REPOSITORY_KIND, id: this.id, fields }]);
    if (kind !== "committed") throw new Error(`Cannot save the record of snapshot repository ${this.id}: ${kind}`);
  }

  /** @throws {StreamError} `damaged` if the catalog is missing or malformed */
  async readCatalog(signal?: AbortSignal): Promise<Catalog> {
    const text = await this.#deps.store.readCatalog(this.id, signal);
    try {
      return this.lastCatalog = Catalog.parse(JSON.parse(text ?? ""));
    } catch {
      throw damagedError(`its list of snapshots is ${text === undefined ? "missing" : "malformed"}`);
    }
  }

  async writeCatalog(catalog: Catalog): Promise<void> {
    await this.#deps.store.writeCatalog(this.id, JSON.stringify(catalog));
    this.lastCatalog = catalog;
  }
}
