import { z } from "zod";

/** Validation errors by field. Each message follows the field name: `{ username: "is taken" }`. */
export type FieldErrors = Readonly<Record<string, string>>;

/** A validated value, or the errors of every invalid field. */
export type Checked<T> = { readonly ok: true; readonly value: T } | {
  readonly ok: false;
  readonly fields: FieldErrors;
};

/** Validates external input against a schema. */
export function check<T>(schema: z.ZodType<T>, input: unknown): Checked<T> {
  const result = schema.safeParse(input, { error: explain });
  if (result.success) {
    const broken = illFormed(result.data);
    if (broken === undefined) return { ok: true, value: result.data };
    return { ok: false, fields: { [broken]: "must be valid Unicode text" } };
  }
  const fields: Record<string, string> = {};
  for (const issue of result.error.issues) {
    const name = issue.path.length === 0 ? "body" : issue.path.join(".");
    fields[name] ??= issue.message; // Keep the first issue: later ones often follow from it.
  }
  return { ok: false, fields };
}

/** Returns the path of a string with a lone surrogate, which would not survive storage. */
function illFormed(value: unknown, path = ""): string | undefined {
  if (typeof value === "string") return value.isWellFormed() ? undefined : path;
  if (typeof value !== "object" || value === null) return undefined;
  for (const [name, part] of Object.entries(value)) {
    const found = illFormed(part, path === "" ? name : `${path}.${name}`);
    if (found !== undefined) return found;
  }
}

/** Longest part of an unknown key that an error repeats. */
const KEY_CHARACTERS_MAX = 64;

function explain(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case "invalid_type":
      if (issue.input === undefined) return "is required";
      return `must be ${TYPE_NAMES[issue.expected] ?? issue.expected}`;
    case "too_small":
      if (issue.minimum === 1 && issue.origin !== "number") return "is required"; // An empty string or list.
      return issue.origin === "string"
        ? `must have at least ${issue.minimum} characters`
        : `must be ${issue.minimum} or more`;
    case "too_big":
      if (issue.origin === "string") return `can have at most ${issue.maximum} characters`;
      return issue.origin === "array"
        ? `can have at most ${issue.maximum} entries`
        : `must be ${issue.maximum} or less`;
    case "invalid_value":
      return `must be one of ${issue.values.join(", ")}`;
    case "unrecognized_keys":
      return `has the unknown field ${JSON.stringify(issue.keys[0].slice(0, KEY_CHARACTERS_MAX))}`;
    default:
      return undefined;
  }
}

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: "text",
  number: "a number, such as 1000",
  int: "a whole number",
  boolean: "true or false",
  array: "a list",
  object: "an object",
};

/** Schema for a list that also accepts `null`, which Go clients send for an empty slice. */
export function list<T extends z.ZodType>(element: T, entriesMax: number) {
  return z.preprocess((value) => value === null ? [] : value, z.array(element).max(entriesMax));
}

/** Treats `null` as omitted, like upstream. */
export function nullAsOmitted<T extends z.ZodType>(schema: T) {
  return z.preprocess((value) => value === null ? undefined : value, schema.optional());
}

/** Treats `null` and "" as omitted. */
export function emptyAsOmitted<T extends z.ZodType>(schema: T) {
  return z.preprocess((value) => value === null || value === "" ? undefined : value, schema.optional());
}

/** Schema for a string of at most `bytesMax` UTF-8 bytes. `words` is the limit as shown in errors. */
export function textOfBytes(bytesMax: number, words: string) {
  return z.string().refine(
    (text) => text.length * 3 <= bytesMax || new TextEncoder().encode(text).length <= bytesMax,
    `can have at most ${words}`,
  );
}
