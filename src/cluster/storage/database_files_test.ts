import assert from "node:assert/strict";
import { join } from "node:path";
import { systemClock } from "../../base/mod.ts";
import { archiveDatabase, DATABASE_FILE, LOCK_FILE } from "./database_files.ts";
import { openKvStore } from "./kv_store.ts";
import { StoreError } from "./store.ts";

const ROW = { key: ["a"], value: Uint8Array.of(1) };

Deno.test("openKvStore() rejects a database truncated to zero, with a remedy", () =>
  inDirectory(async ({ dataDir, path }) => {
    await begin(dataDir);
    await Deno.truncate(path);
    for (const _ of ["once", "and again"]) {
      await assert.rejects(
        openKvStore({ dataDir }),
        rejection(path, /the file is empty, although it held data.*--reseed/),
      );
    }
    assert.equal((await Deno.stat(path)).size, 0);
  }));

Deno.test("openKvStore() initializes an empty directory, or the empty file of an interrupted first start", () =>
  inDirectory(async ({ dataDir, path }) => {
    await Deno.writeFile(path, new Uint8Array());
    await begin(dataDir);
    await Deno.remove(path);
    await Deno.remove(join(dataDir, LOCK_FILE));
    await begin(dataDir);
  }));

Deno.test("openKvStore() rejects a directory whose database is missing, with a remedy", () =>
  inDirectory(async ({ dataDir, path }) => {
    await begin(dataDir);
    await Deno.remove(path);
    for (const _ of ["once", "and again"]) {
      await assert.rejects(
        openKvStore({ dataDir }),
        rejection(path, /missing, although .*--reseed.*remove ".*knot.lock"/),
      );
    }
  }));

Deno.test("openKvStore() consistently rejects a crashed server's database without its WAL", () =>
  inDirectory(async ({ dataDir, path }) => {
    await killed(dataDir);
    await Deno.remove(`${path}-wal`);
    for (const _ of ["once", "and again"]) {
      await assert.rejects(
        openKvStore({ dataDir }),
        rejection(`${path}-wal`, /is missing, and with it the last writes/),
      );
    }
    await Deno.remove(join(dataDir, LOCK_FILE)); // Follows the remedy in the error message.
    await (await openKvStore({ dataDir }))[Symbol.asyncDispose]();
  }));

Deno.test("openKvStore() rejects a WAL that has no database or is truncated before its first row", () =>
  inDirectory(async ({ dataDir, path }) => {
    await killed(dataDir);
    await Deno.truncate(`${path}-wal`, 100);
    await assert.rejects(openKvStore({ dataDir }), rejection(path, /has no rows/));
    await Deno.writeFile(`${path}-wal`, new Uint8Array());
    await Deno.remove(path);
    await assert.rejects(openKvStore({ dataDir }), rejection(path, /the database is missing, and only its log/));
  }));

Deno.test("openKvStore() rejects a file whose last page is torn, which SQLite would fill with zeros", () =>
  inDirectory(async ({ dataDir, path }) => {
    await begin(dataDir);
    await Deno.truncate(path, (await Deno.stat(path)).size - 1_000);
    await assert.rejects(openKvStore({ dataDir }), rejection(path, /is truncated.*--reseed/));
  }));

Deno.test("openKvStore() tolerates a missing or truncated -shm file", () =>
  inDirectory(async ({ dataDir, path }) => {
    for (const corrupt of [() => Deno.remove(`${path}-shm`), () => Deno.truncate(`${path}-shm`, 100)]) {
      await killed(dataDir);
      await corrupt();
      await using store = await openKvStore({ dataDir });
      assert.deepEqual(await store.get(ROW.key), ROW.value);
    }
  }));

Deno.test("archiveDatabase() does not create a missing directory", () =>
  inDirectory(async ({ dataDir: parent }) => {
    const dataDir = join(parent, "gone");
    assert.equal(await archiveDatabase({ dataDir, clock: systemClock }), undefined);
    await assert.rejects(Deno.stat(dataDir), Deno.errors.NotFound);
  }));

Deno.test("archiveDatabase() moves the database with its WAL, and can be undone", () =>
  inDirectory(async ({ dataDir, path }) => {
    await killed(dataDir);
    const clock = { ...systemClock, wallMs: () => Date.UTC(2026, 0, 2, 3, 4, 5, 678) };
    const archived = await archiveDatabase({ dataDir, clock });
    assert.equal(archived, `${path}.20260102T030405Z`);
    {
      await using store = await openKvStore({ dataDir });
      assert.equal(await store.get(ROW.key), undefined);
    }
    assert.equal(await archiveDatabase({ dataDir, clock }), `${path}.20260102T030405Z-2`);
    for (const end of ["", "-wal"]) await Deno.rename(`${archived}${end}`, `${path}${end}`);
    await using store = await openKvStore({ dataDir });
    assert.deepEqual(await store.get(ROW.key), ROW.value);
  }));

Deno.test("archiveDatabase() moves an invalid file, skips an empty directory and respects a running server", () =>
  inDirectory(async ({ dataDir, path }) => {
    assert.equal(await archiveDatabase({ dataDir, clock: systemClock }), undefined);
    await Deno.writeTextFile(path, "a letter");
    const archived = await archiveDatabase({ dataDir, clock: systemClock });
    assert.equal(await Deno.readTextFile(archived!), "a letter");
    await using _store = await openKvStore({ dataDir });
    const fastClock = { ...systemClock, monotonicMs: () => 100 * performance.now() };
    await assert.rejects(archiveDatabase({ dataDir, clock: fastClock }), /another knot server/);
  }));

/** Creates a store with data and closes it. */
async function begin(dataDir: string): Promise<void> {
  await using store = await openKvStore({ dataDir });
  await store.commit([ROW]);
}

/** Reproduces the files after `kill -9` by copying them while the store is open. */
async function killed(dataDir: string): Promise<void> {
  const copy = await Deno.makeTempDir();
  {
    await using store = await openKvStore({ dataDir });
    await store.commit([ROW]);
    for await (const { name } of Deno.readDir(dataDir)) await Deno.copyFile(join(dataDir, name), join(copy, name));
  }
  for await (const { name } of Deno.readDir(copy)) await Deno.copyFile(join(copy, name), join(dataDir, name));
  await Deno.remove(copy, { recursive: true });
}

function rejection(file: string, pattern: RegExp): (error: Error) => boolean {
  return (error) => {
    assert.ok(error instanceof StoreError, String(error));
    assert.ok(error.message.includes(file), error.message);
    assert.match(error.message, pattern);
    return true;
  };
}

async function inDirectory(use: (at: { dataDir: string; path: string }) => Promise<void>): Promise<void> {
  const dataDir = await Deno.makeTempDir();
  try {
    await use({ dataDir, path: join(dataDir, DATABASE_FILE) });
  } finally {
    await Deno.remove(dataDir, { recursive: true });
  }
}
