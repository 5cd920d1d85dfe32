import {
  constructFromEvents,
  defineMappingTag,
  defineScalarTag,
  defineSequenceTag,
  FAILSAFE_SCHEMA,
  mapTag,
  nullCoreTag,
  parseEvents,
  seqTag,
  YAMLException,
} from "js-yaml";
import { treeOf, type YamlEvents, type YamlNode } from "./yaml_tree.ts";
import { lookalikeHint } from "../../base/mod.ts";

/** A parsed YAML document, or its syntax error. */
export type YamlText =
  | {
    readonly kind: "read";
    readonly value: unknown;
    /** Present if requested and the document is not empty. */
    readonly tree?: YamlNode;
  }
  | YamlBroken;

/** A syntax error. `line` starts at 1; 0 means none in particular. */
export interface YamlBroken {
  readonly kind: "broken";
  readonly reason: string;
  readonly line: number;
}

/** Options of {@link readYaml}. */
export interface YamlOptions {
  /** Limit on the number of nodes. Without it only the syntax is checked, and no value is returned. */
  readonly valuesMax?: number;
}

/** Other tools' tags, such as Compose's `!reset`, are ignored and their values kept. */
const FOREIGN = { matchByTagPrefix: true, identify: () => false } as const;
const SCHEMA = FAILSAFE_SCHEMA.withTags(
  nullCoreTag,
  defineScalarTag("tag:yaml.org,2002:", { ...FOREIGN, resolve: (source) => source }),
  defineScalarTag("!", { ...FOREIGN, resolve: (source) => source }),
  defineSequenceTag("!", { ...seqTag, ...FOREIGN }),
  defineMappingTag("!", { ...mapTag, ...FOREIGN }),
);

/**
 * Parses one YAML 1.2 document in linear time, at most 0.5 µs per character. All scalars except null stay strings,
 * because the meaning of `010` or `yes` depends on the field; see {@link coerceToModel}.
 */
export function readYaml(text: string, { valuesMax }: YamlOptions = {}): YamlText {
  const parsed = parseYaml(text, { valuesMax });
  return parsed.kind === "broken"
    ? parsed
    : { kind: "read", value: valuesMax === undefined ? undefined : parsed.value };
}

/** Parses one document into nodes with their offsets. */
export function readYamlTree(text: string): YamlText {
  const parsed = parseYaml(text, {});
  return parsed.kind === "broken" ? parsed : { kind: "read", value: undefined, tree: treeOf(parsed.events, text) };
}

function parseYaml(
  text: string,
  { valuesMax = Infinity }: YamlOptions,
): YamlBroken | { readonly kind: "parsed"; readonly events: YamlEvents; readonly value: unknown } {
  try {
    const events = parseEvents(text, {});
    if (events.length > valuesMax) {
      return { kind: "broken", reason: `the document has more than ${valuesMax} values`, line: 0 };
    }
    const documents = constructFromEvents(events, { source: text, schema: SCHEMA });
    if (documents.length > 1) return { kind: "broken", reason: "the text has more than one document", line: 0 };
    return { kind: "parsed", events, value: documents[0] };
  } catch (error) {
    if (error instanceof YAMLException) {
      return broken(text, error);
    }
    throw error;
  }
}

/** Converts a parser error. `{{ … }}` without `$` starts a YAML mapping, which gets a clearer message. */
function broken(text: string, { reason, mark }: YAMLException): YamlBroken {
  const line = mark === undefined ? 0 : mark.line + 1;
  const isFar = reason.includes("complex keys"); // Reported at the start of the document.
  const bare = text.split("\n").findIndex((text, at) => /(?<!\$)\{\{/.test(text) && (isFar || at + 1 === line)) + 1;
  if (bare > 0) return { kind: "broken", reason: 'a template action starts with "${{", not with "{{"', line: bare };
  return { kind: "broken", reason: reason + lookalikeHint(text, line || undefined), line };
}

/** The booleans of YAML 1.1, which upstream accepts. */
const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ...["y", "yes", "on", "true"].map((word) => [word, true] as const),
  ...["n", "no", "off", "false"].map((word) => [word, false] as const),
]);

/** Parses a YAML 1.1 boolean. */
export function parseBoolean(text: string): boolean | undefined {
  return BOOLEANS.get(text.toLowerCase());
}

/**
 * Converts the strings in a parsed value to the booleans and numbers that `model` has in their place. A list's
 * first entry is the model of all its entries. Mismatches are left for validation, and null becomes undefined.
 */
export function coerceToModel(value: unknown, model: unknown): unknown {
  if (value === null) return undefined;
  if (typeof value === "string") {
    if (typeof model === "boolean") return BOOLEANS.get(value.toLowerCase()) ?? value;
    return typeof model === "number" && /^[-+]?\d[\d_]*$/.test(value) ? Number(value.replaceAll("_", "")) : value;
  }
  if (Array.isArray(value)) return Array.isArray(model) ? value.map((entry) => coerceToModel(entry, model[0])) : value;
  if (typeof model !== "object" || model === null || typeof value !== "object") return value;
  const models = new Map(Object.entries(model));
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, coerceToModel(part, models.get(name))]));
}
