import { z } from "zod";
import { line, lineKey, list } from "../../base/mod.ts";
import type { Value } from "../../cluster/records/mod.ts";
import type { Field } from "./definition.ts";

type FieldOptions<T> = Partial<Omit<Field<T>, "label">>;

/** Fits a client's signed 32-bit integer. */
const INTEGER_MAX = 2_147_483_647;
const ID_CHARACTERS_MAX = 64;
/** Far above any realistic zone count. */
const ZONES_MAX = 256;
const ZONE_CHARACTERS_MAX = 64;

/** Defines a string field, single-line by default. */
export function textField(label: string, more: FieldOptions<string> = {}): Field<string> {
  return { control: "line", label, rule: line.max(255), default: "", ...more };
}

/** The standard name field. */
export const nameField = textField("Name", { rule: line.min(1).max(64), isRequired: true });

/** Defines a non-negative integer field. */
export function numberField(
  label: string,
  { max = INTEGER_MAX, ...more }: FieldOptions<number> & { max?: number } = {},
) {
  return { control: "number", label, rule: z.int().min(0).max(max), default: 0, ...more } satisfies Field<number>;
}

/** Defines a boolean field. */
export function flagField(label: string, more: FieldOptions<boolean> = {}): Field<boolean> {
  return { control: "yes_no", label, rule: z.boolean(), default: false, ...more };
}

/** Defines an enum field that defaults to its first choice. Empty input leaves it unchanged. */
export function choiceField(label: string, choices: readonly [string, ...string[]], more: FieldOptions<string> = {}) {
  const field: Field<string> = { control: "choice", label, rule: z.enum(choices), default: choices[0], choices };
  return { ...field, ignoresEmpty: true, ...more } satisfies Field<string>;
}

/** Defines a field that references other records by ID. */
export function recordsField(
  label: string,
  { of, idsMax, ...more }: FieldOptions<string[]> & { of: "group" | "role"; idsMax: number },
): Field<string[]> {
  return { control: "records", label, of, rule: list(z.string().max(ID_CHARACTERS_MAX), idsMax), default: [], ...more };
}

/** Defines an unordered list of strings. */
export function wordsField(
  label: string,
  rule: Field<string[]>["rule"],
  more: FieldOptions<string[]> = {},
): Field<string[]> {
  return { control: "words", label, rule, default: [], ...more };
}

/** A zone filter: unique zone names, with `!name` for exclusions. */
export const zonesField = wordsField(
  "Zones",
  list(
    line.refine((text) => /^!?[^!\s]/.test(text), "must be a zone name, optionally prefixed with '!' to exclude it")
      .refine((text) => text.replace(/^!/, "").length <= ZONE_CHARACTERS_MAX, "can have at most 64 characters"),
    ZONES_MAX,
  ).refine((zones) => new Set(zones.map(lineKey)).size === zones.length, "must not contain duplicate zones"),
  {
    control: "zones",
    hint: "Comma-separated zone names. Prefix a name with “!” to exclude it; exclusions take precedence. Leave empty " +
      "for all zones.",
  },
);

/** Defines a list of objects. `row` supplies defaults for stored cells that are missing or have the wrong type. */
export function rowsField<Row extends { [cell: string]: string | number | boolean }>(
  label: string,
  { row, rule, ...more }: FieldOptions<Row[]> & { row: Row; rule: Field<Row[]>["rule"] },
): Field<Row[]> {
  const isRow = (value: Value): value is { [cell: string]: Value } =>
    typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);
  const cells = Object.entries(row);
  const read = (stored: Value | undefined): Row[] =>
    !Array.isArray(stored) ? [] : stored.filter(isRow).map((given) =>
      Object.fromEntries(cells.map(([name, empty]) => [
        name,
        typeof given[name] === typeof empty ? given[name] : empty,
      ])) as Row
    );
  const shown = z.array(
    z.object(Object.fromEntries(cells.map(([name, empty]) => [name, shownAs(empty)]))),
  );
  return { control: "rows", label, rule, default: [], read, shown, cells: Object.keys(row), ...more };
}

function shownAs(value: string | number | boolean): z.ZodType {
  return typeof value === "string" ? z.string() : typeof value === "number" ? z.number() : z.boolean();
}

/** Defines the quota fields. `about` introduces their form section. */
export function quotaFields(about: string) {
  const part = { title: "Quotas", about };
  return {
    max_spaces: numberField("Spaces", { max: 10_000, part }),
    compute_units: numberField("Compute units", { part }),
    storage_units: numberField("Storage units", { part }),
    max_tunnels: numberField("Tunnels", { isCompatibilityOnly: true }),
  };
}
