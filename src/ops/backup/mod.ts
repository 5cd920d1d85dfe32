/** Backup and restore of a server's database, scheduled backups, and the import of upstream knot's backups. */
export { BackupError } from "./backup_error.ts";
export { type BackupSource, createBackup, saveBackup } from "./create.ts";
export type { DecryptionKeys, EncryptionKeys } from "./encryption.ts";
export { restoreBackup, restoreBackupAt, type RestoreOptions } from "./restore.ts";
export type { RestoreNote, RestoreReport } from "./restore_plan.ts";
export { BackupSchedule } from "./schedule.ts";
export { readSnapshotPasswords } from "./snapshot_passwords.ts";
