import { closestMatch } from "../base/mod.ts";
import type { RawValue, SourceResult } from "./raw_value.ts";
import { definitionOf, type Key, KEY_NAMES } from "./keys.ts";
import { alternativeTo, UPSTREAM_FLAGS } from "./upstream.ts";

/** Flags by their long name without dashes; repeatable ones as a list. Absent and undefined are the same. */
export type Flags = Readonly<Record<string, string | boolean | readonly string[] | undefined>>;

/** Environment variables by name. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** Reads configuration flags. Ignores command-specific flags and warns about unsupported upstream ones. */
export function readFlags(flags: Flags): SourceResult {
  const given: RawValue[] = [];
  for (const key of KEY_NAMES) {
    const { flag } = definitionOf(key);
    const raw = flags[flag];
    if (raw === undefined) continue;
    const value = typeof raw === "string"
      ? fromText(key, raw)
      : typeof raw === "boolean"
      ? raw
      : raw.flatMap(splitList);
    given.push({ key, value, origin: `--${flag}` });
  }
  const unused = UPSTREAM_FLAGS.filter((flag) => flags[flag] !== undefined);
  return { given, problems: [], warnings: unused.map((flag) => ignoredWarning(`--${flag}`, flag)) };
}

/** Formats the warning for an upstream flag, whose first word is its section. */
function ignoredWarning(origin: string, flag: string): string {
  const instead = alternativeTo(`server.${flag.split("-")[0]}`);
  return `${origin} is unsupported and ignored${instead && `: ${instead}`}`;
}

/** Variables read elsewhere, which must not be reported as typos. */
const OTHER_VARIABLES = ["KNOT_CONFIG", "KNOT_DEBUG", "KNOT_JOIN_TOKEN", "KNOT_PASSWORD", "KNOT_SERVER", "KNOT_TOKEN"];

/**
 * Reads `KNOT_*` variables. Empty values count as unset, for Compose files and systemd units. Unknown names only warn
 * if they look like typos, because orchestrators add their own (`KNOT_SERVICE_HOST`).
 */
export function readEnvironment(environment: Environment): SourceResult {
  const given: RawValue[] = [];
  for (const key of KEY_NAMES) {
    const { environment: variable } = definitionOf(key);
    const raw = environment[variable];
    if (raw !== undefined && raw !== "") given.push({ key, value: fromText(key, raw), origin: variable });
  }
  return { given, problems: [], warnings: warningsOf(environment) };
}

function warningsOf(environment: Environment): string[] {
  const known = KEY_NAMES.map((key) => definitionOf(key).environment);
  const unknown = Object.keys(environment)
    .filter((name) => name.startsWith("KNOT_") && !known.includes(name) && !OTHER_VARIABLES.includes(name));
  return unknown.flatMap((name) => {
    const flag = name.slice("KNOT_".length).toLowerCase().replaceAll("_", "-");
    if (UPSTREAM_FLAGS.includes(flag)) return environment[name] ? [ignoredWarning(name, flag)] : [];
    const suggestion = closestMatch(
      name.slice("KNOT_".length),
      known.map((variable) => variable.slice("KNOT_".length)),
    );
    return suggestion === undefined ? [] : [`${name}: unknown variable, ignored: did you mean "KNOT_${suggestion}"?`];
  });
}

const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ["true", true],
  ["1", true],
  ["yes", true],
  ["false", false],
  ["0", false],
  ["no", false],
]);

/** Converts a string to the key's type. Invalid input is returned unchanged for validation to report. */
function fromText(key: Key, raw: string): unknown {
  switch (definitionOf(key).form) {
    case "text":
    case "path":
      return raw;
    case "list":
      return splitList(raw);
    case "integer":
      return /^\s*-?\d{1,15}\s*$/.test(raw) ? Number(raw) : raw;
    case "boolean":
      return BOOLEANS.get(raw.trim().toLowerCase()) ?? raw;
  }
}

function splitList(raw: string): string[] {
  return raw.split(",").map((item) => item.trim()).filter((item) => item !== "");
}
