import { type Key } from "./keys.ts";

/** An unvalidated value for a key from one source. */
export interface RawValue {
  readonly key: Key;
  readonly value: unknown;
  /** The source, as a message prefix: `knot.toml:5`, `KNOT_LISTEN` or `--listen`. */
  readonly origin: string;
}

/** The values read from one source, with printable errors and warnings that contain no secrets. */
export interface SourceResult {
  readonly given: readonly RawValue[];
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

/** Truncation limit for values in messages. */
const SHOWN_LENGTH_MAX = 80;

/** Formats a value for a message: single-line, quoted and truncated. */
export function shown(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(cut(value));
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  if (Array.isArray(value)) return "a list";
  return value instanceof Date ? "a date" : "a section";
}

function cut(value: string): string {
  return value.length > SHOWN_LENGTH_MAX ? `${value.slice(0, SHOWN_LENGTH_MAX)}…` : value;
}
