/** Searches snapshots for a path, and erases snapshots so that none of their data stays in the repository. */

import { statfs } from "node:fs/promises";
import { formatBytes } from "../../../base/mod.ts";
import { StreamError } from "../../../channels/mod.ts";
import { dataDirReserve } from "../../disks/mod.ts";
import { splitLines } from "../../drivers/mod.ts";
import type { PathQuery } from "../backend.ts";

/** Longer than the markers that {@link findInSnapshots} looks for, which may span two chunks of output. */
const MARKER_LENGTH_MAX = 200;
const LINE_LENGTH_MAX = 4096;
const NOTHING_UNUSED = /^total prune:\s+0 blobs \/ 0 B$/m;

/** Twice the largest pack that restic writes, with room for its index. */
const RESERVE_BYTES = 64 * 1024 * 1024;

/**
 * A file that sets disk space aside for deletions. restic cannot delete anything without first writing a lock, an index
 * and new packs, so a disk that another program has filled could otherwise never be freed.
 */
export class DeletionReserve {
  readonly #file: ReturnType<typeof dataDirReserve>;
  readonly #directory: string;

  constructor(directory: string) {
    this.#file = dataDirReserve(directory, "deletion-reserve");
    this.#directory = directory;
  }

  /** Returns the free space of the disk, without the reserve. */
  async availableBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(this.#directory);
    return bavail * bsize;
  }

  heldBytes(): Promise<number> {
    return this.#file.heldBytes();
  }

  /** Takes the reserve, unless the disk is nearly full. Never rejects, because the next snapshot tries again. */
  async hold(): Promise<void> {
    const hasRoom = await this.availableBytes().catch(() => 0) >= 2 * RESERVE_BYTES;
    if (hasRoom) await this.#file.resize(RESERVE_BYTES).catch(() => {});
  }

  /** Releases the reserve if the disk is nearly full. */
  async releaseIfNeeded(): Promise<void> {
    if (await this.availableBytes() < 2 * RESERVE_BYTES && await this.heldBytes() > 0) await this.#file.resize(0);
  }
}

/** Runs a restic command on one repository, yields its stdout, and throws if it fails. */
export type RunRestic = (args: readonly string[]) => AsyncIterable<Uint8Array>;

/** Escapes a path, so that restic does not read characters such as `[` as wildcards. */
export function literalPattern(path: string): string {
  return path.replace(/[\\*?[\]]/g, "\\$&");
}

/** Returns those of the snapshots that contain any of the paths. Throws unless all of them could be read. */
export async function findInSnapshots(
  run: RunRestic,
  { resticIds, paths }: PathQuery,
): Promise<string[]> {
  const args = ["find", "--no-cache", "--no-lock", ...resticIds.map((id) => `--snapshot=${id}`)];
  const found = new Set<string>(), decoder = new TextDecoder();
  let text = "";
  // restic prints one line of JSON with every file below a matching directory, which can be too large to parse. File
  // names cannot imitate the markers, because their quotes and line breaks are escaped.
  for await (const chunk of run([...args, ...paths.map(literalPattern)])) {
    text = text.slice(-MARKER_LENGTH_MAX) + decoder.decode(chunk, { stream: true });
    for (const [, id] of text.matchAll(/,"snapshot":"([\da-f]{64})"/g)) found.add(id);
    // restic skips an unreadable directory, and still exits with 0.
    if (text.includes("\n ... which belongs to snapshot")) throw new Error("A directory of a snapshot is unreadable");
  }
  return [...found];
}

/**
 * Deletes snapshots, and then all data that no remaining snapshot uses.
 *
 * restic stores many files in one pack. To remove a file, it writes the rest of the pack anew before it deletes the old
 * one. On a nearly full disk, that takes several rounds, each of which makes room for the next. A dry run checks each
 * round, because restic also exits with 0 if the storage refuses to delete a pack.
 *
 * @param freeBytes measures the room for new packs, which is `Infinity` in a bucket
 */
export async function eraseSnapshots(
  run: RunRestic,
  { resticIds, freeBytes }: { resticIds: readonly string[]; freeBytes: () => Promise<number> },
): Promise<void> {
  let command = resticIds.length > 0 ? ["forget", "--prune", ...resticIds] : ["prune"];
  for (let previous = "";; command = ["prune"]) {
    const free = await freeBytes(), limit = Number.isFinite(free) ? [`--max-repack-size=${Math.floor(free / 2)}`] : [];
    for await (const _output of run([...command, "--max-unused=0", ...limit]));
    const remaining = await remainingWork(run);
    if (NOTHING_UNUSED.test(remaining)) return;
    if (remaining === previous) {
      const advice = Number.isFinite(free)
        ? `Check that its files can be deleted, and free some disk space (${formatBytes(free)} free)`
        : "Check that the bucket allows deletions";
      throw new StreamError("failed", `restic left deleted data in the repository. ${advice}`);
    }
    previous = remaining;
  }
}

/** Returns the lines of a dry run that say how much a prune would rewrite and delete. They have no JSON form. */
async function remainingWork(run: RunRestic): Promise<string> {
  const output = run(["prune", "--dry-run", "--no-lock", "--max-unused=0", "--json=false", "--quiet=false"]);
  const lines = await Array.fromAsync(splitLines(output, LINE_LENGTH_MAX));
  return lines.filter((line) => /^(to repack|total prune):/.test(line)).join("\n");
}
