import { commitRows } from "../../src/cluster/node/rows.ts";
import { applyWrite, packRecord, recordId, type RecordState } from "../../src/cluster/records/mod.ts";
import { seededRandom } from "../../src/base/mod.ts";
import { COMMIT_MUTATIONS_MAX, openKvStore } from "../../src/cluster/storage/mod.ts";
import type { Server } from "../../tools/local_cluster/server.ts";

/** The seed and the time determine all records. */
const SEED = 1;

/** Approximate packed size of each record, comparable to a template with a short job. */
export const RECORD_BYTES = 400;

/** Packed size of a variable without its value. */
const RECORD_OVERHEAD_BYTES = 153;

/** The store is fastest at its batch size of 500 mutations. */
const ROWS_IN_A_COMMIT = Math.min(500, COMMIT_MUTATIONS_MAX - 1);

/** The node ID of a fictitious writer. */
const WRITER = "5eed".repeat(8);

/** A record generated without a server. */
export interface SeededRecord {
  readonly id: string;
  readonly name: string;
  readonly state: RecordState;
  readonly packed: Uint8Array;
}

/** Generates `count` template variables deterministically, one per millisecond and ending at `wallMs`. */
export function seededRecords(count: number, { seed, wallMs }: { seed: number; wallMs: number }): SeededRecord[] {
  const random = seededRandom(seed);
  return Array.from({ length: count }, (_, index) => {
    const atMs = Math.floor(wallMs) - count + 1 + index;
    const entropy = Uint8Array.from({ length: 16 }, () => random.below(256));
    const id = recordId(atMs, entropy);
    const name = `seeded_${seed}_${index}`;
    const fields = {
      name,
      value: randomText(RECORD_BYTES - RECORD_OVERHEAD_BYTES, () => random.below(64)),
      local: false,
      protected: false,
      restricted: false,
    };
    const outcome = applyWrite(
      undefined,
      { op: "create", kind: "template_variable", id, fields, sets: { zones: [] } },
      { nodeId: WRITER, wallMs: atMs },
    );
    if (outcome.kind !== "applied") throw new Error(`Cannot create a record: ${JSON.stringify(outcome)}`);
    return { id, name, state: outcome.state, packed: packRecord(outcome.state) };
  });
}

/** Returns the tombstone of a record. */
function tombstoneOf({ id, state }: SeededRecord): Uint8Array {
  const outcome = applyWrite(state, { op: "delete", kind: "template_variable", id }, { nodeId: WRITER, wallMs: 0 });
  if (outcome.kind !== "applied") throw new Error(`Cannot delete a record: ${JSON.stringify(outcome)}`);
  return packRecord(outcome.state);
}

/** Generates base64 text, which deflate shrinks by a quarter. `draw` returns a number from 0 to 63. */
export function randomText(length: number, draw: () => number): string {
  const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  return Array.from({ length }, () => alphabet[draw()]).join("");
}

/**
 * Writes records directly to a stopped server's store, and returns the rate per second. 100,000 records take seconds
 * this way, and minutes through the API.
 *
 * @throws {StoreError} if the directory is locked or unwritable
 */
export async function storeRecords(
  dataDir: string,
  records: ReadonlyArray<Pick<SeededRecord, "id" | "packed"> & { readonly kind?: string }>,
): Promise<number> {
  await using store = await openKvStore({ dataDir });
  const rows = records.map(({ kind = "template_variable", id, packed }) =>
    ({ table: "record", kind, id, packed }) as const
  );
  const started = performance.now();
  for (let from = 0; from < rows.length; from += ROWS_IN_A_COMMIT) {
    await store.commit(commitRows(rows.slice(from, from + ROWS_IN_A_COMMIT)));
  }
  return records.length / (performance.now() - started) * 1_000;
}

/** The result of {@link loadRecords}. */
export interface Loaded {
  readonly records: readonly SeededRecord[];
  /** The highest bulk write rate of any server's store. */
  readonly storedPerSecond: number;
}

/** Stops servers that are set up, puts the same records and tombstones into the data directory of each, and starts them again. */
export async function loadRecords(
  servers: readonly Server[],
  { count, tombstones = 0, signal }: { count: number; tombstones?: number; signal?: AbortSignal },
): Promise<Loaded> {
  await Promise.all(servers.map((server) => server.stop()));
  const wallMs = Date.now();
  const records = seededRecords(count, { seed: SEED, wallMs });
  const deleted = seededRecords(tombstones, { seed: SEED, wallMs: wallMs - count })
    .map((record) => ({ id: record.id, packed: tombstoneOf(record) }));
  let storedPerSecond = 0;
  for (const { dataDir } of servers) {
    signal?.throwIfAborted();
    storedPerSecond = Math.max(storedPerSecond, await storeRecords(dataDir, [...deleted, ...records]));
  }
  await Promise.all(servers.map((server) => server.start()));
  await Promise.all(servers.map((server) => server.ready()));
  return { records, storedPerSecond };
}
