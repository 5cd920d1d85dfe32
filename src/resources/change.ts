import { type RecordView, timestampMs, type Value } from "../records/mod.ts";
import type { Change } from "./definition.ts";

type SetChange = Pick<Change, "given" | "sets">;

/** Returns the elements that a change adds to a set. */
export function added({ given, sets }: SetChange, name: string): string[] {
  const before = new Set(sets[name]);
  return (textsIn(given[name]) ?? []).filter((element) => !before.has(element));
}

/** Returns the elements that a change removes from a set. */
export function removed({ given, sets }: SetChange, name: string): string[] {
  const wanted = textsIn(given[name]);
  return wanted === undefined ? [] : (sets[name] ?? []).filter((element) => !wanted.includes(element));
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
export function isAsMade(record: RecordView, field: string): boolean {
  return timestampMs(record.timestampOf(field)) === record.createdAtMs;
}
