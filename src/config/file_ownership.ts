/** Ownership and permissions of a file or directory. */
export interface FileOwnership {
  readonly uid: number;
  /** Owned by root or the current user. */
  readonly isOurs: boolean;
  /** Permission bits, or 0 for special files such as links and pipes. */
  readonly mode: number;
}

/**
 * Reads a text file, throwing like `Deno.readTextFileSync`.
 *
 * Before reading, the callback receives the metadata of the path and then of the opened file, and may throw to reject
 * it. It is not called on Windows.
 */
export type ReadFile = (path: string, onOwnership?: (file: FileOwnership) => void) => string;

const GROUP_OR_OTHERS_WRITE = 0o022;
const OTHERS_READ = 0o004;

/** Warns if a file is writable by other users, or readable by them while containing a secret. */
export function permissionWarnings(
  file: FileOwnership | undefined,
  { path, isSecret }: { path: string; isSecret: boolean },
): string[] {
  const mode = file?.mode ?? 0;
  const warnings: string[] = [];
  if ((mode & GROUP_OR_OTHERS_WRITE) !== 0) {
    warnings.push(`${path}: the file is writable by other users: run chmod go-w "${path}"`);
  }
  if (isSecret && (mode & OTHERS_READ) !== 0) {
    warnings.push(`${path}: the file contains a key and is world-readable: run chmod o-r "${path}"`);
  }
  return warnings;
}
