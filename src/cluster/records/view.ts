import { assert } from "../../base/mod.ts";
import { allowlistEntries, presentElements } from "./allowlist.ts";
import { idTimeMs } from "./ids.ts";
import { isAllowlist, kindDefinition } from "./kinds.ts";
import type { RecordState, RecordView, Value, Version } from "./record.ts";
import { correctedFields } from "./revocations.ts";
import { newestTimestamp, timestampMs, timestampsOf } from "./timestamp.ts";
import { decodeValue } from "./value.ts";

/** Decodes a record for readers, without the grants that were revoked. It must not be a tombstone. */
export function viewRecord(state: RecordState, version: Version): RecordView {
  assert(state.deletedAt === undefined, `Cannot view ${state.kind} "${state.id}": it is deleted`);
  const fields: Record<string, Value> = {};
  for (const [name, register] of state.fields) fields[name] = decodeValue(register.value);
  Object.assign(fields, correctedFields(state));
  const sets: Record<string, string[]> = {};
  for (const name of kindDefinition(state.kind)?.sets ?? []) sets[name] = [];
  for (const [name, elements] of state.sets) {
    sets[name] = (isAllowlist(state.kind, name) ? allowlistEntries(elements) : presentElements(elements)).sort();
  }
  const updatedAtMs = timestampMs(newestTimestamp(state));
  return {
    kind: state.kind,
    id: state.id,
    version,
    fields,
    sets,
    timestampOf: (field) => state.fields.get(field)?.timestamp ?? "",
    createdAtMs: idTimeMs(state.id) ??
      Math.min(updatedAtMs, ...timestampsOf(state).map(timestampMs).filter((ms) => ms > 0)),
    updatedAtMs,
  };
}
