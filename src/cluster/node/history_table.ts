import { z } from "zod";
import { type Logger, Mutex } from "../../base/mod.ts";
import { decodeCbor, encodeCbor } from "../../codec/mod.ts";
import {
  decodeValue,
  encodeValue,
  type HistoryEntry,
  packRecord,
  type PastVersion,
  unpackRecord,
  withoutPlaintext,
} from "../records/mod.ts";
import type { RecordStore, Row, RowKey } from "../storage/mod.ts";

const HISTORY = "history";
/** Rows removed per commit. */
const BATCH_SIZE = 400;
/** The register of a protected variable's sealed value. */
const SEALED_FIELD = "protected_value";

const timestamp = z.string().regex(/^[0-9a-f]{48}$/);
const pastVersion: z.ZodType<PastVersion> = z.object({
  kind: z.string(),
  id: z.string(),
  version: z.string(),
  name: z.string(),
  editedAt: timestamp,
  replacedAt: timestamp,
  storedAtMs: z.coerce.number(),
  deletion: z.object({ editor: z.string().optional() }).optional(),
  lost: z.object({ id: z.string(), fields: z.record(z.string(), timestamp) }).optional(),
  value: z.enum(["plaintext", "protected", "purged"]).optional(),
  packed: z.instanceof(Uint8Array),
});

/** A {@link HistoryEntry} with the size of its packed record. */
export type SizedEntry = HistoryEntry & { readonly bytes: number };

/** The part of a {@link HistoryEntry} that identifies its row. */
type EntryKey = Pick<HistoryEntry, "kind" | "id" | "version">;

/**
 * This server's past versions of templates, variables, roles and groups. The table is not replicated.
 *
 * Rows are added by the commit that replaces the version. Their descriptions are indexed in memory, and their contents
 * are read from disk on demand. `model/history` decides what to remove. Methods throw `StoreError` if the store fails.
 */
export class HistoryTable {
  readonly #store: RecordStore;
  readonly #log: Logger;
  readonly #index = new Map<string, SizedEntry>();
  /** Serializes rewrites and removals, so that a rewrite cannot bring back what was just purged. */
  readonly #mutex = new Mutex();
  #loaded: Promise<void> | undefined;

  constructor(store: RecordStore, log: Logger) {
    this.#store = store;
    this.#log = log;
  }

  /** Indexes a version whose row has just been committed. */
  added({ packed, ...entry }: PastVersion): void {
    this.#index.set(keyOf(entry).join("/"), { ...entry, bytes: packed.length });
  }

  /** Lists the descriptions of all stored versions, unordered. */
  async entries(): Promise<SizedEntry[]> {
    await (this.#loaded ??= this.#load().catch((error) => {
      this.#loaded = undefined;
      throw error;
    }));
    return [...this.#index.values()];
  }

  /** Reads a version, or returns undefined if it has been removed. */
  async read(key: EntryKey): Promise<PastVersion | undefined> {
    const value = await this.#store.get(keyOf(key));
    return value && decodePastVersion(value);
  }

  async remove(keys: readonly EntryKey[]): Promise<void> {
    for (let from = 0; from < keys.length; from += BATCH_SIZE) {
      const batch = keys.slice(from, from + BATCH_SIZE).map(keyOf);
      await this.#mutex.run(() => this.#store.commit(batch.map((key) => ({ key }))));
      for (const key of batch) this.#index.delete(key.join("/"));
    }
  }

  /** Removes the plaintext value from a version of a variable. */
  purge(key: EntryKey): Promise<void> {
    return this.#rewrite(key, purgedVersion);
  }

  /**
   * Passes the stored value of every protected variable in the table to `replace`, and stores each result that is not
   * undefined. It writes nothing otherwise, so it can count values in a read-only store.
   */
  async mapSealed(replace: (stored: string) => string | undefined): Promise<void> {
    for (const entry of await this.entries()) {
      if (entry.value === undefined) continue;
      await this.#rewrite(entry, (version) => {
        const state = unpackRecord(version.packed), register = state.fields.get(SEALED_FIELD);
        const stored = register && decodeValue(register.value);
        const replaced = typeof stored === "string" && stored !== "" ? replace(stored) : undefined;
        if (register === undefined || replaced === undefined) return undefined;
        const fields = new Map(state.fields).set(SEALED_FIELD, { ...register, value: encodeValue(replaced) });
        return { ...version, packed: packRecord({ ...state, fields }) };
      });
    }
  }

  #rewrite(key: EntryKey, change: (version: PastVersion) => PastVersion | undefined): Promise<void> {
    return this.#mutex.run(async () => {
      const stored = await this.read(key), changed = stored && change(stored);
      if (changed === undefined) return;
      await this.#store.commit([historyRow(changed)]);
      this.added(changed);
    });
  }

  async #load(): Promise<void> {
    const damaged = (key: RowKey, reason: string) =>
      this.#log.warn("Skipped an unreadable version in the history", { row: key.join("/"), reason });
    for await (const { key, value } of this.#store.list([HISTORY], { damaged })) {
      try {
        if (!this.#index.has(key.join("/"))) this.added(decodePastVersion(value));
      } catch (error) {
        damaged(key, (error as Error).message);
      }
    }
  }
}

/** Returns a version of a variable without its plaintext value. */
export function purgedVersion(version: PastVersion): PastVersion {
  return { ...version, value: "purged", packed: packRecord(withoutPlaintext(unpackRecord(version.packed))) };
}

/** Encodes a version as a database row. Members exchange versions in the same encoding. */
export function historyRow(version: PastVersion): Row {
  return { key: keyOf(version), value: encodeCbor(version) };
}

/** @throws {Error} if `bytes` is not the value of a {@link historyRow} */
export function decodePastVersion(bytes: Uint8Array): PastVersion {
  const result = pastVersion.safeParse(decodeCbor(bytes));
  if (!result.success) throw new Error("it is not a past version of a record");
  return result.data;
}

function keyOf({ kind, id, version }: EntryKey): RowKey {
  return [HISTORY, kind, id, version];
}
