import type { z } from "zod";
import { checkedText, integer, list, path } from "./value.ts";

const ageRecipient = checkedText((value) =>
  /^age1[a-z0-9]{58,}$/.test(value) ? undefined : 'be an age public key, such as "age1…"'
);

/** Keys of `[server.backup]`. */
export const BACKUP_KEYS = {
  "server.backup.dir": {
    schema: path(),
    form: "path",
    flag: "backup-dir",
    environment: "KNOT_BACKUP_DIR",
    placeholder: "DIRECTORY",
    help: "directory for scheduled backups; enables them",
  },
  "server.backup.interval_hours": {
    schema: integer({ min: 1, max: 8760, unit: "hours" }),
    form: "integer",
    flag: "backup-interval-hours",
    environment: "KNOT_BACKUP_INTERVAL_HOURS",
    placeholder: "HOURS",
    help: "hours between scheduled backups (default 24)",
  },
  "server.backup.keep": {
    schema: integer({ min: 1, max: 10_000, unit: "backups" }),
    form: "integer",
    flag: "backup-keep",
    environment: "KNOT_BACKUP_KEEP",
    placeholder: "COUNT",
    help: "number of scheduled backups to retain (default 7)",
  },
  "server.backup.recipients": {
    schema: list(ageRecipient, { lengthMax: 32 }),
    form: "list",
    flag: "backup-recipients",
    environment: "KNOT_BACKUP_RECIPIENTS",
    placeholder: "KEY",
    help: "age public keys to encrypt scheduled backups to",
  },
} as const;

type BackupValues = { [Name in keyof typeof BACKUP_KEYS]: z.output<(typeof BACKUP_KEYS)[Name]["schema"]> };

/** Defaults of `[server.backup]`. */
export const BACKUP_DEFAULTS: BackupValues = {
  "server.backup.dir": "",
  "server.backup.interval_hours": 24,
  "server.backup.keep": 7,
  "server.backup.recipients": [],
};

/** Settings of `[server.backup]`; {@link BACKUP_KEYS} describes each. */
export interface BackupConfig {
  readonly dir: string;
  readonly intervalHours: number;
  readonly keep: number;
  readonly recipients: readonly string[];
}

/** Builds the section from validated values. */
export function backupConfig(values: BackupValues): BackupConfig {
  return {
    dir: values["server.backup.dir"],
    intervalHours: values["server.backup.interval_hours"],
    keep: values["server.backup.keep"],
    recipients: values["server.backup.recipients"],
  };
}
