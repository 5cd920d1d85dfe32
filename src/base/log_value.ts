/** Maximum nesting depth logged. */
const DEPTH_MAX = 6;
/** Maximum array items or object properties logged. */
const ITEMS_MAX = 100;
/** Maximum string length logged. */
const TEXT_CHARS_MAX = 2_000;
/** Maximum number of bytes to log, in hex. */
const BYTES_SHOWN_MAX = 32;
/** Maximum depth of an error's cause chain to log. */
const CAUSES_MAX = 4;

/** Converts any value to bounded JSON data: errors to messages, bytes to hex, cycles truncated. Never throws. */
export function plain(value: unknown): unknown {
  return plainWithin(value, new Set(), 0);
}

function plainWithin(value: unknown, above: Set<object>, depth: number): unknown {
  try {
    switch (typeof value) {
      case "string":
        return shortened(value);
      case "number":
        return Number.isFinite(value) ? value : String(value);
      case "boolean":
      case "undefined":
        return value;
      case "object":
        return value === null ? null : plainObject(value, above, depth);
      default: // bigint, symbol, function
        return shortened(String(value));
    }
  } catch {
    return "[unreadable]";
  }
}

function plainObject(value: object, above: Set<object>, depth: number): unknown {
  if (value instanceof Error) return shortened(errorText(value));
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? "[invalid date]" : value.toISOString();
  if (value instanceof Uint8Array) return hex(value);
  if (above.has(value)) return "[cycle]";
  if (depth >= DEPTH_MAX) return "…";
  above.add(value);
  const inner = (item: unknown) => plainWithin(item, above, depth + 1);
  const shown = Array.isArray(value) || value instanceof Set
    ? Array.from([...value].slice(0, ITEMS_MAX), (item) => inner(item) ?? null)
    : shownEntries(value, inner);
  above.delete(value);
  return shown;
}

function shownEntries(value: object, inner: (item: unknown) => unknown): Record<string, unknown> {
  const shown: Record<string, unknown> = Object.create(null);
  if (value instanceof Map) {
    for (const [key, item] of [...value].slice(0, ITEMS_MAX)) shown[String(key)] = inner(item);
  } else {
    for (const key of Object.keys(value).slice(0, ITEMS_MAX)) shown[key] = readable(value, key, inner);
  }
  return shown;
}

function readable(value: object, key: string, inner: (item: unknown) => unknown): unknown {
  try {
    return inner((value as Record<string, unknown>)[key]);
  } catch {
    return "[unreadable]";
  }
}

/** Formats an error as `message: cause: cause`, omitting a cause that the message already quotes. */
function errorText(error: Error): string {
  let text = error.message || error.name;
  let cause = error.cause;
  for (let i = 0; i < CAUSES_MAX && cause instanceof Error; i++, cause = cause.cause) {
    if (!text.includes(cause.message)) text += `: ${cause.message}`;
  }
  return text;
}

function hex(bytes: Uint8Array): string {
  const shown = Array.from(bytes.subarray(0, BYTES_SHOWN_MAX), (byte) => byte.toString(16).padStart(2, "0")).join("");
  return bytes.length > BYTES_SHOWN_MAX ? `${shown}… (${bytes.length} bytes)` : shown;
}

function shortened(text: string): string {
  return text.length > TEXT_CHARS_MAX ? `${text.slice(0, TEXT_CHARS_MAX)}… (${text.length} characters)` : text;
}
