/** The snapshot server: the member that stores repositories. */

import { type CancelTimer, type Entropy, Mutex, withTimeout, WorkQueue } from "../../../base/mod.ts";
import { closeStream, StreamError, writeAll } from "../../../channels/mod.ts";
import type { LinkChannel } from "../../../cluster/links/mod.ts";
import { RECORD_ID_ENTROPY_BYTES, recordId } from "../../../cluster/records/mod.ts";
import { repositoriesWithoutBackup } from "../password_backups.ts";
import { type AccessGrant, type CatalogEntry, type StoreRequest, UPLOAD_DISCARDED } from "../protocol.ts";
import { listRepositories, type Repository, REPOSITORY_KIND, storageServers } from "../repository.ts";
import { Capacity, type SizeLimits } from "./capacity.ts";
import { check, maintain, type MaintenanceDeps, recordDamage } from "./maintenance.ts";
import { findPaths, inventoryOf, purge } from "./purge.ts";
import { StorageMonitor, type StorageMonitorDeps } from "./storage_monitor.ts";
import { StoredRepository, type StoredRepositoryDeps } from "./stored_repository.ts";

const MAINTENANCE_INTERVAL_MS = 3_600_000;
/** Lets a starting server catch up with its peers first. */
const FIRST_MAINTENANCE_DELAY_MS = 15_000;
/** How long a listing of snapshots waits for the storage. The member that asks gives up after eight seconds. */
const CATALOG_TIMEOUT_MS = 6_000;
/** How long the error of a failed admission waits for the repository to be measured, which needs the storage too. */
const MEASURE_TIMEOUT_MS = 3_000;
const CLOSE_TIMEOUT_MS = 1_000;
const PASSWORD_BYTES = 32;
/** Maximum number of snapshots per repository and length of their entries, so that a catalog fits into one link message. */
const ENTRIES_MAX = 2_000, ENTRIES_LENGTH_MAX = 1_500_000;
/** Maximum number of concurrent listings and downloads, each of which is a restic process. */
const BROWSERS_MAX = 16;
/** Maximum number of repositories in maintenance at a time, so that one long check does not stop all pruning. */
const MAINTENANCE_CONCURRENCY = 2;

/** Dependencies of {@link SnapshotServer}. */
export interface SnapshotServerDeps extends MaintenanceDeps, StoredRepositoryDeps, StorageMonitorDeps {
  readonly config: MaintenanceDeps["config"] & SizeLimits;
  readonly entropy: Entropy;
}

type Incoming = LinkChannel<StoreRequest>;

/** Serves the requests of `protocol.ts`, and maintains the repositories in the background. */
export class SnapshotServer {
  readonly #deps: SnapshotServerDeps;
  readonly #repositories = new Map<string, StoredRepository>();
  readonly #capacity: Capacity;
  readonly #monitor: StorageMonitor;
  /** The IDs of the repositories that are due for maintenance. */
  readonly #maintenance: WorkQueue;
  /** The running time of this server that each repository's next maintenance has to account for. */
  readonly #elapsedMs = new Map<string, number>();
  /** For each repository with an admission in progress, the function that cancels it if the upload ID matches. */
  readonly #admissions = new Map<string, (uploadId: string) => void>();
  readonly #closing = new AbortController();
  readonly #creation = new Mutex();
  /**
   * The repositories that a worker has reported as damaged since the last maintenance. Each is checked only once in
   * that time, because an untrusted worker could otherwise cause endless checks.
   */
  readonly #suspected = new Map<string, "unchecked" | "checked">();
  #cancelMaintenance: CancelTimer = () => {};
  #maintainedMs: number;
  #browsers = 0;

  constructor(deps: SnapshotServerDeps) {
    const { clock, config, log } = this.#deps = deps;
    this.#maintainedMs = clock.monotonicMs();
    this.#capacity = new Capacity(config, () => this.#owned().reduce((sum, { bytes }) => sum + bytes, 0));
    this.#monitor = new StorageMonitor(deps, () => this.#maintainAfter(FIRST_MAINTENANCE_DELAY_MS));
    this.#maintenance = new WorkQueue({
      clock,
      concurrency: MAINTENANCE_CONCURRENCY,
      work: (id, releaseSlot) => this.#maintain(id, releaseSlot),
      onError: (error, id) => {
        const name = deps.node.get(REPOSITORY_KIND, id)?.fields.name;
        log.warn("Cannot maintain a snapshot repository", { name, repository: id, error: String(error) });
      },
    });
  }

  start(): void {
    this.#monitor.testWrite();
  }

  async close(): Promise<void> {
    this.#closing.abort(new StreamError("unreachable", "The snapshot server is shutting down"));
    this.#cancelMaintenance();
    await Promise.all([this.#monitor.close(), this.#maintenance.close(CLOSE_TIMEOUT_MS)]);
  }

  /** Handles a request of a member, which has authorized its user. */
  async handle(incoming: Incoming): Promise<void> {
    const { request } = incoming, { store } = this.#deps;
    const { storageId, error } = this.#monitor;
    if (storageId === undefined) throw new StreamError("unreachable", error || "The snapshot storage is not ready");
    const signal = cancellationOf(incoming);
    if (request.op === "upload") return await this.#monitored(this.#upload(request, incoming, signal));
    const repository = this.#repository(request.repositoryId), { id } = repository;
    const respond = (response?: unknown) => closeStream(incoming.accept(response));
    switch (request.op) {
      case "admit":
        return await respond(await this.#monitored(this.#admitUpload(repository, request, signal)));
      case "cancel":
        return await respond(this.#admissions.get(id)?.(request.uploadId));
      case "catalog":
        return await respond(await this.#listEntries(repository, signal));
      case "inventory":
        return await respond(await inventoryOf(repository, signal));
      case "find":
        return await this.#browse(
          repository,
          signal,
          () => findPaths(this.#deps, repository, { paths: request.paths, signal }).then(respond),
        );
      case "purge":
        if (!this.#owned().some((owned) => owned.id === id)) throw new Error("Another server writes the repository");
        return await respond(
          await purge(this.#deps, repository, { ids: request.ids, signal }).finally(() => this.#capacity.release(id)),
        );
      case "suspect":
        return await respond(await this.#suspect(repository));
      case "read":
        return await repository.lock.read(signal, () => store.serve(id, incoming.accept(grantOf(repository))));
      case "list":
        return await this.#browse(
          repository,
          signal,
          async () => respond(await store.list(repository.key, request, signal)),
        );
      case "dump":
        return await this.#browse(
          repository,
          signal,
          () => writeAll(incoming.accept(), store.dump(repository.key, request, signal)),
        );
    }
  }

  /** Has the storage tested if a write fails, so that operators see the problem at once. */
  #monitored(write: Promise<void>): Promise<void> {
    return write.catch((error) => {
      if (!(error instanceof StreamError)) this.#monitor.testWrite();
      throw error;
    });
  }

  /** While the storage does not respond, uses the last known catalog, so that a restore can begin and wait for it. */
  async #listEntries(repository: StoredRepository, signal: AbortSignal): Promise<readonly CatalogEntry[]> {
    const catalog = await withTimeout(this.#deps.clock, CATALOG_TIMEOUT_MS, repository.readCatalog(signal)) ??
      repository.lastCatalog;
    if (catalog) return catalog.entries;
    throw new StreamError("unreachable", this.#monitor.error || "The snapshot storage is not responding");
  }

  async #upload(request: StoreRequest<"upload">, incoming: Incoming, signal: AbortSignal): Promise<void> {
    const { store } = this.#deps;
    const repository = await this.#find(request, signal) ?? await this.#findOrCreate(request, signal);
    await repository.lock.upload(signal, async () => {
      const { entries } = await repository.readCatalog(signal);
      if (entries.length >= ENTRIES_MAX || JSON.stringify(entries).length >= ENTRIES_LENGTH_MAX) {
        throw new StreamError(
          "limit",
          `The repository is full with ${entries.length} snapshots. Delete some (knot spaces snapshots NAME --delete ID), ` +
            "or wait until they are pruned",
        );
      }
      const reserve = this.#capacity.begin(repository.record, await store.freeBytes());
      const stream = incoming.accept({ ...grantOf(repository), parentId: entries.at(-1)?.restic_id });
      await store.serve(repository.id, stream, reserve).catch((error) => stream.reset(error));
      const code = (await stream.closed)?.code;
      if (code === "limit" || code === UPLOAD_DISCARDED) await this.#discardUpload(repository);
      return (await store.uploadsOf(repository.id)).length > 0;
    });
  }

  /** Searches again under a lock, so that two spaces with one home volume do not both create its repository. */
  async #findOrCreate(request: StoreRequest<"upload">, signal: AbortSignal): Promise<StoredRepository> {
    using _lock = await this.#creation.lock(signal);
    return await this.#find(request, signal) ?? await this.#create(request, signal);
  }

  async #find(
    { subjects, userId }: StoreRequest<"upload">,
    signal: AbortSignal,
  ): Promise<StoredRepository | undefined> {
    // A subject has several intact repositories once a damaged one has been repaired. The newest is continued.
    for (const { id, subject, user_id, damage } of this.#owned().sort((a, b) => b.saved_at_ms - a.saved_at_ms)) {
      if (!subjects.includes(subject) || user_id !== userId || damage !== "") continue;
      const repository = this.#repository(id);
      await repository.update({ server_id: this.#deps.nodeId, location: this.#deps.store.locationOf(id) });
      if (await repository.readCatalog(signal).catch((error) => recordDamage(this.#deps, repository, error))) {
        return repository;
      }
    }
  }

  /**
   * Creates a repository. Its record is written last, so that a crash leaves at most an empty repository without one.
   */
  async #create(
    { subjects: [subject], userId, name }: StoreRequest<"upload">,
    signal: AbortSignal,
  ): Promise<StoredRepository> {
    const { node, nodeId, store, sealer, clock, entropy } = this.#deps;
    const id = recordId(clock.wallMs(), entropy(RECORD_ID_ENTROPY_BYTES)), password = entropy(PASSWORD_BYTES).toHex();
    const nowMs = node.agreedWallMs();
    const sealedPassword = sealer.seal(password); // Fails with the wrong server.encrypt, before anything is created.
    await store.create({ id, password }, signal);
    await new StoredRepository(this.#deps, id)
      .writeCatalog({ entries: [], expired_ids: [], pruned_at_ms: nowMs, checked_at_ms: nowMs, orphaned_ms: 0 });
    const location = { server_id: nodeId, storage_id: this.#monitor.storageId!, location: store.locationOf(id) };
    const fields = { ...location, subject, name, user_id: userId, password: sealedPassword };
    const { kind } = await node.write([{ op: "create", kind: REPOSITORY_KIND, id, fields }]);
    if (kind !== "committed") throw new Error(`Cannot record the snapshot repository of "${name}": ${kind}`);
    return this.#repository(id);
  }

  async #admitUpload(repository: StoredRepository, request: StoreRequest<"admit">, signal: AbortSignal): Promise<void> {
    // A request that comes too late must not touch the inbox, which may hold the next upload by now.
    if (!(await this.#deps.store.uploadsOf(repository.id)).includes(request.uploadId)) {
      throw new Error("The snapshot server no longer has the upload. Take the snapshot again");
    }
    await repository.lock.admit(signal, () => this.#admit(repository, request));
  }

  async #admit(repository: StoredRepository, { uploadId, entry, name, ageMs }: StoreRequest<"admit">): Promise<void> {
    const { node, store, clock } = this.#deps, { id } = repository, cancel = new AbortController();
    const at_ms = Math.round(node.agreedWallMs() - ageMs);
    this.#admissions.set(id, (cancelledId) => {
      if (cancelledId === uploadId) {
        cancel.abort(new StreamError(UPLOAD_DISCARDED, "A user has cancelled the snapshot"));
      }
    });
    try {
      const catalog = await repository.readCatalog(cancel.signal);
      const restic_id = await store.admit(repository.key, uploadId, cancel.signal);
      await repository.writeCatalog({ ...catalog, entries: [...catalog.entries, { ...entry, restic_id, at_ms }] });
      await repository.update({ name, saved_at_ms: at_ms, is_complete: entry.is_complete });
    } catch (error) {
      // A rejected upload can also leave data behind, until the next prune.
      await withTimeout(clock, MEASURE_TIMEOUT_MS, this.#measure(repository));
      throw error;
    } finally {
      this.#admissions.delete(id);
    }
    await this.#measure(repository);
  }

  /** Records a repository's size after an admission. A failure does not change whether the snapshot was saved. */
  async #measure(repository: StoredRepository): Promise<void> {
    const { store, log } = this.#deps, { id } = repository;
    await store.sizeOf(id).then((bytes) => repository.update({ bytes }))
      .catch((error) => log.warn("Cannot measure a snapshot repository", { repository: id, error: String(error) }));
    this.#capacity.release(id);
  }

  async #discardUpload({ id }: StoredRepository): Promise<void> {
    await this.#deps.store.discardInbox(id);
    this.#capacity.release(id);
  }

  async #browse(repository: StoredRepository, signal: AbortSignal, task: () => Promise<void>): Promise<void> {
    if (this.#browsers >= BROWSERS_MAX) throw new StreamError("limit", "The snapshot server is busy. Try again later");
    this.#browsers++;
    await repository.lock.read(signal, task).finally(() => this.#browsers--);
  }

  async #suspect(repository: StoredRepository): Promise<void> {
    const { id } = repository;
    // The damage may be in the inbox.
    await repository.lock.write(this.#closing.signal, () => this.#discardUpload(repository));
    if (this.#suspected.has(id) || !this.#owned().some((owned) => owned.id === id)) return;
    this.#suspected.set(id, "unchecked");
    this.#maintenance.add(id);
  }

  #maintainAfter(delayMs: number): void {
    this.#cancelMaintenance();
    if (this.#closing.signal.aborted) return;
    this.#cancelMaintenance = this.#deps.clock.after(delayMs, () => this.#scheduleMaintenance());
  }

  #scheduleMaintenance(): void {
    const { node, clock, log } = this.#deps;
    this.#maintainAfter(MAINTENANCE_INTERVAL_MS);
    const elapsedMs = clock.monotonicMs() - this.#maintainedMs;
    this.#maintainedMs += elapsedMs;
    for (const [id, state] of this.#suspected) if (state === "checked") this.#suspected.delete(id);
    for (const { id } of this.#owned()) {
      this.#elapsedMs.set(id, (this.#elapsedMs.get(id) ?? 0) + elapsedMs);
      this.#maintenance.add(id);
    }
    const repositories = repositoriesWithoutBackup(node).length;
    if (repositories > 0) {
      log.warn('The passwords of some snapshot repositories are in no backup: run "knot admin backup"', {
        repositories,
      });
    }
  }

  async #maintain(id: string, releaseSlot: () => void): Promise<void> {
    const repository = this.#repository(id), { lock } = repository;
    if (lock.isBusy) releaseSlot(); // The other repositories need not wait for this one's upload.
    await lock.write(this.#closing.signal, async () => {
      if (this.#suspected.get(id) === "unchecked") {
        this.#suspected.set(id, "checked");
        await check(this.#deps, repository, 100);
      }
      const elapsedMs = this.#elapsedMs.get(id);
      this.#elapsedMs.delete(id);
      if (elapsedMs !== undefined) await maintain(this.#deps, repository, elapsedMs);
    });
    if (this.#deps.node.get(REPOSITORY_KIND, id) === undefined) this.#repositories.delete(id);
  }

  /** Lists the repositories that this server writes. */
  #owned(): Repository[] {
    const { node, nodeId } = this.#deps, servers = storageServers(node), { members } = node.status();
    // The repositories of a removed member pass to the server with the lowest ID among those that reach the same
    // storage.
    const isSuccessor = servers.every(({ id, storageId }) => storageId !== this.#monitor.storageId || id >= nodeId);
    return listRepositories(node).filter(({ storage_id, server_id }) =>
      storage_id === this.#monitor.storageId &&
      (server_id === nodeId || (isSuccessor && !members.some(({ id }) => id === server_id)))
    );
  }

  #repository(id: string): StoredRepository {
    if (this.#deps.node.get(REPOSITORY_KIND, id)?.fields.storage_id !== this.#monitor.storageId) {
      throw new StreamError("unreachable", `The snapshot server does not have repository ${id}`);
    }
    const repository = this.#repositories.get(id) ?? new StoredRepository(this.#deps, id);
    this.#repositories.set(id, repository);
    return repository;
  }
}

/** Returns a signal that aborts when the member cancels its request, or the link to it is lost. */
function cancellationOf({ closed }: Incoming): AbortSignal {
  const controller = new AbortController();
  void closed.then((reason) => controller.abort(StreamError.from(reason)));
  return controller.signal;
}

function grantOf({ key }: StoredRepository): AccessGrant {
  return { repositoryId: key.id, password: key.password };
}
