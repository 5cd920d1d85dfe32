import { join } from "node:path";
import type { Clock } from "../../../base/mod.ts";
import type { SnapshotConfig } from "../../../config/mod.ts";
import type { RepositoryStore, SnapshotWorkers } from "../backend.ts";
import { DiskIdentity } from "./disk_identity.ts";
import { ResticExecutables } from "./executable.ts";
import { ResticRepositories } from "./repositories.ts";
import { S3Client } from "./s3_client.ts";
import { S3Storage } from "./s3_storage.ts";
import { DirectoryStorage } from "./storage.ts";
import { ResticWorkers } from "./workers.ts";

/** restic as a server's backend. Disposing of it ends the commands and downloads in progress. */
export interface Restic extends Disposable {
  readonly workers: SnapshotWorkers;
  readonly store: RepositoryStore | undefined;
}

/** Creates the backend without touching disk or network. `caCerts` are trusted for S3. */
export function openRestic(
  { dir, s3, restic }: Pick<SnapshotConfig, "dir" | "s3" | "restic">,
  { dataDir, caCerts, clock }: { dataDir: string; caCerts: readonly string[]; clock: Clock },
): Restic {
  const closing = new AbortController(), { signal } = closing, cacheDir = join(dataDir, "restic");
  const executables = new ResticExecutables({ ...restic, searchPath: Deno.env.get("PATH") ?? "", cacheDir, signal });
  const client = s3.url === "" ? undefined : new S3Client({ config: s3, caCerts, clock, signal });
  const identity = new DiskIdentity({ root: dir, memoryFile: join(dataDir, "snapshot-disk") });
  const storage = client ? new S3Storage(s3.url, client) : new DirectoryStorage(dir, identity);
  return {
    workers: new ResticWorkers(executables),
    store: dir === "" ? undefined : new ResticRepositories({ storage, directory: dir, executables, signal }),
    [Symbol.dispose]() {
      closing.abort();
      client?.[Symbol.dispose]();
    },
  };
}
