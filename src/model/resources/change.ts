import type { Principal } from "../accounts/mod.ts";
import { type RecordKind, type RecordView, timestampMs, type Value } from "../../cluster/records/mod.ts";

/** Values by field name. */
export type Values = Readonly<Record<string, Value>>;

/** A requested create, update or delete. */
export interface Change<Given extends object = Values> {
  readonly task: "create" | "update" | "delete";
  readonly principal: Principal;
  readonly id: string;
  /** The existing record, or undefined on creation. */
  readonly record: RecordView | undefined;
  /** The creation brings back a deleted record, so its values have been stored before. */
  readonly isUndeletion?: boolean;
  /** Validated values that differ from the caller's base. */
  readonly given: Partial<Given>;
  /** Names of all fields that an update sent, including unchanged ones. */
  readonly sent?: readonly string[];
  /** Set fields as the caller last read them. */
  readonly sets: Readonly<Record<string, readonly string[]>>;
}

/** The values to write for a change, including set fields. */
export interface Stored {
  readonly values: Readonly<Record<string, Value | undefined>>;
  /** Overrides the default record kind on creation. */
  readonly recordKind?: RecordKind;
  /** Returned once, to the caller only. */
  readonly secret?: string;
}

type SetChange = Pick<Change, "given" | "sets">;

/** Returns the elements that a change adds to a set. */
export function added({ given, sets }: SetChange, name: string): string[] {
  const before = new Set(sets[name]);
  return (textsIn(given[name]) ?? []).filter((element) => !before.has(element));
}

/** Returns the elements that a change removes from a set. */
export function removed({ given, sets }: SetChange, name: string): string[] {
  const requested = textsIn(given[name]);
  return requested === undefined ? [] : (sets[name] ?? []).filter((element) => !requested.includes(element));
}

/** Returns the strings in an array, or undefined for other values. */
export function textsIn(value: unknown): string[] | undefined {
  return Array.isArray(value) ? value.filter((entry) => typeof entry === "string") : undefined;
}

/** Drops undefined values. */
export function definedIn(values: Readonly<Record<string, Value | undefined>>): Record<string, Value> {
  return Object.fromEntries(
    Object.entries(values).filter((entry): entry is [string, Value] => entry[1] !== undefined),
  );
}

/** Checks whether a field is unchanged since the record was created. */
export function isUnchangedSinceCreation(record: RecordView, field: string): boolean {
  return timestampMs(record.timestampOf(field)) === record.createdAtMs;
}
