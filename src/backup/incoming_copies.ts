import { applyWrite, type Author, decodeValue, packRecord, type RecordState, unpackStored } from "../records/mod.ts";
import type { Row } from "../storage/mod.ts";

/**
 * Marks the volumes that a move was writing at backup time as stored. Returns any other row unchanged.
 *
 * A starting server deletes unfinished copies, but this one may have been completed and used since the backup. A stored
 * copy waits for the move's outcome instead, and is only bound to the space if the move succeeded.
 */
export function keepIncomingCopy(row: Row, author: Author): Row {
  const [table, kind] = row.key;
  if (table !== "record" || kind !== "volume_copy") return row;
  let state: RecordState;
  try {
    state = unpackStored(row.value).state;
  } catch {
    return row; // The restore reports damaged rows.
  }
  const stage = state.fields.get("stage");
  if (stage === undefined || decodeValue(stage.value) !== "receiving") return row;
  const result = applyWrite(state, { op: "update", kind, id: state.id, fields: { stage: "stored" } }, author);
  return result.kind === "applied" ? { key: row.key, value: packRecord(result.state) } : row;
}
