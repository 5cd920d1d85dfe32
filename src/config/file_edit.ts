import { isDeepStrictEqual } from "node:util";
import { parse } from "smol-toml";
import { definitionOf, type Key, KEY_NAMES } from "./keys.ts";

/** The value of one key, as a configuration file holds it. */
export type SettingValue = string | number | boolean | readonly string[];

/** Values by full key name, such as `{ "server.zone": "eu" }`. */
export type Settings = Readonly<Partial<Record<Key, SettingValue>>>;

/**
 * Adds keys to the text of a configuration file, each with a comment. Every existing line stays as it is.
 *
 * @throws {Error} if a key is already set, or belongs in an inline table, which TOML does not allow to be extended
 */
export function addSettings(text: string, settings: Settings): string {
  const newline = text.includes("\r\n") ? "\r\n" : "\n";
  let lines = text.trim() === "" ? [] : text.replace(/^\uFEFF/, "").replace(/\r?\n$/, "").split(/\r?\n/);
  for (const key of KEY_NAMES) {
    const value = settings[key];
    if (value === undefined) continue;
    // A line that looks like a section header may be part of a string, so the parser judges each candidate.
    const expected = flatten({ ...parse(lines.join("\n")), [key]: value });
    const edited = [...placements(lines, key, value)].find((candidate) => parsesTo(candidate, expected));
    if (edited === undefined) throw new Error(`${key} cannot be added to an inline table: use a [section] instead`);
    lines = edited;
  }
  return lines.join(newline) + newline;
}

/** Yields the file with the key in each place where it could go, best first. */
function* placements(lines: readonly string[], key: Key, value: SettingValue): Generator<string[]> {
  const path = key.split("."), section = path.slice(0, -1).join(".");
  const assignment = (depth: number) => `${path.slice(depth).join(".")} = ${formatValue(value)}`;
  const own = assignment(path.length - 1);
  const help = definitionOf(key).help.replace(/ \(default[^)]*\)$/, "");
  const comment = `# ${help[0].toUpperCase()}${help.slice(1)}.`;

  const range = sectionRange(lines, section);
  if (range !== undefined) {
    // The reference file has each key commented out, below its description.
    const example = lines.slice(range.start, range.end).findIndex((line) => line.startsWith(`#${path.at(-1)} =`));
    if (example >= 0) yield lines.toSpliced(range.start + example + 1, 0, own);
    yield lines.toSpliced(range.afterKeys, 0, comment, own);
  }
  yield [...lines, ...(lines.length > 0 ? [""] : []), `[${section}]`, comment, own];
  // A section that dotted keys define, such as `cluster.key = …` under [server], can only take more dotted keys.
  for (let depth = path.length - 2; depth > 0; depth--) {
    const parent = sectionRange(lines, path.slice(0, depth).join("."));
    if (parent !== undefined) yield lines.toSpliced(parent.afterKeys, 0, comment, assignment(depth));
  }
  yield [assignment(0), ...lines];
}

/** Finds the line indexes of a section's header, of the next header, and of the line after its last key. */
function sectionRange(lines: readonly string[], section: string) {
  const headerOf = (line: string) => /^\s*\[([^\]]+)\]\s*(#.*)?$/.exec(line)?.[1].replace(/[\s"']/g, "");
  const start = lines.findIndex((line) => headerOf(line) === section);
  if (start < 0) return undefined;
  const next = lines.findIndex((line, index) => index > start && headerOf(line) !== undefined);
  const end = next < 0 ? lines.length : next;
  return { start, end, afterKeys: lines.findLastIndex((line, index) => index < end && !/^\s*(#|$)/.test(line)) + 1 };
}

/** Formats a value as TOML, whose strings, numbers and booleans are written as in JSON. */
export function formatValue(value: SettingValue): string {
  return Array.isArray(value) ? `[${value.map(formatValue).join(", ")}]` : JSON.stringify(value);
}

function parsesTo(lines: readonly string[], expected: Record<string, unknown>): boolean {
  try {
    return isDeepStrictEqual(flatten(parse(lines.join("\n"))), expected);
  } catch {
    return false; // TOML does not allow the key in this place.
  }
}

/** Converts nested tables to one object with dotted keys. */
function flatten(table: object, prefix = ""): Record<string, unknown> {
  const isTable = (value: unknown) => typeof value === "object" && !Array.isArray(value) && !(value instanceof Date);
  return Object.fromEntries(
    Object.entries(table).flatMap(([name, value]) =>
      isTable(value) ? Object.entries(flatten(value, `${prefix}${name}.`)) : [[prefix + name, value]]
    ),
  );
}
