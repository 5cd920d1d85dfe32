import { hash } from "node:crypto";
import { isSameEdit } from "./edit_trail.ts";
import { kindDefinition } from "./kinds.ts";
import { findLostEdit, type LostEdit } from "./lost_edit.ts";
import { packRecord } from "./pack.ts";
import type { RecordKind, RecordState, Timestamp } from "./record.ts";
import { isRepairTimestamp, newestTimestamp, timestampMs, timestampsOf } from "./timestamp.ts";
import { decodeValue } from "./value.ts";

/** Hex digits of a version ID, which only has to be unique within one record's history. */
const VERSION_ID_DIGITS = 12;

/**
 * The description of a version that a record no longer has. Each server stores the versions that its own commits
 * replaced in a local table, so servers that saw different edits have different parts of a record's history.
 *
 * For example, renaming the group "devs" stores an entry with the name "devs", the time of the write that produced that
 * version, and the time of the rename.
 */
export interface HistoryEntry {
  readonly kind: RecordKind;
  readonly id: string;
  /** See {@link versionId}. */
  readonly version: string;
  /** The record's name in this version. */
  readonly name: string;
  /** The newest timestamp in this version. */
  readonly editedAt: Timestamp;
  /** The newest timestamp in the version that replaced this one. */
  readonly replacedAt: Timestamp;
  /** When this server stored the entry, in Unix milliseconds. */
  readonly storedAtMs: number;
  /** Set if the record was deleted in this version. Only the server that deleted it knows the editor. */
  readonly deletion?: { readonly editor?: string };
  /** Set if an edit in this version lost a merge. */
  readonly lost?: LostEdit;
  /** Variables only. A `purged` version had a plaintext value, which was removed because the variable is protected. */
  readonly value?: "plaintext" | "protected" | "purged";
}

/** A {@link HistoryEntry} with the packed record that it describes. */
export interface PastVersion extends HistoryEntry {
  readonly packed: Uint8Array;
}

/** The circumstances of a change. `editor` is known for local writes only. */
export interface ChangeContext {
  readonly wallMs: number;
  readonly editor?: string;
}

/** Returns the version to keep when `after` replaces `before`, or undefined if the change does not belong in a history. */
export function replacedVersion(
  before: RecordState | undefined,
  after: RecordState,
  context: ChangeContext,
): PastVersion | undefined {
  if (before === undefined || before.deletedAt !== undefined || !hasHistory(before.kind)) return undefined;
  const known = [...new Set(timestampsOf(before))];
  const isEdit = (timestamp: Timestamp) => !known.some((other) => isSameEdit(timestamp, other));
  if (after.deletedAt === undefined && ![...new Set(timestampsOf(after))].some(isEdit)) return undefined; // A repair.
  return pastVersion(before, after, context, findLostEdit(before, after));
}

/** Returns the version to keep if an edit in `received` lost its merge with the local replica, which gave `merged`. */
export function losingVersion(
  received: RecordState,
  merged: RecordState,
  context: ChangeContext,
): PastVersion | undefined {
  const lost = hasHistory(received.kind) ? findLostEdit(received, merged) : undefined;
  return lost && pastVersion(received, merged, context, lost);
}

/**
 * Identifies a version by the edits that it contains. Unlike `recordVersion()`, the result stays the same when a value
 * is repaired, resealed or purged, so all servers agree on it.
 */
export function versionId(state: RecordState): string {
  return hash("sha256", editsOf(state).join(), "hex").slice(0, VERSION_ID_DIGITS);
}

/** Lists the timestamps of the edits that a record contains, newest first. */
export function editsOf(state: RecordState): Timestamp[] {
  const all = [...new Set(timestampsOf(state))];
  const editedMs = new Set(all.filter((timestamp) => !isRepairTimestamp(timestamp)).map(timestampMs));
  // A repair stands for its edit only if it left no other trace of that edit.
  return all.filter((timestamp) => !isRepairTimestamp(timestamp) || !editedMs.has(timestampMs(timestamp)))
    .sort().reverse();
}

/** Removes a variable's plaintext value. */
export function withoutPlaintext(state: RecordState): RecordState {
  const register = state.fields.get("value");
  // The register stays, because its timestamp is part of the version ID.
  return register
    ? { ...state, fields: new Map(state.fields).set("value", { ...register, value: EMPTY_TEXT }) }
    : state;
}

/** The empty string in CBOR. */
const EMPTY_TEXT = Uint8Array.of(0x60);

function hasHistory(kind: RecordKind): boolean {
  return kindDefinition(kind)?.hasHistory === true;
}

function pastVersion(
  state: RecordState,
  successor: RecordState,
  { wallMs, editor }: ChangeContext,
  lost: LostEdit | undefined,
): PastVersion {
  const value = valueState(state, successor);
  return {
    kind: state.kind,
    id: state.id,
    version: versionId(state),
    name: String(readField(state, "name") ?? ""),
    editedAt: editsOf(state)[0],
    replacedAt: newestTimestamp(successor),
    storedAtMs: Math.floor(wallMs),
    ...(successor.deletedAt !== undefined && { deletion: editor === undefined ? {} : { editor } }),
    ...(lost && { lost }),
    ...(value && { value }),
    packed: packRecord(value === "protected" || value === "purged" ? withoutPlaintext(state) : state),
  };
}

/** Classifies a variable's value. The plaintext of a variable that is being protected never reaches the history. */
function valueState(state: RecordState, successor: RecordState): HistoryEntry["value"] {
  if (!state.fields.has("protected") && !state.fields.has("value")) return undefined;
  if (readField(state, "protected") === true) return "protected";
  return readField(successor, "protected") === true ? "purged" : "plaintext";
}

function readField({ fields }: RecordState, name: string) {
  const register = fields.get(name);
  return register && decodeValue(register.value);
}
