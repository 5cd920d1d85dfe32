import { createHash } from "node:crypto";

/** The field values that a caller read before editing. Long values may be {@link Hashed}. */
export type EditBase = Readonly<Record<string, unknown>>;

/** A digest that replaces a long base value, so a form does not carry it twice. */
export interface Hashed {
  readonly sha256: string;
}

/** Normalizes line breaks and NUL characters as a round trip through a browser form does. */
export function normalizeFormText(text: string): string {
  return text.replace(/\r\n?/g, "\n").replaceAll("\0", "\ufffd");
}

/** Hashes a value, normalizing strings with {@link normalizeFormText}. */
export function hashed(value: unknown): Hashed {
  const text = typeof value === "string" ? normalizeFormText(value) : JSON.stringify(value) ?? "";
  return { sha256: createHash("sha256").update(text).digest("hex") };
}

/** Checks whether a value is a digest. */
export function isHashed(value: unknown): value is Hashed {
  return typeof value === "object" && value !== null && "sha256" in value && typeof value.sha256 === "string";
}

/** Returns the fields of `sent` that differ from the base or are missing from it. */
export function changedFields<T>(
  sent: Readonly<Record<string, T>>,
  read: EditBase,
  sets: ReadonlySet<string>,
): Record<string, T> {
  const isUntouched = (name: string) => Object.hasOwn(read, name) && isSame(sent[name], read[name], sets.has(name));
  return Object.fromEntries(Object.entries(sent).filter(([name]) => !isUntouched(name)));
}

/**
 * Returns the fields that a concurrent edit set to a different value. Sets merge by element and conflict only if the
 * result is empty, because an empty set means unrestricted.
 */
export function conflictingFields(
  { changes, read, now, sets }: { changes: EditBase; read: EditBase; now: EditBase; sets: ReadonlySet<string> },
): string[] {
  return Object.keys(changes).filter((name) => {
    if (!Object.hasOwn(read, name) || !Object.hasOwn(now, name)) return false;
    if (sets.has(name)) return isEmptied({ wanted: changes[name], read: read[name], now: now[name] });
    // Ignore base values of the wrong type. Only `egress` has two types: a word or a list.
    const isComparable = isHashed(read[name]) || typeof read[name] === typeof now[name] || name === "egress";
    return isComparable && !isSame(now[name], read[name]) && !isSame(changes[name], now[name]);
  });
}

/** Checks whether merging two edits would empty a set. */
function isEmptied({ wanted, read, now }: Readonly<Record<"wanted" | "read" | "now", unknown>>): boolean {
  if (!Array.isArray(wanted) || !Array.isArray(read) || !Array.isArray(now) || wanted.length === 0) return false;
  return now.length > 0 && !now.some((element) => wanted.includes(element)) &&
    [...wanted, ...now].every((element) => read.includes(element));
}

function isSame(value: unknown, read: unknown, isSet = false): boolean {
  if (value === read) return true;
  if (typeof read !== "object" || read === null) return false;
  if (isHashed(read)) return hashed(value).sha256 === read.sha256;
  if (isSet && Array.isArray(value) && Array.isArray(read)) return isSame(value.toSorted(), read.toSorted());
  return JSON.stringify(value) === JSON.stringify(read);
}
