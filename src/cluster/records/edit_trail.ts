/**
 * Edit trails tell a write that built on a value from one that replaced it unseen.
 *
 * Last-writer-wins cannot tell the two apart, because both leave only the later timestamp. A write that names its editor
 * therefore stores a trail beside each field that it changes: a register with the timestamps of the field's eight
 * previous values. The trail has the field's own timestamp, so a merge always keeps or replaces the two together.
 *
 * For example, Ann and Bob both edit the job written at t0, on either side of a partition. Bob writes at t1, and Ann at
 * t2 with the trail [t0]. Ann's job wins. t1 is newer than t0 and not in her trail, so Bob's edit lost the merge.
 */
import { bytesOfHex, hexOfBytes } from "../../codec/mod.ts";
import type { RecordState, Timestamp, Value } from "./record.ts";
import { isRepairTimestamp, LOWEST_TIMESTAMP, timestampMs } from "./timestamp.ts";
import { decodeValue, encodeValue } from "./value.ts";

/** Timestamps per trail. A value older than all of them is assumed to have been seen. */
const TRAIL_LENGTH = 8;
/** A field's trail is the register with this suffix, such as `job__trail`. Its value is `[editor, timestamps]`. */
const TRAIL_SUFFIX = "__trail";
/** The register with the editor of the latest write, which may have changed only sets. */
const EDITOR_FIELD = "edited_by";

/** Checks whether a register is an edit trail or names the editor, and so is not part of the record's contents. */
export function isEditMetadata(field: string): boolean {
  return field === EDITOR_FIELD || field.endsWith(TRAIL_SUFFIX);
}

/**
 * Adds the editor's name to the result of a write, and a trail to each field that an update changed.
 *
 * @param before undefined if the write created the record
 */
export function withEditTrails(
  { before, after }: { readonly before: RecordState | undefined; readonly after: RecordState },
  { editor, timestamp }: { readonly editor: string; readonly timestamp: Timestamp },
): RecordState {
  const fields = new Map(after.fields).set(EDITOR_FIELD, { timestamp, value: encodeValue(editor) });
  for (const [field, register] of after.fields) {
    if (before === undefined || register.timestamp !== timestamp) continue;
    const trail = [editTimestamp(before, field), ...trailOf(before, field) ?? []].slice(0, TRAIL_LENGTH);
    fields.set(field + TRAIL_SUFFIX, { timestamp, value: encodeValue([editor, bytesOfHex(trail.join(""))]) });
  }
  return { ...after, fields };
}

/** Returns the timestamp of the edit that gave a field its value, which a repair of that value does not change. */
export function editTimestamp(state: RecordState, field: string): Timestamp {
  return trailRegister(state, field)?.timestamp ?? state.fields.get(field)?.timestamp ?? LOWEST_TIMESTAMP;
}

/** Checks whether two timestamps belong to one edit. A repair keeps the milliseconds of the edit that it rewrites. */
export function isSameEdit(a: Timestamp, b: Timestamp): boolean {
  return a === b || (isRepairTimestamp(a > b ? a : b) && timestampMs(a) === timestampMs(b));
}

/** Checks whether the value of `field` in `loser` was replaced by a write in `winner` whose author had not seen it. */
export function wasReplacedUnseen(loser: RecordState, winner: RecordState, field: string): boolean {
  const lost = editTimestamp(loser, field), won = editTimestamp(winner, field);
  if (lost >= won || isSameEdit(lost, won)) return false;
  const trail = trailOf(winner, field) ?? [];
  return trail.length > 0 && lost > trail.at(-1)! && !trail.some((timestamp) => isSameEdit(timestamp, lost));
}

/** Checks whether a field's value has a trail. It has none if it was created with the record, or written by knot 0.4. */
export function hasTrail(state: RecordState, field: string): boolean {
  return trailRegister(state, field) !== undefined;
}

/** Reads the timestamps of a field's trail from decoded registers, newest first. */
export function trailTimestamps(fields: Readonly<Record<string, Value>>, field: string): Timestamp[] {
  return parseTrail(fields[field + TRAIL_SUFFIX]);
}

/** Lists the timestamps of a record whose editor is known, each with that editor. */
export function editorsOf(state: RecordState): Array<[Timestamp, string]> {
  return [...state.fields].flatMap(([field, { timestamp, value }]) => {
    const [editor] = isEditMetadata(field) ? [decodeValue(value)].flat() : [];
    return typeof editor === "string" ? [[timestamp, editor]] : [];
  });
}

function trailOf(state: RecordState, field: string): Timestamp[] | undefined {
  const register = trailRegister(state, field);
  return register && parseTrail(decodeValue(register.value));
}

/** Returns a field's trail, unless a release without trails has written the field since. */
function trailRegister({ fields }: RecordState, field: string) {
  const value = fields.get(field), trail = fields.get(field + TRAIL_SUFFIX);
  return value && trail && isSameEdit(value.timestamp, trail.timestamp) ? trail : undefined;
}

function parseTrail(stored: Value | undefined): Timestamp[] {
  const bytes = Array.isArray(stored) ? stored[1] : undefined;
  return bytes instanceof Uint8Array ? hexOfBytes(bytes).match(/.{48}/g) ?? [] : [];
}
