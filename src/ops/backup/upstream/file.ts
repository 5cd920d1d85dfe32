import { gcm } from "@noble/ciphers/aes.js";
import { Buffer } from "node:buffer";
import { z } from "zod";
import { decodeText } from "../../../base/mod.ts";
import type { EncryptionSettings } from "../../../model/accounts/mod.ts";
import { BackupError } from "../backup_error.ts";

const KEY_BYTES = 32;
const NONCE_BYTES = 12;

/** One record of an upstream backup. Its fields have the names of the REST API and are not validated yet. */
export type UpstreamEntry = Readonly<Record<string, unknown>>;

/** A list as Go writes it: the list and each of its entries may be `null`. */
function nullableList<T>(item: z.ZodType<T>): z.ZodType<T[]> {
  return z.array(item.nullable()).nullable().default([]).transform((items) =>
    (items ?? []).filter((one) => one !== null)
  );
}

const entry = z.record(z.string(), z.unknown());
const entries = nullableList<UpstreamEntry>(entry);

const Backup = z.looseObject({
  Templates: entries,
  TemplateVars: entries,
  Volumes: entries,
  Groups: entries,
  Roles: entries,
  Users: nullableList(z.object({ User: entry.nullish(), Tokens: entries, Spaces: entries })),
  CfgValues: entries,
  AuditLogs: entries,
});

/** The lists of an upstream backup. */
export type UpstreamBackup = z.output<typeof Backup> & {
  /** The number of records of each kind that was not read, because knot has no such feature. */
  readonly unreadCounts?: Readonly<Record<string, number>>;
};

/** Names of the lists that the import reads. */
export const KNOWN_LISTS: readonly string[] = Object.keys(Backup.shape);

/** Parses an upstream backup, plain or encrypted with `key`. @throws {BackupError} */
export function parseUpstreamBackup(file: Uint8Array, key: string | undefined): UpstreamBackup {
  if (file.length === 0) throw new BackupError("the file is empty");
  // An encrypted file has no header and may start with "{", so only an attempt can distinguish the two.
  const json = parseJson(decryptBytes(file, key ?? "") ?? file);
  if (json === undefined) throw new BackupError(explainUnreadable(file, key));
  if (![...KNOWN_LISTS, "Scripts"].some((name) => name in Object(json))) {
    throw new BackupError(
      "the file is JSON, but not a backup of upstream knot: it has no list such as Users or Templates",
    );
  }
  const { data, error } = Backup.safeParse(json);
  if (data !== undefined) return { ...data, unreadCounts: {} };
  throw new BackupError(
    `the upstream backup is malformed at ${error.issues[0].path.join(".")}: ${error.issues[0].message}`,
  );
}

/** Decrypts a field that upstream encrypted with `server.encrypt`. Returns undefined for plain text, or if no key fits. */
export function decryptField(value: string, { encrypt, encryptPrevious = [] }: EncryptionSettings): string | undefined {
  const plain = [encrypt, ...encryptPrevious].map((key) => decryptBytes(Buffer.from(value, "base64"), key)).find(
    Boolean,
  );
  return plain && Buffer.from(plain).toString();
}

/** Decrypts nonce, ciphertext and tag with AES-256-GCM. Upstream uses the key's bytes directly, without derivation. */
export function decryptBytes(bytes: Uint8Array, key: string, associatedData = ""): Uint8Array | undefined {
  try {
    return gcm(Buffer.from(key), bytes.subarray(0, NONCE_BYTES), Buffer.from(associatedData)).decrypt(
      bytes.subarray(NONCE_BYTES),
    );
  } catch {
    return undefined;
  }
}

/** Parses JSON. Returns undefined if it is invalid. */
export function parseJson(input: Uint8Array | string): unknown {
  try {
    return JSON.parse(typeof input === "string" ? input : decodeText(input));
  } catch {
    return undefined;
  }
}

function explainUnreadable(file: Uint8Array, key: string | undefined): string {
  const start = new TextDecoder().decode(file.subarray(0, 64));
  if (start.startsWith('{"knot_backup"')) return "the file is only a part of a backup directory. Pass that directory";
  if (/^\s*\{\s*"\w+"/.test(start)) {
    return "the file is not valid JSON, so it is truncated or was altered. Use another backup";
  }
  if (key === undefined) {
    return "the file is damaged or not a backup. For an encrypted backup of upstream knot, pass --encrypt-key KEY";
  }
  return explainFailedDecryption(key);
}

/** Describes why a backup could not be decrypted with a key. */
export function explainFailedDecryption(key: string): string {
  const length = Buffer.byteLength(key);
  return "decryption failed: the key is wrong, or the file is truncated or was altered" +
    (length === KEY_BYTES ? "" : ` (upstream keys have ${KEY_BYTES} bytes; this one has ${length})`);
}
