import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { assertMounted, type MountTables, writeDurableFile } from "../../../base/mod.ts";
import type { KnownRepository } from "../backend.ts";

const ID_FILE = "storage-id";
/** An operator creates this file to make the server use the disk that is there now. */
const ACCEPT_FILE = "accept-disk";

/**
 * Tells the snapshot disk from whatever else can be at its path: the bare mount point, an empty replacement, or another
 * server's disk. A snapshot that was written there would be gone once the right disk is back.
 *
 * The disk has a random ID in the file `storage-id`, which also follows the directory to another server. The server
 * keeps a copy in its data directory, so that it still knows which ID to expect after a restart.
 */
export class DiskIdentity {
  readonly #root: string;
  readonly #memoryFile: string;
  readonly #mountTables: MountTables | undefined;
  #expectedId: string | undefined;

  constructor({ root, memoryFile, mountTables }: { root: string; memoryFile: string; mountTables?: MountTables }) {
    this.#root = resolve(root);
    this.#memoryFile = memoryFile;
    this.#mountTables = mountTables;
  }

  /** Returns the ID that the disk should have. Assigns one at the first start, and when an operator accepts a disk. */
  async identify(repositories: readonly KnownRepository[]): Promise<string> {
    const acceptFile = join(this.#root, ACCEPT_FILE);
    if (!existsSync(acceptFile)) {
      return this.#expectedId ??= await this.#recall() ?? await this.#remember(await this.#firstId(repositories));
    }
    this.#expectedId = await this.#remember(await this.#readId() ?? await this.#assignId());
    await Deno.remove(acceptFile);
    return this.#expectedId;
  }

  /** Throws unless the expected disk is there. */
  async verify(): Promise<void> {
    const id = await this.#readId();
    if (id !== undefined && id === this.#expectedId) return;
    const cause = id === undefined ? "is not mounted, or was replaced" : "was swapped for another one";
    throw new Error(
      `The snapshot disk at ${this.#root} ${cause}. Mount the right disk. To continue without its snapshots, ` +
        `create the file ${ACCEPT_FILE} in that directory`,
    );
  }

  /** knot 0.4 kept no copy of the ID, but the records of the repositories that it created here name their disk. */
  async #firstId(repositories: readonly KnownRepository[]): Promise<string> {
    const id = await this.#readId(), here = repositories.filter(({ location }) => dirname(location) === this.#root);
    if (here.length > 0 && !here.some(({ storage_id }) => storage_id === id)) return here[0].storage_id;
    if (id !== undefined) return id;
    await assertMounted(this.#root, this.#mountTables);
    return await this.#assignId();
  }

  async #assignId(): Promise<string> {
    const id = crypto.randomUUID();
    await Deno.mkdir(this.#root, { recursive: true, mode: 0o700 });
    await writeDurableFile(join(this.#root, ID_FILE), id);
    return id;
  }

  async #readId(): Promise<string | undefined> {
    return (await Deno.readTextFile(join(this.#root, ID_FILE)).catch(ignoreMissing))?.trim();
  }

  /** Returns the remembered ID, unless `server.snapshots.dir` has changed since. */
  async #recall(): Promise<string | undefined> {
    const [id, root] = (await Deno.readTextFile(this.#memoryFile).catch(ignoreMissing))?.split("\n") ?? [];
    return root === this.#root ? id : undefined;
  }

  async #remember(id: string): Promise<string> {
    await writeDurableFile(this.#memoryFile, `${id}\n${this.#root}\n`);
    return id;
  }
}

/** Turns the error about a missing file into undefined, and rethrows any other. */
export function ignoreMissing(error: unknown): undefined {
  if (!(error instanceof Deno.errors.NotFound)) throw error;
}
