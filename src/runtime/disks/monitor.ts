import { type Clock, formatBytes, type Logger, WorkQueue } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { findSpace, statusOf } from "../../model/spaces/mod.ts";
import { type DiskUsage, type DriverRegistry, minimumFreeBytes } from "../drivers/mod.ts";
import type { DiskReserve } from "./reserve.ts";

const MIB = 1024 * 1024;
const CHECK_INTERVAL_MS = 2_000;
const CLOSE_TIMEOUT_MS = 1_000;
/** Each is limited to a sixteenth of a small disk. SQLite indexes up to 16 MB of log without growing its index file. */
const RESERVE_BYTES = 48 * MIB, DATABASE_BYTES = 15 * MIB;
/** The reserve is released in this many parts, because a space that keeps writing takes each one. */
const PARTS = 8;
/**
 * The share of the reserve that is kept back. A change to a space may make the engine write. The last quarter is for a
 * start, which a user needs to delete files once the space that kept writing has stopped.
 */
const KEPT_SHARES = { idle: 1 / 2, change: 1 / 4, start: 0 };
/** The path is gossiped, and a member's metadata has to fit in a packet. */
const PATH_LENGTH_MAX = 80;
const KEY = "disks";

/** Dependencies of {@link DiskMonitor}. */
export interface DiskMonitorDeps {
  readonly node: Pick<Node, "onChange" | "get" | "inConflict" | "status">;
  readonly drivers: Pick<DriverRegistry, "available">;
  readonly dataDir: string;
  readonly reserve: DiskReserve;
  readonly measure: (path: string) => Promise<DiskUsage | undefined>;
  /** Tells the cluster which directory's disk is full, or "" for none. */
  readonly announce: (fullDisk: string) => void;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Reports full disks, and keeps a host operable when a space fills the disk that it shares with knot.
 *
 * The database gets its room in advance: on ext4, a space's root can also use up the blocks reserved for root, after
 * which no released block reaches knot's user. The reserve file serves the engine, which has to write to stop a
 * container or run a command.
 */
export class DiskMonitor {
  readonly #deps: DiskMonitorDeps;
  readonly #queue: WorkQueue;
  #fullDisk = "";
  #isPreallocated = false;
  /** The share of the reserve that the next check keeps. */
  #keptShare: number = KEPT_SHARES.idle;
  #unsubscribe = (): void => {};

  constructor(deps: DiskMonitorDeps) {
    this.#deps = deps;
    this.#queue = new WorkQueue({
      clock: deps.clock,
      concurrency: 1,
      work: () => this.#check().finally(() => this.#queue.addAfter(KEY, CHECK_INTERVAL_MS)),
      onError: (error) => deps.log.debug("Cannot maintain the disk reserve", { error: String(error) }),
    });
  }

  start(): void {
    const { node } = this.#deps, { nodeId } = node.status();
    this.#unsubscribe = node.onChange(({ kind, id }) => {
      if (kind !== "space") return;
      const space = findSpace(node, id);
      if (space !== undefined && space.node_id !== nodeId) return;
      const share = space && statusOf(space) === "starting" ? KEPT_SHARES.start : KEPT_SHARES.change;
      this.#keptShare = Math.min(this.#keptShare, share);
      this.#queue.add(KEY);
    });
    this.#queue.add(KEY);
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    await this.#queue.close(CLOSE_TIMEOUT_MS);
  }

  async #check(): Promise<void> {
    const { dataDir, drivers, measure } = this.#deps, keptShare = this.#keptShare;
    this.#keptShare = KEPT_SHARES.idle;
    const paths = [dataDir, ...drivers.available.flatMap((driver) => [driver.storageDirectory, driver.layerDirectory])]
      .filter((path) => path !== undefined);
    const disks = await Promise.all(paths.map(async (path) => ({ path, usage: await measure(path) })));
    this.#report(disks.find(({ path, usage }) => usage && this.#isFull(path, usage)));
    const [{ usage }] = disks;
    // Without a runtime, no space can fill the disk.
    if (usage && drivers.available.length > 0) await this.#adjustReserve(usage, keptShare);
  }

  /** A full disk needs twice the minimum to recover, so that neither flapping nor the released reserve clears it. */
  #isFull(path: string, usage: DiskUsage): boolean {
    return usage.freeBytes < minimumFreeBytes(usage) * (path === this.#fullDisk ? 2 : 1);
  }

  #report(full: { path: string; usage?: DiskUsage } | undefined): void {
    const { announce, log } = this.#deps, path = full?.path ?? "";
    if (path === this.#fullDisk) return;
    if (full === undefined) log.info("The disk has free space again", { path: this.#fullDisk });
    else {
      log.warn("A disk is full, so this server takes no new spaces", {
        path,
        free: formatBytes(full.usage!.freeBytes),
      });
    }
    this.#fullDisk = path;
    announce(path.length > PATH_LENGTH_MAX ? `…${path.slice(1 - PATH_LENGTH_MAX)}` : path);
  }

  async #adjustReserve(usage: DiskUsage, keptShare: number): Promise<void> {
    const { reserve, log } = this.#deps, { freeBytes, totalBytes } = usage;
    const limited = (bytes: number) => Math.min(bytes, Math.floor(totalBytes / 16));
    const size = limited(RESERVE_BYTES), partBytes = Math.ceil(size / PARTS), held = await reserve.heldBytes();
    if (!this.#isPreallocated && freeBytes > 2 * limited(DATABASE_BYTES)) {
      await reserve.preallocateDatabase(limited(DATABASE_BYTES));
      this.#isPreallocated = true;
    }
    if (freeBytes < partBytes / 2 && held > size * keptShare) {
      await reserve.resize(Math.max(0, held - partBytes));
      log.info("Released part of the disk reserve", { left: formatBytes(Math.max(0, held - partBytes)) });
    } else if (held < size && freeBytes - (size - held) >= 2 * minimumFreeBytes(usage)) await reserve.resize(size);
  }
}
