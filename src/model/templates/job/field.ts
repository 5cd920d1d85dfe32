import { closestMatch, printable } from "../../../base/mod.ts";
import type { Placeholders } from "../placeholders.ts";
import type { YamlNode } from "../yaml_tree.ts";
import { type Format, NO_VALUES } from "./formats.ts";

/** Bounds the errors, and the warnings, of one text. */
export const FINDINGS_MAX = 20;
/** Bounds the input quoted in a message. */
const QUOTED_CHARACTERS_MAX = 64;

/** An error or warning at an offset of the rendered text. */
export interface Finding {
  readonly at: number;
  readonly message: string;
  /** Something is missing or duplicated, which may depend on the branches that the template took. */
  readonly isConditional?: true;
}

/** State shared by all fields of one document. */
export interface ParseContext {
  readonly placeholders: Placeholders;
  /** Whether the named value is known. Validation does not check scalars that contain unknown values. */
  isKnown(name: string): boolean;
  readonly errors: Finding[];
  readonly warnings: Finding[];
}

/**
 * A cursor on a YAML node that still contains placeholders. Strings are split first and substituted last, so a value
 * cannot supply a separator. Readers record errors in the context and return nothing for invalid input.
 */
export class Field {
  readonly #node: YamlNode;
  readonly #context: ParseContext;

  /** @param path the field's name in messages, such as `auth.username` */
  constructor(node: YamlNode, readonly path: string, context: ParseContext) {
    this.#node = node;
    this.#context = context;
  }

  get kind(): YamlNode["kind"] {
    return this.#node.kind;
  }

  /** The text of a scalar, with placeholders. */
  get raw(): string {
    return this.#node.kind === "text" ? this.#node.text : "";
  }

  /** The text of a scalar as the template has it. */
  get source(): string {
    return this.#context.placeholders.redact(this.raw);
  }

  /** {@link source}, shortened and safe to print. */
  get shown(): string {
    return printable(this.source.slice(0, QUOTED_CHARACTERS_MAX));
  }

  /** The text of a scalar in a form that survives renames. */
  get identity(): string {
    return this.#context.placeholders.identity(this.raw);
  }

  /** Whether the field is absent, null or consists of empty values. */
  get isEmpty(): boolean {
    const node = this.#node;
    return node.kind === "text" && this.#isKnown && this.#context.placeholders.substitute(node) === "";
  }

  /** Whether the field is a quoted scalar, and therefore neither null nor a number. */
  get isQuoted(): boolean {
    return this.#node.kind === "text" && this.#node.isQuoted === true;
  }

  /** Whether the scalar starts with "/", or with a template variable that holds a directory or, if unknown, may. */
  get isAbsolutePath(): boolean {
    const [first] = this.#values;
    if (first?.at !== 0 || !isVariable(first.name)) return this.raw.startsWith("/");
    // Without a "/" after it, the variable is the prefix of a name, as in `${{ .var.team }}-cache`.
    const isDirectory = this.raw.length === first.length || this.raw.includes("/");
    return isDirectory && (!this.#context.isKnown(first.name) || first.text.startsWith("/"));
  }

  /** Whether further errors would be discarded. */
  get hasTooManyErrors(): boolean {
    return this.#context.errors.length >= FINDINGS_MAX;
  }

  get #values() {
    return this.#node.kind === "text" ? this.#context.placeholders.valuesIn(this.#node) : [];
  }

  get #isKnown(): boolean {
    return this.#values.every(({ name }) => this.#context.isKnown(name));
  }

  error(message: string, details: Pick<Finding, "isConditional"> = {}): undefined {
    if (!this.hasTooManyErrors) this.#context.errors.push({ at: this.#node.at, message, ...details });
  }

  warn(message: string): void {
    if (this.#context.warnings.length < FINDINGS_MAX) this.#context.warnings.push({ at: this.#node.at, message });
  }

  /** Reports that the field does not match `description`. */
  expected(description: string): undefined {
    const found = this.raw === "" ? "" : `, not ${this.raw === this.source ? "" : "the value of "}"${this.shown}"`;
    this.error(`${this.path || "the document"} must be ${description}${found}`);
  }

  /** Parses a scalar. Returns undefined if it is invalid or depends on an unknown value. */
  read<T>(format: Format<T>): T | undefined {
    if (this.#node.kind !== "text") return this.expected(format.expected);
    const { placeholders, isKnown } = this.#context;
    for (const { name, text, at } of this.#values) {
      const rule = isVariable(name) ? format.values.forVariables ?? format.values : format.values;
      const isRejected = isKnown(name) ? !rule.allows(text, at) : rule.allows === NO_VALUES.allows;
      if (isRejected) return this.error(`in ${this.path}, ${name} ${rule.message}`);
    }
    if (!this.#isKnown) return undefined;
    return format.parse(placeholders.substitute(this.#node)) ?? this.expected(format.expected);
  }

  /** Parses a scalar that may be empty. */
  optional<T>(format: Format<T>): T | undefined {
    return this.isEmpty ? undefined : this.read(format);
  }

  /** Parses a scalar that must be present. */
  required<T>(format: Format<T>): T | undefined {
    return this.isEmpty ? this.error(`${this.path} is required`, { isConditional: true }) : this.read(format);
  }

  /** Returns a cursor on a substring of {@link raw}. */
  part(text = "", path = this.path): Field {
    const node = this.#node, hadEscapes = node.kind === "text" && node.hadEscapes;
    return new Field({ kind: "text", at: node.at, text, hadEscapes }, path, this.#context);
  }

  /** Returns the entries of a list. Empty ones, which conditions leave behind, are skipped unless `keepEmpty`. */
  list({ allowScalar = false, keepEmpty = false } = {}): Field[] {
    if (this.isEmpty) return [];
    if (allowScalar && this.kind === "text") return [this];
    if (this.#node.kind !== "list") return this.expected("a list") ?? [];
    const entries = this.#node.entries.map((entry) => new Field(entry, this.path, this.#context));
    return entries.filter((entry) => keepEmpty || !entry.isEmpty);
  }

  /** Parses a list of scalars. */
  each<T>(format: Format<T>, options?: Parameters<Field["list"]>[0]): T[] {
    return this.list(options).map((entry) => entry.read(format)).filter((value) => value !== undefined);
  }

  /** Returns the keys and values of a mapping. */
  entries(): Array<[key: Field, value: Field]> {
    if (this.isEmpty) return [];
    if (this.#node.kind !== "map") return this.expected('a mapping of "key: value" lines') ?? [];
    return this.#node.entries.map(([name, value]) => {
      const key = new Field(name, `a key of ${this.path}`, this.#context);
      return [key, new Field(value, childPath(this, key.shown), this.#context)];
    });
  }

  /** Returns the entries of a mapping, or of a list of strings that the two groups of `pattern` split. */
  pairs(pattern?: RegExp, example?: string): Array<[key: Field, value: Field]> {
    if (this.kind === "map") return this.entries();
    return this.list().map((entry) => entry.pair(pattern, example)).filter((pair) => pair !== undefined);
  }

  /** Splits a string into the two groups of `pattern`. */
  pair(pattern = /^([^=]*)=(.*)$/s, example = "KEY=value"): [key: Field, value: Field] | undefined {
    const [, key, value] = pattern.exec(this.raw) ?? [];
    if (key === undefined) return this.expected(`a mapping or a list of ${example}`);
    return [this.part(key, `a key of ${this.path}`), this.part(value)];
  }

  /** Parses a mapping with fixed keys. Every key that `read` does not access is an error. */
  mapping<T>(read: (fields: Mapping) => T): T {
    const fields = new Mapping(this);
    const result = read(fields);
    fields.reportUnknownKeys();
    return result;
  }
}

/** The fields of a mapping. Tracks which keys were accessed, so that none is dropped silently. */
export class Mapping {
  readonly #parent: Field;
  readonly #entries: ReadonlyMap<string, readonly [key: Field, value: Field]>;
  readonly #known = new Set<string>();

  constructor(parent: Field) {
    this.#parent = parent;
    this.#entries = new Map(parent.entries().map((entry) => [entry[0].raw, entry]));
  }

  /** Returns the field of this name or of an alias, or an empty one. */
  get(...names: [name: string, ...aliases: string[]]): Field {
    return either(...names.map((name) => {
      this.#known.add(name);
      return this.#entries.get(name)?.[1] ?? this.#parent.part("", childPath(this.#parent, name));
    }));
  }

  /** Warns about each of these keys that is present. */
  ignore(reasons: Readonly<Record<string, string>>): void {
    this.#each(reasons, (key, path, reason) => key.warn(`${path} is ignored: ${reason}`));
  }

  /** Reports an error for each of these keys that is present. */
  reject(remedies: Readonly<Record<string, string>>): void {
    this.#each(remedies, (key, path, remedy) => key.error(`${path} is not supported: ${remedy}`));
  }

  reportUnknownKeys(): void {
    for (const [name, [key, { path }]] of this.#entries) {
      // Compose reserves "x-" keys for anchors and for other tools.
      if (this.#known.has(name) || name.startsWith("x-") || key.hasTooManyErrors) continue;
      const suggestion = closestMatch(name, this.#known);
      key.error(`unknown field "${path}"${suggestion === undefined ? "" : `, did you mean "${suggestion}"?`}`);
    }
  }

  #each(notes: Readonly<Record<string, string>>, report: (key: Field, path: string, note: string) => void): void {
    for (const [name, note] of Object.entries(notes)) {
      this.#known.add(name);
      const entry = this.#entries.get(name);
      if (entry !== undefined) report(entry[0], entry[1].path, note);
    }
  }
}

/** Returns the one that is set among fields with the same meaning. Setting two to different values is an error. */
export function either(...fields: Field[]): Field {
  const [first = fields[0], ...others] = fields.filter((field) => !field.isEmpty);
  const conflict = others.find(({ kind, source }) => kind !== "text" || source !== first.source);
  conflict?.error(`${conflict.path} conflicts with ${first.path}: remove one of them`);
  return first;
}

/** Checks that a value comes from template variables alone. The name of a derived value lists all its sources. */
function isVariable(name: string): boolean {
  return name.split(" ").every((source) => source.startsWith(".var."));
}

function childPath({ path }: Field, name: string): string {
  return path === "" ? name : `${path}.${name}`;
}
