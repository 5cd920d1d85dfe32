/**
 * Reads the backup format of upstream knot 0.37 and later, which is a directory.
 *
 * `manifest.json` is written last, and counts the records of each kind. `KIND.jsonl` has a header line and then one
 * record per line. In an encrypted backup, each of those lines is instead a block of records: Base64 of a nonce and an
 * AES-256-GCM message, whose associated data is `KIND/BLOCK_NUMBER`, counted from zero.
 */
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { z } from "zod";
import { decodeText } from "../../../base/mod.ts";
import { BackupError } from "../backup_error.ts";
import { decryptBytes, explainFailedDecryption, parseJson, type UpstreamBackup, type UpstreamEntry } from "./file.ts";

/** The file that completes a backup directory. */
export const MANIFEST_FILE = "manifest.json";
/** Exists while upstream writes to the directory. The manifest may then describe the previous backup. */
const UNFINISHED_FILE = "backup.unfinished";
const FORMAT_VERSION = 1;

const Manifest = z.object({ version: z.int(), counts: z.record(z.string(), z.int().min(0)).nullish() });
const Header = z.object({ knot_backup: z.literal(FORMAT_VERSION), kind: z.string(), encrypted: z.boolean() });
const Entry = z.record(z.string(), z.unknown()).nullable();

/** Reads a backup directory, plain or encrypted with `key`. @throws {BackupError} */
export async function readUpstreamFolder(directory: string, key: string | undefined): Promise<UpstreamBackup> {
  const names = new Set((await Array.fromAsync(Deno.readDir(directory))).map(({ name }) => name));
  if (names.has(UNFINISHED_FILE)) {
    throw new BackupError("upstream did not finish this backup. Run its backup command again");
  }
  if (!names.has(MANIFEST_FILE)) {
    throw new BackupError(`the directory has no ${MANIFEST_FILE}, so it is not a complete backup of upstream knot`);
  }
  const manifest = Manifest.safeParse(parseJson(await Deno.readFile(join(directory, MANIFEST_FILE)))).data;
  if (manifest === undefined) throw new BackupError(`${MANIFEST_FILE} is not that of a backup of upstream knot`);
  if (manifest.version !== FORMAT_VERSION) {
    throw new BackupError(
      `the backup has format ${manifest.version}, but this knot reads ${FORMAT_VERSION}. Upgrade it`,
    );
  }
  const unread = new Map(Object.entries(manifest.counts ?? {}));
  const read = async (kind: string): Promise<UpstreamEntry[]> => {
    const name = `${kind}.jsonl`, expected = unread.get(kind);
    unread.delete(kind);
    if (!names.has(name) && expected) throw new BackupError(`${name} is missing. Copy the whole directory`);
    if (!names.has(name)) return [];
    const entries = parseRecords(await Deno.readFile(join(directory, name)), { kind, key });
    // A file that was cut between two lines is valid by itself, even if it is encrypted.
    if (expected !== undefined && entries.length !== expected) {
      throw new BackupError(`${name} has ${entries.length} records instead of ${expected}. Use another backup`);
    }
    return entries.filter((entry) => entry !== null);
  };
  const users = (await read("users")).map((User) => ({ User, Tokens: [], Spaces: [] }));
  return {
    Templates: await read("templates"),
    TemplateVars: await read("template-vars"),
    Volumes: await read("volumes"),
    Groups: await read("groups"),
    Roles: await read("roles"),
    Users: [...users, { Tokens: await read("tokens"), Spaces: await read("spaces") }],
    CfgValues: await read("cfg-values"),
    AuditLogs: await read("audit-logs"),
    unreadCounts: Object.fromEntries(unread),
  };
}

function parseRecords(file: Uint8Array, { kind, key }: { kind: string; key?: string }): Array<UpstreamEntry | null> {
  const name = `${kind}.jsonl`, [first = "", ...lines] = splitLines(file, name);
  const header = Header.safeParse(parseJson(first)).data;
  if (header?.kind !== kind) throw new BackupError(`${name} does not begin with upstream's header for ${kind}`);
  if (header.encrypted && key === undefined) throw new BackupError("the backup is encrypted. Pass --encrypt-key KEY");
  const records = !header.encrypted ? lines : lines.flatMap((line, index) => {
    const block = decryptBytes(Buffer.from(line, "base64"), key!, `${kind}/${index}`);
    if (block === undefined) throw new BackupError(`${name}: ${explainFailedDecryption(key!)}`);
    return splitLines(block, name);
  });
  return records.map((line, index) => {
    const { success, data } = Entry.safeParse(parseJson(line));
    if (success) return data;
    throw new BackupError(`record ${index + 1} of ${name} is truncated or was altered. Use another backup`);
  });
}

function splitLines(bytes: Uint8Array, name: string): string[] {
  try {
    return decodeText(bytes).split(/\r?\n/).filter((line) => line.trim() !== "");
  } catch (cause) {
    throw new BackupError(`cannot read ${name}: ${(cause as Error).message}`, { cause });
  }
}
