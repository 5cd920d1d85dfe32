/** Whose a file or folder is, and what others may do with it. */
export interface FileFacts {
  readonly uid: number;
  /** It belongs to root, or to the user that this command runs as. */
  readonly isOurs: boolean;
  /** Permission bits; 0 for what is neither file nor folder, such as a link or a pipe. */
  readonly mode: number;
}

/**
 * Reads a whole text file; throws where it cannot, as `Deno.readTextFileSync` does.
 *
 * Before anything is read, `look` sees what lies at the path, perhaps a link, and then the file that was opened. It
 * throws to refuse it. On systems without numbered owners (Windows) it is never called.
 */
export type ReadFile = (path: string, look?: (file: FileFacts) => void) => string;

const GROUP_OR_OTHERS_WRITE = 0o022;
const OTHERS_READ = 0o004;

/** Warnings about a file that other users of this machine can change, or read although it holds a secret. */
export function tooOpen(
  file: FileFacts | undefined,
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
