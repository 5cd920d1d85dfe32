import { Buffer } from "node:buffer";
import { basename, dirname } from "node:path";
import { createSealer, Keyring } from "../../model/accounts/mod.ts";
import { systemClock, systemEntropy } from "../../base/mod.ts";
import { checkDatabase } from "../../cluster/node/mod.ts";
import { assertNoDatabase, createDatabase, type Row } from "../../cluster/storage/mod.ts";
import { countSecrets, type SecretCount } from "../admin/mod.ts";
import { type Archive, decodeArchive, isArchive } from "./archive.ts";
import { BackupError } from "./backup_error.ts";
import { decrypt, type DecryptionKeys } from "./encryption.ts";
import { belongsToFormerCluster, clusterIdOf, newClusterRows } from "./new_cluster.ts";
import type { RestoreNote, RestorePlan, RestoreReport, RestoreTarget } from "./restore_plan.ts";
import { parseUpstreamBackup, type UpstreamBackup } from "./upstream/file.ts";
import { MANIFEST_FILE, readUpstreamFolder } from "./upstream/folder.ts";
import { planUpstreamImport } from "./upstream/plan.ts";

/** Options of {@link restoreBackup}. */
export interface RestoreOptions extends DecryptionKeys {
  readonly server: RestoreTarget["server"];
  /** Version of this program. */
  readonly version: string;
  /** Required for knot's own backups, except in a dry run. An upstream backup always starts a new cluster. */
  readonly mode?: { readonly kind: "replace" } | {
    readonly kind: "new_cluster";
    readonly clusterKey: string;
    /** Takes over the former cluster's spaces on Nomad and Kubernetes. */
    readonly adoptWorkloads?: boolean;
  };
  /** Verifies the backup and reports, without writing anything. */
  readonly dryRun?: boolean;
}

/** Restores the backup at a path: a file, or upstream's backup directory or its manifest. See {@link restoreBackup}. */
export async function restoreBackupAt(path: string, options: RestoreOptions): Promise<RestoreReport> {
  const directory = (await Deno.stat(path)).isDirectory ? path : basename(path) === MANIFEST_FILE && dirname(path);
  const backup = directory ? await readUpstreamFolder(directory, options.passphrase) : await Deno.readFile(path);
  return await restoreBackup(backup, options);
}

/**
 * Restores a backup of knot or of upstream knot into an empty data directory, all or nothing.
 *
 * @throws {BackupError} if the file is damaged, from a newer version, or cannot be decrypted
 * @throws {StoreError} if the data directory is not empty or cannot be written
 */
export async function restoreBackup(
  backup: Uint8Array | UpstreamBackup,
  options: RestoreOptions,
): Promise<RestoreReport> {
  const { server, dryRun } = options;
  const { rows, source, notes } = await planRestore(backup, options);
  const database = { list: () => ReadableStream.from(rows) };
  const { counts, problems } = await checkDatabase(database);
  const warnings = problems.map(({ row, reason }) => `Row "${row}" was already damaged at backup time: ${reason}`);
  warnings.push(...keyWarnings(await countSecrets(database, { keyring: new Keyring(server, systemEntropy) })));
  await assertNoDatabase(server.dataDir).catch((error: Error) => {
    if (!dryRun) throw error;
    warnings.push(`A real restore would fail: ${error.message}.`);
  });
  if (!dryRun) await createDatabase(server.dataDir, rows, systemClock);
  return { source, counts, notes: [...notes, ...warnings.map(warning)] };
}

function keyWarnings(secrets: readonly SecretCount[]): string[] {
  const unreadable = secrets.filter((count) => count.unreadable > 0).map((count) =>
    `${count.label} (${count.unreadable})`
  );
  const warnings = [];
  if (unreadable.length > 0) {
    warnings.push(`server.encrypt and server.encrypt_previous cannot decrypt these secrets: ${unreadable.join(", ")}.`);
  }
  if (secrets.some(({ byKey }) => byKey.slice(1).some(Boolean))) {
    warnings.push('Some secrets need a key in server.encrypt_previous. Keep it until "knot admin reseal" succeeds.');
  }
  return warnings;
}

async function planRestore(backup: Uint8Array | UpstreamBackup, options: RestoreOptions): Promise<RestorePlan> {
  const { server, mode, passphrase } = options;
  const sealer = new Keyring(server, systemEntropy);
  const target = { server, sealer, entropy: systemEntropy, nowMs: systemClock.wallMs() };
  if (backup instanceof Uint8Array) {
    const file = await decrypt(Buffer.from(backup.buffer, backup.byteOffset, backup.length), options);
    if (isArchive(file)) return planArchiveRestore(await decodeArchive(file), target, options);
    backup = parseUpstreamBackup(file, passphrase);
  }
  if (mode?.kind === "replace") {
    throw new BackupError("it is a backup of upstream knot, which always starts a new cluster. Omit --replace");
  }
  return await planUpstreamImport(backup, target);
}

function planArchiveRestore(
  { header, rows: allRows }: Archive,
  target: RestoreTarget,
  { mode, version, dryRun }: RestoreOptions,
): RestorePlan {
  const release = (text: string) => text.split(".", 2).join(".");
  if (release(header.version).localeCompare(release(version), "en", { numeric: true }) > 0) {
    throw new BackupError(
      `a newer version of knot wrote it (${header.version}; this is ${version}). Upgrade knot first`,
    );
  }
  if (mode === undefined && !dryRun) {
    throw new BackupError(
      `choose --replace to recover the server "${header.hostname}" with its identity, ` +
        "or --new-cluster for a rollback or rehearsal",
    );
  }
  const rows = allRows.filter((row) => !isWorkInProgress(row));
  const source = `backup of ${header.hostname} from ${header.created_at} (knot ${header.version})`;
  const hasSameKey = target.sealer.open(header.encrypt_check) !== undefined;
  const notes = hasSameKey ? [] : [
    warning(
      "server.encrypt differs from the key of the server that wrote the backup. Add the original key to " +
        "server.encrypt_previous before starting, or protected variables, TOTP secrets and private keys stay unreadable.",
    ),
  ];
  if (mode === undefined) {
    return { source, rows, notes: [...notes, warning("A real restore requires --replace or --new-cluster.")] };
  }
  if (mode.kind === "replace") {
    notes.push(warning(`This data directory has the identity of ${header.hostname}. Never run both at the same time.`));
    return { source, rows, notes };
  }
  notes.push(
    warning(
      `Revocations after ${header.created_at} are undone: users, tokens, passwords, SSH keys, shares and ` +
        "outbound access that were removed or changed since then are valid again. Revoke them again.",
    ),
    warning('The cluster key is new. Print it with "knot cluster key", and start the other servers empty with it.'),
    warning(
      mode.adoptWorkloads
        ? "This cluster takes over the spaces on Nomad and Kubernetes. Stop all former servers before starting it."
        : "Any spaces on Nomad or Kubernetes stay with the former cluster. For a rollback, add --adopt-workloads.",
    ),
  );
  // With a wrong server.encrypt, an encrypted cluster key would become unreadable once the operator corrects it.
  const sealer = hasSameKey ? target.sealer : createSealer("", target.entropy);
  const predecessorId = mode.adoptWorkloads ? clusterIdOf(rows) : undefined;
  const renewed = newClusterRows({ ...target, sealer }, { clusterKey: mode.clusterKey, predecessorId });
  return { source, notes, rows: [...rows.filter((row) => !belongsToFormerCluster(row)), ...renewed] };
}

/** These records would make a server resume an old drain, or delete volumes that a space has started to use since. */
function isWorkInProgress({ key: [table, kind] }: Row): boolean {
  return table === "record" && (kind === "volume_copy" || kind === "drain");
}

function warning(message: string): RestoreNote {
  return { kind: "warning", message };
}
