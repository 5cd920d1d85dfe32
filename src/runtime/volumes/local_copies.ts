/** Copies the volumes of one space for another space on the same host. */

import { type CancelTimer, type Clock, type Entropy, formatBytes, Mutex, shellScript } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { RECORD_ID_ENTROPY_BYTES, recordId } from "../../cluster/records/mod.ts";
import { newRequestId } from "../../model/spaces/mod.ts";
import { cacheVolume, isCacheVolume } from "../../model/templates/mod.ts";
import { measureDisk } from "../disks/mod.ts";
import {
  type DiskUsage,
  type Driver,
  DRIVER_TITLES,
  DriverError,
  scriptOutput,
  scriptTest,
  type StartCommand,
  usableBytes,
  type Workload,
} from "../drivers/mod.ts";
import { movedVolumeName } from "./bindings.ts";
import type { VolumeCollector } from "./collector.ts";
import copyVolumesScript from "./copy_volumes.sh" with { type: "text" };
import type { VolumeLedger } from "./ledger.ts";
import { ownVolumes } from "./ledger_entry.ts";
import { fillNewVolumes } from "./new_volumes.ts";

/** Copies a worker's volumes; see the script for its arguments. */
export const COPY_VOLUMES = shellScript(copyVolumesScript);
/** BusyBox's `cp` silently drops extended attributes, which the layers of a nested engine depend on. */
const HAS_GNU_CP = "cp --version 2>/dev/null | grep -q 'GNU coreutils'";
/** `du` complains about files that vanish while it runs, and still prints the total. */
const MEASURE = 'du -sk "$1" 2>/dev/null | cut -f1';
/** The directory in a worker that has the sources in `from/`, and the new volumes in `to/`. */
const ROOT = "/knot-copy";

/** Bounds the copies that wait. The last of them would wait for a quarter of an hour at 1 GB each. */
const QUEUE_LENGTH_MAX = 100;
const TIMEOUT_MS = 6 * 3_600_000;
/** The pause between two measurements of a copy's progress, each of which walks all copied files. */
const PROGRESS_INTERVAL_MS = 3_000;

type Names = Readonly<Record<string, string>>;

/** Dependencies of {@link LocalCopies}. */
export interface LocalCopiesDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly ledger: VolumeLedger;
  readonly collector: VolumeCollector;
  readonly clock: Clock;
  readonly entropy: Entropy;
}

/** A runtime, and the workload whose image runs the worker in it. */
export interface WorkerContext {
  readonly driver: Driver;
  readonly workload: Workload;
  readonly signal: AbortSignal;
}

/** A copy to make. The new volumes are for the space and the user of `workload`. */
export interface CopyRequest extends WorkerContext {
  /** The ID of the space whose own volumes are copied. It may be running. */
  readonly sourceId: string;
  /** Also copies a dev container's cache volume, which holds its images and containers. */
  readonly withCache?: boolean;
  /** The size of the source's volumes, if it is known. Otherwise they are measured first. */
  readonly bytes?: number;
  readonly onProgress?: (progress: CopyProgress) => void;
  /** Runs after the last file was read. If it throws, the copy is deleted. */
  readonly verify?: () => void;
}

/** The state of a copy. It is `waiting` while the host makes other copies. */
export interface CopyProgress {
  readonly step: "waiting" | "copying";
  readonly doneBytes: number;
  readonly totalBytes: number;
}

/** A copy that was not attempted. The message is shown to users. */
export class LocalCopyError extends Error {
  override readonly name = "LocalCopyError";

  constructor(readonly kind: "unsupported" | "no_room" | "no_source" | "busy", message: string) {
    super(message);
  }
}

/**
 * Gives a new space a copy of another space's own volumes, without going through a snapshot. Forks and prebuilds use it.
 * Volumes of users, shared volumes and host paths are never copied.
 *
 * The copy is made by GNU `cp` in a worker that mounts the sources read-only, so file systems with reflinks share the
 * data. A host makes one copy at a time: concurrent copies slow each other down, and the flush at the end of each would
 * wait for all of them.
 *
 * @example
 * await localCopies.copy({ sourceId, driver, workload, signal }, (names) => ledger.rebind(space, driver.name, names));
 */
export class LocalCopies {
  readonly #deps: LocalCopiesDeps;
  readonly #queue = new Mutex();
  #queueLength = 0;

  constructor(deps: LocalCopiesDeps) {
    this.#deps = deps;
  }

  /**
   * Copies the volumes, and passes the names of the new ones to `commit`, by binding. If the source has no volumes of its
   * own, that map is empty. The source's volumes are kept until the copy ends, even if their space is deleted.
   *
   * @throws {LocalCopyError | DriverError} after deleting the new volumes; see {@link fillNewVolumes}
   */
  async copy(request: CopyRequest, commit: (names: Names) => Promise<void>): Promise<void> {
    const { collector, clock, entropy } = this.#deps, { driver, workload: { spaceId }, signal, onProgress } = request;
    const sources = this.#sourcesOf(request), origin = { spaceId, moveId: newRequestId(entropy), sequence: 0 };
    if (Object.keys(sources).length === 0) return await commit({});
    // A cache volume is recognized by the form of its name, which begins with an ID.
    const cache = cacheVolume(recordId(clock.wallMs(), entropy(RECORD_ID_ENTROPY_BYTES)));
    const names = Object.fromEntries(
      Object.entries(sources).map(([binding, source]) => [
        binding,
        isCacheVolume(source) ? cache.name : movedVolumeName(binding, origin),
      ]),
    );
    if (this.#queueLength >= QUEUE_LENGTH_MAX) {
      throw new LocalCopyError("busy", `The host is already making ${QUEUE_LENGTH_MAX} copies. Try again later`);
    }
    if (this.#queueLength > 0) onProgress?.({ step: "waiting", doneBytes: 0, totalBytes: 0 });
    this.#queueLength++;
    try {
      using _sources = await collector.reserve(Object.values(sources), signal);
      using _turn = await this.#queue.lock(signal);
      await fillNewVolumes(collector, { driver, spaceId, names: Object.values(names), signal }, {
        fill: () => this.#fill(request, { sources, names }).then(request.verify),
        commit: () => commit(names),
      });
    } finally {
      this.#queueLength--;
    }
  }

  /** Returns the disk space that a copy of a space's own volumes takes, including its cache volume, in bytes. */
  async measure({ sourceId, driver, workload, signal }: WorkerContext & { sourceId: string }): Promise<number> {
    const sources = this.#sourcesOf({ sourceId, driver, withCache: true });
    if (Object.keys(sources).length === 0) return 0;
    const volumes = mountsOf("from", sources, sources);
    await using worker = await driver.volumes.startWorker({
      purpose: "size",
      access: "read",
      workload,
      volumes,
      signal,
    });
    return await this.#sizeOf((command) => driver.exec(worker.instance, command), "from", signal);
  }

  /** Throws `no_room` unless the disk of a runtime's volumes can take `bytes` more. Passes if it cannot be measured. */
  async assertRoom(context: WorkerContext, bytes: number): Promise<void> {
    const { node, nodeId } = this.#deps, { driver } = context, usage = await measureVolumeDisk(context);
    if (usage === undefined || bytes < usableBytes(usage)) return;
    const hostname = node.status().members.find(({ self }) => self)?.metadata?.hostname || nodeId;
    throw new LocalCopyError(
      "no_room",
      `The volumes need ${formatBytes(bytes)}, but the disk that holds ` +
        `${driver.storageDirectory ?? `${DRIVER_TITLES[driver.name]}'s volumes`} on ${hostname} only has room for ` +
        `${formatBytes(usableBytes(usage))}. Delete files or unused volumes there`,
    );
  }

  /** Returns the runtime names of the volumes to copy, by binding. */
  #sourcesOf({ sourceId, driver, withCache }: Pick<CopyRequest, "sourceId" | "driver" | "withCache">): Names {
    if (driver.capabilities.shared) {
      throw new LocalCopyError("unsupported", `${DRIVER_TITLES[driver.name]} cannot copy volumes directly`);
    }
    const entry = this.#deps.ledger.get(sourceId);
    if (entry?.has_departed) throw new LocalCopyError("no_source", "The source has moved to another server");
    if (entry?.engine !== driver.name) {
      throw new LocalCopyError(
        "no_source",
        `The source's volumes are not in this host's ${DRIVER_TITLES[driver.name]}`,
      );
    }
    if (!entry.is_identified) {
      const remedy = `Start space "${entry.space.name}" once`;
      throw new LocalCopyError("no_source", `The source's volumes are not matched with its template yet. ${remedy}`);
    }
    return Object.fromEntries(
      Object.entries(ownVolumes(entry)).filter(([, name]) => withCache || !isCacheVolume(name)),
    );
  }

  async #fill(request: CopyRequest, { sources, names }: { sources: Names; names: Names }): Promise<void> {
    const { clock } = this.#deps, { driver, workload, signal, onProgress } = request;
    await using worker = await driver.volumes.startWorker({
      purpose: "copy",
      access: "write",
      workload,
      volumes: mountsOf("to", sources, names),
      sources: mountsOf("from", sources, sources),
      signal,
    });
    const start: StartCommand = (command) => driver.exec(worker.instance, command);
    if (!await scriptTest(start, HAS_GNU_CP, { operation: "check for GNU cp", clock, signal })) {
      throw new LocalCopyError("unsupported", "The image has no GNU cp, which is in the package coreutils");
    }
    const totalBytes = request.bytes ?? await this.#sizeOf(start, "from", signal);
    await this.assertRoom(request, totalBytes);
    using _progress = onProgress && this.#watchProgress(start, (doneBytes) => {
      onProgress({ step: "copying", doneBytes: Math.min(doneBytes, totalBytes), totalBytes });
    });
    const args = [ROOT, workload.userId];
    await scriptOutput(start, COPY_VOLUMES, {
      operation: "copy the volumes",
      args,
      timeoutMs: TIMEOUT_MS,
      clock,
      signal,
    });
  }

  /** Reports the size of the new volumes until the result is disposed of, or until a measurement fails. */
  #watchProgress(start: StartCommand, report: (doneBytes: number) => void): Disposable {
    const ended = new AbortController();
    let cancelTimer: CancelTimer | undefined;
    const next = (doneBytes: number): void => {
      if (ended.signal.aborted) return;
      report(doneBytes);
      cancelTimer = this.#deps.clock.after(PROGRESS_INTERVAL_MS, () => {
        this.#sizeOf(start, "to", ended.signal).then(next, () => {});
      });
    };
    next(0);
    return {
      [Symbol.dispose]() {
        ended.abort();
        cancelTimer?.();
      },
    };
  }

  async #sizeOf(start: StartCommand, side: "from" | "to", signal: AbortSignal): Promise<number> {
    const options = { operation: "measure the volumes", timeoutMs: TIMEOUT_MS, clock: this.#deps.clock, signal };
    const kib = await scriptOutput(start, MEASURE, { ...options, args: [`${ROOT}/${side}`] });
    if (/^\d+$/.test(kib)) return Number(kib) * 1024;
    throw new DriverError("rejected", "Cannot measure the volumes: du printed no size");
  }
}

/** Measures the disk on which a runtime creates volumes. Returns undefined if that is not possible, as on schedulers. */
export async function measureVolumeDisk({ driver, workload, signal }: WorkerContext): Promise<DiskUsage | undefined> {
  // Measuring through the engine takes a container, and the image may lack `df`.
  return (driver.storageDirectory && await measureDisk(driver.storageDirectory)) ||
    await driver.volumes.diskUsage?.({ workload, signal }).catch(() => undefined);
}

/** Mounts the volume that `names` has for each binding in a directory that is named after its source. */
function mountsOf(side: "from" | "to", sources: Names, names: Names): Names {
  return Object.fromEntries(Object.keys(sources).map((key) => [`${ROOT}/${side}/${sources[key]}`, names[key]]));
}
