import { type RawValue, shown } from "./raw_value.ts";
import { isSection, keyNamed } from "./keys.ts";
import { suggestKey } from "./suggest_key.ts";
import { alternativeTo, isUpstreamOnly } from "./upstream.ts";
import { lineOf } from "./toml_lines.ts";

/** Limits reported unknown keys, because computing suggestions is slow. */
const UNKNOWN_KEYS_MAX = 50;

/** Classifies a file's keys as supported, upstream-only or unknown. */
export class FileWalk {
  readonly given: RawValue[] = [];
  readonly problems: string[] = [];
  readonly warnings: string[] = [];
  #unknownCount = 0;
  readonly #file: string;
  readonly #lines: ReadonlyMap<string, number>;

  constructor(file: string, lines: ReadonlyMap<string, number>) {
    this.#file = file;
    this.#lines = lines;
  }

  /** Visits a table. Only known sections are entered, which bounds the depth. */
  table(section: string, table: object): void {
    for (const [name, value] of Object.entries(table)) {
      const full = section === "" ? name : `${section}.${name}`;
      const key = keyNamed(full);
      if (key !== undefined) this.#setValue(key, value, full);
      else if (isUpstreamOnly(full)) this.warnings.push(`${this.#location(full)}: ${ignoredWarning(full, value)}`);
      else if (!isSection(full)) this.#unknown(section, name, value);
      else if (isTable(value)) this.table(full, value);
      else {
        this.problems.push(
          `${this.#location(full)}: ${full} must be a section, as in [${full}], not ${shown(value)}`,
        );
      }
    }
  }

  #setValue(key: RawValue["key"], value: unknown, full: string): void {
    const origin = this.#location(full);
    const twice = this.given.some((given) => given.key === key);
    if (twice) this.problems.push(`${origin}: ${full} is set twice, here and under its alias`);
    else this.given.push({ key, value, origin });
  }

  #unknown(section: string, name: string, value: unknown): void {
    this.#unknownCount++;
    const full = section === "" ? name : `${section}.${name}`;
    if (this.#unknownCount <= UNKNOWN_KEYS_MAX) {
      const problem = isTable(value) ? "unknown section" : "unknown key";
      const suggestion = suggestKey(section, name);
      const hint = suggestion === undefined ? "" : `: did you mean "${suggestion}"?`;
      this.problems.push(`${this.#location(full)}: ${problem} ${shown(full)}${hint}`);
    } else if (this.#unknownCount === UNKNOWN_KEYS_MAX + 1) {
      this.problems.push(`${this.#location(full)}: too many unknown keys: is this a knot configuration file?`);
    }
  }

  #location(full: string): string {
    const line = lineOf(this.#lines, full);
    return line === undefined ? this.#file : `${this.#file}:${line}`;
  }
}

function isTable(value: unknown): value is object {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Date);
}

/** Maximum keys listed in the warning for an ignored section. */
const IGNORED_NAMES_MAX = 12;

function ignoredWarning(full: string, value: unknown): string {
  const instead = alternativeTo(full);
  if (instead !== "") return `"${full}" is unsupported and ignored: ${instead}`;
  const names = isTable(value) ? Object.keys(value) : [];
  if (names.length === 0) return `"${full}" is unsupported and ignored`;
  const keys = names.slice(0, IGNORED_NAMES_MAX).map((name) => `${full}.${bareOrQuoted(name)}`);
  const more = names.length > IGNORED_NAMES_MAX ? ", …" : "";
  return `section "${full}" is unsupported and ignored (${keys.join(", ")}${more})`;
}

function bareOrQuoted(name: string): string {
  return /^[\w-]{1,64}$/.test(name) ? name : shown(name);
}
