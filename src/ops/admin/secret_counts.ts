import { z } from "zod";
import type { HistoryTable } from "../../cluster/node/mod.ts";
import { type RecordView, unpackStored, viewRecord } from "../../cluster/records/mod.ts";
import type { RecordStore } from "../../cluster/storage/mod.ts";
import {
  ENCRYPTION_RECORD,
  type Keyring,
  SEALED_KINDS,
  type SecretState,
  secretStatesOf,
} from "../../model/accounts/mod.ts";

/** How the secrets of one type are protected. */
export const SecretCount = z.object({
  label: z.string(),
  /** By key: `server.encrypt` first, then each of `server.encrypt_previous`. */
  byKey: z.array(z.number()),
  plaintext: z.number(),
  unreadable: z.number(),
  /** Unreadable, but no longer a problem: the loss of their key was accepted, or they are only history. */
  lost: z.number(),
});
export type SecretCount = z.output<typeof SecretCount>;

/** Counts what each key protects in a database, which may be read-only or a backup. Omits types without secrets. */
export async function countSecrets(
  store: Pick<RecordStore, "list">,
  { keyring, history }: { keyring: Keyring; history?: HistoryTable },
): Promise<SecretCount[]> {
  const counts = new Map<string, SecretCount>();
  const add = (label: string, state: SecretState) => {
    const byKey = new Array<number>(keyring.previousCount + 1).fill(0);
    const count = counts.get(label) ?? { label, byKey, plaintext: 0, unreadable: 0, lost: 0 };
    if (typeof state === "number") count.byKey[state]++;
    else count[state]++;
    counts.set(label, count);
  };
  const records: RecordView[] = [];
  for await (const { key: [table, kind], value } of store.list(["record"], { damaged: () => {} })) {
    if (table === "record" && SEALED_KINDS.includes(kind)) records.push(...readRecordRow(value));
  }
  const encryption = records.find(({ kind, id }) => kind === ENCRYPTION_RECORD.kind && id === ENCRYPTION_RECORD.id);
  for (const record of records) {
    for (const { field, state } of secretStatesOf(record, { keyring, encryption })) add(field.label, state);
  }
  await history?.mapSealed((stored) => {
    const protection = keyring.protectionOf(stored);
    return void add("history", protection === "unreadable" ? "lost" : protection);
  });
  return [...counts.values()].sort((a, b) => a.label.localeCompare(b.label));
}

/** Decodes the row of a record. Returns nothing for a tombstone, or for a damaged row, which `checkDatabase` reports. */
export function readRecordRow(value: Uint8Array): RecordView[] {
  try {
    const { state } = unpackStored(value);
    return state.deletedAt === undefined ? [viewRecord(state, "")] : [];
  } catch {
    return [];
  }
}
