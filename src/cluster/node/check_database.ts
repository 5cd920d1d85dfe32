import type { RecordStore, RowKey } from "../storage/mod.ts";
import { DAMAGED } from "./damaged_rows.ts";
import { decodePastVersion } from "./history_table.ts";
import { decodeMemberRow, decodeRecordRow } from "./rows.ts";

/** Maximum problems listed. Further ones are only counted. */
const PROBLEMS_MAX = 100;

const QUARANTINED = "set aside as damaged";

const decoder = new TextDecoder("utf-8", { fatal: true });

/** Result of {@link checkDatabase}. */
export interface DatabaseCheck {
  readonly rows: number;
  /** Row counts by type, such as `user`, `group (deleted)`, `member` and `audit`. */
  readonly counts: Readonly<Record<string, number>>;
  /** Corrupt rows that were quarantined at startup. Included in `counts`. */
  readonly setAsideCount: number;
  /** Total number of problems; `problems` lists the first ones. */
  readonly problemCount: number;
  readonly problems: ReadonlyArray<{ readonly row: string; readonly reason: string }>;
}

/**
 * Validates every row of the store.
 *
 * @throws {StoreError} if it cannot be read
 */
export async function checkDatabase(store: Pick<RecordStore, "list">): Promise<DatabaseCheck> {
  const counts = new Map<string, number>();
  const problems: Array<{ row: string; reason: string }> = [];
  let rows = 0, problemCount = 0;
  const problem = (key: RowKey, reason: string) => {
    problemCount++;
    if (problems.length < PROBLEMS_MAX) problems.push({ row: key.join("/"), reason });
  };
  const damaged = (key: RowKey, reason: string) => {
    rows++;
    problem(key, reason);
  };
  for await (const { key, value } of store.list([], { damaged })) {
    rows++;
    try {
      const type = classifyRow(key, value);
      counts.set(type, (counts.get(type) ?? 0) + 1);
    } catch (error) {
      problem(key, (error as Error).message);
    }
  }
  const byName = [...counts].sort(([a], [b]) => a < b ? -1 : 1);
  const setAsideCount = counts.get(QUARANTINED) ?? 0;
  return { rows, counts: Object.fromEntries(byName), setAsideCount, problemCount, problems };
}

/**
 * Validates a row and returns its type.
 *
 * @throws {Error} if the value is invalid for its key
 */
function classifyRow(key: RowKey, value: Uint8Array): string {
  switch (key[0]) {
    case "record": {
      const { kind, deletedAt } = decodeRecordRow(key, value).state;
      return deletedAt === undefined ? kind : `${kind} (deleted)`;
    }
    case "member":
      decodeMemberRow(key, value);
      return "member";
    case "audit":
      JSON.parse(decoder.decode(value));
      return "audit entry";
    case "history":
      decodePastVersion(value);
      return "past version";
    case "meta":
      return "setting";
    case DAMAGED[0]:
      return QUARANTINED;
    default: // Written by a newer version, or by a module with its own rows.
      return key[0];
  }
}
