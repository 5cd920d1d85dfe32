import type { EncryptionSettings, Sealer } from "../../model/accounts/mod.ts";
import type { Entropy } from "../../base/mod.ts";
import type { KnotConfig } from "../../config/mod.ts";
import type { Row } from "../../cluster/storage/mod.ts";

/** The server that a backup is restored to. */
export interface RestoreTarget {
  readonly server: Pick<KnotConfig["server"], "dataDir" | "totp" | "zone"> & EncryptionSettings;
  readonly sealer: Sealer;
  readonly entropy: Entropy;
  readonly nowMs: number;
}

/** One deviation from the backup, or one thing for the operator to check. */
export interface RestoreNote {
  readonly kind: "renamed" | "changed" | "skipped" | "warning";
  readonly message: string;
}

/** Summary of a restore. */
export interface RestoreReport {
  /** Description of the backup's origin. */
  readonly source: string;
  /** Restored rows by kind, such as `user` or `audit entry`. */
  readonly counts: Readonly<Record<string, number>>;
  readonly notes: readonly RestoreNote[];
}

/** The complete contents of the database to create. */
export interface RestorePlan extends Omit<RestoreReport, "counts"> {
  readonly rows: readonly Row[];
}
