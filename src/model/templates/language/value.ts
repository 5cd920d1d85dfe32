import { closestMatch } from "../../../base/mod.ts";
import { TemplateError } from "./tokens.ts";

/** The part of a string that comes from an untrusted value rather than from the template's author. */
export interface DataPart {
  readonly text: string;
  /** The value's name in the template, such as `.custom.branch`. */
  readonly name: string;
  /** Levels of escaping that `quote` and `json` requested. Applied last, when the surrounding quotes are known. */
  readonly escapes: number;
  /** Represents the value in volume keys, where its text may change: `{user.username}`. */
  readonly identity?: string;
  /** A stand-in during validation. Functions do not fail because of its text. */
  readonly isSample?: true;
}

/** The result of an expression. */
export type Value = boolean | number | Text | ValueMap | Missing;

/** Each level of escaping can double the length of a string. */
const ESCAPES_MAX = 4;

/** A string that tracks which of its parts are untrusted data. */
export class Text {
  static readonly EMPTY = new Text([]);

  /** The cost of processing it: its length plus its number of parts. */
  readonly size: number;

  constructor(readonly parts: ReadonlyArray<string | DataPart>) {
    this.size = parts.reduce(
      (sum, part) =>
        sum + (typeof part === "string" ? part.length : part.text.length + (part.identity?.length ?? 0)) + 1,
      0,
    );
  }

  get plain(): string {
    return this.parts.map((part) => typeof part === "string" ? part : escaped(part.text, part.escapes)).join("");
  }

  get data(): DataPart[] {
    return this.parts.filter((part) => typeof part !== "string");
  }

  get isSample(): boolean {
    return this.data.some(({ isSample }) => isSample);
  }

  /** Transforms each part separately. */
  map(change: (text: string) => string): Text {
    return new Text(
      this.parts.map((part) => typeof part === "string" ? change(part) : { ...part, text: change(part.text) }),
    );
  }

  /** Escapes the string for use between double quotes in JSON or YAML. @throws {TemplateError} */
  quoted(at: number): Text {
    if (this.data.some(({ escapes }) => escapes >= ESCAPES_MAX)) {
      throw new TemplateError(`a value can be quoted at most ${ESCAPES_MAX} times`, at);
    }
    return new Text(
      this.parts.map((part) => typeof part === "string" ? escaped(part, 1) : { ...part, escapes: part.escapes + 1 }),
    );
  }

  /** Wraps a string derived from this one. All of it is data if any part of this one is. */
  derive(text: string): Text {
    const { data } = this;
    if (data.length === 0) return new Text([text]);
    const identity = data.some((part) => part.identity !== undefined)
      ? this.parts.map((part) => typeof part === "string" ? part : part.identity ?? part.text).join("")
      : undefined;
    const name = [...new Set(data.flatMap((part) => part.name.split(" ")))].join(" ");
    return new Text([{ ...data[0], text, name, escapes: 0, identity }]);
  }
}

/** Escapes quotes, backslashes and control characters `times` times. */
export function escaped(text: string, times: number): string {
  return times <= 0 ? text : escaped(JSON.stringify(text).slice(1, -1), times - 1);
}

/** Optional behavior of a {@link ValueMap}. */
export interface ValueMapOptions {
  /** Supplies the values of all other keys. */
  readonly fallback?: (key: string) => Value;
  /** The keys with their provenance. */
  readonly keys?: ReadonlyMap<string, Text>;
}

/** A map with string keys: a group such as `.user`, or the result of `map`. */
export class ValueMap {
  /** The cost of processing all entries, recursively. */
  readonly size: number;

  constructor(readonly values: ReadonlyMap<string, Value>, private readonly options: ValueMapOptions = {}) {
    this.size = values.entries().reduce((sum, [name, value]) => sum + name.length + sizeOf(value), 1);
  }

  /** The entries in key order, as Go iterates them. */
  get sorted(): Array<[string, Value]> {
    return [...this.values].sort(([a], [b]) => a < b ? -1 : 1);
  }

  /** Returns a key as `range` yields it. Keys are data, except for those that the author wrote in a `map` call. */
  keyText(key: string): Text {
    return this.options.keys?.get(key) ?? new Text([{ text: key, name: "a map key", escapes: 0 }]);
  }

  find(key: string): Value | undefined {
    return this.values.get(key) ?? this.options.fallback?.(key);
  }

  /** Looks up a key. `path` is the expression in the template, for the message if the key is missing. */
  get(key: string, { path, at }: { path: string; at: number }): Value {
    return this.find(key) ?? Missing.named(path, at, () => closestMatch(key, this.values.keys()));
  }
}

/** The value of an undefined name, and `nil`. Conditions treat it as empty, and writing it is an error. */
export class Missing {
  /** @param describe builds the error message. Lazy, because suggestions are costly and conditions need none. */
  constructor(readonly describe: () => string, readonly at: number) {}

  static named(path: string, at: number, suggest?: () => string | undefined): Missing {
    const remedy = path.startsWith(".var.") ? ": add a variable of this name for this zone or for all zones" : "";
    return new Missing(() => {
      const suggestion = suggest?.();
      return `${path} is undefined${suggestion === undefined ? remedy : `, did you mean "${suggestion}"?`}`;
    }, at);
  }
}

/** A defined name whose value cannot be read. Unlike other missing values, it is an error in a condition too. */
export class Unavailable extends Missing {
  constructor(reason: string) {
    super(() => reason, 0);
  }
}

/** Returns a value that may be used. @throws {TemplateError} if it is {@link Unavailable} */
export function available(value: Value, at: number): Value {
  if (value instanceof Unavailable) throw new TemplateError(value.describe(), at);
  return value;
}

/** Evaluates a condition: false, 0 and empty values are false. */
export function isTrue(value: Value): boolean {
  if (value instanceof Text) return value.parts.some((part) => (typeof part === "string" ? part : part.text) !== "");
  if (value instanceof ValueMap) return value.values.size > 0;
  return value instanceof Missing ? false : Boolean(value);
}

/** Returns the cost of processing a value. */
export function sizeOf(value: Value): number {
  return value instanceof Text || value instanceof ValueMap ? value.size : 1;
}

/** Formats a value for output. @throws {TemplateError} for a map */
export function textOf(value: Value, at: number): Text {
  if (value instanceof Text) return value;
  if (value instanceof ValueMap) {
    const name = value.values.keys().find((key) => /^\w+$/.test(key)) ?? "NAME";
    throw new TemplateError(`cannot print a map: select an entry such as .${name}, or use json`, at);
  }
  return value instanceof Missing ? Text.EMPTY : new Text([String(value)]);
}

/** Converts a value to a number, because custom fields are always strings. @throws {TemplateError} */
export function numberOf(value: Value, at: number): number {
  const text = textOf(value, at), number = Number(text.plain);
  if (Number.isFinite(number)) return number;
  if (text.isSample) return 1;
  throw new TemplateError(`${text.data[0]?.name ?? JSON.stringify(text.plain.slice(0, 40))} is not a number`, at);
}
