import product from "../../deno.json" with { type: "json" };
import { createSealer } from "../model/accounts/mod.ts";
import { logger, systemClock as clock, systemEntropy as entropy } from "../base/mod.ts";
import { BackupSchedule, createBackup } from "../ops/backup/mod.ts";
import type { KnotConfig } from "../config/mod.ts";
import type { ClusterNode } from "../cluster/node/mod.ts";
import type { SnapshotStore } from "../cluster/storage/mod.ts";
import { markBackedUp, repositoriesWithoutBackup, REPOSITORY_KIND } from "../runtime/snapshots/mod.ts";

/** Streams a backup of an open store. */
export function backUp({ server: { encrypt, hostname } }: KnotConfig, store: SnapshotStore): AsyncIterable<Uint8Array> {
  const sealer = createSealer(encrypt, entropy);
  return createBackup({ store, sealer, hostname, version: product.version, clock, log: logger("backup") });
}

/** Starts scheduled backups, if they are configured. */
export function scheduleBackups(
  config: KnotConfig,
  node: ClusterNode,
  store: SnapshotStore,
): BackupSchedule | undefined {
  if (config.server.backup.dir === "") return undefined;
  const schedule = new BackupSchedule({
    config: config.server.backup,
    nodeId: node.status().nodeId,
    createBackup: () => backUp(config, store),
    listUrgent: () => repositoriesWithoutBackup(node).map(({ id }) => id),
    onSaved: (repositoryIds) => markBackedUp(node, repositoryIds),
    diskFile: `${config.server.dataDir}/backup-disk`,
    isReady: () => node.status().readiness.kind === "ready",
    clock,
    log: logger("backup"),
  });
  node.onChange(({ kind, id }) => {
    if (kind === REPOSITORY_KIND && !node.get(kind, id)?.fields.is_backed_up) schedule.wake();
  });
  return schedule;
}
