import { escapeHtml, escapeJs, escapeQuery } from "./escapers.ts";
import { printf } from "./printf.ts";
import { TemplateError } from "./tokens.ts";
import { available, isTrue, Missing, numberOf, sizeOf, Text, textOf, type Value, ValueMap } from "./value.ts";

/** A function that templates can call. */
export interface TemplateFunction {
  /** An example, for messages. */
  readonly usage: string;
  readonly argsMin: number;
  readonly argsMax?: number;
  /** Short-circuits at the first argument with this truth value. */
  readonly stopsAt?: boolean;
  /** Accepts undefined arguments. Other functions return undefined for them. */
  readonly takesMissing?: boolean;
  /** Traverses the entries of map arguments, which affects its cost. */
  readonly readsMaps?: boolean;
  /** @param at offset of the call, for errors @throws {TemplateError} */
  call(args: readonly Value[], at: number): Value;
}

/** The built-in functions of Go's text/template except `call`, and those that upstream adds. */
export const FUNCTIONS: ReadonlyMap<string, TemplateFunction> = new Map(Object.entries<TemplateFunction>({
  and: { usage: "and .custom.a .custom.b", argsMin: 1, stopsAt: false, takesMissing: true, call: last },
  or: { usage: 'or .custom.branch "main"', argsMin: 1, stopsAt: true, takesMissing: true, call: last },
  not: { usage: "not .custom.a", argsMin: 1, argsMax: 1, takesMissing: true, call: ([value]) => !isTrue(value) },
  eq: {
    usage: 'eq .custom.size "big"',
    argsMin: 2,
    takesMissing: true,
    call: ([value, ...others], at) => others.some((other) => isEqual(value, other, at)),
  },
  ne: {
    usage: 'ne .custom.size "big"',
    argsMin: 2,
    argsMax: 2,
    takesMissing: true,
    call: ([a, b], at) => !isEqual(a, b, at),
  },
  lt: { usage: "lt .custom.cpus 4", ...comparison((order) => order < 0) },
  le: { usage: "le .custom.cpus 4", ...comparison((order) => order <= 0) },
  gt: { usage: "gt .custom.cpus 4", ...comparison((order) => order > 0) },
  ge: { usage: "ge .custom.cpus 4", ...comparison((order) => order >= 0) },
  len: {
    usage: "len .space.name",
    argsMin: 1,
    argsMax: 1,
    call: ([value], at) => value instanceof ValueMap ? value.values.size : [...textOf(value, at).plain].length,
  },
  index: { usage: 'index .custom "branch"', argsMin: 1, call: index },
  slice: { usage: "slice .space.name 0 8", argsMin: 1, argsMax: 3, call: slice },
  print: { usage: "print .user.username .space.name", argsMin: 0, call: print },
  println: {
    usage: "println .space.name",
    argsMin: 0,
    call: (args, at) => joined([...args.flatMap((value, i) => i === 0 ? [value] : [SPACE, value]), BREAK], at),
  },
  printf: { usage: 'printf "%s-%03d" .space.name 7', argsMin: 1, call: printf },
  html: escaper("html", escapeHtml),
  js: escaper("js", escapeJs),
  urlquery: escaper("urlquery", escapeQuery),
  map: { usage: 'map "name" "value"', argsMin: 0, readsMaps: true, call: map },
  quote: { usage: "quote .custom.title", argsMin: 1, argsMax: 1, call: ([value], at) => quote(value, at) },
  toUpper: {
    usage: "toUpper .space.name",
    argsMin: 1,
    argsMax: 1,
    call: ([value], at) => textOf(value, at).map((text) => text.toUpperCase()),
  },
  toLower: {
    usage: "toLower .space.name",
    argsMin: 1,
    argsMax: 1,
    call: ([value], at) => textOf(value, at).map((text) => text.toLowerCase()),
  },
  json: {
    usage: "json .custom.title",
    argsMin: 1,
    argsMax: 1,
    readsMaps: true,
    call: ([value], at) => json(value, at),
  },
}));

/** Calls a function with evaluated arguments. @throws {TemplateError} */
export function call(called: TemplateFunction, args: readonly Value[], at: number): Value {
  const missing = called.takesMissing ? undefined : args.find((value) => value instanceof Missing);
  return missing ?? called.call(args, at);
}

/** Estimates the cost of a call. */
export function costOf({ readsMaps }: TemplateFunction, args: readonly Value[]): number {
  return args.reduce<number>((sum, value) => sum + (value instanceof ValueMap && !readsMaps ? 1 : sizeOf(value)), 0);
}

const KEYS_LISTED_MAX = 20;
const SPACE = new Text([" "]);
const BREAK = new Text(["\n"]);

function last(args: readonly Value[]): Value {
  return args[args.length - 1];
}

/** Compares the printed forms, because custom fields are strings even if they hold a number. */
function isEqual(a: Value, b: Value, at: number): boolean {
  return textOf(a, at).plain === textOf(b, at).plain;
}

function escaper(name: string, escape: (text: string) => string): TemplateFunction {
  return {
    usage: `${name} .user.email`,
    argsMin: 0,
    call(args, at) {
      const text = print(args, at);
      return text.derive(escape(text.plain));
    },
  };
}

function comparison(holds: (order: number) => boolean) {
  return {
    argsMin: 2,
    argsMax: 2,
    takesMissing: true,
    call: ([a, b]: readonly Value[], at: number) => holds(order(a, b, at)),
  };
}

/** Returns a negative number if `a` sorts first. Compares numerically if either value is a number. */
function order(a: Value, b: Value, at: number): number {
  const [one, other] = [textOf(a, at).plain, textOf(b, at).plain];
  if (typeof a !== "number" && typeof b !== "number") return one < other ? -1 : one > other ? 1 : 0;
  return numberOf(a, at) - numberOf(b, at);
}

function index([value, ...names]: readonly Value[], at: number): Value {
  let found = value;
  for (const name of names) {
    if (found instanceof ValueMap) {
      found = lookUp(found, textOf(name, at), at);
    } else if (found instanceof Text && typeof name === "number") {
      found = [...found.plain][name]?.codePointAt(0) ??
        (found.isSample ? found : new Missing(() => `index ${name} is out of range`, at));
    } else if (!(found instanceof Missing)) {
      throw new TemplateError('index takes a map and a key, such as (index .custom "branch")', at);
    }
  }
  return found;
}

function lookUp(map: ValueMap, key: Text, at: number): Value {
  const found = map.find(key.plain) ?? (key.isSample ? map.values.values().next().value : undefined);
  if (found !== undefined) return found;
  const keys = map.values.keys().take(KEYS_LISTED_MAX).map((name) => JSON.stringify(name)).toArray().join(", ");
  return new Missing(
    () => `${key.data[0]?.name ?? `the key ${JSON.stringify(key.plain.slice(0, 40))}`} must be one of ${keys}`,
    at,
  );
}

/** Slices by characters. An end beyond the string is clamped, because names can be short. */
function slice([value, from = 0, to]: readonly Value[], at: number): Value {
  if (!(value instanceof Text) || typeof from !== "number" || (to !== undefined && typeof to !== "number")) {
    throw new TemplateError("slice takes a string, a start and an end, such as (slice .space.name 0 8)", at);
  }
  if (from < 0 || (to !== undefined && to < from)) {
    throw new TemplateError("the start of slice must be between 0 and its end", at);
  }
  return value.derive([...value.plain].slice(from, to).join(""));
}

/** Concatenates values, with a space between two that are not strings, as in Go. */
function print(args: readonly Value[], at: number): Text {
  const isText = (value: Value | undefined) => value instanceof Text;
  return joined(
    args.flatMap((value, i) => i === 0 || isText(value) || isText(args[i - 1]) ? [value] : [SPACE, value]),
    at,
  );
}

function joined(values: readonly Value[], at: number): Text {
  return new Text(values.flatMap((value) => textOf(value, at).parts));
}

function map(args: readonly Value[], at: number): Value {
  const values = new Map<string, Value>(), keys = new Map<string, Text>();
  for (let i = 0; i < args.length; i += 2) {
    const [name, value] = [args[i], args[i + 1]];
    if (!(name instanceof Text) || value === undefined) {
      throw new TemplateError("map takes pairs of a string key and a value", at);
    }
    values.set(name.plain, value);
    keys.set(name.plain, name);
  }
  return new ValueMap(values, { keys });
}

function quote(value: Value, at: number): Text {
  return textOf(value, at).quoted(at);
}

/** Encodes a value as JSON. Keys count as data, because users choose those of `.custom`. */
function json(value: Value, at: number): Text {
  if (value instanceof Text) return new Text(['"', ...quote(value, at).parts, '"']);
  if (!(value instanceof ValueMap)) return textOf(value, at);
  const parts = value.sorted.flatMap(([name, entry], i) => [
    i === 0 ? '"' : ',"',
    { text: name, name: "a key", escapes: 1 },
    '":',
    ...json(available(entry, at), at).parts,
  ]);
  return new Text(["{", ...parts, "}"]);
}
