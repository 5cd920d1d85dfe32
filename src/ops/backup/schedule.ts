import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  assertMounted,
  type Clock,
  type Logger,
  mountPointOf,
  type MountTables,
  pause,
  writeDurableFile,
} from "../../base/mod.ts";
import type { BackupConfig } from "../../config/mod.ts";
import { saveBackup } from "./create.ts";

const HOUR_MS = 3_600_000;
/** Delay after a failed backup. */
const RETRY_MS = 5 * 60_000;
/** Interval between checks whether an empty server has received its data. */
const READY_POLL_MS = 1_000;
/** Delay of an extra backup, so that the repositories of a space and of its owner's volumes share one. */
const EXTRA_DELAY_MS = 3_000;
/** Marks the name of an extra backup. */
const EXTRA = ".extra";

/** Dependencies of {@link BackupSchedule}. */
export interface BackupScheduleDeps {
  readonly config: BackupConfig;
  /** Part of each file name, so that servers sharing a directory never delete each other's backups. */
  readonly nodeId: string;
  readonly createBackup: () => AsyncIterable<Uint8Array>;
  /** False while the server has no data worth backing up. */
  readonly isReady: () => boolean;
  /** Lists the IDs of the records that cannot wait for the next regular backup: new snapshot repositories. */
  readonly listUrgent: () => string[];
  /** Reports that a backup with those records is safely on disk. */
  readonly onSaved: (urgentIds: readonly string[]) => Promise<void>;
  /** The file that remembers on which disk the directory is. */
  readonly diskFile: string;
  /** Default: the system's. */
  readonly mountTables?: MountTables;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Periodic backups with retention. The times come from the file names, so restarts do not shift the schedule.
 *
 * An urgent record gets an extra backup in between. The next backup of either kind replaces that file, and it does not
 * count towards `keep`, because a few new spaces would otherwise push a week of backups out.
 */
export class BackupSchedule implements AsyncDisposable {
  readonly #deps: BackupScheduleDeps;
  readonly #prefix: string;
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;
  #lastSuccessMs = 0;
  #lastError: string | undefined;
  #wake = new AbortController();

  constructor(deps: BackupScheduleDeps) {
    this.#deps = deps;
    this.#prefix = `knot-${deps.nodeId.slice(-12)}-`;
    this.#running = this.#run();
  }

  /** Time of the newest scheduled backup in milliseconds since the epoch, or 0 if there is none. */
  get lastSuccessMs(): number {
    return this.#lastSuccessMs;
  }

  /** Why the latest attempt failed, if it did. */
  get lastError(): string | undefined {
    return this.#lastError;
  }

  /** Takes an extra backup within seconds, if there are still urgent records then. */
  wake(): void {
    this.#wake.abort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock, config, isReady, log } = this.#deps;
    const { signal } = this.#stop;
    while (!signal.aborted) {
      let delayMs = RETRY_MS;
      const { signal: woken } = this.#wake = new AbortController();
      try {
        delayMs = isReady() ? await this.#backUpIfDue() : READY_POLL_MS;
        this.#lastError = undefined;
      } catch (error) {
        this.#lastError = error instanceof Error ? error.message : String(error);
        if (!signal.aborted) log.error("Scheduled backup failed", { directory: config.dir, reason: String(error) });
      }
      // Waking hourly catches changes of the wall clock.
      await pause(clock, Math.min(delayMs, HOUR_MS), AbortSignal.any([signal, woken]));
      if (woken.aborted) await pause(clock, EXTRA_DELAY_MS, signal);
    }
  }

  /** Returns the delay until the next backup. */
  async #backUpIfDue(): Promise<number> {
    const { clock, config: { dir, intervalHours, keep, recipients }, createBackup, listUrgent, onSaved, log } =
      this.#deps;
    const nowMs = clock.wallMs();
    await this.#prepareDirectory();
    const names = (await Array.fromAsync(Deno.readDir(dir), ({ name }) => name))
      .filter((name) => name.startsWith(this.#prefix));
    // Files dated in the future mean that some clock is wrong. They neither postpone a backup nor get deleted.
    const backups = names.filter((name) => parseTime(name) <= nowMs).sort().reverse();
    this.#lastSuccessMs = backups.length > 0 ? parseTime(backups[0]) : 0;
    const dueInMs = this.#lastSuccessMs + intervalHours * HOUR_MS - nowMs;
    const isExtra = dueInMs > 0, urgentIds = listUrgent();
    if (isExtra && urgentIds.length === 0) return dueInMs;

    const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, "");
    const file = `${this.#prefix}${time}${isExtra ? EXTRA : ""}.backup${recipients.length > 0 ? ".age" : ""}`;
    const path = join(dir, file),
      bytes = await saveBackup(createBackup(), path, { recipients, signal: this.#stop.signal });
    await onSaved(urgentIds);
    const obsolete = [
      ...isExtra ? [] : backups.slice(keep - 1),
      ...names.filter((name) => name !== file && (name.endsWith(".partial") || name.includes(EXTRA))),
    ];
    for (const name of obsolete) await Deno.remove(join(dir, name));
    if (!isExtra) this.#lastSuccessMs = nowMs;
    log.info("Scheduled backup completed", { path, bytes, removed: obsolete.length });
    return isExtra ? dueInMs : intervalHours * HOUR_MS;
  }

  /** Creates the directory, and throws if its disk is not mounted. Any other disk will do, because a backup is complete. */
  async #prepareDirectory(): Promise<void> {
    const { config: { dir }, diskFile, mountTables } = this.#deps;
    const [knownDir, knownPoint] = existsSync(diskFile) ? (await Deno.readTextFile(diskFile)).split("\n") : [];
    if (knownDir !== dir) await assertMounted(dir, mountTables);
    const point = await mountPointOf(dir);
    if (knownDir === dir && point !== knownPoint && knownPoint.startsWith(join(point, "/"))) {
      throw new Error(`The disk at ${knownPoint} is not mounted. Mount it, or delete ${diskFile} to do without it`);
    }
    await Deno.mkdir(dir, { recursive: true, mode: 0o700 });
    // The backup matters most when the data directory's disk is full, so it does not depend on this write.
    if (knownDir !== dir || point !== knownPoint) {
      await writeDurableFile(diskFile, `${dir}\n${point}\n`).catch(() => {});
    }
  }
}

/** Returns the time in a backup's file name, or NaN for any other file. */
function parseTime(name: string): number {
  const match = /-(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)\.backup(?:\.age)?$/.exec(name);
  return match === null ? NaN : Date.parse(`${match[1]}-${match[2]}-${match[3]}:${match[4]}:${match[5]}`);
}
