import { SCHEMA_KEY } from "./kv_layout.ts";
import { RESEED_REMEDY } from "./database_files.ts";
import { type RowKey, StoreError } from "./store.ts";

/** A migration from version `to − 1` to `to`. It must be safe to rerun after an interruption. */
export interface Migration {
  readonly to: number;
  migrate(kv: Deno.Kv): Promise<void>;
}

/** All migrations in order, one for each version after the first. */
const MIGRATIONS: readonly Migration[] = [
  // Adds checksums lazily: existing rows stay readable and get one on their next write.
  { to: 2, migrate: () => Promise.resolve() },
];

const FIRST_VERSION = 1;

/** The row that shows that the database holds, or has held, an egress restriction. */
export const RESTRICTION_KEY: RowKey = ["meta", "restriction"];
/**
 * The version of a database with that row. Its layout is that of version 2. The number only stops knot 0.4, which would
 * run restricted spaces with an open network, from opening the file.
 */
const RESTRICTED_VERSION = 3;

/** Adds the version that a row requires, if any, to the commit that writes the row. */
export function raiseVersionFor(key: RowKey, atomic: Deno.AtomicOperation): void {
  if (key[0] !== RESTRICTION_KEY[0] || key[1] !== RESTRICTION_KEY[1]) return;
  atomic.set(SCHEMA_KEY, new TextEncoder().encode(String(RESTRICTED_VERSION)));
}

/**
 * Initializes an empty file or migrates an older one to the current layout.
 *
 * @param options `hadData` makes an empty file an error; `readOnly` prevents all changes
 * @throws {StoreError} if the file is from a newer knot, has lost its data, or belongs to another program
 */
export async function openSchema({ kv, path, hadData = false, readOnly = false, migrations = MIGRATIONS }: {
  kv: Deno.Kv;
  path: string;
  hadData?: boolean;
  readOnly?: boolean;
  migrations?: readonly Migration[];
}): Promise<void> {
  const newest = migrations.at(-1)?.to ?? FIRST_VERSION;
  const known = Math.max(newest, RESTRICTED_VERSION);
  const found = await readVersion(kv, path);
  if (found === undefined && hadData) {
    throw new StoreError(
      `Cannot open "${path}": the database has no rows, although it held data: the file or its log "${path}-wal" is corrupt. ` +
        RESEED_REMEDY,
    );
  }
  if (readOnly && found !== undefined && found <= known) return;
  if (readOnly && found === undefined) {
    throw new StoreError(`Cannot read "${path}": it is empty. ${RESEED_REMEDY}`);
  }
  if (found === undefined) return await writeVersion(kv, newest);
  if (found > known) {
    throw new StoreError(
      `Cannot open "${path}": it was written by a newer knot (layout ${found}, this one knows ${known}). ` +
        `Install that version again, or restore a backup made before the upgrade`,
    );
  }
  for (const migration of migrations.filter(({ to }) => to > found)) {
    await migration.migrate(kv);
    await writeVersion(kv, migration.to);
  }
}

async function readVersion(kv: Deno.Kv, path: string): Promise<number | undefined> {
  const { value } = await kv.get(SCHEMA_KEY);
  if (value instanceof Uint8Array) {
    const version = Number(new TextDecoder().decode(value));
    if (Number.isSafeInteger(version) && version >= FIRST_VERSION) return version;
  }
  if (value === null && await isEmpty(kv)) return undefined;
  throw new StoreError(
    `Cannot open "${path}": it is not a knot database. Give the server another directory (--data-dir), or move the file away`,
  );
}

async function writeVersion(kv: Deno.Kv, version: number): Promise<void> {
  await kv.set(SCHEMA_KEY, new TextEncoder().encode(String(version)));
}

async function isEmpty(kv: Deno.Kv): Promise<boolean> {
  for await (const _ of kv.list({ prefix: [] }, { limit: 1 })) return false;
  return true;
}
