import { type Clock, type Logger, WorkQueue } from "../../../base/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import type { RepositoryStore } from "../backend.ts";
import { listRepositories } from "../repository.ts";

const TEST_INTERVAL_MS = 60_000;
/** The interval between tests while the storage is unusable. */
const RETRY_MS = 10_000;
const CLOSE_TIMEOUT_MS = 1_000;
/** The announced error is part of the member's metadata, which has to fit into one packet. The log has all of it. */
const ANNOUNCED_BYTES_MAX = 200;
/** Announced in place of the ID of a storage that has never been usable, so that users still get to see the cause. */
const UNIDENTIFIED = "unidentified";
const TEST = "test";

/** Dependencies of {@link StorageMonitor}. */
export interface StorageMonitorDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly store: RepositoryStore;
  readonly clock: Clock;
  readonly log: Logger;
  /** Announces the storage to the cluster, with the reason why it is unusable, or "". */
  readonly announceStorage: (storageId: string, error: string) => void;
}

/**
 * Tests a snapshot server's storage, and announces the result, which makes a failure a problem of the cluster. It tests
 * a write at startup and after any failure, and otherwise only a read. A failed test rejects no request, because a full
 * disk or a read-only key still allows restores.
 */
export class StorageMonitor {
  /** Undefined until the first test has ended, and while the storage has no ID. */
  storageId: string | undefined;
  /** Why the last test failed, or "". */
  error = "";
  readonly #deps: StorageMonitorDeps;
  readonly #queue: WorkQueue;
  #access: "read" | "write" = "write";
  #announcedId: string | undefined;

  /** `onChange` is called after the first test, and when the storage has become usable or got another ID. */
  constructor(deps: StorageMonitorDeps, onChange: () => void) {
    this.#deps = deps;
    this.#queue = new WorkQueue({
      clock: deps.clock,
      concurrency: 1,
      work: () => this.#test(onChange),
      onError: (error) => deps.log.error("Cannot announce the snapshot storage", { error: String(error) }),
    });
  }

  /** Tests a write now. */
  testWrite(): void {
    this.#access = "write";
    this.#queue.add(TEST);
  }

  close(): Promise<void> {
    return this.#queue.close(CLOSE_TIMEOUT_MS);
  }

  async #test(onChange: () => void): Promise<void> {
    const { node, nodeId, store, log, announceStorage } = this.#deps, access = this.error ? "write" : this.#access;
    let storageId = this.storageId, error = "";
    this.#access = "read";
    try {
      const own = listRepositories(node).filter(({ server_id }) => server_id === nodeId);
      storageId = await store.open(own.sort((a, b) => b.saved_at_ms - a.saved_at_ms));
      await store.test(access);
    } catch (cause) {
      // Some messages name a temporary file, whose random name would make each failure look like a new one.
      error = StreamError.from(cause).message.replace(/\.[\da-f-]{36}\.partial/g, "");
    }
    this.#queue.addAfter(TEST, error ? RETRY_MS : TEST_INTERVAL_MS);
    if (error === this.error && (storageId ?? UNIDENTIFIED) === this.#announcedId) return;
    if (error) log.error("Cannot use the snapshot storage", { error });
    else if (this.error) log.info("The snapshot storage is usable again");
    const isChanged = !error || storageId !== this.storageId;
    [this.storageId, this.error, this.#announcedId] = [storageId, error, storageId ?? UNIDENTIFIED];
    announceStorage(this.#announcedId, shortenError(error));
    if (isChanged) onChange();
  }
}

/**
 * Fits an error of the form "operation: cause. remedy" into {@link ANNOUNCED_BYTES_MAX}. The operation goes first,
 * because it only repeats the configured path or URL. If that is not enough, the middle of the rest goes too.
 */
export function shortenError(error: string): string {
  const fits = (text: string) => new TextEncoder().encode(text).length <= ANNOUNCED_BYTES_MAX;
  const cause = fits(error) ? error : error.replace(/^.*?: /, ""), characters = [...cause];
  let shortened = cause;
  for (let kept = ANNOUNCED_BYTES_MAX / 2; !fits(shortened); kept--) {
    shortened = `${characters.slice(0, kept).join("")} … ${characters.slice(-kept).join("")}`;
  }
  return shortened;
}
