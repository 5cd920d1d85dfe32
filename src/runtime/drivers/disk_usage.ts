/** The size and free space of a file system. */
export interface DiskUsage {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

const MINIMUM_FREE_BYTES = 256 * 1024 * 1024;

/** Returns the free space below which a disk counts as full: 256 MB, or a twentieth of a small disk. */
export function minimumFreeBytes({ totalBytes }: DiskUsage): number {
  return Math.min(MINIMUM_FREE_BYTES, Math.floor(totalBytes / 20));
}

/** Returns what a disk can take before it counts as full. */
export function usableBytes(usage: DiskUsage): number {
  return Math.max(0, usage.freeBytes - minimumFreeBytes(usage));
}

/** Parses the output of `df -Pk PATH` (POSIX). Returns undefined for anything else. */
export function parseDf(output: string): DiskUsage | undefined {
  const [, total, free] = /\s(\d+)\s+\d+\s+(\d+)\s+\d+%\s/.exec(output) ?? [];
  return Number(total) > 0 ? { freeBytes: Number(free) * 1024, totalBytes: Number(total) * 1024 } : undefined;
}
