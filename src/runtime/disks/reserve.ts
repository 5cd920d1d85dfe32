import { join } from "node:path";
import { systemEntropy } from "../../base/mod.ts";
import { padLog } from "../../cluster/storage/mod.ts";

const RESERVE_FILE = "reserve";
/** The most that `crypto.getRandomValues()` returns. */
const CHUNK_BYTES = 64 * 1024;

/** Disk space that a server sets aside in its data directory. Methods throw if the disk fails or is full. */
export interface DiskReserve {
  /** Returns the size of the reserve file. */
  heldBytes(): Promise<number>;
  /** Grows or shrinks the reserve file. */
  resize(bytes: number): Promise<void>;
  /** Allocates room for future commits inside the database's files. Idempotent. */
  preallocateDatabase(bytes: number): Promise<void>;
}

/** Returns the reserve of a data directory, without creating it. */
export function dataDirReserve(dataDir: string, fileName: string = RESERVE_FILE): DiskReserve {
  const path = join(dataDir, fileName);
  return {
    heldBytes: () => Deno.stat(path).then(({ size }) => size, () => 0),
    async resize(bytes) {
      using file = await Deno.open(path, { create: true, write: true, mode: 0o600 });
      let size = await file.seek(0, Deno.SeekMode.End);
      if (size > bytes) return await file.truncate(bytes);
      while (size < bytes) {
        // Random, because a compressing file system stores no zeros.
        size += await file.write(systemEntropy(Math.min(CHUNK_BYTES, bytes - size)));
      }
    },
    preallocateDatabase: (bytes) => padLog(dataDir, bytes),
  };
}
