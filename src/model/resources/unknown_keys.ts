import { editDistance, type FieldErrors, printable } from "../../base/mod.ts";
import { idName, type Kind } from "./definition.ts";

/** Bounds the keys that are reported, and the length of each. */
const KEYS_MAX = 100, KEY_CHARACTERS_MAX = 64;
/** Fields that restrict access or usage. Ignoring a misspelled one would leave the record more open than intended. */
const RESTRICTION =
  /^(?:groups|zones|egress|roles|scopes|active|protected|restricted|local|expires_after|schedule.*|max_.*|idle_.*|with_.*|.*_units)$/;
/** Common to the responses of all kinds, so clients send them back. */
const COMMON_KEYS = ["id", "created_at", "updated_at", "in_conflict", "has_lost_edits", "withheld_grants", "version"];

/** Lists the keys of an input, including those inside rows, that the kind neither accepts nor returns. */
export function unknownKeys(kind: Kind, input: unknown): string[] {
  const known = [...Object.keys({ ...kind.fields, ...kind.inputs, ...kind.computed }), ...COMMON_KEYS, idName(kind)];
  const inRows = Object.entries(kind.fields).flatMap(([name, { cells }]) => {
    const rows: unknown = Object(input)[name];
    if (cells === undefined || !Array.isArray(rows)) return [];
    return rows.slice(0, KEYS_MAX).flatMap((row, index) =>
      otherKeys(row, cells).map((key) => `${name}.${index}.${key}`)
    );
  });
  return [...otherKeys(input, known), ...inRows].slice(0, KEYS_MAX);
}

/** Checks whether a field restricts access or usage, such as `groups` or `max_spaces`. */
export function isRestriction(field: string): boolean {
  return RESTRICTION.test(field);
}

/** Returns an error for each unknown key that resembles a restriction, such as `group` for `groups`. */
export function misspelledRestrictions(kind: Kind, keys: readonly string[]): FieldErrors {
  const restrictions = Object.keys({ ...kind.fields, ...kind.inputs }).filter(isRestriction);
  return Object.fromEntries(keys.flatMap((key) => {
    const given = stem(key.slice(key.lastIndexOf(".") + 1));
    const candidates = key.startsWith("schedule.") ? kind.fields.schedule?.cells ?? [] : restrictions;
    const suggestion = candidates.find((name) => editDistance(given, stem(name)) <= (name.length > 8 ? 2 : 1));
    return suggestion === undefined ? [] : [[key, `is not a known field, did you mean "${suggestion}"?`]];
  }));
}

function otherKeys(value: unknown, known: readonly string[]): string[] {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return [];
  return Object.keys(value).filter((key) => !known.includes(key)).slice(0, KEYS_MAX)
    .map((key) => printable(key.slice(0, KEY_CHARACTERS_MAX)));
}

/** Removes case, separators, the plural and common affixes: `allowedGroupIds` becomes `group`. */
function stem(name: string): string {
  return name.toLowerCase().replace(/[-_ ]/g, "").replace(
    /^(?:allowed|only|with|is)|(?:ids|names|minutes|after|at|s)$/g,
    "",
  );
}
