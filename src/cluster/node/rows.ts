import { type Logger, silentLogger } from "../../base/mod.ts";
import { type MemberUpdate, RecordTable, type StoredRow } from "../core/mod.ts";
import { emptiedAllowlistWarning, unpackStored } from "../records/mod.ts";
import {
  type Mutation,
  NODE_ID_KEY,
  type RecordStore,
  RESTRICTION_KEY,
  type Row,
  type RowKey,
  StoreError,
} from "../storage/mod.ts";
import { historyRow } from "./history_table.ts";

const RECORDS: RowKey = ["record"];
const MEMBERS: RowKey = ["member"];
/** These key names predate cluster IDs and are kept for compatibility. */
export const CLUSTER_ID: RowKey = ["meta", "lineage"];
const JOINING: RowKey = ["meta", "copying"];

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true });

/** A corrupt row. `value` is absent if its bytes are unreadable. */
export interface DamagedRow {
  readonly key: RowKey;
  readonly reason: string;
  readonly value?: Uint8Array;
}

/** The state that a server loads at startup. */
export interface StoredState {
  readonly clusterId: string | undefined;
  /** The server stopped before its initial sync completed. */
  readonly isJoining: boolean;
  readonly members: MemberUpdate[];
  readonly table: RecordTable;
  /** Unreadable rows, which are omitted from `members` and `table`. */
  readonly damaged: readonly DamagedRow[];
}

/**
 * Loads all records and members into memory.
 *
 * @throws {StoreError} if a required row is unreadable
 */
export async function loadStoredState(store: RecordStore, log: Logger = silentLogger): Promise<StoredState> {
  const damaged: DamagedRow[] = [];
  const table = new RecordTable();
  for await (const { key, value } of readableRows(store, RECORDS, damaged)) {
    attempt(key, value, damaged, () => {
      const { state, packed } = decodeRecordRow(key, value);
      table.apply({ kind: state.kind, id: state.id, before: undefined, after: { state, packed } });
      const warning = emptiedAllowlistWarning(state);
      if (warning !== undefined) log.warn(...warning);
    });
  }
  const members: MemberUpdate[] = [];
  for await (const { key, value } of readableRows(store, MEMBERS, damaged)) {
    attempt(key, value, damaged, () => members.push(decodeMemberRow(key, value)));
  }
  const isJoining = await store.get(JOINING) !== undefined;
  return { clusterId: await readText(store, CLUSTER_ID), isJoining, members, table, damaged };
}

/** Reads a stored member. Returns undefined if its row is missing or corrupt; gossip restores it. */
export async function readMember(store: RecordStore, id: string): Promise<MemberUpdate | undefined> {
  const members: MemberUpdate[] = [];
  for await (const { key, value } of readableRows(store, [...MEMBERS, id], [])) {
    attempt(key, value, [], () => members.push(decodeMemberRow(key, value)));
  }
  return members[0];
}

/**
 * Reads the server ID, cluster ID and members without loading records.
 *
 * @throws {StoreError} if the store is unreadable
 */
export async function readStoredIdentity(
  store: RecordStore,
): Promise<{ nodeId: string | undefined; clusterId: string | undefined; members: MemberUpdate[] }> {
  const members: MemberUpdate[] = [];
  for await (const { key, value } of readableRows(store, MEMBERS, [])) {
    attempt(key, value, [], () => members.push(decodeMemberRow(key, value)));
  }
  return { nodeId: await readText(store, NODE_ID_KEY), clusterId: await readText(store, CLUSTER_ID), members };
}

/**
 * Decodes a record row.
 *
 * @throws {Error} if the value is invalid or does not match the key
 */
export function decodeRecordRow(key: RowKey, value: Uint8Array): ReturnType<typeof unpackStored> {
  const record = unpackStored(value);
  const { kind, id } = record.state;
  if (key.length !== 3 || kind !== key[1] || id !== key[2]) throw new Error(`it holds ${kind} "${id}"`);
  return record;
}

/**
 * Decodes a member row.
 *
 * @throws {Error} if the value is invalid or does not match the key
 */
export function decodeMemberRow(key: RowKey, value: Uint8Array): MemberUpdate {
  const { facts, ...member } = JSON.parse(decoder.decode(value));
  if (member.id !== key[1]) throw new Error("the member ID does not match the key");
  if (typeof member.state !== "string" || !Number.isSafeInteger(member.incarnation)) {
    throw new Error("the member is incomplete");
  }
  // knot 0.1 used other field names and had no member keys.
  const { lineage, copying, ...metadata } = facts ?? {};
  const migrated = facts === undefined ? member.metadata : { ...metadata, clusterId: lineage, isJoining: copying };
  return migrated === undefined ? member : { ...member, metadata: { publicKey: "", clusterKeyId: "", ...migrated } };
}

/** Converts the core's rows to store mutations. */
export function commitRows(rows: readonly StoredRow[]): Mutation[] {
  return rows.flatMap((row): Mutation[] => {
    switch (row.table) {
      case "record":
        return [{ key: [...RECORDS, row.kind, row.id], value: row.packed }];
      case "history":
        return [historyRow(row.version)];
      case "restriction":
        return [{ key: RESTRICTION_KEY, value: encoder.encode("yes") }];
      case "member":
        return [{ key: [...MEMBERS, row.member.id], value: encoder.encode(JSON.stringify(row.member)) }];
      case "dropped_member":
        return [{ key: [...MEMBERS, row.id] }];
      case "cluster":
        return [
          { key: CLUSTER_ID, value: encoder.encode(row.clusterId) },
          { key: JOINING, value: row.isJoining ? encoder.encode("yes") : undefined },
        ];
    }
  });
}

async function readText(store: RecordStore, key: RowKey): Promise<string | undefined> {
  const value = await store.get(key);
  try {
    return value && decoder.decode(value);
  } catch (error) {
    throw new StoreError(
      `Cannot read row "${key.join("/")}" of the database: ${(error as Error).message}. ` +
        `Restore a backup, or start once with "knot server --reseed" to sync from the cluster`,
    );
  }
}

function readableRows(store: RecordStore, prefix: RowKey, damaged: DamagedRow[]): AsyncIterable<Row> {
  return store.list(prefix, { damaged: (key, reason, value) => damaged.push({ key, reason, value }) });
}

function attempt(key: RowKey, value: Uint8Array, damaged: DamagedRow[], read: () => void): void {
  try {
    read();
  } catch (error) {
    damaged.push({ key, value, reason: (error as Error).message });
  }
}
