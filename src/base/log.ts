import { configure, getLogger, type LogRecord } from "@logtape/logtape";
import { formatLine, type LineFormat, type LogLevel } from "./log_line.ts";

/** Structured log of one module. Messages are static and capitalised; values go in `fields`, in camelCase, without secrets. */
export interface Logger {
  debug(message: string, fields?: Readonly<Record<string, unknown>>): void;
  info(message: string, fields?: Readonly<Record<string, unknown>>): void;
  warn(message: string, fields?: Readonly<Record<string, unknown>>): void;
  error(message: string, fields?: Readonly<Record<string, unknown>>): void;
}

/** Separates knot's log from libraries that also use LogTape. */
const ROOT_CATEGORY = "knot";

/**
 * Configures all loggers. Nothing is logged before the first call.
 *
 * @param options `level` is the minimum severity, with upstream's "trace" as an alias of "debug". `write` receives each
 * line without a newline and defaults to standard error.
 */
export async function configureLog({ level, format, write }: {
  level: "trace" | LogLevel;
  format: "text" | "json";
  write?: (line: string) => void;
}): Promise<void> {
  const line: LineFormat = { format, colour: write === undefined && Deno.stderr.isTerminal() && !Deno.noColor };
  const out = write ?? writeToStandardError;
  const lowestLevel = level === "warn" ? "warning" : level;
  await configure({
    reset: true,
    sinks: { lines: (record) => out(formatLine(entryOf(record), line)) },
    loggers: [
      { category: ROOT_CATEGORY, sinks: ["lines"], lowestLevel },
      { category: ["logtape", "meta"], sinks: [], lowestLevel: "fatal" },
    ],
  });
}

/** Returns the logger for a module. */
export function logger(module: string): Logger {
  const sink = getLogger([ROOT_CATEGORY, module]);
  return {
    debug: (message, fields) => sink.debug(message, { fields }),
    info: (message, fields) => sink.info(message, { fields }),
    warn: (message, fields) => sink.warn(message, { fields }),
    error: (message, fields) => sink.error(message, { fields }),
  };
}

/** A logger that discards everything. */
export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} };

function entryOf({ timestamp, level, category, rawMessage, properties }: LogRecord) {
  return {
    timeMs: timestamp,
    level: levelOf(level),
    module: category.slice(1).join("."),
    message: typeof rawMessage === "string" ? rawMessage : rawMessage.join(""),
    fields: (properties.fields ?? {}) as Readonly<Record<string, unknown>>,
  };
}

function levelOf(level: LogRecord["level"]): LogLevel {
  switch (level) {
    case "trace":
    case "debug":
      return "debug";
    case "info":
      return "info";
    case "warning":
      return "warn";
    case "error":
    case "fatal":
      return "error";
  }
}

/** A log that cannot be written (closed pipe, full disk) must not stop the server. */
function writeToStandardError(line: string): void {
  const bytes = new TextEncoder().encode(`${line}\n`);
  try {
    for (let written = 0; written < bytes.length;) written += Deno.stderr.writeSync(bytes.subarray(written));
  } catch {
    // There is nowhere left to report the failure.
  }
}
