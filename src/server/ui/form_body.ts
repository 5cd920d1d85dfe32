import type { Context } from "hono";
import { trimLine } from "../../base/mod.ts";
import { BODY_BYTES_MAX, type EditBase, hashed, isHashed, normalizeFormText } from "../../model/resources/mod.ts";
import { FormTooLargeError, readFormData } from "./form_bytes.ts";

/** Longer values are hashed in the hidden base, so a form does not carry them twice. Sets are kept for merging. */
const BASE_VALUE_CHARACTERS_MAX = 1_024;

/**
 * SSH keys are kept for merging too, up to this size in a form's percent-encoding, so that the largest form stays within
 * its limit. It fits about 20 RSA keys of 4,096 bits.
 */
const BASE_SSH_KEYS_BYTES_MAX = 18 * 1_024;

/** Fits the largest valid base: 1,000 groups, 256 zones and the short fields. */
const BASE_CHARACTERS_MAX = 128 * 1_024;
/** More elements than any set of a record may get. */
const BASE_SET_ELEMENTS_MAX = 2_000;

/** A record's input values. */
export type Input = Readonly<Record<string, unknown>>;

/** The fields of a sent form. Line breaks are `\n`, as before the browser made them `\r\n` (HTML §4.10.21.4). */
export class FormBody {
  readonly #data: FormData;

  constructor(data: FormData) {
    this.#data = data;
  }

  /** Checks whether a field was sent, even if it is empty. */
  has(name: string): boolean {
    return this.#data.has(name);
  }

  /** The field's text; "" where it was not sent, or is a file. */
  text(name: string): string {
    const value = this.#data.get(name);
    return typeof value === "string" ? unixLines(value) : "";
  }

  /** Returns a trimmed single-line value. */
  line(name: string): string {
    return trimLine(this.text(name));
  }

  /** A checkbox. */
  flag(name: string): boolean {
    return this.#data.get(name) === "true";
  }

  /** Returns a number, 0 if empty, or the raw string if invalid so that validation can report it. */
  number(name: string): number | string {
    return numberIn(this.line(name));
  }

  /** All values of a name, in document order. */
  list(name: string): string[] {
    return this.#data.getAll(name).filter((value) => typeof value === "string").map(unixLines);
  }

  /** Returns the fields that start with `prefix`, keyed by the rest of their name. */
  textsBehind(prefix: string): Record<string, string> {
    const names = [...this.#data.keys()].filter((name) => name.startsWith(prefix));
    return Object.fromEntries(names.map((name) => [name.slice(prefix.length), this.text(name)]));
  }

  /** Returns a comma- or newline-separated list. */
  words(name: string): string[] {
    return this.text(name).split(/[\n,]/).map(trimLine).filter((word) => word !== "");
  }
}

/** Parses an integer. Returns 0 if empty, and the raw string if invalid or ambiguous, like `1.000`. */
export function numberIn(text: string): number | string {
  const digits = text.normalize("NFKC");
  return /^([+-]?\d+(e\d+)?)?$/i.test(digits) ? Number(digits) : text;
}

/**
 * Reads a form, treating a malformed one as empty.
 *
 * @throws {FormTooLargeError} if it exceeds `bytesMax`
 */
export async function readForm(c: Context, { bytesMax = BODY_BYTES_MAX } = {}): Promise<FormBody> {
  try {
    const data = await readFormData(c, bytesMax);
    c.get("reauthorize")?.(); // Permissions may have changed during a slow upload.
    return new FormBody(data);
  } catch (error) {
    if (error instanceof FormTooLargeError) throw error;
    return new FormBody(new FormData());
  }
}

/** Encodes the merge base for the hidden `base` field, with long values hashed. */
export function encodeBase(input: Input): string {
  return JSON.stringify(
    Object.fromEntries(
      Object.entries(input).map(([name, value]) => [
        name,
        isLong(name, value) ? hashed(value) : value,
      ]),
    ),
  );
}

/**
 * Splits a submitted form into its changed fields and its merge base. Browser normalization does not count as a change.
 * An invalid base is treated as empty.
 */
export function applyBase(sent: Input, encoded: string): { readonly changes: Input; readonly read: EditBase } {
  const read = decodeBase(encoded);
  const isUntouched = ([name, value]: [string, unknown]) => Object.hasOwn(read, name) && isSame(value, read[name]);
  return { changes: Object.fromEntries(Object.entries(sent).filter((field) => !isUntouched(field))), read };
}

/** Updates `names` in the base to their current values, so that saving again overwrites them. */
export function rebased(encoded: string, current: Input, names: readonly string[]): string {
  const seen = Object.fromEntries(names.map((name) => [name, current[name]]));
  return JSON.stringify({ ...decodeBase(encoded), ...JSON.parse(encodeBase(seen)) });
}

/** Whether the base has only the value's hash. */
function isLong(name: string, value: unknown): boolean {
  if (typeof value === "string") {
    if (name === "ssh_public_key") return encodeURIComponent(value.toWellFormed()).length > BASE_SSH_KEYS_BYTES_MAX;
    return value.length > BASE_VALUE_CHARACTERS_MAX;
  }
  return typeof value === "object" && !isSet(value) && JSON.stringify(value).length > BASE_VALUE_CHARACTERS_MAX;
}

function isSet(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((element) => typeof element === "string");
}

/** Decodes the hidden `base` field. An invalid base is empty. */
export function decodeBase(encoded: string): Input {
  if (encoded.length > BASE_CHARACTERS_MAX) return {};
  try {
    const base: unknown = JSON.parse(encoded);
    if (typeof base !== "object" || base === null || Array.isArray(base)) return {};
    return Object.entries(base).every(isShort) ? base as Input : {};
  } catch {
    return {};
  }
}

/** Checks that a base value is within the limits of {@link encodeBase}. */
function isShort([name, value]: [string, unknown]): boolean {
  return isSet(value) ? value.length <= BASE_SET_ELEMENTS_MAX : !isLong(name, value);
}

function isSame(sent: unknown, read: unknown): boolean {
  if (Array.isArray(sent) && Array.isArray(read) && [...sent, ...read].every((item) => typeof item !== "object")) {
    // Sets: a form lists its choices in another order than the record.
    return JSON.stringify(sent.toSorted()) === JSON.stringify(read.toSorted());
  }
  if (isHashed(read)) return read.sha256 === hashed(sent).sha256;
  if (typeof sent !== "string") return JSON.stringify(sent) === JSON.stringify(read);
  if (typeof read !== "string") return false;
  // Trimming a single-line field is not an edit.
  return normalizeFormText(read) === normalizeFormText(sent) || (!read.includes("\n") && trimLine(read) === sent);
}

function unixLines(text: string): string {
  return text.replaceAll("\r\n", "\n");
}
