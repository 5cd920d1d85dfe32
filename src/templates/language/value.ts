import { closest } from "../../base/mod.ts";
import { TemplateMistake } from "./tokens.ts";

/** Part of a text that comes from a value: somebody typed it, and not the author of the template. */
export interface Typed {
  readonly text: string;
  /** As the template calls it: `.custom.branch`. */
  readonly name: string;
  /** How often `quote` and `json` have escaped it. This is done last, when it is known where the text stands. */
  readonly escapes: number;
  /** Represents the value in volume keys, where its text may change: `{user.username}`. */
  readonly identity?: string;
}

/** What an expression gives. */
export type Value = boolean | number | Text | Names | Missing;

/** More levels are nobody's intention, and each may double a text. */
const ESCAPES_MAX = 4;

/** A text that knows which of its parts are typed. The others are the template's own. */
export class Text {
  static readonly EMPTY = new Text([]);

  /** How much work it makes: its length and its number of parts. */
  readonly size: number;

  constructor(readonly parts: ReadonlyArray<string | Typed>) {
    this.size = parts.reduce((sum, part) => sum + (typeof part === "string" ? part : part.text).length + 1, 0);
  }

  /** As people read it. */
  get plain(): string {
    return this.parts.map((part) => typeof part === "string" ? part : escaped(part.text, part.escapes)).join("");
  }

  get isTyped(): boolean {
    return this.parts.some((part) => typeof part !== "string");
  }

  changed(change: (text: string) => string): Text {
    return new Text(
      this.parts.map((part) => typeof part === "string" ? change(part) : { ...part, text: change(part.text) }),
    );
  }

  /** As it stands between double quotes, in JSON and in YAML alike. Undefined after too many times. */
  quoted(): Text | undefined {
    if (this.parts.some((part) => typeof part !== "string" && part.escapes >= ESCAPES_MAX)) return undefined;
    return new Text(
      this.parts.map((part) => typeof part === "string" ? escaped(part, 1) : { ...part, escapes: part.escapes + 1 }),
    );
  }

  /** Another text made of this one. It counts as typed where any part of this one does. */
  replaced(text: string): Text {
    const typed = this.parts.find((part) => typeof part !== "string");
    if (typed === undefined) return new Text([text]);
    const hasIdentity = this.parts.some((part) => typeof part !== "string" && part.identity !== undefined);
    const identity = this.parts.map((part) => typeof part === "string" ? part : part.identity ?? part.text).join("");
    return new Text([{ text, name: typed.name, escapes: 0, ...(hasIdentity && { identity }) }]);
  }
}

/** A text with its quotes, backslashes and control characters escaped, so many times. */
export function escaped(text: string, times: number): string {
  return times <= 0 ? text : escaped(JSON.stringify(text).slice(1, -1), times - 1);
}

/** Values by their names: a group such as `.user`, or what `map` makes. */
export class Names {
  /** Of all values, also of those in groups. */
  readonly size: number;

  /** @param isOpen names without a value are empty, and no mistake */
  constructor(readonly values: ReadonlyMap<string, Value>, readonly isOpen = false) {
    this.size = values.entries().reduce((sum, [name, value]) => sum + name.length + sizeOf(value), 1);
  }

  /** `path` is how the template calls it. */
  get(name: string, { path, at }: { path: string; at: number }): Value {
    const value = this.values.get(name);
    if (value !== undefined) return value;
    return this.isOpen ? Text.EMPTY : new Missing(path, at, closest(name, this.values.keys()));
  }
}

/** The value of a name that does not exist. Conditions take it as empty. To write it out is a mistake. */
export class Missing {
  constructor(readonly path: string, readonly at: number, readonly meant?: string) {}
}

/** Whether a condition is met: all but false, 0, and what is empty. */
export function isTrue(value: Value): boolean {
  if (value instanceof Text) return value.parts.some((part) => (typeof part === "string" ? part : part.text) !== "");
  if (value instanceof Names) return value.values.size > 0;
  return value instanceof Missing ? false : Boolean(value);
}

/** How much work it is to pass over a value. */
export function sizeOf(value: Value): number {
  return value instanceof Text || value instanceof Names ? value.size : 1;
}

/** What a value is when it is written out. @throws {TemplateMistake} for what has no text */
export function textOf(value: Value, at: number): Text {
  if (value instanceof Text) return value;
  if (value instanceof Names) {
    const [name = "NAME"] = value.values.keys();
    throw new TemplateMistake(`this is a group of values, not one; name one of them, such as .${name}`, at);
  }
  return value instanceof Missing ? Text.EMPTY : new Text([String(value)]);
}
