import { plain } from "./log_value.ts";
import { printable } from "./printable.ts";

/**
 * Log severity: `debug` for detail, `info` for state changes, `warn` for degradation, `error` if an operator must act.
 */
export type LogLevel = "debug" | "info" | "warn" | "error";

/** Log output options. */
export interface LineFormat {
  /** "text": `2026-11-22 16:58:40.123 INF cluster: Member joined zone=au`, in local time; "json": one object. */
  readonly format: "text" | "json";
  /** Colours the level by ANSI codes; text only. */
  readonly colour: boolean;
}

/** An unformatted log entry. */
export interface LogEntry {
  /** Milliseconds since the Unix epoch. */
  readonly timeMs: number;
  readonly level: LogLevel;
  readonly module: string;
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

const LEVEL_LETTERS: Record<LogLevel, string> = { debug: "DBG", info: "INF", warn: "WRN", error: "ERR" };
const LEVEL_COLOURS: Record<LogLevel, number> = { debug: 90, info: 36, warn: 33, error: 31 };
/** Reserved JSON keys. Fields with these names get an underscore, so they cannot spoof the level. */
const JSON_KEYS: ReadonlySet<string> = new Set(["time", "level", "module", "message"]);

/** Formats an entry without a trailing newline. Never throws. */
export function formatLine(entry: LogEntry, { format, colour }: LineFormat): string {
  return format === "json" ? jsonLine(entry) : textLine(entry, colour);
}

function jsonLine({ timeMs, level, module, message, fields }: LogEntry): string {
  const line: Record<string, unknown> = { time: new Date(timeMs).toISOString(), level, module, message };
  for (const [key, value] of fieldsOf(fields)) line[JSON_KEYS.has(key) ? `${key}_` : key] = value;
  return printable(JSON.stringify(line));
}

function textLine({ timeMs, level, module, message, fields }: LogEntry, colour: boolean): string {
  const letters = colour ? `\x1b[${LEVEL_COLOURS[level]}m${LEVEL_LETTERS[level]}\x1b[0m` : LEVEL_LETTERS[level];
  const words = [localTime(timeMs), letters, `${printable(module)}:`, printable(message)];
  for (const [key, value] of fieldsOf(fields)) words.push(`${printable(key)}=${word(value)}`);
  return words.join(" ");
}

function fieldsOf(fields: Readonly<Record<string, unknown>>): Array<[string, unknown]> {
  const shown = plain(fields);
  // A proxy that throws on enumeration becomes a single value.
  const entries: Array<[string, unknown]> = typeof shown === "object" && shown !== null
    ? Object.entries(shown)
    : [["fields", shown]];
  return entries.filter(([, value]) => value !== undefined);
}

/** Formats a field value, quoting it if necessary. */
function word(value: unknown): string {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  const quote = typeof value === "string" && (text === "" || /[\s"=\\]/.test(text));
  return printable(quote ? JSON.stringify(text) : text);
}

function localTime(timeMs: number): string {
  const time = new Date(timeMs);
  const two = (n: number) => String(n).padStart(2, "0");
  const date = `${time.getFullYear()}-${two(time.getMonth() + 1)}-${two(time.getDate())}`;
  const clock = `${two(time.getHours())}:${two(time.getMinutes())}:${two(time.getSeconds())}`;
  return `${date} ${clock}.${String(time.getMilliseconds()).padStart(3, "0")}`;
}
