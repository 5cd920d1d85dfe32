/** A snapshot backend without restic, in which each volume is one opaque value. */

import { type ByteStream, messagesOf, sendJson, StreamError } from "../../src/channels/mod.ts";
import {
  damagedError,
  type FileListing,
  type PathQuery,
  type RepositoryAccess,
  type RepositoryKey,
  type RepositoryStore,
  type ReserveBytes,
  type SnapshotWorkers,
  type StoredPath,
} from "../../src/runtime/snapshots/mod.ts";

/** The contents of volumes in base64, by their path in the snapshot. */
type Contents = Record<string, string>;
type WorkerRequest = { readonly upload: Contents } | { readonly resticId: string };

const UPLOAD_ID = "0".repeat(64);

interface MemoryRepository {
  readonly snapshots: Map<string, Contents>;
  catalog?: string;
  inbox?: Contents;
  isDamaged?: boolean;
}

/** A snapshot server's disk, which outlives its processes. */
export class MemoryRepositories implements RepositoryStore {
  readonly repositories = new Map<string, MemoryRepository>();
  isFull = false;
  #admitted = 0;

  constructor(readonly storageId: string) {}

  open(): Promise<string> {
    return Promise.resolve(this.storageId);
  }

  test(): Promise<void> {
    return Promise.resolve();
  }

  locationOf(id: string): string {
    return `${this.storageId}/${id}`;
  }

  create({ id }: RepositoryKey): Promise<void> {
    return Promise.resolve(void this.repositories.set(id, { snapshots: new Map() }));
  }

  remove(id: string): Promise<void> {
    return Promise.resolve(void this.repositories.delete(id));
  }

  sizeOf(id: string): Promise<number> {
    const snapshots = [...this.repositories.get(id)?.snapshots.values() ?? []];
    return Promise.resolve(snapshots.reduce((sum, contents) => sum + bytesOf(contents), 0));
  }

  freeBytes(): Promise<number> {
    return Promise.resolve(this.isFull ? 0 : Infinity);
  }

  readCatalog(id: string): Promise<string | undefined> {
    return Promise.resolve(this.repositories.get(id)?.catalog);
  }

  writeCatalog(id: string, text: string): Promise<void> {
    if (this.isFull) return Promise.reject(new Error("No space left on device"));
    this.repositories.get(id)!.catalog = text;
    return Promise.resolve();
  }

  async serve(id: string, stream: ByteStream, reserve?: ReserveBytes): Promise<void> {
    const request = await receive<WorkerRequest>(stream), repository = await this.#intact(id);
    if ("upload" in request) {
      reserve!(bytesOf(request.upload));
      repository.inbox = request.upload;
    }
    await sendJson(stream, "upload" in request ? {} : repository.snapshots.get(request.resticId) ?? {});
    await stream.closed;
  }

  uploadsOf(id: string): Promise<string[]> {
    return Promise.resolve(this.repositories.get(id)?.inbox ? [UPLOAD_ID] : []);
  }

  async admit({ id }: RepositoryKey): Promise<string> {
    const { inbox, snapshots } = await this.#intact(id), resticId = String(++this.#admitted).padStart(64, "0");
    if (inbox === undefined) throw new Error("The upload contains no new snapshot");
    snapshots.set(resticId, inbox);
    await this.discardInbox(id);
    return resticId;
  }

  discardInbox(id: string): Promise<void> {
    delete this.repositories.get(id)?.inbox;
    return Promise.resolve();
  }

  async prune({ id }: RepositoryKey, resticIds: readonly string[]): Promise<void> {
    const { snapshots } = await this.#intact(id);
    for (const resticId of resticIds) snapshots.delete(resticId);
  }

  /** The reserve of a real server is enough for a deletion, which then frees the disk. */
  makeRoom(id: string): Promise<void> {
    this.isFull = false;
    return this.discardInbox(id);
  }

  async purge(key: RepositoryKey, keptResticIds: readonly string[]): Promise<void> {
    const { snapshots } = await this.#intact(key.id);
    await this.prune(key, [...snapshots.keys()].filter((resticId) => !keptResticIds.includes(resticId)));
  }

  async find(
    { id }: RepositoryKey,
    query: PathQuery,
  ): Promise<string[]> {
    const { snapshots } = await this.#intact(id);
    return query.resticIds.filter((resticId) => query.paths.some((path) => path in snapshots.get(resticId)!));
  }

  async check({ id }: RepositoryKey): Promise<void> {
    await this.#intact(id);
  }

  async list(key: RepositoryKey, at: StoredPath): Promise<FileListing> {
    const [{ length: size }] = await Array.fromAsync(this.dump(key, at));
    return { entry: { name: at.path, type: "file", size, modified_at: "" }, files: [], is_truncated: false };
  }

  async *dump({ id }: RepositoryKey, { resticId, path }: StoredPath): AsyncGenerator<Uint8Array> {
    yield volumeIn((await this.#intact(id)).snapshots.get(resticId) ?? {}, path);
  }

  #intact(id: string): Promise<MemoryRepository> {
    const repository = this.repositories.get(id);
    return repository && !repository.isDamaged
      ? Promise.resolve(repository)
      : Promise.reject(damagedError("simulated"));
  }
}

/** Creates workers that run in the real driver, and copy the `volumeContents` of its simulated engine. */
export function memoryWorkers(volumeContents: Map<string, Uint8Array>): SnapshotWorkers {
  return {
    prepare: () => Promise.resolve(),
    async start(driver, spec) {
      const worker = await driver.volumes.startWorker(spec);
      return {
        async backUp(access) {
          const upload = Object.fromEntries(
            access.paths.map((path) => [path, volumeContents.get(spec.volumes[path])?.toBase64() ?? ""]),
          );
          await exchange(access, { upload });
          return { uploadId: UPLOAD_ID, files: access.paths.length, bytes: bytesOf(upload), isComplete: true };
        },
        async restore(access, resticId, mode) {
          const contents = await exchange(access, { resticId });
          for (const path of access.paths) {
            const bytes = volumeIn(contents, path);
            if (mode === "merge" || mode === "mirror") volumeContents.set(spec.volumes[path], bytes);
          }
        },
        [Symbol.asyncDispose]: () => worker[Symbol.asyncDispose](),
      };
    },
  };
}

function exchange({ stream }: RepositoryAccess, request: WorkerRequest): Promise<Contents> {
  return sendJson(stream, request).then(() => receive<Contents>(stream)).finally(() => stream.reset());
}

async function receive<T>(stream: ByteStream): Promise<T> {
  for await (const message of messagesOf<T>(stream)) if (message.kind === "json") return message.value;
  throw new Error("The stream ended early");
}

function volumeIn(contents: Contents, path: string): Uint8Array {
  if (!(path in contents)) throw new StreamError("not_found", `The snapshot does not contain "${path}"`);
  return Uint8Array.fromBase64(contents[path]);
}

function bytesOf(contents: Contents): number {
  return Object.values(contents).join("").length;
}
