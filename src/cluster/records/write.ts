import { assert } from "../../base/mod.ts";
import { FormatError } from "../../codec/mod.ts";
import { edit, type WriteBase } from "./edit.ts";
import { withEditTrails } from "./edit_trail.ts";
import { recordEgressEdit } from "./egress_register.ts";
import type { RecordKind, RecordState, Value, Version } from "./record.ts";
import { bytesOf, checkNames, sizeProblem } from "./record_check.ts";
import { recordRevocations, repairRevocations } from "./revocations.ts";
import { type Author, LOWEST_TIMESTAMP, newestTimestamp, repairTimestamp, timestampAfter } from "./timestamp.ts";

/** A requested change. The server that commits it assigns the timestamps. */
export type Write = WriteOperation & {
  /** The user who makes the change, for kinds with a history. Also records edit trails; see `edit_trail.ts`. */
  readonly editor?: string;
};

type WriteOperation =
  | {
    readonly op: "create";
    readonly kind: RecordKind;
    readonly id: string;
    readonly fields: Readonly<Record<string, Value>>;
    readonly sets?: Readonly<Record<string, readonly string[]>>;
    /** Makes every edit win over this creation, for a record that several servers may create under one ID. */
    readonly lowestTimestamp?: true;
  }
  | {
    readonly op: "update";
    readonly kind: RecordKind;
    readonly id: string;
    /** New values; fields left out are unchanged. */
    readonly fields?: Readonly<Record<string, Value>>;
    /** New whole contents of sets; compared with the base (else with the current contents) element by element. */
    readonly sets?: Readonly<Record<string, readonly string[]>>;
    readonly base?: WriteBase;
    /** Makes the update conditional on the record's current version. */
    readonly version?: Version;
  }
  | {
    /** Rewrites registers without superseding concurrent edits or changing `updatedAtMs`; see `repairTimestamp()`. */
    readonly op: "repair";
    readonly kind: RecordKind;
    readonly id: string;
    readonly fields: Readonly<Record<string, Value>>;
    readonly sets?: never;
    /** The version that the values were derived from. Any other version may hold an edit that they would replace. */
    readonly version: Version;
  }
  | { readonly op: "delete"; readonly kind: RecordKind; readonly id: string };

/** Result of {@link applyWrite}. Only `applied` changes anything. */
export type WriteResult =
  /** `state` is `current` itself when nothing changed. */
  | { readonly kind: "applied"; readonly state: RecordState; readonly changed: boolean }
  /** The record does not exist or is deleted. */
  | { readonly kind: "not_found" }
  /** The ID has been used before. IDs are never reused. */
  | { readonly kind: "id_used" }
  /** The record would exceed a limit. */
  | { readonly kind: "refused"; readonly reason: string };

/**
 * Applies one write. Only what changed takes a new timestamp: fields that differ from what the client had read (`base`, else
 * `current`) and from `current`, and the elements that were added to or taken from a set.
 */
export function applyWrite(current: RecordState | undefined, write: Write, author: Author): WriteResult {
  assert(
    current === undefined || (current.kind === write.kind && current.id === write.id),
    `Cannot apply write on ${write.kind} "${write.id}" to ${current?.kind} "${current?.id}"`,
  );
  if (write.op === "create") {
    if (current !== undefined) return { kind: "id_used" };
    return applyEdit({ kind: write.kind, id: write.id, fields: new Map(), sets: new Map() }, write, author);
  }
  if (current === undefined || current.deletedAt !== undefined) return { kind: "not_found" };
  if (write.op === "repair") return applyRepair(current, write.fields);
  return write.op === "update" ? applyEdit(current, write, author) : applyDelete(current, author);
}

function applyEdit(current: RecordState, write: Write & { op: "create" | "update" }, author: Author): WriteResult {
  const isNew = write.op === "create";
  // The edit applies to the values that readers see, so that a revoked grant which it names counts as given again.
  const repaired = repairRevocations(current);
  const timestamp = timestampAfter(isNew ? undefined : newestTimestamp(repaired), author);
  if (timestamp === undefined) return TIMESTAMP_EXHAUSTED;
  try {
    let state = edit(repaired, write, isNew && write.lowestTimestamp ? LOWEST_TIMESTAMP : timestamp);
    const { editor } = write, before = isNew ? undefined : repaired;
    if (editor !== undefined && state !== before) {
      state = withEditTrails({ before, after: state }, { editor, timestamp });
    }
    if (!isNew) {
      state = recordEgressEdit({ before: repaired, after: state }, timestamp);
      state = recordRevocations({ before: repaired, after: state }, { timestamp, isReview: !!write.base });
    }
    if (state === before) return { kind: "applied", state: current, changed: false };
    state = repairRevocations(state); // The edit may have changed a password.
    checkNames(state);
    const reason = sizeProblem(state);
    // A record that a merge pushed over the limits stays editable as long as it does not grow.
    const isShrinking = !isNew && sizeProblem(current) !== undefined && bytesOf(state) <= bytesOf(current);
    if (reason !== undefined && !isShrinking) return { kind: "refused", reason };
    return { kind: "applied", state, changed: true };
  } catch (error) {
    if (error instanceof FormatError) return { kind: "refused", reason: error.message };
    throw error;
  }
}

/** Applies a repair. It ignores the limits of a record, because it only replaces what edits have written. */
function applyRepair(current: RecordState, fields: Readonly<Record<string, Value>>): WriteResult {
  let state = current;
  for (const [name, value] of Object.entries(fields)) {
    const timestamp = repairTimestamp(current.fields.get(name)?.timestamp ?? LOWEST_TIMESTAMP);
    if (timestamp === undefined) return TIMESTAMP_EXHAUSTED;
    try {
      state = edit(state, { fields: { [name]: value } }, timestamp);
      checkNames(state);
    } catch (error) {
      if (error instanceof FormatError) return { kind: "refused", reason: error.message };
      throw error;
    }
  }
  return { kind: "applied", state, changed: state !== current };
}

function applyDelete(current: RecordState, author: Author): WriteResult {
  const { kind, id } = current;
  // A tombstone beats every edit, so its timestamp need not be newer.
  const deletedAt = timestampAfter(newestTimestamp(current), author) ?? newestTimestamp(current);
  return { kind: "applied", state: { kind, id, deletedAt, fields: new Map(), sets: new Map() }, changed: true };
}

const TIMESTAMP_EXHAUSTED: WriteResult = {
  kind: "refused",
  reason: "The record has the maximum timestamp and cannot be edited: delete and recreate it",
};
