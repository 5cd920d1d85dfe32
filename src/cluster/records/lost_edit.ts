import { hash } from "node:crypto";
import { compareBytes } from "./compare_bytes.ts";
import { editTimestamp, hasTrail, isEditMetadata, trailTimestamps, wasReplacedUnseen } from "./edit_trail.ts";
import type { RecordState, RecordView, Timestamp, Value } from "./record.ts";
import { REVOCATION_FIELDS } from "./revocations.ts";
import { LOWEST_TIMESTAMP } from "./timestamp.ts";
import { encodeValue } from "./value.ts";
import { viewRecord } from "./view.ts";

/** The kind of the records that flag a lost edit until it is reviewed. */
export const LOST_EDIT_KIND = "lost_edit";

/**
 * An edit that a concurrent edit of the same fields replaced in a merge.
 *
 * Its flag is a replicated record of its own, which holds no values. Every server that notices the loss creates the same
 * flag under the same ID. A review deletes it, and the tombstone keeps a server that notices the loss later from raising
 * it again.
 */
export interface LostEdit {
  /** The ID of the flag. */
  readonly id: string;
  /** The timestamp of each field's lost value, such as `{ job: "019b…" }`. */
  readonly fields: Readonly<Record<string, Timestamp>>;
}

/** Finds the edit in `version` that is lost in `merged`, the result of merging it with another replica. */
export function findLostEdit(version: RecordState, merged: RecordState): LostEdit | undefined {
  const replaced = [...version.fields.keys()]
    .filter((field) =>
      !isEditMetadata(field) && !REVOCATION_FIELDS.includes(field) && wasReplacedUnseen(version, merged, field)
    );
  if (replaced.length === 0) return undefined;
  const wanted = viewRecord(version, "").fields, result = viewRecord(merged, "").fields;
  const lost = replaced.filter((field) => {
    // A permission that 0.5 removed stays revoked in any merge, so only a grant can be lost.
    const keepsRemovals = field === "permissions" && hasTrail(version, field);
    return keepsRemovals ? !isSubset(wanted[field], result[field]) : !isEqual(wanted[field], result[field]);
  });
  if (lost.length === 0) return undefined;
  const fields = Object.fromEntries(lost.sort().map((field) => [field, editTimestamp(version, field)]));
  return { id: hash("sha256", JSON.stringify([version.id, fields]), "hex").slice(0, 32), fields };
}

/** Creates the flag of an edit that the record `recordId` lost. */
export function lostEditFlag({ id, fields }: LostEdit, recordId: string): RecordState {
  const register = (value: Value) => ({ timestamp: LOWEST_TIMESTAMP, value: encodeValue(value) });
  return {
    kind: LOST_EDIT_KIND,
    id,
    fields: new Map([["record_id", register(recordId)], ["fields", register(fields)]]),
    sets: new Map(),
  };
}

/**
 * Reads the flag of a record's lost edit. Returns undefined if the record has since received a later edit that built on
 * the lost one, as happens when a server merges the two sides of a partition in several steps.
 */
export function readLostEdit(flag: RecordView, record: RecordView): LostEdit | undefined {
  const fields: Record<string, Timestamp> = Object(flag.fields.fields);
  const isSuperseded = Object.entries(fields)
    .every(([field, timestamp]) => trailTimestamps(record.fields, field).includes(timestamp));
  return isSuperseded ? undefined : { id: flag.id, fields };
}

function isEqual(a: Value, b: Value): boolean {
  return compareBytes(encodeValue(a), encodeValue(b)) === 0;
}

function isSubset(part: Value, whole: Value): boolean {
  return Array.isArray(part) && Array.isArray(whole) && part.every((element) => whole.includes(element));
}
