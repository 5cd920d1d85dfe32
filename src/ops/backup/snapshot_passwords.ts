import { Buffer } from "node:buffer";
import { formatRfc3339, systemEntropy } from "../../base/mod.ts";
import { type EncryptionSettings, Keyring } from "../../model/accounts/mod.ts";
import { REPOSITORY_KIND, repositoryOf } from "../../runtime/snapshots/mod.ts";
import { readRecordRow } from "../admin/mod.ts";
import { decodeArchive, isArchive } from "./archive.ts";
import { BackupError } from "./backup_error.ts";
import { decrypt, type DecryptionKeys } from "./encryption.ts";

/** What stock restic needs to open a snapshot repository. */
export interface SnapshotPassword {
  readonly username: string;
  /** The name of the space or of the user's volume. */
  readonly name: string;
  readonly saved_at: string;
  readonly repository: string;
  /** Null if it was encrypted with another key. */
  readonly password: string | null;
}

/**
 * Reads the snapshot repositories from a backup, without a server or data directory.
 *
 * @throws {BackupError} if the file is damaged, or if none of the passwords can be decrypted
 */
export async function readSnapshotPasswords(
  bytes: Uint8Array,
  keys: DecryptionKeys & EncryptionSettings,
): Promise<SnapshotPassword[]> {
  const file = await decrypt(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), keys);
  if (!isArchive(file)) throw new BackupError('it was not written by "knot admin backup"');
  const { rows } = await decodeArchive(file), sealer = new Keyring(keys, systemEntropy);
  const recordsOf = (kind: string) =>
    rows.filter(({ key }) => key[0] === "record" && key[1] === kind).flatMap(({ value }) => readRecordRow(value));
  const usernames = new Map(recordsOf("user").map(({ id, fields }) => [id, String(fields.username)]));
  const found = recordsOf(REPOSITORY_KIND).map(repositoryOf).map((
    { user_id, name, location, password, saved_at_ms },
  ) => ({
    username: usernames.get(user_id) ?? user_id,
    name,
    saved_at: formatRfc3339(saved_at_ms),
    repository: location,
    password: sealer.open(password) ?? null,
  }));
  if (found.length > 0 && found.every(({ password }) => password === null)) {
    throw new BackupError(
      "server.encrypt is not the key that encrypted the passwords. Add that key to server.encrypt_previous, or pass " +
        "--encrypt",
    );
  }
  return found;
}
